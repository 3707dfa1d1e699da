package rolloutsearch

import (
	"maps"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// state is a simulated Rollout between two moves of a script.
type state struct {
	sim *rolloutscript.Simulation
	// excused counts, by version, the pods that the script itself made unready, so that their absence
	// is not blamed on the controller. For the same reason, replicas keeps its old value after a
	// scale-up until the new pods have had time to start.
	excused  map[string]int
	replicas int
	// aborted holds the versions that were aborted and not promoted since.
	aborted map[string]bool
	// ended is set after an update that also changed the replicas. What could follow is like an
	// ordinary update at another size, and exploring it would nearly double the states.
	ended bool
	// awaitsAnalysis is set if the next move must end the analysis that blocks the update.
	awaitsAnalysis bool
}

// initialState returns a state in which v1 is deployed and ready.
func initialState(rules rollouts.ReleaseRules, spec rollouts.Spec) *state {
	c := rolloutscript.NewSimulation(rules, spec).Clone()
	c.Machine().OnStateChange(unwatched)
	return &state{sim: c, replicas: spec.Replicas}
}

func unwatched(*rollouts.World) {}

// clone returns an independent copy of the state, without its state change callback.
func (s *state) clone() *state {
	out := &state{sim: s.sim.Clone(), excused: maps.Clone(s.excused), replicas: s.replicas, aborted: maps.Clone(s.aborted),
		ended: s.ended}
	out.machine().OnStateChange(unwatched)
	return out
}

func (s *state) machine() *rollouts.Machine { return s.sim.Machine() }

// encode appends the bytes that identify the state for duplicate detection.
func (s *state) encode(to []byte) []byte {
	if s.ended {
		return append(to, "ended"...)
	}
	to = s.machine().AppendFingerprint(to, func(version string) int {
		known := 0
		if s.aborted[version] {
			known = 1
		}
		return (s.sim.PodsHeldUnready(version)<<16|s.excused[version])<<1 | known
	})
	if s.awaitsAnalysis {
		to = append(to, "analysis"...)
	}
	return append(to, byte(s.replicas), byte(s.replicas>>8))
}

// effectiveReady returns the available pods of rs, plus those that a move deliberately made
// unready.
func (s *state) effectiveReady(rs *rollouts.ReplicaSet) int {
	return rs.Available + min(s.excused[rs.Version], rs.SpecReplicas-rs.Available)
}

// applyMove applies a move and records the effects that the script itself is responsible for.
func (s *state) applyMove(move rolloutscript.ScriptMove) {
	status := s.machine().Status()
	switch {
	case move.Keyword == rolloutscript.MoveAbort:
		put(&s.aborted, status.CurrentVersion, true)
	case move.ScaleTo != nil:
		s.replicas = min(s.replicas, *move.ScaleTo)
	case move.UpdateAndScaleTo != nil:
		s.replicas, s.ended = min(s.replicas, *move.UpdateAndScaleTo), true
	case move.MakeUnready != nil:
		of := status.StableVersion
		if move.MakeUnready.Role == moves.RoleCanary {
			of = status.CurrentVersion
		}
		put(&s.excused, of, s.excused[of]+move.MakeUnready.Count)
	}
	s.sim.ApplyMove(move)
	s.prune()
}

// put sets a map entry, and creates the map if it is nil.
func put[V any](all *map[string]V, version string, value V) {
	if *all == nil {
		*all = map[string]V{}
	}
	(*all)[version] = value
}

// settle simulates until the controller needs user input.
func (s *state) settle() {
	s.sim.AdvanceUntilInputNeeded(nil)
	s.replicas = s.machine().Spec().Replicas
	s.prune()
}

// prune stops tracking pods that are ready again, and aborted versions that have since been promoted.
func (s *state) prune() {
	for version, n := range s.excused {
		rs, _ := s.machine().ReplicaSet(version)
		n = min(n, rs.SpecReplicas-rs.Available)
		if n > 0 {
			s.excused[version] = n
		} else {
			delete(s.excused, version)
		}
	}
	delete(s.aborted, s.machine().Status().StableVersion)
}
