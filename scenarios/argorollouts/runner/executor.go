package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/application"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/requests"
	"reckon.dev/reckon/scenarios/shared/steady"
)

// Timeouts and idle periods. The timeouts only bound a run that goes wrong, and no claim depends on
// them.
const (
	// moveLimit is the timeout for one move. It covers two rounds of the controller's retry
	// backoff, which ranges from 1 ms to 10 s (utils/queue/queue.go, v1.8.2).
	moveLimit  = 25 * time.Second
	setUpLimit = 60 * time.Second
	// idlePeriod is how long the Rollout must be unchanged before the next move. The controller can
	// miss a write that races with one of its own; see driver.Driver.WaitUnchanged.
	idlePeriod = 500 * time.Millisecond
	idleLimit  = 15 * time.Second
	// idleBetweenPods is how long the Rollout must be unchanged before the next pod is made ready. It
	// can be short, because making a pod ready does not write the Rollout and so cannot race with the
	// controller.
	idleBetweenPods = 200 * time.Millisecond
	// settlePeriod is how long to wait after an action to which the controller is predicted not to
	// react. It gives an unexpected reaction time to appear.
	settlePeriod = 1500 * time.Millisecond
	// firstPodReactionTime is how long to wait after the first pod of a rollback is ready, if the
	// controller's reconciles are failing. A failed reconcile writes no status, so only waiting shows
	// whether the pod gets traffic.
	firstPodReactionTime = 5 * time.Second
	// maxBackoff is the controller's longest delay of a reconcile after failed ones.
	maxBackoff = 10 * time.Second
	// pollInterval is how often the recorded state is compared with the expected state.
	pollInterval = 50 * time.Millisecond
)

// Executor applies the moves of a RolloutPlan to a cluster.
type Executor struct {
	*RolloutPlan
	Driver *driver.Driver
	// Target performs the moves that all workload kinds share.
	Target *moves.Target
	// SendMoveOverride, if set, is called instead of SendMove.
	SendMoveOverride func(context.Context, rollouts.MoveResult) error

	mode mode
	// controllerVersion is the release of the running controller.
	controllerVersion string
	// created reports whether the Rollout has been created.
	created bool
	// previousRow is the predicted state after the last move, and lastMoveAt is when that move was
	// applied.
	previousRow rollouts.Row
	lastMoveAt  time.Time
	// pendingDelay is the total duration of pauses and delays that the script has not waited for yet.
	// It is added to the next timeout.
	pendingDelay time.Duration
	// skipsBackoff is set in a run with shortened times. See skipBackoff.
	skipsBackoff bool
	steady       *steady.Waiter
}

// NewExecutor plans params and returns an executor for the plan.
func NewExecutor(params DrillParams, st *driver.Driver) *Executor {
	readyExperimentPods(st)
	on := NewEnvironment(scenario.PredictionInput{Capabilities: st.Capabilities, Versions: st.Versions, ForRun: true})
	plan, start := initialMode(params, on)
	workload := recording.Workload{Kind: recording.KindRollout, Name: plan.names().rollout}
	return &Executor{RolloutPlan: plan, Driver: st, controllerVersion: on.Version, mode: start,
		Target:       &moves.Target{Driver: st, Workload: workload, Manifests: plan.Manifests, Initial: plan.ObjectsToApply()},
		skipsBackoff: maySkipBackoff(params)}
}

// Run executes the set-up, the given extra steps, the drill's moves and the final quiet period. It
// sends requests through Traefik meanwhile if the plan asks for them.
func (s *Executor) Run(ctx context.Context, steps ...driver.Step) error {
	start := len(steps)
	if s.SharedMoves.CreatesWorkload() {
		start++
	}
	client := application.NewClient(s.Driver, s.Target.Initial, s.Requests)
	startRequests := append(requests.StartSteps(s.Driver, s.Target.Workload, s.traefikSettings()), client.StartSteps()...)
	steps = slices.Insert(append(steps, s.moveSteps()...), start, startRequests...)
	if s.PodReadyInterval == 0 { // plans with an interval wait for status.phase after each move instead
		steps = append(steps, driver.Step{Name: StepWaitUntilIdle, Do: s.waitUntilIdle})
	}
	steps = append(steps, driver.Step{Name: StepQuietPeriod, Do: s.waitQuietPeriod})
	steps = slices.Concat(steps, requests.StopSteps(s.Driver, s.Requests, s.shortestQuietPeriod()), client.StopSteps())
	return s.WithAnalysesPassing(ctx, func(ctx context.Context) error {
		if err := s.RunSetUp(ctx); err != nil {
			return err
		}
		return s.Driver.Steps(ctx, steps)
	})
}

