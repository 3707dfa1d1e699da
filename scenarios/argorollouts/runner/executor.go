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

// Timeouts and idle periods. The timeouts only bound a run that goes wrong, and no claim depends on
// them.
const (
	// moveLimit allows twice for the controller's retry backoff of 1 ms to 10 s
	// (utils/queue/queue.go, v1.8.2).
	moveLimit  = 25 * time.Second
	setUpLimit = 60 * time.Second
	// divergedLimit replaces moveLimit once an earlier state in the same step was not reached.
	astray = 3 * time.Second
	// idlePeriod is how long the Rollout must be unchanged before the next move. The controller can
	// miss a write that races with one of its own; see driver.Stage.Still.
	atRest    = 500 * time.Millisecond
	restLimit = 15 * time.Second
	// idleBetweenPods is the idle period between two pods becoming ready. It can be shorter because
	// that move does not write the Rollout.
	betweenPods = 200 * time.Millisecond
	// settlePeriod is the idle period when no reaction is predicted. It gives an unexpected
	// reaction time to appear.
	settled = 1500 * time.Millisecond
	// firstPodReactionTime is the idle period after the first pod of a rollback while reconciles
	// fail. The status then does not show that the controller has seen the pod, and the drill must
	// find out whether the pod gets traffic.
	reaction = 5 * time.Second
	// pollInterval is how often the recorded state is compared with the expected state.
	lookEvery = 50 * time.Millisecond
)

// Executor applies the moves of a RolloutPlan to a cluster.
type Script struct {
	*Plan
	Stage *driver.Stage
	// SendOverride, if set, is called instead of Send.
	Instead func(context.Context, rollouts.Stop) error

	// controllerVersion is the release of the running controller.
	running string
	// created reports whether the Rollout has been created.
	created bool
	// previousRow is the predicted state after the last move, and lastMoveAt is when that move was
	// applied.
	before rollouts.Row
	made   time.Time
	// pendingDelay is the duration of earlier moves that were not waited for. It extends the next
	// timeout.
	owed time.Duration
}

// NewExecutor plans params, which must be a DrillParams, and returns an executor for the plan.
func NewScript(params any, st *driver.Stage) *Script {
	return &Script{Plan: planOf(scenario.Input{Params: params, On: st.On, Versions: st.Versions}), Stage: st, running: st.Versions[scenario.ArgoRollouts]}
}

// ScriptStep is a named action that appears as a step in the recording.
type Step struct {
	Name string
	Do   func(context.Context) error
}

// Run executes the set-up, the given extra steps, the drill's moves and the final quiet period.
func (s *Script) Run(ctx context.Context, steps ...Step) error {
	for _, leg := range s.Legs() {
		steps = append(steps, Step{leg.Title, func(ctx context.Context) error { return s.Make(ctx, leg) }})
	}
	if s.Ramp == 0 { // otherwise status.phase has already shown that the controller is done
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

// RunSetUp applies the set-up moves. It fails if any state is not reached, because the run could
// not be judged.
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

// RunPhase applies the moves of one phase. If an expected state is not reached, it still applies
// the remaining moves and returns the first error. The claims then report what happened instead.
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

// runMove applies the move of stop, which must be an element of ahead, and waits until the
// controller is idle in the predicted state.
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
	case s.Stage.Readiness == nil && stop.Row.Serving() < stop.Row.Pods(): // the script cannot hold real pods unready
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
	case s.Ramp > 0 && (idle || stop.Restless): // some claims cover exactly this step
		still = settled
	}
	return s.Stage.Still(ctx, Rollouts, still, restLimit)
}

// waitForStop waits for the state of ahead[0] or for a later state that follows from time passing
// alone, because a short-lived state can end before it is observed.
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

// sameState reports whether two rows are equal apart from their time.
func sameState(a, b rollouts.Row) bool {
	a.At, b.At = 0, 0
	return reflect.DeepEqual(a, b)
}

// waitForState polls the recorded state until differs finds no difference. After limit it returns
// driver.ErrNotReached with the remaining differences.
func (s *Script) await(ctx context.Context, limit time.Duration, differs func(state) differences) error {
	if err := s.Stage.Recorder.Sync(ctx, Rollouts); err != nil { // otherwise the move itself may not be recorded yet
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

// WaitForWeight waits until the VirtualService has a matching canary weight. It does not wait for
// the rest of the reconcile.
func (s *Script) Weighs(ctx context.Context, limit time.Duration, is func(weight int) bool) error {
	return s.Stage.Until(ctx, "the weight", VirtualServices, limit, func(v *series.View) bool {
		weight, ok := s.WeightIn(Name)(v)
		return ok && is(int(weight.Num))
	})
}

// waitUntilIdle waits until the objects that the controller writes are unchanged for settlePeriod.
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
