package canaryautoscaled

import (
	"cmp"
	"context"
	"fmt"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/series"
	"reckon.dev/reckon/harness/stage"
	"reckon.dev/reckon/scenarios/autoscaled"
	"reckon.dev/reckon/scenarios/moves"
)

// lookLimit is how long a sync is waited for.
const lookLimit = 4 * autoscaled.SyncPeriod

// script is a run under way.
type script struct {
	*Params
	*moves.Script
	readings autoscaled.Readings
}

// Script brings v1 up under an autoscaler and plays the course.
func (Scenario) Script(ctx context.Context, params any, st *stage.Stage) error {
	s := &script{Params: params.(*Params), Script: moves.NewScript(params, st), readings: autoscaled.Readings{Stage: st}}
	s.Instead = s.make
	return s.readings.During(ctx, s.Load, func(ctx context.Context) error { return s.Run(ctx, moves.Step{Name: "autoscale", Do: s.autoscale}) })
}

// make leaves scaling to the autoscaler. Each command comes right after a look of it, so that
// it does not look again while ReplicaSets change.
func (s *script) make(ctx context.Context, stop rollouts.Stop) error {
	switch scales := stop.Move.Act == rollouts.ActReplicas; {
	case scales && stop.Title == stepLoad:
		leg, _ := s.Leg(stepLoad)
		if err := s.readings.Load(ctx, s.NewLoad); err != nil || leg.Start.Replicas != stop.Move.Count {
			return err
		}
		return cmp.Or(s.look(ctx), s.look(ctx)) // it is to leave the size alone, and has two looks to do otherwise
	case scales:
		return nil
	case commanded(stop):
		if err := s.look(ctx); err != nil {
			return fmt.Errorf("before it: %v", err)
		}
	}
	return s.Send(ctx, stop.Move)
}

// look waits until the autoscaler has looked once more.
func (s *script) look(ctx context.Context) error {
	var before series.Value
	s.Each(autoscaled.Autoscalers, func(v *series.View) { before, _ = autoscaled.Reading(autoscaled.Counted)(v) })
	return s.Stage.Until(ctx, "a look of the autoscaler", autoscaled.Autoscalers, lookLimit, func(v *series.View) bool {
		now, ok := autoscaled.Reading(autoscaled.Counted)(v)
		return ok && now != before
	})
}

// autoscale makes the autoscaler and waits until it rests at the replicas that are there.
func (s *script) autoscale(ctx context.Context) error {
	hpa, err := autoscaled.Autoscaler("rollback/autoscaler.yaml", s.Stage.Namespace, s.MinReplicas, s.MaxReplicas)
	if err != nil {
		return err
	}
	if err := s.Stage.Client.Create(ctx, hpa); err != nil {
		return fmt.Errorf("creating the autoscaler: %w", err)
	}
	what := fmt.Sprintf("an autoscaler that wants %d pods", s.Replicas)
	if err := s.Stage.Until(ctx, what, autoscaled.Autoscalers, autoscaled.Limit, autoscaled.Rests(s.Replicas)); err != nil {
		return fmt.Errorf("the set-up failed: %v", err)
	}
	return nil
}