// moveSteps returns a step for each move of a user's script, or else for each simulated phase.
func (s *Executor) moveSteps() (out []driver.Step) {
	predicted := s.predictedPhases()
	for i, move := range s.Script {
		run := func(ctx context.Context) error { return s.runScriptedMove(ctx, i, predicted) }
		out = append(out, driver.Step{Name: move.Title, Do: run})
	}
	if s.hasUserScript() {
		return out
	}
	for _, phase := range s.Phases() {
		out = append(out, driver.Step{Name: phase.Title, Do: func(ctx context.Context) error { return s.RunPhase(ctx, phase) }})
	}
	return out
}

// StepRecords returns the two records that mark the start and the end of a script step.
func StepRecords(name string, from, to time.Duration) []recording.Record {
	return []recording.Record{
		{ReceivedNS: int64(from), Step: &recording.StepEvent{Name: name, Phase: "begin"}},
		{ReceivedNS: int64(to), Step: &recording.StepEvent{Name: name, Phase: "end"}},
	}
}

// RunSetUp applies the set-up moves. It fails if any state is not reached, because the run could
// not be judged.
func (s *Executor) RunSetUp(ctx context.Context) error {
	if s.mode == modeUnpredicted && s.hasUserScript() {
		return s.Driver.RunStep(ctx, stepSetUp, func(ctx context.Context) error {
			if err := s.setUpUnpredicted(ctx); err != nil {
				return err
			}
			return s.Target.AwaitKEDA(ctx, s.waiter())
		})
	}
	var steps []driver.Step
	for _, stops := range rollouts.SplitResultsByPhase(s.SetUpResults) {
		run := func(ctx context.Context) error { return s.runSetUpPhase(ctx, stops) }
		steps = append(steps, driver.Step{Name: stops[0].PhaseTitle, Do: run})
	}
	if err := s.Driver.Steps(ctx, steps); err != nil || s.hasUserScript() || !s.UserRollout.IsPaused() {
		return err
	}
	return s.waiter().React(ctx, s.Target.PauseIfDeclared)
}

// runSetUpPhase applies the moves of one phase of the set-up.
func (s *Executor) runSetUpPhase(ctx context.Context, stops []rollouts.MoveResult) error {
	if !s.mode.followsSimulation() {
		return s.replay(ctx, stops)
	}
	for i := range stops {
		if i+1 < len(stops) && raisesReadyPodsTwice(stops[i].Move, stops[i+1].Move) {
			continue // no claim depends on the state in between
		}
		err := s.runMove(ctx, &stops[i], s.SetUpResults, setUpLimit)
		if s.mode == modeNearestModel && errors.Is(err, driver.ErrNotReached) {
			s.mode = modeDiverged
			return s.replay(ctx, stops[i+1:])
		}
		if err != nil {
			return driver.SetUpError(fmt.Sprintf("setting up the run failed at %q", stops[i].Move), err)
		}
	}
	return nil
}

// raisesReadyPodsTwice reports whether a makes pods ready and b makes more of the same version ready.
func raisesReadyPodsTwice(a, b rollouts.RolloutMove) bool {
	return a.Kind == rollouts.MoveAllowReadyPods && b.Kind == a.Kind && b.Version == a.Version && 0 < a.Count && a.Count < b.Count
}

