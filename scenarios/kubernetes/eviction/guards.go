package eviction

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/disruption"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// PodsLeftOnNodeGuard names the guard on pods that remain on the node after a drain.
const PodsLeftOnNodeGuard = "left"

// guardDescriptions describes the outage guard and the guard on pods left after a drain.
var guardDescriptions = map[string]string{
	workload.OutageGuard: workload.OutageDescription,
	PodsLeftOnNodeGuard:  "pods that are left on the node at the end of a drain; by default none",
}

// guards returns the safety guards. A PDB can work as specified and still be unsafe, by allowing
// the only pod to be evicted or by blocking a drain forever.
func (k claimBuilder) guards(limits map[string]float64) []judge.Guard {
	guard := func(id, of string, expected *float64, window series.Window, basis []string) judge.Guard {
		return judge.Guard{
			ID: id, Sentence: guardDescriptions[id], Basis: basis, Series: of,
			Limit: limits[id], PredictedWorst: expected, Window: window,
		}
	}
	out := []judge.Guard{guard(workload.OutageGuard, workload.OutageGuard, k.expectedOutage(), ClaimWindow,
		append(k.responseSourceRefs(), k.countBasis(disruption.RuleTerminatingNotCounted)...))}
	if k.drains() {
		out = append(out, guard(PodsLeftOnNodeGuard, seriesPodsOnDrainedNode, new(float64(k.podsLeft())),
			workload.StepWindow(workload.StepQuietPeriod), k.responseSourceRefs()))
	}
	return out
}

// expectedOutage returns 1 if the evictions are certain to leave no pod ready for a moment, 0 if
// they are certain not to, and nil if that depends on timing. With parallel evictions, a new pod
// may become ready before the last old one is evicted.
func (k claimBuilder) expectedOutage() *float64 {
	orderly := k.Method != MethodKubectl || k.Replicas == 1
	gone := k.trace.ReadyAtStart == 0 || k.ReplacementReadiness == ReplacementNeverReady && k.podsLeft() == 0
	switch {
	case k.trace.MinReady() == 0 && (orderly || gone):
		return new(1.0)
	case k.trace.MinReady() > 0 && (orderly || k.minReady() > 0):
		return new(0.0)
	}
	return nil
}

// podsLeft returns the number of pods that are never evicted.
func (k claimBuilder) podsLeft() int { return k.Replicas - granted(k.trace) }

// minReady returns the number of ready pods that the PDB preserves, capped at the number that were
// ready at the start.
func (k claimBuilder) minReady() int {
	return min(k.trace.InitialStatus.DesiredHealthy, k.trace.ReadyAtStart)
}
