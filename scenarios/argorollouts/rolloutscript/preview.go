package rolloutscript

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// WithScript returns a copy of p with a different script.
func (p *Params) WithScript(script Script) *Params {
	out := *p
	out.Script = script
	return &out
}

// WithReplicas returns a copy of p with a different replica count. It assumes that a live Rollout
// is fully promoted and idle.
func (p *Params) WithReplicas(replicas int) *Params {
	out := *p
	out.Replicas = replicas
	if p.LiveRollout == nil {
		return &out
	}
	found := *p.LiveRollout
	found.InitialState.ReplicaSets = slices.Clone(found.InitialState.ReplicaSets)
	for i := range found.InitialState.ReplicaSets {
		if rs := &found.InitialState.ReplicaSets[i]; rs.SpecReplicas == p.Replicas && p.Replicas > 0 {
			rs.SpecReplicas, rs.StatusReplicas, rs.Available, rs.DesiredReplicasAnnotation = replicas, replicas, replicas, &replicas
			found.InitialState.Status.PodCounts = rollouts.StatusPodCounts{Replicas: replicas, Updated: replicas, Available: replicas}
		}
	}
	out.LiveRollout = &found
	return &out
}

// PredictScript returns the prediction for the script alone, without the guards on the outcome.
func (p *Params) PredictScript(version string, limits map[string]float64) (judge.Prediction, error) {
	scriptOnly := *p
	if p.LiveRollout != nil { // events recorded after the last move do not matter here
		scriptOnly.LiveRollout = new(*p.LiveRollout)
		scriptOnly.LiveRollout.StopReason = ""
	}
	out, err := scriptOnly.predict(scenario.PredictionInput{Versions: map[string]string{scenario.ArgoRollouts: version},
		Guards: limits})
	out.Guards = slices.DeleteFunc(out.Guards, func(g judge.Guard) bool { return outcome.IsGuard(g.ID) })
	return out, err
}

// GuardsBeforeFirstMove returns the safety metrics (guards), such as the load per pod, before the
// script's first move.
func (p *Params) GuardsBeforeFirstMove(rules rollouts.ReleaseRules, limits map[string]float64) []judge.Guard {
	return p.planOf(p.WithScript(nil).simulate(runner.Environment{Rules: rules}, podTiming{})).PredictGuards(limits)
}

// PhaseTiming is the predicted timing of one script phase.
type PhaseTiming struct {
	// WaitSeconds is the time spent in pauses and scale-down delays. It excludes pod start-up.
	WaitSeconds int
	// StartsIdle reports that no update is in progress when the phase starts.
	StartsIdle bool
	// Replicas is spec.replicas when the phase starts. PodsByRole counts the desired stable and canary
	// pods then, and all pods under "".
	Replicas   int
	PodsByRole map[string]int
}

// PhaseTimings returns the predicted timing of each script phase.
func (p *Params) PhaseTimings(version string) []PhaseTiming {
	rules, _ := rollouts.RulesFor(version)
	c := p.WithScript(nil).simulate(runner.Environment{Rules: rules}, podTiming{})
	var out []PhaseTiming
	for _, phase := range p.Script.Phases(p.Steps) {
		start, status := c.Machine().World().NowSeconds, c.Machine().Status()
		replicas, pods := c.Machine().Spec().Replicas, podsByRole(c.Machine())
		c.ApplyMove(phase.Move)
		if !phase.SkipWait {
			c.AdvanceUntilInputNeeded(phase.UntilWeight)
		}
		out = append(out, PhaseTiming{WaitSeconds: c.Machine().World().NowSeconds - start,
			StartsIdle: status.StableVersion == status.CurrentVersion, Replicas: replicas, PodsByRole: pods})
	}
	return out
}

func podsByRole(m *rollouts.Machine) map[string]int {
	out := map[string]int{}
	for _, rs := range m.ReplicaSets() {
		out[""] += rs.SpecReplicas
		switch rs.Version {
		case m.Status().StableVersion:
			out[moves.RoleStable] += rs.SpecReplicas
		case m.Status().CurrentVersion:
			out[moves.RoleCanary] += rs.SpecReplicas
		}
	}
	return out
}

// InterruptedState is the state in which the Rollout settles if the script stops after a given
// move.
type InterruptedState struct {
	// LastMove is the last move that was applied before the interruption.
	LastMove                      ScriptMove
	StableVersion, DesiredVersion string
	CanaryWeight                  int
	Aborted                       bool
	// Guards holds the guard values in the settled state.
	Guards []judge.Guard
}

// InterruptedStates returns the settled state after each move of the script, skipping "until"
// entries.
func (p *Params) InterruptedStates(version string, limits map[string]float64) []InterruptedState {
	rules, _ := rollouts.RulesFor(version)
	var out []InterruptedState
	for i, move := range p.Script {
		if move.UntilWeight != nil {
			continue
		}
		c := p.WithScript(p.Script[:i+1]).simulate(runner.Environment{Rules: rules}, podTiming{})
		after := p.WithScript(nil)
		after.Replicas, after.Steps = c.Machine().Spec().Replicas, c.steps
		after.LiveRollout = &LiveRollout{InitialState: c.Machine().World(), TemplateHashByVersion: map[string]string{},
			SoleRouteName: p.LiveRollout.SoleRouteName}
		for _, rs := range after.LiveRollout.InitialState.ReplicaSets {
			after.LiveRollout.TemplateHashByVersion[rs.Version] = p.LiveRollout.TemplateHashByVersion[rs.Version]
		}
		status := c.Machine().Status()
		out = append(out, InterruptedState{
			LastMove: move, StableVersion: status.StableVersion, DesiredVersion: status.CurrentVersion,
			CanaryWeight: reachedWeight(c.Machine()),
			Aborted:      status.Abort, Guards: after.GuardsBeforeFirstMove(rules, limits),
		})
	}
	return out
}
