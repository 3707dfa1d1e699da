package workload

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
)

// Ids of the guards for updates with more than one old ReplicaSet. In such updates maxSurge and
// maxUnavailable are not guaranteed: a reconcile that has not yet seen its own last write scales
// from a stale ReplicaSet and can exceed them. The claim "moves" allows for that, and these guards
// decide whether it was safe.
const (
	MaxPodsGuard   = "ceiling"
	ShortfallGuard = "short"
)

// OutageGuard names the guard, and its series, that detects moments without a ready pod.
const OutageGuard = "gap"

// OutageDescription describes OutageGuard to users.
const OutageDescription = "1 while no pod is ready; by default never"

// OutageDefinition defines the series that OutageGuard limits.
func OutageDefinition() series.Definition {
	return series.Definition{Name: OutageGuard, Description: "1 while no pod is ready", Derive: &series.Derived{
		Inputs: []string{SeriesReadyPods}, Value: func(in []float64) float64 { return BoolValue(in[0] <= 0).Num },
	}}
}

// GuardDescriptions maps the ids of the rolling update guards to their descriptions.
func GuardDescriptions() map[string]string {
	return map[string]string{
		MaxPodsGuard:   "pods that all ReplicaSets want together; by default replicas + surge",
		ShortfallGuard: "available pods that are missing below replicas - unavailable; by default none",
	}
}

// ShortfallDefinition defines the series that ShortfallGuard limits.
func ShortfallDefinition(lower int) series.Definition {
	return DefinePodsBelow(SeriesAvailabilityShortfall, "available pods that are missing below the lower fence", SeriesAvailablePods, lower)
}

// RequestedGuards is like Guards but returns only the guards for which the drill sets a limit. Use
// it when claims already cover the same bounds.
func (k ClaimBuilder) RequestedGuards(limits map[string]float64, upper int, window series.Window) []judge.Guard {
	return slices.DeleteFunc(k.Guards(limits, upper, window), func(g judge.Guard) bool {
		_, requested := limits[g.ID]
		return !requested
	})
}

// Guards returns guards for the maxSurge and maxUnavailable bounds. The prediction must include
// ShortfallDefinition.
func (k ClaimBuilder) Guards(limits map[string]float64, upper int, window series.Window) []judge.Guard {
	names, basis := GuardDescriptions(), k.SourceRefs(deployment.RuleSurgeUnavailableRounding)
	return []judge.Guard{
		{ID: MaxPodsGuard, Sentence: names[MaxPodsGuard], Basis: basis, Series: SeriesTotalDesiredPods,
			Limit: judge.LimitOf(limits, MaxPodsGuard, float64(upper)), Expected: new(float64(upper)), Window: window},
		{ID: ShortfallGuard, Sentence: names[ShortfallGuard], Basis: basis, Series: SeriesAvailabilityShortfall,
			Limit: limits[ShortfallGuard], Expected: new(0.0), Window: window},
	}
}
