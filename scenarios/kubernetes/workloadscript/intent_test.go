package workloadscript

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

func TestChangesBelowThePartitionArePredicted(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]float64{
		`"update","delete 0","scale 1","scale 4"`: 0,
		`"update","partition 0","partition 4"`:    0,
		`"update","partition 4","delete 3"`:       1,
	} {
		params := paramsOf(t, statefulSetScenario, `{"replicas":4,"partition":2,"script":[`+script+`]}`)
		p, err := scenario.Predict(statefulSetScenario, params, scenario.PredictionInput{Versions: map[string]string{scenario.Kubernetes: "v1.34.3"}})
		if err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(p.Guards, func(g judge.Guard) bool {
			return g.ID == outcome.GuardPartition && g.PredictedWorst != nil && *g.PredictedWorst == want
		}) {
			t.Errorf("%s: want %g pods among %+v", script, want, p.Guards)
		}
	}
}

func TestWaitsThatOutlastTheDeadlineTogetherAreNotShortened(t *testing.T) {
	t.Parallel()
	for script, isShortened := range map[string]bool{
		`"bad update","wait 60s","wait 60s"`:                               true,
		`"update","lose 1 canary","wait 60s","regain 1 canary","wait 60s"`: false,
	} {
		params := withManifest(t, deploymentScenario, "replicas: 3, progressDeadlineSeconds: 90,", script)
		if changes := scenario.ShortenedTimes(deploymentScenario.ShortenTimes(params, scenario.ShorteningInput{})); (len(changes) > 0) != isShortened {
			t.Errorf("%s: shortened %v", script, changes)
		}
	}
}
