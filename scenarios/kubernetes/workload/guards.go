package workload

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
)

// Ids of the safety checks on maxSurge and maxUnavailable. With more than one old ReplicaSet, the
// Deployment controller can exceed both limits, because a reconcile that has not yet seen its own
// last write scales from stale data. The model allows for that, and these checks report whether it
// happened.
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

// RequestedGuards returns the safety checks on maxSurge and maxUnavailable for which the user set a
// limit. Use it when claims already cover the default limits.
func (k ClaimBuilder) RequestedGuards(limits map[string]float64, upper int, window series.Window) []judge.Guard {
	return slices.DeleteFunc(k.Guards(limits, upper, window), func(g judge.Guard) bool {
		_, requested := limits[g.ID]
		return !requested
	})
}

// Guards returns the safety checks that the Deployment respects maxSurge and maxUnavailable. upper
// is replicas + maxSurge. The prediction must also include ShortfallDefinition.
func (k ClaimBuilder) Guards(limits map[string]float64, upper int, window series.Window) []judge.Guard {
	names, basis := GuardDescriptions(), k.SourceRefs(deployment.RuleSurgeUnavailableRounding)
	return []judge.Guard{
		{ID: MaxPodsGuard, Sentence: names[MaxPodsGuard], Basis: basis, Series: SeriesTotalDesiredPods,
			Limit: judge.LimitOf(limits, MaxPodsGuard, float64(upper)), Expected: new(float64(upper)), Window: window},
		{ID: ShortfallGuard, Sentence: names[ShortfallGuard], Basis: basis, Series: SeriesAvailabilityShortfall,
			Limit: limits[ShortfallGuard], Expected: new(0.0), Window: window},
	}
}
