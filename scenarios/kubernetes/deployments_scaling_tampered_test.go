package kubernetes_test

import (
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
)

func TestScalingTamperedRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	empty := func(_ *recording.Object, v *series.ObjectView) bool { return *v.Spec.Replicas == 0 }
	for name, c := range map[string]struct {
		alter func(tp *enginetest.Recording)
		claim string
	}{
		"a step between": {func(tp *enginetest.Recording) {
			tp.SetObjectField(tp.IndexOfObject(recording.ResourceReplicaSets, 0, empty), 2, "spec", "replicas")
		}, "sizes"},
		"an unrequested size": {func(tp *enginetest.Recording) {
			tp.SetObjectField(tp.IndexOfObject(recording.ResourceReplicaSets, 0, empty), 2, "spec", "replicas")
		}, "moves"},
		"a new revision": {func(tp *enginetest.Recording) {
			i := tp.IndexOfObject(recording.ResourceDeployments, 0, empty)
			tp.SetObjectField(i, "2", "metadata", "annotations", "deployment.kubernetes.io/revision")
		}, "no-revision"},
	} {
		enginetest.AssertTamperingBreaks(t, name, "deployments/testdata/scaling/to-nothing-and-back", c.alter, c.claim)
	}
}

func TestScalingRecordingsPass(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, "deployments/testdata/scaling/to-nothing-and-back")
}
