package rollouts_test

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/model/rollouts"
)

// settleLimit caps the reconciles after one move. It is far above what any test case needs.
const settleLimit = 200

// compileMove parses a move; known is false if the line is a check. After a move the controller
// settles, and later checks see only those reconciles.
func compileMove(words []string) (run runFunc, known bool, err error) {
	arg := strings.Join(words[1:], " ")
	if do, ok := numericMoves[words[0]]; ok {
		if words[0] == "elapse" {
			arg = strings.TrimSuffix(arg, "s")
		}
		n, err := maxNumber.Parse(arg)
		return move(func(s *state) error { do(s.machine, n); return nil }), true, err
	}
	switch words[0] {
	case "deploy":
		run = move(func(s *state) error { s.machine.Deploy(arg); return nil })
	case "up":
		run = move(func(s *state) error { return bringUp(s.machine, arg) })
	case "ready":
		return compileReady(words[1:])
	case "steps":
		steps, e := parseSteps(arg)
		return move(func(s *state) error { s.machine.SetSteps(steps); return nil }), true, e
	case "undo":
		return compileUndo(words[1:])
	default:
		command, ok := commands[words[0]]
		if !ok {
			return nil, false, nil
		}
		if len(words) > 1 {
			return nil, true, fmt.Errorf("%s takes no arguments", words[0])
		}
		return move(func(s *state) error { s.machine.Apply(rollouts.MoveOfKind(command)); return nil }), true, nil
	}
	if len(words) != 2 {
		return nil, true, fmt.Errorf("%s VERSION", words[0])
	}
	return run, true, nil
}

var numericMoves = map[string]func(*rollouts.Machine, int){
	"elapse": (*rollouts.Machine).AdvanceClock, "window": (*rollouts.Machine).SetRollbackWindow,
	"edit-weight": (*rollouts.Machine).EditWeightExternally, "scale": (*rollouts.Machine).SetReplicas,
}

var commands = map[string]rollouts.MoveKind{
	"abort": rollouts.MoveAbort, "retry": rollouts.MoveRetry, "promote": rollouts.MovePromote, "promote-full": rollouts.MovePromoteFull,
	"skip-step": rollouts.MoveSkipCurrentStep, "skip-all": rollouts.MoveSkipAllSteps, "analysis-passed": rollouts.MoveAnalysisPasses,
}

// bringUp deploys a version and drives the update until it is promoted.
func bringUp(m *rollouts.Machine, version string) error {
	p := rollouts.Simulator{Machine: m}
	p.Apply(rollouts.Deploy(version))
	p.AdvanceSteps(version, true, nil)
	if m.Status().StableVersion != version {
		return fmt.Errorf("%s was never promoted", version)
	}
	m.AdvanceClock(rollouts.CreationGapSeconds)
	return nil
}

func move(do runFunc) runFunc {
	return func(s *state) error {
		s.machine.ResetTrace()
		if err := do(s); err != nil {
			return err
		}
		if s.machine.ReconcileUntilStable(settleLimit) == settleLimit {
			return fmt.Errorf("not settled after %d passes", settleLimit)
		}
		s.trace = s.machine.Trace()
		return nil
	}
}

// compileReady reads "v1 3", "v1 all", or "v1 each": one pod at a time.
func compileReady(words []string) (runFunc, bool, error) {
	if len(words) != 2 {
		return nil, true, fmt.Errorf("ready VERSION N, or all, or each")
	}
	version, n := words[0], 0
	if words[1] != "all" && words[1] != "each" {
		var err error
		if n, err = maxNumber.Parse(words[1]); err != nil {
			return nil, true, err
		}
	}
	return move(func(s *state) error {
		rs, ok := s.machine.ReplicaSet(version)
		if !ok {
			return fmt.Errorf("there is no ReplicaSet %s", version)
		}
		if words[1] == "each" {
			for rs.Available < rs.SpecReplicas {
				s.machine.MakePodsAvailable(version, rs.Available+1)
				s.machine.ReconcileUntilStable(settleLimit)
				rs, _ = s.machine.ReplicaSet(version)
			}
			return nil
		}
		if words[1] == "all" {
			n = rs.SpecReplicas
		} else if n > rs.SpecReplicas {
			return fmt.Errorf("%s has %d pods, not %d", version, rs.SpecReplicas, n)
		}
		s.machine.MakePodsAvailable(version, n)
		return nil
	}), true, nil
}

func compileUndo(words []string) (runFunc, bool, error) {
	revision := 0
	if len(words) > 0 {
		var err error
		if revision, err = maxNumber.Parse(words[0]); err != nil {
			return nil, true, err
		}
	}
	return move(func(s *state) error {
		if !s.machine.Undo(revision) {
			return fmt.Errorf("there is no revision to go back to")
		}
		return nil
	}), true, nil
}
