package connections_test

import (
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/istiod/connections"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

const autoscaledRecording = "testdata/autoscaled-without-behavior"

func TestAutoscaledRecordingPasses(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, autoscaledRecording)
}

func TestTamperedAutoscaledRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	enginetest.AssertTamperingBreaks(t, "one replica more", autoscaledRecording, func(tp *enginetest.Recording) {
		tp.Set(tp.Find(workload.Deployments, 0, func(_ *recording.Object, v *series.View) bool { return *v.Spec.Replicas == 6 }),
			7, "spec", "replicas")
	}, "sizes")
	enginetest.AssertTamperingBreaks(t, "the metric is lost", autoscaledRecording, func(tp *enginetest.Recording) {
		lost := []any{map[string]any{"type": "ScalingActive", "status": "False", "reason": "FailedGetExternalMetric"}}
		for i := tp.StepBegin(connections.StepStorm); i < len(tp.Facts); i++ {
			if o := tp.Facts[i].Object; o != nil && o.Resource == autoscaling.HPAs {
				tp.Set(i, lost, "status", "conditions")
			}
		}
	}, "active")
	enginetest.AssertTamperingBreaks(t, "nobody finds a new replica", autoscaledRecording, func(tp *enginetest.Recording) {
		for i, f := range tp.Facts {
			if f.Connection != nil && f.Connection.Replica == "istiod-5" {
				elsewhere := *f.Connection
				elsewhere.Replica = "istiod-4"
				tp.Facts[i].Connection = &elsewhere
			}
		}
	}, "unused")
}
