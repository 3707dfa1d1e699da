package shared_test

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// With one replica and a minimum of two pods, only v1.9 promotes a version that keeps both.
func TestSurplusPodsOfRealRuns(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]float64{"v1.8.2": 0, "v1.9.2": 1, "v1.10.1": 0} {
		rec := enginetest.Load(t, baselines+"rollouts-catalogue-a/canary-sizes-issue-4570-one-replica-and-two-pods-argo-rollouts-"+version+"-1")
		rec.Header.Guards = map[string]float64{outcome.GuardSurplusPods: 0}
		guards := rec.Verdict().Guards
		i := slices.IndexFunc(guards, func(g judge.GuardResult) bool { return g.ID == outcome.GuardSurplusPods })
		if i < 0 {
			t.Fatalf("%s: the guard has no result", version)
		}
		if g := guards[i]; *g.Worst != want || *g.PredictedWorst != want || (g.Status == judge.StatusBroken) != (want > 0) {
			t.Errorf("%s: %s with %g pods, predicted %g; want %g", version, g.Status, *g.Worst, *g.PredictedWorst, want)
		}
	}
}
