package rolloutsearch

import (
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// hadOppositeEffect reports whether a command did the opposite of its purpose: an abort or a bad
// analysis ends with the version promoted, a rollback deploys a version that was aborted, or a retry
// is aborted by the analysis that failed before it.
func (s *state) hadOppositeEffect(from *state, move rolloutscript.ScriptMove) bool {
	before, now := from.machine().Status(), s.machine().Status()
	switch move.Keyword {
	case rolloutscript.MoveRetry:
		return before.Abort && now.Abort && s.machine().HasFailedAnalysis()
	case rolloutscript.MoveAbort, rolloutscript.MoveAnalysisFails, rolloutscript.MoveAnalysisInconclusive:
		return before.StableVersion != before.CurrentVersion && now.StableVersion == before.CurrentVersion
	case moves.RollBack:
		return from.aborted[now.CurrentVersion] && now.CurrentVersion != before.CurrentVersion
	}
	return false
}

// isStuck reports whether the Rollout fails to reach its goal even after all timers fire and all
// pods of the target version become ready. Unready pods of the version being replaced stay unready,
// because their failure may be the reason for the update.
func (s *state) isStuck() bool {
	later := s.clone()
	status := later.machine().Status()
	target := status.CurrentVersion
	if status.Abort {
		target = status.StableVersion
	}
	later.sim.RestorePods(target)
	later.sim.AdvanceAllTimers()
	return !later.reachedGoal()
}

// reachedGoal reports whether the Rollout is where the user wants it: fully promoted, paused, or
// back on the stable version after an abort.
func (s *state) reachedGoal() bool {
	m := s.machine()
	status := m.Status()
	stable, _ := m.ReplicaSet(status.StableVersion)
	there := stable.Available >= m.Spec().Replicas-s.sim.PodsHeldUnready(status.StableVersion) && getsAllTraffic(m, status.StableVersion)
	switch {
	case m.World().TemplateVersion != status.CurrentVersion:
		return false
	case status.Abort:
		return there
	case status.Paused:
		return true
	}
	return there && status.StableVersion == status.CurrentVersion
}

// getsAllTraffic reports whether all traffic goes to version.
func getsAllTraffic(m *rollouts.Machine, version string) bool {
	spec, w := m.Spec(), m.World()
	switch {
	case spec.BlueGreen != nil:
		return w.ActiveService.Selector == version
	case spec.Routing == rollouts.RoutingNone:
		return !slices.ContainsFunc(w.ReplicaSets,
			func(rs rollouts.ReplicaSet) bool { return rs.Version != version && rs.SpecReplicas > 0 })
	case spec.Routing == rollouts.RoutingSubsets:
		return w.CanaryWeight == 0 && w.Subsets.Stable == version
	}
	return w.CanaryWeight == 0 && w.StableService.Selector == version
}

// strandedTraffic returns the percentage of traffic that goes to a version without ready pods while
// the other version has some. It excludes the share that the canary steps assign to the stable
// version.
func (r *SearchTarget) strandedTraffic(s *state) float64 {
	m := s.machine()
	status := m.Status()
	stable, _ := m.ReplicaSet(status.StableVersion)
	canary, _ := m.ReplicaSet(status.CurrentVersion)
	if stable.Version == canary.Version || (stable.Available > 0) == (canary.Available > 0) {
		return 0
	}
	meter, w := r.newMeter(), m.World()
	meter.IsIdle = stable.Available > 0 // no router is at fault for an outage without any stable pod
	unserved := meter.Measure(&w, s.replicas, func(rs *rollouts.ReplicaSet) int { return rs.Available }).NoReadyPodTraffic
	switch {
	case stable.Available > 0:
		return unserved
	case status.Abort:
		return 0 // the user requested the stable version
	}
	return unserved - float64(100-s.sim.ReachedCanaryWeight())
}
