package deployments_test

import (
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/kubernetes/deployments"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

func size(version string, n int) func(*recording.Object, *series.View) bool {
	return func(_ *recording.Object, v *series.View) bool {
		return v.Spec.Template.Metadata.Labels[driver.VersionLabel] == version && *v.Spec.Replicas == n
	}
}

func deadlineExceeded(_ *recording.Object, v *series.View) bool {
	return v.HasCondition("Progressing", "False")
}

func TestStalledUpdateTamperedRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		alter func(tp *enginetest.Recording)
		claim string
	}{
		"one more old pod is given up": {func(tp *enginetest.Recording) {
			i := tp.Insert(tp.Find(workload.ReplicaSets, 0, size("v1", 8)), tp.Find(workload.ReplicaSets, 0, size("v1", 8)),
				func(*recording.Object) {})
			tp.Set(i, 7, "spec", "replicas")
		}, "moves"},
		"the stall is elsewhere": {func(tp *enginetest.Recording) {
			for i, f := range tp.Facts {
				if f.Object != nil && f.Object.Resource == workload.ReplicaSets && tp.Matches(i, size("v2", 5)) {
					tp.Set(i, 4, "spec", "replicas")
				}
			}
		}, "stalled-v2"},
		"the deadline comes early": {func(tp *enginetest.Recording) {
			tp.Insert(tp.StepBegin(deployments.StepStall), tp.Find(workload.Deployments, 0, deadlineExceeded), func(*recording.Object) {})
		}, "deadline"},
		"it rolls back by itself": {func(tp *enginetest.Recording) {
			at := tp.StepBegin(deployments.StepNoRollback)
			i := tp.Insert(at, tp.Find(workload.ReplicaSets, 0, size("v1", 8)), func(*recording.Object) {})
			tp.Facts[i].T++ // after the start of the step
			tp.Set(i, 10, "spec", "replicas")
		}, "no-rollback"},
		"a revision number is used twice": {func(tp *enginetest.Recording) {
			for i := tp.StepBegin(deployments.StepUndo); i < len(tp.Facts); i++ {
				if f := tp.Facts[i]; f.Object != nil && f.Object.Resource == workload.ReplicaSets &&
					tp.Matches(i, func(_ *recording.Object, v *series.View) bool {
						return v.Spec.Template.Metadata.Labels[driver.VersionLabel] == "v1"
					}) {
					tp.Set(i, "2", "metadata", "annotations", "deployment.kubernetes.io/revision")
				}
			}
		}, "revisions-v1"},
		"the undo does not complete": {func(tp *enginetest.Recording) {
			for i := tp.StepBegin(deployments.StepUndo); i < len(tp.Facts); i++ {
				if f := tp.Facts[i]; f.Object != nil && f.Object.Resource == workload.ReplicaSets && tp.Matches(i, size("v1", 10)) {
					tp.Set(i, 9, "spec", "replicas")
				}
			}
		}, "final-v1"},
	} {
		enginetest.AssertTamperingBreaks(t, name, "testdata/stalled-update/none-ready", c.alter, c.claim)
	}
}

func TestStalledUpdateRecordingsPass(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, "testdata/stalled-update/none-ready")
}
