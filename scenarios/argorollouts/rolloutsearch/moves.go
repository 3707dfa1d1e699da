package rolloutsearch

import (
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// timedMove is a script move together with the moment at which the next move follows it.
type timedMove struct {
	move rolloutscript.ScriptMove
	then moveTiming
	// passes counts the analyses that pass by themselves before the next move.
	passes int
}

// moveTiming specifies when the next move happens: at a canary weight in percent (if positive), when
// the controller is idle, immediately, or during an analysis.
type moveTiming int

const (
	whenIdle moveTiming = 0
	atOnce   moveTiming = -1
	// duringAnalysis is the first analysis that blocks the update, duringAnalysis-1 the second, and so on.
	duringAnalysis moveTiming = -2
)

// toScript converts timed moves to the script that a user would write.
func toScript(steps []timedMove) rolloutscript.Script {
	var out rolloutscript.Script
	for i, t := range steps {
		move := t.move
		move.WithoutWaiting = i > 0 && steps[i-1].then == atOnce
		out = append(append(out, move), explicitPasses(steps, i)...)
		if t.then > 0 && i+1 < len(steps) {
			out = append(out, rolloutscript.ScriptMove{MoveArguments: rolloutscript.MoveArguments{UntilWeight: new(int(t.then))}})
		}
	}
	return out
}

// MovesDescription describes the moves and timings that a search tries.
const MovesDescription = "update, roll back, promote, promote full, abort, retry, scaling up by 50 % and back, " +
	"an update that also changes the replicas (as the last move), a failed or inconclusive analysis, " +
	"and losing or regaining one or all canary or stable pods. Each move is tried in steady state, " +
	"immediately after the previous move, and at each canary weight"

// moves returns the moves that can have an effect in this state.
func (s *state) moves(r *SearchTarget) []rolloutscript.ScriptMove {
	if s.ended {
		return nil
	}
	m := s.machine()
	if s.awaitsAnalysis {
		return blockingAnalysisMoves(m.Spec())
	}
	status := m.Status()
	under := status.StableVersion != status.CurrentVersion
	_, older := rollouts.UndoTarget(m.ReplicaSets(), 0)
	out := []rolloutscript.ScriptMove{{Keyword: moves.Update}}
	addIf := func(useful bool, keyword string) {
		if useful {
			out = append(out, rolloutscript.ScriptMove{Keyword: keyword})
		}
	}
	addIf(older, moves.RollBack)
	addIf(under || status.Paused, rolloutscript.MovePromote)
	addIf(under && !status.Abort, rolloutscript.MoveAbort)
	addIf(status.Abort, rolloutscript.MoveRetry)
	addIf(under, rolloutscript.MovePromoteFull)
	if m.RunningAnalysis(rollouts.PositionBackground) != "" {
		out = append(out, analysisMoves(rollouts.PositionBackground)...)
	}
	out = append(out, r.resizeMoves(m.Spec(), under)...)
	if under {
		out = append(out, s.podLossMoves(moves.RoleCanary, status.CurrentVersion)...)
	}
	return append(out, s.podLossMoves(moves.RoleStable, status.StableVersion)...)
}

// resizeMoves returns the moves that change the replica count of the current spec.
func (r *SearchTarget) resizeMoves(current rollouts.Spec, isUpdating bool) (out []rolloutscript.ScriptMove) {
	replicas := r.Spec.Replicas
	if replicas == 0 {
		return nil
	}
	if size := r.otherSize(); size != replicas {
		if current.Replicas == size {
			size = replicas
		}
		out = append(out, rolloutscript.MoveWith(moves.Arguments{ScaleTo: &size}))
	}
	resized := rolloutscript.TypicalResize(replicas)
	if !isUpdating && current.Replicas == replicas && !current.TemplateFromWorkloadRef && r.allowsSize(resized) {
		out = append(out, rolloutscript.MoveWith(moves.Arguments{UpdateAndScaleTo: &resized}))
	}
	return out
}

// podLossMoves returns the moves that make one or all pods of a version unready, and the move that
// restores them.
func (s *state) podLossMoves(role, version string) []rolloutscript.ScriptMove {
	var out []rolloutscript.ScriptMove
	rs, _ := s.machine().ReplicaSet(version)
	lost := s.sim.PodsHeldUnready(version)
	if rs.Available > 0 && lost == 0 {
		out = append(out, lose(1, role))
	}
	if rs.Available > 1 {
		out = append(out, lose(rs.Available, role))
	}
	if lost > 0 {
		out = append(out, rolloutscript.MoveWith(moves.Arguments{MakeReadyAgain: &moves.PodSelection{Role: role}}))
	}
	return out
}

func lose(pods int, role string) rolloutscript.ScriptMove {
	return rolloutscript.MoveWith(moves.Arguments{MakeUnready: &moves.PodSelection{Count: pods, Role: role}})
}
