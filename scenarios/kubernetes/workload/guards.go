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
	maxPodsGuard   = "ceiling"
	shortfallGuard = "short"
)

// OutageGuard names the guard, and its series, that detects moments without a ready pod.
const OutageGuard = "gap"

// OutageDescription describes OutageGuard to users.
const OutageDescription = "1 while no pod is ready; by default never"

// DefineOutageSeries defines the series that OutageGuard limits.
func DefineOutageSeries() series.Definition {
	return series.Definition{Name: OutageGuard, Description: "1 while no pod is ready", Derive: &series.Derived{
		Inputs: []string{SeriesReadyPods}, Value: func(in []float64) float64 { return BoolValue(in[0] <= 0).Num },
	}}
}

// PodBoundGuardDescriptions maps the ids of the rolling update guards to their descriptions.
func PodBoundGuardDescriptions() map[string]string {
	return map[string]string{
		maxPodsGuard:   "pods that all ReplicaSets want together; by default replicas + surge",
		shortfallGuard: "available pods that are missing below replicas - unavailable; by default none",
	}
}

// DefineShortfallSeries defines the series that shortfallGuard limits.
func DefineShortfallSeries(lower int) series.Definition {
	return DefinePodsBelow(SeriesAvailabilityShortfall, "available pods that are missing below the lower fence", SeriesAvailablePods, lower)
}

// ConfiguredPodBoundGuards returns the safety checks on maxSurge and maxUnavailable for which the user set a
// limit. Use it when claims already cover the default limits.
func (k ClaimBuilder) ConfiguredPodBoundGuards(limits map[string]float64, upper int, window series.Window) []judge.Guard {
	return slices.DeleteFunc(k.PodBoundGuards(limits, upper, window), func(g judge.Guard) bool {
		_, requested := limits[g.ID]
		return !requested
	})
}

// PodBoundGuards returns the safety checks that the Deployment respects maxSurge and maxUnavailable. upper
// is replicas + maxSurge. The prediction must also include DefineShortfallSeries.
func (k ClaimBuilder) PodBoundGuards(limits map[string]float64, upper int, window series.Window) []judge.Guard {
	names, basis := PodBoundGuardDescriptions(), k.SourceRefs(deployment.RuleSurgeUnavailableRounding)
	return []judge.Guard{
		{ID: maxPodsGuard, Sentence: names[maxPodsGuard], Basis: basis, Series: SeriesTotalDesiredPods,
			Limit: judge.GuardLimit(limits, maxPodsGuard, float64(upper)), PredictedWorst: new(float64(upper)), Window: window},
		{ID: shortfallGuard, Sentence: names[shortfallGuard], Basis: basis, Series: SeriesAvailabilityShortfall,
			Limit: limits[shortfallGuard], PredictedWorst: new(0.0), Window: window},
	}
}
