package kubernetes_test

import (
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/kubernetes/deployments"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

func of(version string, match func(v *series.ObjectView) bool) func(*recording.Object, *series.ObjectView) bool {
	return func(_ *recording.Object, v *series.ObjectView) bool {
		labels := v.Metadata.Labels
		if len(v.Spec.Template.Metadata.Labels) > 0 {
			labels = v.Spec.Template.Metadata.Labels
		}
		return labels[recording.VersionLabel] == version && match(v)
	}
}

func ready(v *series.ObjectView) bool {
	return v.HasCondition("Ready", "True") && v.Metadata.DeletionTimestamp == ""
}

func TestSingleReplicaTamperedRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		recording string
		alter     func(tp *enginetest.Recording)
		claim     string
	}{
		"the old pod is removed early": {"defaults", func(tp *enginetest.Recording) {
			i := tp.InsertModifiedCopy(tp.IndexOfStepStart(workload.StepSettle),
				tp.IndexOfObject(recording.ResourcePods, 0, of("v1", ready)),
				func(o *recording.Object) { o.Change = recording.Modified })
			tp.SetObjectField(i, "2026-01-01T00:00:00Z", "metadata", "deletionTimestamp")
		}, "old-goes-last"},
		"the old pod is gone before the new one is ready": {"defaults", func(tp *enginetest.Recording) {
			tp.InsertModifiedCopy(tp.IndexOfStepStart(workload.StepSettle), tp.IndexOfObject(recording.ResourcePods, 0, of("v1", ready)),
				func(o *recording.Object) { o.Change = recording.Deleted })
		}, "floor-pods"},
		"two new pods are desired": {"defaults", func(tp *enginetest.Recording) {
			tp.SetObjectField(tp.IndexOfObject(recording.ResourceReplicaSets, 0,
				of("v2", func(v *series.ObjectView) bool { return *v.Spec.Replicas == 1 })),
				2, "spec", "replicas")
		}, "ceiling"},
		"the old ReplicaSet is scaled down first": {"defaults", func(tp *enginetest.Recording) {
			at := tp.IndexOfObject(recording.ResourceReplicaSets, 0, of("v2", func(v *series.ObjectView) bool { return true }))
			tp.InsertModifiedCopy(at,
				tp.IndexOfObject(recording.ResourceReplicaSets, 0,
					of("v1", func(v *series.ObjectView) bool { return *v.Spec.Replicas == 0 })),
				func(*recording.Object) {})
		}, "moves"},
		"the outage is over too soon": {"no-surge", func(tp *enginetest.Recording) {
			i := tp.IndexOfObject(recording.ResourcePods, 0, of("v2", func(*series.ObjectView) bool { return true }))
			tp.InsertModifiedCopy(i, tp.IndexOfObject(recording.ResourcePods, 0, of("v2", ready)), func(*recording.Object) {})
		}, "outage"},
		"there is no outage": {"no-surge", func(tp *enginetest.Recording) {
			for i := len(tp.Records) - 1; i >= 0; i-- {
				if o := tp.Records[i].Object; o != nil && o.Resource == recording.ResourcePods && o.Change == recording.Deleted {
					tp.DropRecord(i)
				}
			}
			for i, f := range tp.Records {
				if f.Object != nil && f.Object.Resource == recording.ResourcePods {
					tp.SetObjectField(i, nil, "metadata", "deletionTimestamp")
				}
			}
		}, "none-ready"},
		"Recreate does not wait for the old pod": {"Recreate-and-lingering", func(tp *enginetest.Recording) {
			at := tp.IndexOfObject(recording.ResourcePods, 0,
				of("v1", func(v *series.ObjectView) bool { return v.Metadata.DeletionTimestamp != "" }))
			tp.InsertModifiedCopy(at, tp.IndexOfObject(recording.ResourcePods, 0, of("v2", ready)), func(*recording.Object) {})
		}, "outage"},
		"a flapping pod is available": {"flapping", func(tp *enginetest.Recording) {
			i := tp.IndexOfObject(recording.ResourceReplicaSets, 0,
				of("v2", func(v *series.ObjectView) bool { return v.Status.ReadyReplicas == 1 }))
			tp.SetObjectField(i, 1, "status", "availableReplicas")
		}, "flap-available"},
		"a ready pod skips minReadySeconds": {"flapping", func(tp *enginetest.Recording) {
			i, n := -1, 0
			for begin := tp.IndexOfStepStart(deployments.StepStaysReady); i < begin; n++ {
				i = tp.IndexOfObject(recording.ResourceReplicaSets, n,
					of("v2", func(v *series.ObjectView) bool { return v.Status.ReadyReplicas == 1 }))
			}
			tp.SetObjectField(i, 1, "status", "availableReplicas")
		}, "steady-available"},
		"the budget allows a disruption": {"a-budget-beside-it", func(tp *enginetest.Recording) {
			for i, f := range tp.Records {
				if f.Object != nil && f.Object.Resource == workload.ResourcePDBs {
					tp.SetObjectField(i, 1, "status", "disruptionsAllowed")
				}
			}
		}, "budget"},
	} {
		enginetest.AssertTamperingBreaks(t, name, "deployments/testdata/single-replica-restart/"+c.recording, c.alter, c.claim)
	}
}

func TestSingleReplicaRecordingsPass(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, "deployments/testdata/single-replica-restart/defaults", "deployments/testdata/single-replica-restart/no-surge",
		"deployments/testdata/single-replica-restart/flapping", "deployments/testdata/single-replica-restart/Recreate-and-lingering",
		"deployments/testdata/single-replica-restart/a-budget-beside-it")
}
