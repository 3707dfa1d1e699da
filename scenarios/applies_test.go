package scenarios_test

import (
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

func TestAlteredRecordingsOfAppliesBreakTheirClaims(t *testing.T) {
	t.Parallel()
	const apply, budget = "../results/baselines/applies/autoscaled-apply-field-kept-1", "../results/baselines/applies/shared-budget-one-pod-each-1"
	set := func(resource string, match func(*series.ObjectView) bool, value any, path ...string) func(*enginetest.Recording) {
		return func(tp *enginetest.Recording) {
			for i, f := range tp.Records {
				if f.Object != nil &&
					tp.ObjectMatches(i, func(o *recording.Object, v *series.ObjectView) bool {
						return o.Resource == resource &&
							match(v)
					}) {
					tp.SetObjectField(i, value, path...)
				}
			}
		}
	}
	granted := func(tp *enginetest.Recording) {
		for _, f := range tp.Records {
			if f.APICall != nil && f.APICall.HTTPStatusCode == 429 {
				f.APICall.HTTPStatusCode = 201
			}
		}
	}
	waits := func(tp *enginetest.Recording) {
		update := tp.IndexOfStepStart(workload.StepUpdate)
		tp.KeepRecordsWhere(func(i int, f *recording.Record) bool {
			return i < update || f.Object == nil || f.Object.Name != "drill-b-0"
		})
	}
	for _, c := range []struct {
		name, of, claim string
		alter           func(*enginetest.Recording)
	}{
		{"four more", apply, "replicas",
			set(recording.ResourceDeployments, func(v *series.ObjectView) bool { return *v.Spec.Replicas == 6 }, 7, "spec", "replicas")},
		{"one set waits", budget, "floor", waits},
		{"updates do not count", budget, "allowed",
			set(workload.ResourcePDBs, func(*series.ObjectView) bool { return true }, 1, "status", "disruptionsAllowed")},
		{"the eviction is granted", budget, "answer", granted},
		{"new pods are never ready", budget, "final-ready",
			set(recording.ResourcePods, func(v *series.ObjectView) bool {
				return v.Metadata.Labels[recording.VersionLabel] == workload.V2
			}, []any{}, "status", "conditions")},
	} {
		enginetest.AssertTamperingBreaks(t, c.name, c.of, c.alter, c.claim)
	}
}
