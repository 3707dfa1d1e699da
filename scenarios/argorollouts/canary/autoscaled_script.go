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
	s.SendOverride = s.sendMove
	return s.readings.RunWith(ctx, s.Load, func(ctx context.Context) error {
		return s.Run(ctx, runner.ScriptStep{Name: "autoscale", Do: s.createHPA})
	})
}

// sendMove applies a move but leaves scaling to the HPA. It sends each command right after an HPA
// sync, so that no sync happens while the ReplicaSets change.
func (s *hpaScript) sendMove(ctx context.Context, stop rollouts.MoveResult) error {
	switch scales := stop.Move.Act == rollouts.ActReplicas; {
	case scales && stop.Title == stepLoad:
		phase, _ := s.PhaseByTitle(stepLoad)
		if err := s.readings.SetLoad(ctx, s.NewLoad); err != nil || phase.Start.Replicas != stop.Move.Count {
			return err
		}
		return cmp.Or(s.waitForSync(ctx), s.waitForSync(ctx)) // no scaling is predicted; two syncs give the HPA a chance to scale anyway
	case scales:
		return nil
	case isUserCommand(stop):
		if err := s.waitForSync(ctx); err != nil {
			return fmt.Errorf("before it: %v", err)
		}
	}
	return s.Send(ctx, stop.Move)
}

// waitForSync waits for the next HPA sync.
func (s *hpaScript) waitForSync(ctx context.Context) error {
	var before series.Value
	s.ForEachObject(autoscaling.HPAs, func(v *series.View) { before, _ = autoscaling.MetricValue(autoscaling.HeartbeatValue)(v) })
	return s.Stage.WaitFor(ctx, "a look of the autoscaler", autoscaling.HPAs, hpaSyncTimeout, func(v *series.View) bool {
		now, ok := autoscaling.MetricValue(autoscaling.HeartbeatValue)(v)
		return ok && now != before
	})
}

// createHPA creates the HPA and waits until it is stable at the current replica count.
func (s *hpaScript) createHPA(ctx context.Context) error {
	hpa, err := autoscaling.NewHPA("rollback/autoscaler.yaml", s.Stage.Namespace, s.MinReplicas, s.MaxReplicas)
	if err != nil {
		return err
	}
	if err := s.Stage.Client.Create(ctx, hpa); err != nil {
		return fmt.Errorf("creating the autoscaler: %w", err)
	}
	what := fmt.Sprintf("an autoscaler that wants %d pods", s.Replicas)
	if err := s.Stage.WaitFor(ctx, what, autoscaling.HPAs, autoscaling.DiscoveryTimeout, autoscaling.IsStableAt(s.Replicas)); err != nil {
		return fmt.Errorf("the set-up failed: %v", err)
	}
	return nil
}
