package canaryautoscaled

import (
	"context"
	"encoding/json"
	"fmt"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/series"
	"reckon.dev/reckon/harness/stage"
	"reckon.dev/reckon/scenarios/autoscaled"
	"reckon.dev/reckon/scenarios/canary"
)

// Steps of the script before the course.
const (
	StepAutoscale = "autoscale"
)

const (
	// lookLimit is how long a sync is waited for.
	lookLimit = 4 * autoscaled.SyncPeriod
)

// script is a run under way.
type script struct {
	*Params
	*canary.Script
	readings autoscaled.Readings
}

// Script brings v1 up under an autoscaler and plays the course. Each command comes right
// after a look of the autoscaler, so that it does not look again while ReplicaSets change.
func (Scenario) Script(ctx context.Context, params any, st *stage.Stage) error {
	p := params.(*Params)
	rules, _ := rollouts.RulesFor(st.Versions[scenario.ArgoRollouts])
	s := &script{Params: p, Script: canary.NewScript(p.Rollout(), p.Course(rules), st), readings: autoscaled.Readings{Stage: st}}
	s.Scale = s.answer
	return s.readings.During(ctx, s.Load, s.whole)
}

func (s *script) whole(ctx context.Context) error {
	if err := s.Deploy(ctx); err != nil {
		return err
	}
	if err := s.readings.Stage.Step(ctx, StepAutoscale, s.autoscale); err != nil {
		return err
	}
	for _, leg := range s.Script.Course.Legs {
		if err := s.play(ctx, leg); err != nil {
			return err
		}
	}
	return s.Hold(ctx)
}

func (s *script) play(ctx context.Context, leg canary.Leg) error {
	if commanded(leg) {
		if err := s.look(ctx); err != nil {
			return fmt.Errorf("before %s: %v", leg.Name, err)
		}
	}
	if leg.Name == stepLoad {
		s.Scale = s.change
	} else {
		s.Scale = s.answer
	}
	return s.Leg(ctx, leg)
}

// change writes the new load. Where the autoscaler is to leave the size alone it has two
// looks to do otherwise.
func (s *script) change(ctx context.Context, replicas int) error {
	if err := s.readings.Load(ctx, s.NewLoad); err != nil {
		return err
	}
	if leg, ok := s.Script.Course.Leg(stepLoad); !ok || leg.Trace.Start.Replicas != replicas {
		return nil
	}
	for range 2 {
		if err := s.look(ctx); err != nil {
			return err
		}
	}
	return nil
}

// answer: the autoscaler scales by itself.
func (s *script) answer(context.Context, int) error { return nil }

// look waits until the autoscaler has looked once more.
func (s *script) look(ctx context.Context) error {
	before := series.Value{}
	for _, o := range s.Stage.Recorder.Objects(autoscaled.Autoscalers, s.Stage.Namespace) {
		var v series.View
		if json.Unmarshal(o.Body, &v) == nil {
			before, _ = autoscaled.Reading(autoscaled.Counted)(&v)
		}
	}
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