// RunPhase applies the moves of one phase. If a predicted state is not reached, it applies the
// remaining moves without a prediction and returns driver.ErrNotReached. The claims then report what
// happened instead. Without claims, on a release that is not modelled, the miss is not an error.
func (s *Executor) RunPhase(ctx context.Context, phase rollouts.ScriptPhase) error {
	if !s.mode.followsSimulation() {
		return s.replay(ctx, phase.MoveResults)
	}
	for i := range phase.MoveResults {
		err := s.runMove(ctx, &phase.MoveResults[i], s.MoveResults, moveLimit)
		if errors.Is(err, driver.ErrNotReached) {
			if s.mode == modeNearestModel {
				err = nil
			}
			s.mode = modeDiverged
			return cmp.Or(s.replay(ctx, phase.MoveResults[i+1:]), err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// runMove applies one move and waits until the controller is idle in the predicted state. ahead
// lists the upcoming moves and must include this one.
func (s *Executor) runMove(ctx context.Context, stop *rollouts.MoveResult, ahead []rollouts.MoveResult, limit time.Duration) error {
	for &ahead[0] != stop {
		ahead = ahead[1:]
	}
	mv, idle := stop.Move, sameState(s.previousRow, stop.FinalRow)
	failingAt := "" // the Rollout's resourceVersion, if the move ends a series of failed reconciles
	if s.skipsBackoff && mv.Kind == rollouts.MoveAllowReadyPods && s.previousRow.Err != "" &&
		stop.FinalRow.CanaryWeight != s.previousRow.CanaryWeight {
		failingAt = s.observe().rollout.Metadata.ResourceVersion
	}
	if err := s.ApplyMove(ctx, *stop); err != nil {
		return fmt.Errorf("%s: %w", mv, err)
	}
	s.pendingDelay += s.moveDuration(mv)
	if s.Driver.Readiness == nil {
		limit = s.Driver.AdjustTimeout(limit) + time.Duration(s.Spec.Replicas)*s.PodReadyInterval
	}
	switch {
	case mv.UntilWeight != nil && stop.FinalRow.CanaryWeight >= *mv.UntilWeight:
		return s.WaitForWeight(ctx, limit+s.pendingDelay, func(weight int) bool { return weight >= *mv.UntilWeight })
	case s.Driver.Readiness == nil && stop.FinalRow.TotalAvailablePods() < stop.FinalRow.TotalDesiredPods():
		// the script cannot hold real pods unready
		return s.waitForState(ctx, limit, func(now observedState) differences { return now.diffCurrent(&stop.FinalRow) })
	case mv.Kind == rollouts.MoveAdvanceClock && idle:
		return s.Driver.Sleep(ctx, s.moveDuration(mv))
	case failingAt != "":
		if err := s.skipBackoff(ctx, stop, failingAt, limit); err != nil {
			return err
		}
	}
	if err := s.waitForStop(ctx, ahead, limit); err != nil {
		return err
	}
	return s.waitBeforeNextMove(ctx, ahead, idle)
}

// waitBeforeNextMove waits until the controller, which has reached the state that is predicted after
// ahead[0], is ready for the next move. idle reports that it was predicted not to react to ahead[0].
func (s *Executor) waitBeforeNextMove(ctx context.Context, ahead []rollouts.MoveResult, idle bool) error {
	stop, still := &ahead[0], idlePeriod
	switch within := len(ahead) > 1 && ahead[1].PhaseTitle == stop.PhaseTitle; {
	case within && ahead[1].Move.Kind == rollouts.MoveAdvanceClock:
		return nil
	case stop.PhaseTitle == rollouts.PhaseTitlePodsBecomeReady && stop.Move.Count == 1 && stop.FinalRow.Err != "":
		still = firstPodReactionTime
	case within && ahead[1].Move.Kind == rollouts.MoveAllowReadyPods:
		return s.Driver.WaitUnchanged(ctx, recording.ResourceRollouts, idleBetweenPods, idleLimit)
	case s.PodReadyInterval > 0 && (idle || stop.ReconcilesForever): // let an unexpected reaction appear within this step
		still = settlePeriod
	}
	if stop.ReconcilesForever || stop.ControllerDown {
		return s.Driver.WaitUnchanged(ctx, recording.ResourceRollouts, still, idleLimit)
	}
	return s.waitForEmptyQueue(ctx, still)
}

// waitForStop waits until the cluster is in the state that is predicted after ahead[0]. It also
// accepts a later state that follows from time passing alone, because a short-lived state can end
// before it is observed.
func (s *Executor) waitForStop(ctx context.Context, ahead []rollouts.MoveResult, limit time.Duration) error {
	n := 1
	for ; n < len(ahead) && ahead[n].Move.Kind == rollouts.MoveAdvanceClock; n++ {
		limit += min(s.moveDuration(ahead[n].Move), moveLimit)
	}
	limit, s.pendingDelay = limit+s.pendingDelay, 0
	return s.waitForState(ctx, limit, func(now observedState) (differs differences) {
		for i := n - 1; i >= 0; i-- {
			differs = now.diff(s.RolloutPlan, &ahead[i])
			if differs == nil {
				break
			}
		}
		return differs
	})
}

// sameState reports whether two rows are equal apart from their time, which a Race holds too.
func sameState(a, b rollouts.Row) bool {
	a.AtSeconds, b.AtSeconds = 0, 0
	a.Race, b.Race = nil, nil
	return reflect.DeepEqual(a, b)
}

// waitForState polls the recorded state until differs finds no difference. After limit it returns
// driver.ErrNotReached with the remaining differences.
func (s *Executor) waitForState(ctx context.Context, limit time.Duration, differs func(observedState) differences) error {
	if err := s.Driver.Recorder.Sync(ctx, recording.ResourceRollouts); err != nil { // otherwise the move itself may not be recorded yet
		return err
	}
	var remaining differences
	timeout := func() error {
		return fmt.Errorf(
			"waiting for the predicted state (%s): %w within %s", strings.Join(remaining, ", "), driver.ErrNotReached, limit)
	}
	polling := driver.Polling{Interval: pollInterval, Deadline: s.Driver.Clock.Now().Add(limit), Timeout: timeout}
	return s.Driver.Poll(ctx, polling, func() (bool, error) {
		remaining = differs(s.observe())
		return remaining == nil, nil
	})
}

// WaitForWeight waits until the route has a matching canary weight. It does not wait for
// the rest of the reconcile.
func (s *Executor) WaitForWeight(ctx context.Context, limit time.Duration, is func(weight int) bool) error {
	source := s.weightSource()
	return s.Driver.WaitFor(ctx, "the expected canary weight", source.Resource, limit, func(v *series.ObjectView) bool {
		weight, ok := source.Value(v)
		return ok && is(int(weight.Num))
	})
}

// waitUntilIdle waits until the objects that the controller writes are unchanged for settlePeriod.
func (s *Executor) waitUntilIdle(ctx context.Context) error {
	switch observed := !s.endsAsSimulated(); {
	case observed && s.hasUserScript(): // the last move ended in an observed steady state
		return nil
	case observed:
		return s.waiter().Await(ctx, func() bool { return false })
	}
	if s.mayEndInBackoff() {
		if err := s.Driver.Sleep(ctx, maxBackoff); err != nil {
			return err
		}
	}
	for _, resource := range []string{recording.ResourceRollouts, recording.ResourceReplicaSets, recording.ResourceServices} {
		if resource == recording.ResourceServices && s.IsHotLooping() {
			continue
		}
		if err := s.Driver.WaitUnchanged(ctx, resource, settlePeriod, idleLimit); err != nil {
			return err
		}
	}
	return nil
}

// mayEndInBackoff reports whether the last move interrupts a series of failed reconciles, which then starts
// again. The backoff of the first series can delay the second (see skipBackoff), and no object shows that.
func (p *RolloutPlan) mayEndInBackoff() bool {
	n := len(p.MoveResults)
	if n < 2 {
		return false
	}
	before, last := &p.MoveResults[n-2], &p.MoveResults[n-1]
	if before.FinalRow.Err == "" || last.FinalRow.Err == "" {
		return false
	}
	return slices.ContainsFunc(p.Rows[before.TraceLength:last.TraceLength], func(r rollouts.Row) bool { return r.Err == "" })
}
