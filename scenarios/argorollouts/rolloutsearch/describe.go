package rolloutsearch

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// describe returns a sentence on the violation that move causes.
func (r *SearchTarget) describe(what string, before *state, move rolloutscript.ScriptMove) string {
	s := before.clone()
	worst := &peakTracker{meter: r.newMeter(), of: s, what: what}
	s.machine().OnStateChange(worst.observe)
	s.applyMove(move)
	s.settle()
	current := before.machine().Status().CurrentVersion
	switch what {
	case ViolationStuck:
		return s.describeStuck()
	case ViolationOppositeEffect:
		switch {
		case move.Keyword == rolloutscript.MoveAbort:
			return fmt.Sprintf("the abort is ignored and %s is promoted", current)
		case move.Keyword == rolloutscript.MoveRetry:
			return "the old failure aborts the update again, and no new analysis runs"
		case move.EndsAnalysis():
			return fmt.Sprintf("the result of the analysis is ignored and %s is promoted", current)
		}
		return fmt.Sprintf("the Rollout returns to %s, which had been aborted", s.machine().Status().CurrentVersion)
	case routing.GuardNoReadyPodTraffic:
		if worst.value == 0 { // only pods that the script removed are missing
			return r.describeStrandedTraffic(s)
		}
	}
	return worst.description
}

// peakTracker records a guard's worst value and a description of the traffic at that moment.
type peakTracker struct {
	meter       runner.GuardMeter
	of          *state
	what        string
	value       float64
	description string
}

func (w *peakTracker) observe(at *rollouts.World) {
	w.meter.IsIdle = w.of.machine().IsIdle()
	for id, value := range w.meter.Measure(at, w.of.replicas, w.of.effectiveReady).All() {
		if id == w.what && value > w.value {
			w.value, w.description = value, w.describe(at, value)
		}
	}
}

func (w *peakTracker) describe(at *rollouts.World, value float64) string {
	if w.what == runner.GuardMissingPodsAlias {
		return "the versions that receive traffic are short of " + formatReadyPods(int(value))
	}
	if cause := w.meter.Outage(); cause != "" && w.what == routing.GuardNoReadyPodTraffic {
		return "the Rollout leaves " + cause
	}
	busiest, load := 0, -1.0
	for i, share := range w.meter.TrafficShares() {
		ready := float64(w.of.effectiveReady(&at.ReplicaSets[i]))
		if w.what == routing.GuardNoReadyPodTraffic && ready > 0 {
			continue
		}
		if each := share / max(ready, 1); each > load {
			busiest, load = i, each
		}
	}
	rs, share := at.ReplicaSets[busiest], w.meter.TrafficShares()[busiest]
	if w.what == routing.GuardNoReadyPodTraffic {
		return fmt.Sprintf("%.4g %% of the traffic goes to %s, which has no ready pod", share, rs.Version)
	}
	return fmt.Sprintf("%s gets %.4g %% of the traffic with %s (%.3gx the normal load per pod)", rs.Version,
		share, formatReadyPods(w.of.effectiveReady(&rs)), value)
}

func formatReadyPods(pods int) string { return plural.Count(pods, "ready pod") }

// describeStrandedTraffic describes traffic that stays on a version whose pods have all been made
// unready.
func (r *SearchTarget) describeStrandedTraffic(s *state) string {
	w, meter := s.machine().World(), r.newMeter()
	meter.IsIdle = true
	meter.Measure(&w, s.replicas, func(rs *rollouts.ReplicaSet) int { return rs.Available })
	if cause := meter.Outage(); cause != "" {
		return "the lost pods leave " + cause
	}
	var dead, alive string
	for i, rs := range w.ReplicaSets {
		switch share := meter.TrafficShares()[i]; {
		case share > 0 && rs.Available == 0:
			dead = fmt.Sprintf("%.4g %% of the traffic stays on %s, which has lost all its pods", share, rs.Version)
		case rs.Available > 0:
			alive = fmt.Sprintf(", while %s has %s", rs.Version, formatReadyPods(rs.Available))
		}
	}
	return dead + alive
}

// describeStuck describes where the Rollout is stuck and for how long.
func (s *state) describeStuck() string {
	m := s.machine()
	status, w := m.Status(), m.World()
	what := fmt.Sprintf("%s is not promoted", status.CurrentVersion)
	switch {
	case w.TemplateVersion != status.CurrentVersion:
		what = fmt.Sprintf("the controller never starts the update to %s", w.TemplateVersion)
	case status.Abort:
		what = fmt.Sprintf("the abort does not fully restore %s", status.StableVersion)
	case status.StableVersion == status.CurrentVersion:
		what = fmt.Sprintf("%s is promoted but does not fully take over", status.CurrentVersion)
	}
	if m.Spec().Routing != rollouts.RoutingNone && m.Spec().BlueGreen == nil {
		what += fmt.Sprintf("; the canary weight stays at %d %%", w.CanaryWeight)
	}
	return what + s.describeRecovery()
}

// describeRecovery returns a clause on what would unblock a stuck Rollout.
func (s *state) describeRecovery() string {
	later := s.clone()
	var lost []string
	for _, rs := range s.machine().World().ReplicaSets {
		if n := s.sim.PodsHeldUnready(rs.Version); n > 0 {
			later.sim.RestorePods(rs.Version)
			lost = append(lost, fmt.Sprintf("%d of %s", n, rs.Version))
		}
	}
	later.sim.AdvanceAllTimers()
	if len(lost) == 0 || !later.reachedGoal() {
		return " indefinitely"
	}
	slices.Sort(lost)
	return " until the lost pods (" + strings.Join(lost, ", ") + ") are ready again"
}
