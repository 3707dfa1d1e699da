package rolloutsearch

import (
	"maps"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
)

// A state is a Rollout between two moves of a script.
type state struct {
	course *rollout.Course
	// excused are pods that the script took away and that are not back: what their lack does
	// by itself is no fault. So it is with the pods that more replicas bring: until they had
	// time to come, traffic is that of so many replicas as there were.
	excused  map[string]int
	replicas int
	// aborted are versions that somebody aborted and that were not promoted since.
	aborted map[string]bool
}

// begin is v1, all of it ready.
func begin(rules rollouts.Rules, spec rollouts.Spec) *state {
	c := rollout.NewCourse(rules, spec).Clone()
	c.Machine().Watch(unwatched)
	return &state{course: c, replicas: spec.Replicas}
}

func unwatched(*rollouts.World) {}

// clone is an independent copy that nobody watches.
func (s *state) clone() *state {
	out := &state{course: s.course.Clone(), excused: maps.Clone(s.excused), replicas: s.replicas, aborted: maps.Clone(s.aborted)}
	out.machine().Watch(unwatched)
	return out
}

func (s *state) machine() *rollouts.Machine { return s.course.Machine() }

// form is what a state is known by.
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

// ready are the pods that count as such.
func (s *state) ready(rs *rollouts.ReplicaSet) int {
	return rs.Available + min(s.excused[rs.Version], rs.Size-rs.Available)
}

// take makes a move, and notes what is the script's doing.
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

// put sets what a map that may not be there yet has of a version.
func put[V any](all *map[string]V, version string, value V) {
	if *all == nil {
		*all = map[string]V{}
	}
	(*all)[version] = value
}

// rest lets all come that is to follow by itself.
func (s *state) rest() {
	s.course.Follow(nil)
	s.replicas = s.machine().Spec().Replicas
	s.forget()
}

// forget drops what is over.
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
