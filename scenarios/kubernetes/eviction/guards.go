package eviction

import (
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/disruption"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// PodsLeftOnNodeGuard names the guard on pods that remain on the node after a drain.
const PodsLeftOnNodeGuard = "left"

// guardDescriptions describes the outage guard and the guard on pods left after a drain.
var guardDescriptions = map[string]string{
	workload.OutageGuard: workload.OutageDescription,
	PodsLeftOnNodeGuard:  "pods still on the node when the drain ends (default limit: 0)",
}

// guards returns the safety guards. A PDB can work as specified and still be unsafe, by allowing
// the only pod to be evicted or by blocking a drain forever.
func (k claimBuilder) guards(limits map[string]float64) []judge.Guard {
	out := []judge.Guard{{
		ID: workload.OutageGuard, Title: workload.OutageTitle, Impact: workload.OutageImpact, Sentence: workload.OutageDescription,
		Basis:  append(k.responseSourceRefs(), k.countBasis(disruption.RuleTerminatingNotCounted)...),
		Series: workload.OutageGuard, Limit: limits[workload.OutageGuard], PredictedWorst: k.expectedOutage(), Window: ClaimWindow,
	}}
	if k.drains() {
		out = append(out, judge.Guard{
			ID: PodsLeftOnNodeGuard, Title: "Pods left on the drained node", Impact: podsLeftImpact,
			Sentence: guardDescriptions[PodsLeftOnNodeGuard], Basis: k.responseSourceRefs(),
			Series: seriesPodsOnDrainedNode, Limit: limits[PodsLeftOnNodeGuard], PredictedWorst: new(float64(k.podsLeft())),
			Window: workload.StepWindow(workload.StepQuietPeriod),
		})
	}
	return out
}

func podsLeftImpact(p judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbLeave, Object: workload.FormatCount(p.Value, "pods") + " stuck on the node"}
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
