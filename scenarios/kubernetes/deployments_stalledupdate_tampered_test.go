package kubernetes_test

import (
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/kubernetes/deployments"
)

func size(version string, n int) func(*recording.Object, *series.ObjectView) bool {
	return func(_ *recording.Object, v *series.ObjectView) bool {
		return v.Spec.Template.Metadata.Labels[recording.VersionLabel] == version && *v.Spec.Replicas == n
	}
}

func deadlineExceeded(_ *recording.Object, v *series.ObjectView) bool {
	return v.HasCondition("Progressing", "False")
}

func TestStalledUpdateTamperedRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		alter func(tp *enginetest.Recording)
		claim string
	}{
		"one more old pod is given up": {func(tp *enginetest.Recording) {
			i := tp.InsertModifiedCopy(tp.IndexOfObject(recording.ResourceReplicaSets, 0, size("v1", 8)),
				tp.IndexOfObject(recording.ResourceReplicaSets, 0, size("v1", 8)),
				func(*recording.Object) {})
			tp.SetObjectField(i, 7, "spec", "replicas")
		}, "moves"},
		"the stall is elsewhere": {func(tp *enginetest.Recording) {
			for i, f := range tp.Records {
				if f.Object != nil && f.Object.Resource == recording.ResourceReplicaSets && tp.ObjectMatches(i, size("v2", 5)) {
					tp.SetObjectField(i, 4, "spec", "replicas")
				}
			}
		}, "stalled-v2"},
		"the deadline comes early": {func(tp *enginetest.Recording) {
			tp.InsertModifiedCopy(tp.IndexOfStepStart(deployments.StepStall),
				tp.IndexOfObject(recording.ResourceDeployments, 0, deadlineExceeded), func(*recording.Object) {})
		}, "deadline"},
		"it rolls back by itself": {func(tp *enginetest.Recording) {
			at := tp.IndexOfStepStart(deployments.StepVerifyNoRollback)
			i := tp.InsertModifiedCopy(at, tp.IndexOfObject(recording.ResourceReplicaSets, 0, size("v1", 8)), func(*recording.Object) {})
			tp.Records[i].ReceivedNS++ // after the start of the step
			tp.SetObjectField(i, 10, "spec", "replicas")
		}, "no-rollback"},
		"a revision number is used twice": {func(tp *enginetest.Recording) {
			for i := tp.IndexOfStepStart(deployments.StepUndo); i < len(tp.Records); i++ {
				if f := tp.Records[i]; f.Object != nil && f.Object.Resource == recording.ResourceReplicaSets &&
					tp.ObjectMatches(i, func(_ *recording.Object, v *series.ObjectView) bool {
						return v.Spec.Template.Metadata.Labels[recording.VersionLabel] == "v1"
					}) {
					tp.SetObjectField(i, "2", "metadata", "annotations", "deployment.kubernetes.io/revision")
				}
			}
		}, "revisions-v1"},
		"the undo does not complete": {func(tp *enginetest.Recording) {
			for i := tp.IndexOfStepStart(deployments.StepUndo); i < len(tp.Records); i++ {
				if f := tp.Records[i]; f.Object != nil && f.Object.Resource == recording.ResourceReplicaSets &&
					tp.ObjectMatches(i, size("v1", 10)) {
					tp.SetObjectField(i, 9, "spec", "replicas")
				}
			}
		}, "final-v1"},
	} {
		enginetest.AssertTamperingBreaks(t, name, "deployments/testdata/stalled-update/none-ready", c.alter, c.claim)
	}
}

func TestStalledUpdateRecordingsPass(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, "deployments/testdata/stalled-update/none-ready")
}
