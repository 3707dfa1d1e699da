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
	*runner.Script
	readings autoscaling.Readings
}

// Script deploys v1, creates the HPA and applies the planned moves.
func (AutoscaledScenario) Script(ctx context.Context, params any, st *driver.Stage) error {
	s := &hpaScript{AutoscaledParams: params.(*AutoscaledParams), Script: runner.NewScript(params, st), readings: autoscaling.Readings{Stage: st}}
	s.Instead = s.make
	return s.readings.During(ctx, s.Load, func(ctx context.Context) error { return s.Run(ctx, runner.Step{Name: "autoscale", Do: s.autoscale}) })
}

// sendMove applies a move but leaves scaling to the HPA. It sends each command right after an HPA
// sync, so that no sync happens while the ReplicaSets change.
func (s *hpaScript) make(ctx context.Context, stop rollouts.Stop) error {
	switch scales := stop.Move.Act == rollouts.ActReplicas; {
	case scales && stop.Title == stepLoad:
		leg, _ := s.Leg(stepLoad)
		if err := s.readings.Load(ctx, s.NewLoad); err != nil || leg.Start.Replicas != stop.Move.Count {
			return err
		}
		return cmp.Or(s.look(ctx), s.look(ctx)) // no scaling is predicted; two syncs give the HPA a chance to scale anyway
	case scales:
		return nil
	case isUserCommand(stop):
		if err := s.look(ctx); err != nil {
			return fmt.Errorf("before it: %v", err)
		}
	}
	return s.Send(ctx, stop.Move)
}

// waitForSync waits for the next HPA sync.
func (s *hpaScript) look(ctx context.Context) error {
	var before series.Value
	s.Each(autoscaling.Autoscalers, func(v *series.View) { before, _ = autoscaling.Reading(autoscaling.Counted)(v) })
	return s.Stage.Until(ctx, "a look of the autoscaler", autoscaling.Autoscalers, hpaSyncTimeout, func(v *series.View) bool {
		now, ok := autoscaling.Reading(autoscaling.Counted)(v)
		return ok && now != before
	})
}

// createHPA creates the HPA and waits until it is stable at the current replica count.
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
