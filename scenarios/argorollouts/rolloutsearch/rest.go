package rolloutsearch

import (
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// opposite says whether a command has done the opposite of its name: an aborted version is
// promoted, or somebody who rolls back gets a version that was aborted.
func (s *state) opposite(from *state, move rollout.Move) bool {
	before, now := from.machine().Status(), s.machine().Status()
	switch move.Word {
	case rollout.Abort:
		return before.Stable != before.Current && now.Stable == before.Current
	case rollout.RollBack:
		return from.aborted[now.Current] && now.Current != before.Current
	}
	return false
}

// stuck says whether nothing ends the state: not time, and not pods that become ready of the
// version that the Rollout is on its way to. Those of the one that it leaves may be gone for
// good: that is why it is left.
func (s *state) stuck() bool {
	later := s.clone()
	status := later.machine().Status()
	target := status.Current
	if status.Abort {
		target = status.Stable
	}
	later.course.Heal(target)
	later.course.Outlast()
	return !later.arrived()
}

// arrived says whether the Rollout is where somebody wanted it: at rest on its version, in
// a pause, or back after an abort.
func (s *state) arrived() bool {
	m := s.machine()
	status := m.Status()
	stable, _ := m.ReplicaSet(status.Stable)
	there := stable.Available >= m.Spec().Replicas-s.course.Lost(status.Stable) && leads(m, status.Stable)
	switch {
	case m.World().Template != status.Current:
		return false
	case status.Abort:
		return there
	case status.Paused:
		return true
	}
	return there && status.Stable == status.Current
}

// leads says whether all traffic goes to a version.
func leads(m *rollouts.Machine, version string) bool {
	spec, w := m.Spec(), m.World()
	switch {
	case spec.BlueGreen != nil:
		return w.ActiveService.Selector == version
	case spec.Routing == rollouts.RoutingNone:
		for _, rs := range w.Sets {
			if rs.Version != version && rs.Size > 0 {
				return false
			}
		}
		return true
	case spec.Routing == rollouts.RoutingSubsets:
		return w.Weight == 0 && w.Subsets.Stable == version
	}
	return w.Weight == 0 && w.StableService.Selector == version
}

// stranded is how much traffic leads to a version of which no pod is left, percent, while the
// other one has some: more than what the steps leave to it.
func (r *Rollout) stranded(s *state) float64 {
	m := s.machine()
	status := m.Status()
	stable, _ := m.ReplicaSet(status.Stable)
	canary, _ := m.ReplicaSet(status.Current)
	if stable.Version == canary.Version || (stable.Available > 0) == (canary.Available > 0) {
		return 0
	}
	meter, w := runner.Meter{Spec: r.Spec}, m.World()
	nobody := meter.Read(&w, s.replicas, func(rs *rollouts.ReplicaSet) int { return rs.Available }).Nobody
	switch {
	case stable.Available > 0:
		return nobody
	case status.Abort:
		return 0 // it was asked for
	}
	return nobody - float64(100-s.course.Reached())
}
