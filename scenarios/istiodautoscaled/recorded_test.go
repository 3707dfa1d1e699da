package istiodautoscaled_test

import (
	"testing"

	"reckon.dev/reckon/harness/doctored"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/series"
	"reckon.dev/reckon/scenarios/autoscaled"
	"reckon.dev/reckon/scenarios/istiodautoscaled"
	"reckon.dev/reckon/scenarios/workload"
)

const recorded = "testdata/without-behavior"

func TestARealRecordingPasses(t *testing.T) {
	t.Parallel()
	doctored.Pass(t, recorded)
}

func TestAlteredRecordingsBreakTheirClaims(t *testing.T) {
	t.Parallel()
	doctored.AlterBreaks(t, "one replica more", recorded, func(tp *doctored.Tape) {
		tp.Set(tp.Find(workload.Deployments, 0, func(_ *recording.Object, v *series.View) bool { return *v.Spec.Replicas == 6 }), 7, "spec", "replicas")
	}, "sizes")
	doctored.AlterBreaks(t, "the metric is lost", recorded, func(tp *doctored.Tape) {
		lost := []any{map[string]any{"type": "ScalingActive", "status": "False", "reason": "FailedGetExternalMetric"}}
		for i := tp.StepBegin(istiodautoscaled.StepStorm); i < len(tp.Facts); i++ {
			if o := tp.Facts[i].Object; o != nil && o.Resource == autoscaled.Autoscalers {
				tp.Set(i, lost, "status", "conditions")
			}
		}
	}, "active")
	doctored.AlterBreaks(t, "nobody finds a new replica", recorded, func(tp *doctored.Tape) {
		for i, f := range tp.Facts {
			if f.Connection != nil && f.Connection.Replica == "istiod-5" {
				elsewhere := *f.Connection
				elsewhere.Replica = "istiod-4"
				tp.Facts[i].Connection = &elsewhere
			}
		}
	}, "unused")
}
