package outcome

import "reckon.dev/reckon/harness/util/plural"

// findSurplusPods counts the pods beyond spec.replicas that the newest version keeps after its promotion.
// The Rollout's phase is then Healthy, but its Healthy condition stays false.
func (t *timeline) findSurplusPods() finding {
	final := &t.moments[len(t.moments)-1]
	switch ro := final.workload; {
	case !t.isComplete:
		return finding{skipReason: "the run ended before its last move was complete"}
	case ro == nil || ro.Status.StableRS != ro.Status.CurrentPodHash:
		return finding{}
	}
	return t.at(final, surplusPodsFinding(final.size-replicas(final.workload)))
}

func surplusPodsFinding(pods int) finding {
	if pods <= 0 {
		return finding{}
	}
	return finding{value: float64(pods), impact: plural.Count(pods, "pod") + " more than spec.replicas running"}
}
