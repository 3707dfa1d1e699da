package rolloutsearch

import (
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
)

// timedMove is a move and the timing of the move after it.
type turn struct {
	move rollout.Move
	then when
}

// moveTiming is the canary weight, in percent, at which the next move happens, or one of the
// constants below.
type when int

const (
	atRest when = 0
	atOnce when = -1
)

// toScript converts timed moves to the script that a user would write.
func script(turns []turn) rollout.Script {
	var out rollout.Script
	for i, t := range turns {
		move := t.move
		move.AtOnce = i > 0 && turns[i-1].then == atOnce
		out = append(out, move)
		if t.then > 0 && i+1 < len(turns) {
			out = append(out, rollout.Move{Details: rollout.Details{Until: new(int(t.then))}})
		}
	}
	return out
}

// MovesDescription describes the moves and timings that a search tries.
const Vocabulary = "update, roll back, promote, promote full, abort, retry, half as many replicas again and back, " +
	"and one pod or all that the canary or the stable version loses and regains; each at rest, at once, or when the canary is at a weight of the steps"

// moves returns the moves that can have an effect in this state. replicas is the manifest's replica
// count.
func (s *state) moves(replicas int) []rollout.Move {
	m := s.machine()
	status := m.Status()
	under := status.Stable != status.Current
	_, older := rollouts.UndoTarget(m.Sets(), 0)
	out := []rollout.Move{{Word: rollout.Update}}
	for _, word := range []struct {
		name   string
		useful bool
	}{
		{rollout.RollBack, older}, {rollout.Promote, under || status.Paused}, {rollout.Abort, under && !status.Abort},
		{rollout.Retry, status.Abort}, {rollout.PromoteFull, under},
	} {
		if word.useful {
			out = append(out, rollout.Move{Word: word.name})
		}
	}
	if replicas > 0 {
		more := replicas + (replicas+1)/2
		if m.Spec().Replicas == more {
			more = replicas
		}
		out = append(out, rollout.Move{Details: rollout.Details{Scale: &more}})
	}
	if under {
		out = append(out, s.losses(rollout.Canary, status.Current)...)
	}
	return append(out, s.losses(rollout.Stable, status.Stable)...)
}

// podLossMoves returns the moves that lose one or all pods of a version, and the move that restores
// them.
func (s *state) losses(role, version string) []rollout.Move {
	var out []rollout.Move
	rs, _ := s.machine().ReplicaSet(version)
	lost := s.course.Lost(version)
	if rs.Available > 0 && lost == 0 {
		out = append(out, lose(1, role))
	}
	if rs.Available > 1 {
		out = append(out, lose(rs.Available, role))
	}
	if lost > 0 {
		out = append(out, rollout.Move{Details: rollout.Details{Regain: &rollout.Pods{Of: role}}})
	}
	return out
}

func lose(pods int, role string) rollout.Move {
	return rollout.Move{Details: rollout.Details{Lose: &rollout.Pods{Pods: pods, Of: role}}}
}
