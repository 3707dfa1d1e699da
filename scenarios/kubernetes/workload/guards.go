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
	CeilingGuard = "ceiling"
	ShortGuard   = "short"
)

// OutageGuard names the guard, and its series, that detects moments without a ready pod.
const Gap = "gap"

// OutageDescription describes OutageGuard to users.
const GapSentence = "1 while no pod is ready; by default never"

// OutageDefinition defines the series that OutageGuard limits.
func GapDefinition() series.Definition {
	return series.Definition{Name: Gap, Doc: "1 while no pod is ready", Derive: &series.Derived{
		Inputs: []string{Ready}, Value: func(in []float64) float64 {
			if in[0] > 0 {
				return 0
			}
			return 1
		},
	}}
}

// GuardDescriptions maps the ids of the rolling update guards to their descriptions.
func GuardNames() map[string]string {
	return map[string]string{
		CeilingGuard: "pods that all ReplicaSets want together; by default replicas + surge",
		ShortGuard:   "available pods that are missing below replicas - unavailable; by default none",
	}
}

// ShortfallDefinition defines the series that ShortfallGuard limits.
func ShortDefinition(least int) series.Definition {
	return series.Definition{Name: Short, Unit: "pods", Doc: "available pods that are missing below the lower fence", Derive: &series.Derived{
		Inputs: []string{Available}, Value: func(in []float64) float64 { return max(0, float64(least)-in[0]) },
	}}
}

// RequestedGuards is like Guards but returns only the guards for which the drill sets a limit. Use
// it when claims already cover the same bounds.
func (k Key) GuardsOf(limits map[string]float64, most int, window series.Window) []judge.Guard {
	return slices.DeleteFunc(k.Guards(limits, most, window), func(g judge.Guard) bool {
		_, asked := limits[g.ID]
		return !asked
	})
}

// Guards returns guards for the maxSurge and maxUnavailable bounds. The prediction must include
// ShortfallDefinition.
func (k Key) Guards(limits map[string]float64, most int, window series.Window) []judge.Guard {
	names := GuardNames()
	return []judge.Guard{
		{ID: CeilingGuard, Sentence: names[CeilingGuard], Basis: k.Basis(deployment.RuleFenceposts), Series: Total,
			Limit: judge.LimitOf(limits, CeilingGuard, float64(most)), Expected: new(float64(most)), Window: window},
		{ID: ShortGuard, Sentence: names[ShortGuard], Basis: k.Basis(deployment.RuleFenceposts), Series: Short,
			Limit: judge.LimitOf(limits, ShortGuard, 0), Expected: new(0.0), Window: window},
	}
}
