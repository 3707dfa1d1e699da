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

// hpaSyncTimeout is how long a sync is waited for.
const hpaSyncTimeout = 4 * autoscaling.SyncPeriod

// hpaScript is a run under way.
type hpaScript struct {
	*AutoscaledParams
	*runner.Script
	readings autoscaling.Readings
}

// Script brings v1 up under an autoscaler and plays the course.
func (AutoscaledScenario) Script(ctx context.Context, params any, st *driver.Stage) error {
	s := &hpaScript{AutoscaledParams: params.(*AutoscaledParams), Script: runner.NewScript(params, st), readings: autoscaling.Readings{Stage: st}}
	s.Instead = s.make
	return s.readings.During(ctx, s.Load, func(ctx context.Context) error { return s.Run(ctx, runner.Step{Name: "autoscale", Do: s.autoscale}) })
}

// make leaves scaling to the autoscaler. Each command comes right after a look of it, so that
// it does not look again while ReplicaSets change.
func (s *hpaScript) make(ctx context.Context, stop rollouts.Stop) error {
	switch scales := stop.Move.Act == rollouts.ActReplicas; {
	case scales && stop.Title == stepLoad:
		leg, _ := s.Leg(stepLoad)
		if err := s.readings.Load(ctx, s.NewLoad); err != nil || leg.Start.Replicas != stop.Move.Count {
			return err
		}
		return cmp.Or(s.look(ctx), s.look(ctx)) // it is to leave the size alone, and has two looks to do otherwise
	case scales:
		return nil
	case isUserCommand(stop):
		if err := s.look(ctx); err != nil {
			return fmt.Errorf("before it: %v", err)
		}
	}
	return s.Send(ctx, stop.Move)
}

// look waits until the autoscaler has looked once more.
func (s *hpaScript) look(ctx context.Context) error {
	var before series.Value
	s.Each(autoscaling.Autoscalers, func(v *series.View) { before, _ = autoscaling.Reading(autoscaling.Counted)(v) })
	return s.Stage.Until(ctx, "a look of the autoscaler", autoscaling.Autoscalers, hpaSyncTimeout, func(v *series.View) bool {
		now, ok := autoscaling.Reading(autoscaling.Counted)(v)
		return ok && now != before
	})
}

// autoscale makes the autoscaler and waits until it rests at the replicas that are there.
func (s *hpaScript) autoscale(ctx context.Context) error {
	hpa, err := autoscaling.Autoscaler("rollback/autoscaler.yaml", s.Stage.Namespace, s.MinReplicas, s.MaxReplicas)
	if err != nil {
		return err
	}
	if err := s.Stage.Client.Create(ctx, hpa); err != nil {
		return fmt.Errorf("creating the autoscaler: %w", err)
	}
	what := fmt.Sprintf("an autoscaler that wants %d pods", s.Replicas)
	if err := s.Stage.Until(ctx, what, autoscaling.Autoscalers, autoscaling.Limit, autoscaling.Rests(s.Replicas)); err != nil {
		return fmt.Errorf("the set-up failed: %v", err)
	}
	return nil
}
