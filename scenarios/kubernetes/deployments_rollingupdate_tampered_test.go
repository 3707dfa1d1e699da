package kubernetes_test

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// findReplicaSet returns the index of the nth event in which a version's ReplicaSet has the given
// size.
func findReplicaSet(tp *enginetest.Recording, version string, size, nth int) int {
	return tp.IndexOfObject(recording.ResourceReplicaSets, nth, func(_ *recording.Object, v *series.ObjectView) bool {
		return v.Spec.Template.Metadata.Labels[recording.VersionLabel] == version && *v.Spec.Replicas == size
	})
}

// readyPod returns the index of the nth event in which a pod of a version is ready.
func readyPod(tp *enginetest.Recording, version string, nth int) int {
	return tp.IndexOfObject(recording.ResourcePods, nth, func(_ *recording.Object, v *series.ObjectView) bool {
		return v.Metadata.Labels[recording.VersionLabel] == version && v.HasCondition("Ready", "True") && v.Metadata.DeletionTimestamp == ""
	})
}

func deleted(version string) func(o *recording.Object, v *series.ObjectView) bool {
	return func(o *recording.Object, v *series.ObjectView) bool {
		return o.Change == recording.Deleted && v.Metadata.Labels[recording.VersionLabel] == version
	}
}

// terminate inserts an event after index at that marks the pod of event i as terminating.
func terminate(tp *enginetest.Recording, at, i int) {
	at = tp.InsertModifiedCopy(at, i, func(o *recording.Object) { o.Change = recording.Modified })
	tp.SetObjectField(at, "2026-01-01T00:00:00Z", "metadata", "deletionTimestamp")
}

// insertResize inserts an event after event i that changes its ReplicaSet's size.
func insertResize(tp *enginetest.Recording, i, size int) {
	at := tp.InsertModifiedCopy(i, i, func(o *recording.Object) { o.Change = recording.Modified })
	tp.SetObjectField(at, size, "spec", "replicas")
}

func TestRollingUpdateTamperedRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		recording string
		alter     func(tp *enginetest.Recording)
		claim     string
	}{
		"one pod too many is desired": {"four", func(tp *enginetest.Recording) {
			insertResize(tp, findReplicaSet(tp, "v2", 2, 0), 3)
		}, "ceiling"},
		"the new ReplicaSet grows before there is room": {"four", func(tp *enginetest.Recording) {
			insertResize(tp, findReplicaSet(tp, "v2", 2, 0), 3)
		}, "moves"},
		"the old ReplicaSet shrinks by two at once": {"four", func(tp *enginetest.Recording) {
			tp.SetObjectField(findReplicaSet(tp, "v1", 3, 0), 2, "spec", "replicas")
		}, "moves"},
		"the old ReplicaSet grows again": {"four", func(tp *enginetest.Recording) {
			insertResize(tp, findReplicaSet(tp, "v1", 2, 0), 3)
		}, "moves"},
		"too few are reported available": {"four", func(tp *enginetest.Recording) {
			tp.SetObjectField(findReplicaSet(tp, "v1", 3, 0), 2, "status", "availableReplicas")
		}, "floor"},
		"two old pods are removed early": {"four", func(tp *enginetest.Recording) {
			at := tp.IndexOfStepStart(workload.StepSettle)
			// Each pod became ready once, in this order.
			terminate(tp, at, readyPod(tp, "v1", 0))
			terminate(tp, at, readyPod(tp, "v1", 1))
			terminate(tp, at, readyPod(tp, "v1", 2))
		}, "floor-pods"},
		"the scaling order differs": {"two", func(tp *enginetest.Recording) {
			tp.SetObjectField(findReplicaSet(tp, "v2", 1, 0), 2, "spec", "replicas")
		}, "sizes-v2"},
		"a scaling is split differently": {"scaled-up", func(tp *enginetest.Recording) {
			at := tp.IndexOfStepStart("scale")
			i := tp.IndexOfObject(recording.ResourceReplicaSets, 0, func(o *recording.Object, v *series.ObjectView) bool {
				return int64(o.ResourceVersion) > 0 && v.Metadata.Annotations["deployment.kubernetes.io/desired-replicas"] == "20" &&
					v.Spec.Template.Metadata.Labels[recording.VersionLabel] == "v1"
			})
			if i < at {
				t.Fatal("the scaling comes before its step")
			}
			tp.SetObjectField(i, 9, "spec", "replicas")
		}, "moves"},
		"new pods are desired while old ones terminate": {"recreate", func(tp *enginetest.Recording) {
			at := findReplicaSet(tp, "v1", 0, 0)
			i := tp.InsertModifiedCopy(at, findReplicaSet(tp, "v2", 4, 0), func(*recording.Object) {})
			tp.SetObjectField(i, 4, "spec", "replicas")
		}, "moves"},
		"a terminating pod never goes": {"lingering", func(tp *enginetest.Recording) {
			tp.DropRecord(tp.IndexOfObject(recording.ResourcePods, 0,
				func(o *recording.Object, _ *series.ObjectView) bool { return o.Change == recording.Deleted }))
		}, "done-early"},
		"an old pod never goes": {"four", func(tp *enginetest.Recording) {
			tp.DropRecord(tp.IndexOfObject(recording.ResourcePods, 0, deleted("v1")))
			drop := tp.IndexOfObject(recording.ResourcePods, 0, func(o *recording.Object, v *series.ObjectView) bool {
				return v.Metadata.DeletionTimestamp != "" && v.Metadata.Labels[recording.VersionLabel] == "v1"
			})
			tp.DropRecord(drop)
		}, "final-existing"},
		"a new pod goes and is not replaced": {"four", func(tp *enginetest.Recording) {
			tp.InsertModifiedCopy(tp.IndexOfStepStart(workload.StepQuietPeriod)-1, readyPod(tp, "v2", 0),
				func(o *recording.Object) { o.Change = recording.Deleted })
		}, "pods-follow"},
		"a pod too many is made": {"four", func(tp *enginetest.Recording) {
			tp.InsertModifiedCopy(tp.IndexOfStepStart(workload.StepQuietPeriod)-1, readyPod(tp, "v2", 0), func(o *recording.Object) {
				o.Change, o.Name = recording.Added, "one-too-many"
			})
		}, "pods-follow"},
		"an old pod is deleted before its ReplicaSet shrinks": {"rollover", func(tp *enginetest.Recording) {
			tp.InsertModifiedCopy(tp.IndexOfStepStart(workload.StepUpdate), readyPod(tp, "v1", 0),
				func(o *recording.Object) { o.Change = recording.Deleted })
		}, "pods-follow"},
		"a new pod is never ready": {"rollover", func(tp *enginetest.Recording) {
			name := tp.Records[readyPod(tp, "v3", 0)].Object.Name
			for i, f := range tp.Records {
				if f.Object != nil && f.Object.Resource == recording.ResourcePods && f.Object.Name == name {
					tp.SetObjectField(i, nil, "status", "conditions")
				}
			}
		}, "final-ready"},
		"a pod appears with zero replicas": {"none", func(tp *enginetest.Recording) {
			fact := enginetest.Load(t, "deployments/testdata/rolling-update/four").Records
			i := slices.IndexFunc(fact, func(f recording.Record) bool {
				return f.Object != nil && f.Object.Resource == recording.ResourcePods
			})
			at := tp.IndexOfStepStart(workload.StepQuietPeriod)
			pod := fact[i]
			pod.ReceivedNS, pod.Object.ResourceVersion = tp.Records[at].ReceivedNS, tp.MaxResourceVersion(at)+1
			tp.Records = slices.Insert(tp.Records, at+1, pod)
		}, "no-pods"},
		"a second ReplicaSet of v1 appears": {"four", func(tp *enginetest.Recording) {
			tp.InsertModifiedCopy(tp.IndexOfStepStart(workload.StepSettle), findReplicaSet(tp, "v1", 4, 0),
				func(o *recording.Object) { o.Change, o.Name = recording.Added, "twin" })
		}, "one-set-v1"},
		"the new ReplicaSet has an old number": {"four", func(tp *enginetest.Recording) {
			for i, f := range tp.Records {
				if f.Object != nil && f.Object.Resource == recording.ResourceReplicaSets &&
					tp.ObjectMatches(i, func(_ *recording.Object, v *series.ObjectView) bool {
						return v.Spec.Template.Metadata.Labels[recording.VersionLabel] == "v2"
					}) {
					tp.SetObjectField(i, "1", "metadata", "annotations", "deployment.kubernetes.io/revision")
				}
			}
		}, "revisions-v2"},
		"the revision is an old one": {"four", func(tp *enginetest.Recording) {
			for i, f := range tp.Records {
				if f.Object != nil && f.Object.Resource == recording.ResourceDeployments {
					tp.SetObjectField(i, "1", "metadata", "annotations", "deployment.kubernetes.io/revision")
				}
			}
		}, "final-revision"},
		"a size changes after the end": {"four", func(tp *enginetest.Recording) {
			at := tp.IndexOfStepStart(workload.StepQuietPeriod)
			i := tp.InsertModifiedCopy(at, findReplicaSet(tp, "v1", 0, 0), func(o *recording.Object) { o.Change = recording.Modified })
			tp.Records[i].ReceivedNS++ // after the start of the step
			tp.SetObjectField(i, 1, "spec", "replicas")
		}, "quiet"},
	} {
		enginetest.AssertTamperingBreaks(t, name, "deployments/testdata/rolling-update/"+c.recording, c.alter, c.claim)
	}
}

func TestRollingUpdateRecordingsPass(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, "deployments/testdata/rolling-update/none", "deployments/testdata/rolling-update/two", "deployments/testdata/rolling-update/four",
		"deployments/testdata/rolling-update/scaled-up", "deployments/testdata/rolling-update/rollover", "deployments/testdata/rolling-update/recreate",
		"deployments/testdata/rolling-update/lingering")
}

// A controller that fails the liveness check may have been dead throughout the quiet period, so the
// claim must be inconclusive.
func TestDeploymentDeadControllerIsInconclusive(t *testing.T) {
	t.Parallel()
	tp := enginetest.Load(t, "deployments/testdata/rolling-update/four")
	checkStart := tp.IndexOfStepStart(workload.StepLivenessCheck)
	for i := len(tp.Records) - 1; i > checkStart; i-- {
		if o := tp.Records[i].Object; o != nil && o.Resource == recording.ResourceDeployments {
			tp.DropRecord(i)
		}
	}
	for _, c := range tp.Verdict().Claims {
		if c.ID == "quiet" && c.Status != judge.Inconclusive {
			t.Errorf("quiet is %s: %s", c.Status, c.Why)
		}
	}
}
