package rolloutsearch

import (
	"maps"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
)

// state is a simulated Rollout between two moves of a script.
type state struct {
	course *rollout.Course
	// excused counts the pods that the script removed and that have not recovered. Their absence
	// alone is not a violation. Likewise, after a scale-up, replicas keeps the old count until the
	// new pods have had time to start.
	excused  map[string]int
	replicas int
	// aborted holds the versions that were aborted and not promoted since.
	aborted map[string]bool
}

// initialState returns a state in which v1 is deployed and ready.
func begin(rules rollouts.Rules, spec rollouts.Spec) *state {
	c := rollout.NewCourse(rules, spec).Clone()
	c.Machine().Watch(unwatched)
	return &state{course: c, replicas: spec.Replicas}
}

func unwatched(*rollouts.World) {}

// clone returns an independent copy without a monitor.
func (s *state) clone() *state {
	out := &state{course: s.course.Clone(), excused: maps.Clone(s.excused), replicas: s.replicas, aborted: maps.Clone(s.aborted)}
	out.machine().Watch(unwatched)
	return out
}

func (s *state) machine() *rollouts.Machine { return s.course.Machine() }

// encode appends the bytes that identify the state for duplicate detection.
func (s *state) form(to []byte) []byte {
	to = s.machine().AppendForm(to, func(version string) int {
		known := 0
		if s.aborted[version] {
			known = 1
		}
		return (s.course.Lost(version)<<16|s.excused[version])<<1 | known
	})
	return append(to, byte(s.replicas), byte(s.replicas>>8))
}

// effectiveReady returns the available pods of rs plus its excused ones.
func (s *state) ready(rs *rollouts.ReplicaSet) int {
	return rs.Available + min(s.excused[rs.Version], rs.Size-rs.Available)
}

// applyMove applies a move and records the effects that the script itself is responsible for.
func (s *state) take(move rollout.Move) {
	status := s.machine().Status()
	switch {
	case move.Word == rollout.Abort:
		put(&s.aborted, status.Current, true)
	case move.Scale != nil:
		s.replicas = min(s.replicas, *move.Scale)
	case move.Lose != nil:
		of := status.Stable
		if move.Lose.Of == rollout.Canary {
			of = status.Current
		}
		put(&s.excused, of, s.excused[of]+move.Lose.Pods)
	}
	s.course.Take(move)
	s.forget()
}

// put sets a map entry, and creates the map if it is nil.
func put[V any](all *map[string]V, version string, value V) {
	if *all == nil {
		*all = map[string]V{}
	}
	(*all)[version] = value
}

// settle simulates until the controller needs user input.
func (s *state) rest() {
	s.course.Follow(nil)
	s.replicas = s.machine().Spec().Replicas
	s.forget()
}

// prune drops excused pods that have recovered and aborted versions that were promoted.
func (s *state) forget() {
	for version, n := range s.excused {
		rs, _ := s.machine().ReplicaSet(version)
		if n = min(n, rs.Size-rs.Available); n > 0 {
			s.excused[version] = n
		} else {
			delete(s.excused, version)
		}
	}
	delete(s.aborted, s.machine().Status().Stable)
}
