package argorollouts_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
)

// massEviction is the eviction of the default drill, recorded on a machine that was starved of CPU.
const massEviction = "rolloutscript/testdata/mass-eviction"

func TestKeyFiguresOfAnEviction(t *testing.T) {
	t.Parallel()
	v := enginetest.Load(t, massEviction).Verdict()
	if v.Outcome != judge.Pass || v.Coverage != nil {
		t.Fatalf("%s with coverage %v: %q", v.Outcome, v.Coverage, v.Reasons)
	}
	same := func(title, unit string, values ...float64) judge.KeyValues {
		return judge.KeyValues{Title: title, Unit: unit, Observed: values, Predicted: values}
	}
	want := judge.KeyFigures{
		Values: []judge.KeyValues{same("Canary weight", "%", 0, 25), same("Available pods of v1", "pods", 8, 1, 8),
			same("Available pods of v2", "pods", 0, 2)},
		Times: []judge.Reconvergence{
			{Move: "1: update", State: "waiting for a user", Seconds: v.Reconvergence[0].Seconds},
			{Move: "2: evict 100% stable", State: "waiting for a user", Seconds: v.Reconvergence[1].Seconds,
				Predicted: &judge.SecondsRange{Min: 5, Max: 13}, WasStarved: true},
		},
	}
	if diff := cmp.Diff(want, v.KeyFigures); diff != "" {
		t.Error(diff)
	}
}

func TestTamperedEvictionIsNotAsPredicted(t *testing.T) {
	t.Parallel()
	for name, available := range map[string]int{"the budget is ignored": 0, "one eviction too few": 2} {
		enginetest.AssertTamperingBreaks(t, name, massEviction, func(rec *enginetest.Recording) {
			for i := rec.IndexOfStepStart("2: evict 100% stable"); i < len(rec.Records); i++ {
				if rec.Records[i].Object != nil && rec.ObjectMatches(i, func(o *recording.Object, v *series.ObjectView) bool {
					return o.Resource == recording.ResourceReplicaSets && v.Status.AvailableReplicas == 1
				}) {
					rec.SetObjectField(i, available, "status", "availableReplicas")
				}
			}
		}, "evicted-2")
	}
}
