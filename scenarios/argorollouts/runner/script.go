package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// Times of waiting. Limits bound a run that goes wrong; none of them is a claim.
const (
	// moveLimit covers the controller's retry limiter, 1 ms to 10 s
	// (utils/queue/queue.go, v1.8.2), twice.
	moveLimit  = 25 * time.Second
	setUpLimit = 60 * time.Second
	// astray is how long a state is waited for after one in the same step did not come.
	astray = 3 * time.Second
	// atRest is how long a Rollout that rests has not changed: a write of ours beside one of the
	// controller's can be lost on it, see stage.Stage.Still.
	atRest    = 500 * time.Millisecond
	restLimit = 15 * time.Second
	// betweenPods is the same between pods that become ready one by one, which we do not write.
	betweenPods = 200 * time.Millisecond
	// settled is the same where nothing is to follow, so that it has time to.
	settled = 1500 * time.Millisecond
	// reaction is the same for the first pod of a rollback where passes fail: no status shows then
	// that the controller has seen it, and whether it gets traffic is the question.
	reaction = 5 * time.Second
	// lookEvery is how often what the recorder has is held against what is awaited.
	lookEvery = 50 * time.Millisecond
)

// A Script is a plan under way.
type Script struct {
	*Plan
	Stage *driver.Stage
	// Instead makes moves in the place of Send, if it is set.
	Instead func(context.Context, rollouts.Stop) error

	// running is the version of the controller.
	running string
	// created is whether there is a Rollout.
	created bool
	// before is where the controller rests by the model before a move, made when the last one was.
	before rollouts.Row
	made   time.Time
	// owed is what moves take that were not waited for.
	owed time.Duration
}

// NewScript is that of a Drill on a stage.
func NewScript(params any, st *driver.Stage) *Script {
	return &Script{Plan: planOf(scenario.Input{Params: params, On: st.On, Versions: st.Versions}), Stage: st, running: st.Versions[scenario.ArgoRollouts]}
}

// A Step is one of a script.
type Step struct {
	Name string
	Do   func(context.Context) error
}

// Run makes the moves of set-up and drill, with some steps between the two, and holds still.
func (s *Script) Run(ctx context.Context, steps ...Step) error {
	for _, leg := range s.Legs() {
		steps = append(steps, Step{leg.Title, func(ctx context.Context) error { return s.Make(ctx, leg) }})
	}
	if s.Ramp == 0 { // else the phase has shown that the controller is through
		steps = append(steps, Step{StepRest, s.rest})
	}
	err := s.Prepare(ctx)
	for _, step := range append(steps, Step{StepQuiet, func(ctx context.Context) error { return s.Stage.Quiet(ctx, s.Quiet) }}) {
		if err == nil {
			err = s.Stage.Step(ctx, step.Name, step.Do)
		}
	}
	return err
}

