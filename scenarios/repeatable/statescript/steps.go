package statescript

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"reckon.dev/reckon/harness/infra/component/argorollouts/scriptedplugin"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/moves"
)

func (p *Params) run(ctx context.Context, d *driver.Driver) error {
	e, err := startEndpoint(d.Recorder.LogLineRecorder(recording.EndpointComponent))
	if err != nil {
		return err
	}
	defer e.close()
	s := &session{Driver: d, params: p, endpoint: e, memory: memory{Deployed: []int{1}},
		decoded: map[decodedKey]decodedObject{}, thawed: map[types.UID]bool{}}
	for _, r := range p.needs().Resources {
		s.resources = append(s.resources, r.GroupResource().String())
	}
	d.Recorder.ObserveLogLines(func(line string) { s.log.add(line, d.Recorder.Elapsed()) })
	if err := s.setUp(ctx); err != nil {
		return err
	}
	if len(d.Repeatable.Checkpoints) > 0 {
		return s.follow(ctx, d.Repeatable.Checkpoints)
	}
	return s.lead(ctx)
}

// lead makes the moves of the script. If the controller does not become idle after a move, the run goes back to the
// state before it, and on with the next move that does not depend on it.
func (s *session) lead(ctx context.Context) error {
	number := 0
	isFailing, isBlocked := false, false
	for _, planned := range s.params.Script {
		if isBlocked && (planned.Keyword == moveProceed || planned.Keyword == moveReady) {
			continue
		}
		for m := range s.withUpgrades(s.stepsOf(planned)) {
			number++
			start := s.checkpoint(m.describe(number))
			start.Move.StartsFailing = isFailing
			outcome, err := s.makeStep(ctx, m, start.Move)
			if err != nil {
				return err
			}
			isBlocked = recording.LeavesNoState(outcome)
			switch {
			case isBlocked && number == 1:
				return nil
			case isBlocked || s.isReapplied:
				if err := s.restore(ctx, start, nil); err != nil {
					return err
				}
			default:
				isFailing = outcome == recording.ControllerFails || isFailing && outcome != ""
			}
			if isBlocked {
				break
			}
		}
	}
	return nil
}

// stepsOf yields the steps that a move takes in the current state. Each pod that becomes ready is a step.
func (s *session) stepsOf(planned Move) iter.Seq[Move] {
	return func(yield func(Move) bool) {
		switch planned.Keyword {
		case moveProceed:
			if m := s.nextMove(); m.Keyword != moveProceed {
				yield(m)
			}
		case moveReady:
			count, err := strconv.Atoi(planned.Operand)
			if err != nil {
				count = maxReadyPods
			}
			for ; count > 0 && len(s.newPods()) > 0 && yield(readyOne); count-- {
			}
		default:
			yield(planned)
		}
	}
}

var readyOne = Move{Keyword: moveReady, Arguments: moves.Arguments{Operand: "1"}}

// describe returns the move as the recording has it.
func (m Move) describe(number int) recording.Move {
	out := recording.Move{Number: number, Kind: recording.MoveKind(m.Name()), Phrase: m.String()}
	out.Script, _ = json.Marshal(m) // it was decoded from JSON
	if m.Wait != nil {
		out.Wait = m.Wait.AsTimeDuration()
	}
	return out
}

// makeStep makes a move and waits until the controller is idle, as one step of the recording. It returns the
// step's outcome, which is empty if nothing unusual has happened.
func (s *session) makeStep(ctx context.Context, m Move, described recording.Move) (outcome string, err error) {
	name := fmt.Sprintf("%d: %s", described.Number, m)
	if m.Keyword == MoveUpgrade || m.Keyword == moveRestartController {
		if err := s.stopController(ctx); err != nil {
			return "", err
		}
	}
	s.Recorder.RecordMoveStart(name, described)
	s.ReportProgress(name)
	err = s.makeMove(ctx, m, described.PrecedesController && s.params.HasRollout())
	s.Recorder.RecordStepEnd(name, err)
	observed, isObserved := errors.AsType[observation](err)
	switch {
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case err != nil && !isObserved:
		return "", fmt.Errorf("move %s: %w", name, err)
	}
	return string(observed), nil
}

func (s *session) makeMove(ctx context.Context, m Move, precedesController bool) error {
	if err := s.handOver(ctx, precedesController); err != nil {
		return err
	}
	s.countWait(m)
	err := s.awaitNextSecond(ctx, recording.ResourceReplicaSets, recording.ResourceAnalysisRuns,
		recording.ResourceExperiments)
	if err != nil {
		return err
	}
	s.idleness.beginMove()
	s.idleness.earlierFailures = s.log.read().failures
	requests := s.requests()
	err = m.definition().perform(s, ctx, m)
	if apierrors.IsInvalid(err) || apierrors.IsNotFound(err) { // what the CRD accepts can differ between versions
		err = observation("the API server refuses the move: " + string(apierrors.ReasonForError(err)))
	}
	_, isObserved := errors.AsType[observation](err)
	if err == nil || isObserved && precedesController && !s.isRunning {
		err = cmp.Or(s.settle(ctx), err)
	}
	if err != nil {
		return err
	}
	if s.rollout() != nil && s.idleness.keepsFailing { // the number of requests then depends on the time
		return observation(recording.ControllerFails)
	}
	if !precedesController { // a start makes requests, too
		s.recordRequestsSince(requests)
	}
	return nil
}

// handOver lets the controllers act on the objects, if they have been stopped, and waits until they are idle. If
// isLate is set, Argo Rollouts starts only when the move first waits for it.
func (s *session) handOver(ctx context.Context, isLate bool) error {
	if len(s.frozen) == 0 && (s.Repeatable.Controller == nil || s.isRunning) {
		return nil
	}
	if err := s.thaw(ctx); err != nil {
		return err
	}
	s.idleness = idleness{}
	if isLate {
		return s.awaitKubernetes(ctx, restorePollTime)
	}
	return s.settle(ctx)
}

// startController starts Argo Rollouts, unless it runs.
func (s *session) startController(ctx context.Context) error {
	if s.isRunning {
		return nil
	}
	s.log.reset()
	s.idleness = idleness{awaitsFirst: true, version: s.objectsVersion()}
	err := s.Repeatable.Controller.Start(ctx, []string{scriptedplugin.EndpointVariable + "=" + s.endpoint.address})
	if errors.Is(err, driver.ErrNotReached) {
		return observation(recording.ControllerExited)
	}
	s.isRunning = err == nil
	return err
}

func (s *session) stopController(ctx context.Context) error {
	if !s.isRunning {
		return nil
	}
	s.isRunning = false
	return s.Repeatable.Controller.Kill(ctx)
}

// requests returns the API requests that the controller has made. Other runs share kube-controller-manager, so
// none of its requests count.
func (s *session) requests() map[string]int {
	if s.Repeatable.Controller == nil {
		return nil
	}
	return s.Repeatable.Controller.Requests()
}

func (s *session) recordRequestsSince(earlier map[string]int) {
	for request, n := range s.requests() {
		if n > earlier[request] {
			sample := recording.Sample{Series: recording.ControllerRequestsMetric,
				Labels: map[string]string{recording.RequestLabel: request}, Value: float64(n - earlier[request])}
			s.Recorder.RecordExternal(recording.Record{Sample: &sample})
		}
	}
}
