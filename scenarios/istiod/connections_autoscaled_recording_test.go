package istiod_test

import (
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/istiod/connections"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

const autoscaledRecording = "connections/testdata/autoscaled-without-behavior"

func TestAutoscaledRecordingPasses(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	enginetest.AssertPass(t, autoscaledRecording)
}

func TestTamperedAutoscaledRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	enginetest.AssertTamperingBreaks(t, "one replica more", autoscaledRecording, func(tp *enginetest.Recording) {
		tp.SetObjectField(tp.IndexOfObject(recording.ResourceDeployments, 0,
			func(_ *recording.Object, v *series.ObjectView) bool { return *v.Spec.Replicas == 6 }),
			7, "spec", "replicas")
	}, "sizes")
	enginetest.AssertTamperingBreaks(t, "the metric is lost", autoscaledRecording, func(tp *enginetest.Recording) {
		lost := []any{map[string]any{"type": "ScalingActive", "status": "False", "reason": "FailedGetExternalMetric"}}
		for i := tp.IndexOfStepStart(connections.StepPushStorm); i < len(tp.Records); i++ {
			if o := tp.Records[i].Object; o != nil && o.Resource == autoscaling.ResourceHPAs {
				tp.SetObjectField(i, lost, "status", "conditions")
			}
		}
	}, "active")
	enginetest.AssertTamperingBreaks(t, "no proxy picks a new replica", autoscaledRecording, func(tp *enginetest.Recording) {
		for i, f := range tp.Records {
			if f.Connection != nil && f.Connection.Replica == "istiod-5" {
				elsewhere := *f.Connection
				elsewhere.Replica = "istiod-4"
				tp.Records[i].Connection = &elsewhere
			}
		}
	}, "unused")
}
