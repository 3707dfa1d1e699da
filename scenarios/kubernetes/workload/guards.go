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
const OutageDescription = "whether there is a moment with no ready pod (default limit: 0, meaning never)"

// Titles of the guards that several scenarios share.
const (
	OutageTitle    = "Outage (no ready pod)"
	ShortfallTitle = "Pods unavailable beyond maxUnavailable"
)

// OutageImpact describes a violation of OutageGuard.
func OutageImpact(judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbLeave, Object: "no pod ready"}
}

// ShortfallImpact describes having fewer available pods than replicas - maxUnavailable.
func ShortfallImpact(p judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbLeave, Object: FormatCount(p.Value, "more pods") + " unavailable than maxUnavailable allows"}
}

func maxPodsImpact(p judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbRaise, Object: "the total size of the ReplicaSets to " + FormatCount(p.Value, "pods")}
}

// DefineOutageSeries defines the series that OutageGuard limits.
func DefineOutageSeries() series.Definition {
	return series.Definition{Name: OutageGuard, Unit: judge.UnitYesNo, Description: "whether no pod is ready", Derive: &series.Derived{
		Inputs: []string{SeriesReadyPods}, Value: func(in []float64) float64 { return BoolValue(in[0] <= 0).Num },
	}}
}

// PodBoundGuardDescriptions maps the ids of the rolling update guards to their descriptions.
func PodBoundGuardDescriptions() map[string]string {
	return map[string]string{
		maxPodsGuard:   "sum of spec.replicas over all ReplicaSets (default limit: replicas + maxSurge)",
		shortfallGuard: "available pods short of replicas - maxUnavailable (default limit: 0)",
	}
}

// DefineShortfallSeries defines the series that shortfallGuard limits.
func DefineShortfallSeries(lower int) series.Definition {
	return DefinePodsBelow(SeriesAvailabilityShortfall, "available pods short of replicas - maxUnavailable", SeriesAvailablePods, lower)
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
		{ID: maxPodsGuard, Title: "Total desired pods", Impact: maxPodsImpact,
			Sentence: names[maxPodsGuard], Basis: basis, Series: SeriesTotalDesiredPods,
			Limit: judge.GuardLimit(limits, maxPodsGuard, float64(upper)), PredictedWorst: new(float64(upper)), Window: window},
		{ID: shortfallGuard, Title: ShortfallTitle, Impact: ShortfallImpact,
			Sentence: names[shortfallGuard], Basis: basis, Series: SeriesAvailabilityShortfall,
			Limit: limits[shortfallGuard], PredictedWorst: new(0.0), Window: window},
	}
}