// Prepare makes the moves before the drill. What is not reached there leaves nothing to judge.
func (s *Script) Prepare(ctx context.Context) error {
	for _, stops := range rollouts.ByTitle(s.SetUp) {
		err := s.Stage.Step(ctx, stops[0].Title, func(ctx context.Context) error {
			for i := range stops {
				if err := s.make(ctx, &stops[i], s.SetUp, setUpLimit); err != nil {
					return fmt.Errorf("the set-up failed: %s: %v", stops[i].Move, err)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Make makes the moves of a leg. One whose state does not come is told of, and the others are
// made all the same: the claims say what came instead.
func (s *Script) Make(ctx context.Context, leg rollouts.Leg) (first error) {
	for i, limit := 0, moveLimit; i < len(leg.Stops); i++ {
		err := s.make(ctx, &leg.Stops[i], s.Stops, limit)
		if err != nil && !errors.Is(err, driver.ErrNotReached) {
			return err
		}
		first = cmp.Or(first, err)
		if first != nil {
			limit = astray
		}
	}
	return first
}

// make makes the move of one of some stops, and waits until the controller rests there.
func (s *Script) make(ctx context.Context, stop *rollouts.Stop, ahead []rollouts.Stop, limit time.Duration) error {
	for &ahead[0] != stop {
		ahead = ahead[1:]
	}
	mv, idle := stop.Move, sameState(s.before, stop.Row)
	if err := s.Act(ctx, *stop); err != nil {
		return fmt.Errorf("%s: %w", mv, err)
	}
	s.owed += s.lasts(mv)
	if s.Stage.Readiness == nil {
		limit = s.Stage.Patience(limit) + time.Duration(s.Spec.Replicas)*s.Ramp
	}
	switch {
	case mv.Until != nil && stop.Row.Weight >= *mv.Until:
		return s.Weighs(ctx, limit+s.owed, func(weight int) bool { return weight >= *mv.Until })
	case s.Stage.Readiness == nil && stop.Row.Serving() < stop.Row.Pods(): // real pods wait for nobody
		return s.await(ctx, limit, func(now state) differences { return now.wants(&stop.Row) })
	case mv.Act == rollouts.ActElapse && idle:
		return s.Stage.Pass(ctx, s.lasts(mv))
	}
	if err := s.reach(ctx, ahead, limit); err != nil {
		return err
	}
	still := atRest
	switch within := len(ahead) > 1 && ahead[1].Title == stop.Title; {
	case within && ahead[1].Move.Act == rollouts.ActElapse:
		return nil
	case stop.Title == rollouts.LegRamp && mv.Count == 1 && stop.Row.Err != "":
		still = reaction
	case within && ahead[1].Move.Act == rollouts.ActReady:
		still = betweenPods
	case s.Ramp > 0 && (idle || stop.Restless): // claims are about this very step
		still = settled
	}
	return s.Stage.Still(ctx, Rollouts, still, restLimit)
}

// reach waits for the first of some stops, or for one that time alone makes of it: a state may
// be over before it is seen.
func (s *Script) reach(ctx context.Context, ahead []rollouts.Stop, limit time.Duration) error {
	n := 1
	for ; n < len(ahead) && ahead[n].Move.Act == rollouts.ActElapse; n++ {
		limit += min(s.lasts(ahead[n].Move), moveLimit)
	}
	limit, s.owed = limit+s.owed, 0
	return s.await(ctx, limit, func(now state) (differs differences) {
		for i := n - 1; i >= 0; i-- {
			differs = now.differs(s.Plan, &ahead[i])
			if differs == nil {
				break
			}
		}
		return differs
	})
}

// sameState says whether two stops differ by their time only.
func sameState(a, b rollouts.Row) bool {
	a.At, b.At = 0, 0
	return reflect.DeepEqual(a, b)
}

// await waits until nothing of what was recorded last differs. After the limit it returns
// stage.ErrNotReached with what does.
func (s *Script) await(ctx context.Context, limit time.Duration, differs func(state) differences) error {
	if err := s.Stage.Recorder.Sync(ctx, Rollouts); err != nil { // else the move itself may not show yet
		return err
	}
	for begin := s.Stage.Clock.Now(); ; {
		what := differs(s.now())
		if what == nil {
			return nil
		}
		if s.Stage.Clock.Since(begin) > limit {
			return fmt.Errorf("%s: %w within %s", strings.Join(what, ", "), driver.ErrNotReached, limit)
		}
		if err := s.Stage.Pass(ctx, lookEvery); err != nil {
			return err
		}
	}
}

// Weighs waits until a weight is seen, and for nothing that comes after it.
func (s *Script) Weighs(ctx context.Context, limit time.Duration, is func(weight int) bool) error {
	return s.Stage.Until(ctx, "the weight", VirtualServices, limit, func(v *series.View) bool {
		weight, ok := s.WeightIn(Name)(v)
		return ok && is(int(weight.Num))
	})
}

// rest waits until nothing that the controller writes has changed for a while.
func (s *Script) rest(ctx context.Context) error {
	for _, resource := range []string{Rollouts, ReplicaSets, Services} {
		if resource == Services && s.Restless() {
			continue
		}
		if err := s.Stage.Still(ctx, resource, settled, restLimit); err != nil {
			return err
		}
	}
	return nil
}
