package canary

import (
	"cmp"
	"context"
	"fmt"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// hpaSyncTimeout is how long the script waits for an HPA sync.
const hpaSyncTimeout = 4 * autoscaling.SyncPeriod

// hpaScript holds the state of a canary-autoscaled run.
type hpaScript struct {
	*AutoscaledParams
	*runner.Executor
	readings autoscaling.ExternalMetricsStub
}

// runScript deploys v1, creates the HPA and applies the planned moves.
func (p *AutoscaledParams) runScript(ctx context.Context, st *driver.Driver) error {
	s := &hpaScript{AutoscaledParams: p, Executor: runner.NewExecutor(p, st),
		readings: autoscaling.ExternalMetricsStub{Driver: st}}
	s.SendMoveOverride = s.sendMove
	return s.readings.InstallAndRun(ctx, s.InitialLoadPercent, func(ctx context.Context) error {
		return s.Run(ctx, driver.Step{Name: "autoscale", Do: s.createHPA})
	})
}

// sendMove applies a move but leaves scaling to the HPA. It sends each command right after an HPA
// sync, so that no sync happens while the ReplicaSets change.
func (s *hpaScript) sendMove(ctx context.Context, stop rollouts.MoveResult) error {
	switch scales := stop.Move.Kind == rollouts.MoveSetReplicas; {
	case scales && stop.PhaseTitle == stepLoad:
		phase, _ := s.PhaseByTitle(stepLoad)
		if err := s.readings.SetLoad(ctx, s.NewLoadPercent); err != nil || phase.InitialRow.Replicas != stop.Move.Count {
			return err
		}
		return cmp.Or(s.waitForSync(ctx), s.waitForSync(ctx)) // no scaling is predicted; two syncs give the HPA a chance to scale anyway
	case scales:
		return nil
	case isUserCommand(stop):
		if err := s.waitForSync(ctx); err != nil {
			return fmt.Errorf("waiting for an HPA sync before updating or promoting the Rollout: %v", err)
		}
	}
	return s.SendMove(ctx, stop.Move)
}

// waitForSync waits for the next HPA sync.
func (s *hpaScript) waitForSync(ctx context.Context) error {
	var before series.Value
	s.ForEachObject(autoscaling.ResourceHPAs, func(v *series.ObjectView) {
		before, _ = autoscaling.MetricValueReader(autoscaling.HeartbeatValue)(v)
	})
	return s.Driver.WaitFor(ctx, "an HPA sync", autoscaling.ResourceHPAs, hpaSyncTimeout, func(v *series.ObjectView) bool {
		now, ok := autoscaling.MetricValueReader(autoscaling.HeartbeatValue)(v)
		return ok && now != before
	})
}

// createHPA creates the HPA and waits until it is stable at the current replica count.
func (s *hpaScript) createHPA(ctx context.Context) error {
	hpa, err := autoscaling.NewHPA("rollback/autoscaler.yaml", s.Driver.Namespace, s.MinReplicas, s.MaxReplicas)
	if err != nil {
		return err
	}
	hpa.Spec.ScaleTargetRef.Name = s.WorkloadName()
	if err := s.Driver.Client.Create(ctx, hpa); err != nil {
		return fmt.Errorf("creating the HPA: %w", err)
	}
	what := fmt.Sprintf("an HPA with %d desired replicas", s.Replicas)
	if err := s.Driver.WaitFor(ctx, what, autoscaling.ResourceHPAs, autoscaling.DiscoveryTimeout,
		autoscaling.IsStableAt(s.Replicas)); err != nil {
		return driver.SetUpError("setting up the scenario failed", err)
	}
	return nil
}
