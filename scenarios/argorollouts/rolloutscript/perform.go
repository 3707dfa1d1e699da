package rolloutscript

import (
	"context"
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// executeScript runs the script. Predicted moves are sent as the simulation made them, except for
// those whose writes it only summarizes.
func (p *Params) executeScript(ctx context.Context, st *driver.Driver) error {
	s := runner.NewExecutor(p, st)
	c := p.simulate(runner.NewEnvironment(scenario.PredictionInput{Versions: st.Versions}), podTiming{})
	s.SendMoveOverride = func(ctx context.Context, stop rollouts.MoveResult) error {
		if l := c.hpaSync; l != nil && stop.PhaseTitle == l.title && stop.Move.Kind == rollouts.MoveSetReplicas {
			return s.Target.SyncHPA(ctx, l.load, l.usage)
		}
		i := slices.IndexFunc(c.phases, func(e phaseEnd) bool { return e.Title == stop.PhaseTitle })
		switch stop.Move.Kind {
		case rollouts.MoveApply:
			return s.Target.Perform(ctx, c.phases[i].Move.shared())
		case rollouts.MoveEvictPods:
			return evictAsPredicted(ctx, s, c.phases[i].Move.shared(), stop.PhaseTitle)
		}
		return s.SendMove(ctx, stop.Move)
	}
	return s.Target.WithKEDALoad(ctx, func() error {
		if p.WithIstiod {
			return runWithSidecar(ctx, s)
		}
		return s.Run(ctx)
	})
}

// performer makes script moves from the observed state of the cluster, without the model.
type performer struct {
	*runner.Executor
	params *Params
}

// perform makes one move. It does not wait for the controller.
func (p *performer) perform(ctx context.Context, m ScriptMove) error {
	if perform := m.definition().perform; perform != nil {
		return perform(p, ctx, m)
	}
	return p.SendMove(ctx, rollouts.RolloutMove{Kind: m.Action(), Position: m.AnalysisPosition})
}

func (p *performer) performShared(ctx context.Context, m ScriptMove) error {
	return p.Target.Perform(ctx, m.shared())
}

func (p *performer) replaceController(ctx context.Context, m ScriptMove) error {
	return p.SendMove(ctx, rollouts.RolloutMove{Kind: rollouts.MoveReplaceController, Version: m.ControllerRelease})
}

func (p *performer) editSteps(ctx context.Context, m ScriptMove) error {
	steps := m.Steps.ModelSteps()
	if a := p.params.analyses(); a != nil {
		steps = a.ModelSteps(*m.Steps)
	} else if p.params.Script.endsAnalyses() {
		steps, _ = m.Steps.ModelStepsWithAnalyses()
	}
	return p.SendMove(ctx, rollouts.RolloutMove{Kind: rollouts.MoveEditSteps, Steps: steps})
}

func (p *performer) dropLastWeight(ctx context.Context, _ ScriptMove) error {
	return p.EditRollout(ctx, func(spec *v1alpha1.RolloutSpec) {
		canary := spec.Strategy.Canary
		if canary == nil {
			return
		}
		for i, step := range slices.Backward(canary.Steps) {
			if step.SetWeight != nil {
				canary.Steps = slices.Delete(canary.Steps, i, i+1)
				return
			}
		}
	})
}

func (p *performer) setFields(ctx context.Context, m ScriptMove) error {
	return p.EditRollout(ctx, m.SetFields.applyToRollout)
}

// applyToRollout writes the fields that are set in f into spec.
func (f SpecEdits) applyToRollout(spec *v1alpha1.RolloutSpec) {
	f.byParam().ApplyToRollout(spec)
	if c := spec.Strategy.Canary; c != nil && c.DynamicStableScale && f.ScaleDownDelay == nil {
		c.ScaleDownDelaySeconds = nil // the controller rejects the combination
	}
}
