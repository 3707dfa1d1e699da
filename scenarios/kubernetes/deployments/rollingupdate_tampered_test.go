package deployments_test

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// findReplicaSet returns the index of the nth event in which a version's ReplicaSet has the given
// size.
func findReplicaSet(tp *enginetest.Recording, version string, size, nth int) int {
	return tp.Find(workload.ReplicaSets, nth, func(_ *recording.Object, v *series.View) bool {
		return v.Spec.Template.Metadata.Labels[driver.VersionLabel] == version && *v.Spec.Replicas == size
	})
}

// readyPod returns the index of the nth event in which a pod of a version is ready.
func readyPod(tp *enginetest.Recording, version string, nth int) int {
	return tp.Find(workload.Pods, nth, func(_ *recording.Object, v *series.View) bool {
		return v.Metadata.Labels[driver.VersionLabel] == version && v.HasCondition("Ready", "True") && v.Metadata.DeletionTimestamp == ""
	})
}

func deleted(version string) func(o *recording.Object, v *series.View) bool {
	return func(o *recording.Object, v *series.View) bool {
		return o.Change == recording.Deleted && v.Metadata.Labels[driver.VersionLabel] == version
	}
}

// terminate inserts an event after index at that marks the pod of event i as terminating.
func terminate(tp *enginetest.Recording, at, i int) {
	at = tp.Insert(at, i, func(o *recording.Object) { o.Change = recording.Modified })
	tp.Set(at, "2026-01-01T00:00:00Z", "metadata", "deletionTimestamp")
}

// insertResize inserts an event after event i that changes its ReplicaSet's size.
func insertResize(tp *enginetest.Recording, i, size int) {
	at := tp.Insert(i, i, func(o *recording.Object) { o.Change = recording.Modified })
	tp.Set(at, size, "spec", "replicas")
}

func TestRollingUpdateTamperedRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		recording string
		alter     func(tp *enginetest.Recording)
		claim     string
	}{
		"a pod too many is wanted": {"four", func(tp *enginetest.Recording) {
			insertResize(tp, findReplicaSet(tp, "v2", 2, 0), 3)
		}, "ceiling"},
		"the new ReplicaSet grows before there is room": {"four", func(tp *enginetest.Recording) {
			insertResize(tp, findReplicaSet(tp, "v2", 2, 0), 3)
		}, "moves"},
		"the old ReplicaSet shrinks by two at once": {"four", func(tp *enginetest.Recording) {
			tp.Set(findReplicaSet(tp, "v1", 3, 0), 2, "spec", "replicas")
		}, "moves"},
		"the old ReplicaSet grows again": {"four", func(tp *enginetest.Recording) {
			insertResize(tp, findReplicaSet(tp, "v1", 2, 0), 3)
		}, "moves"},
		"too few are reported available": {"four", func(tp *enginetest.Recording) {
			tp.Set(findReplicaSet(tp, "v1", 3, 0), 2, "status", "availableReplicas")
		}, "floor"},
		"two old pods are removed early": {"four", func(tp *enginetest.Recording) {
			at := tp.StepBegin(workload.StepSettle)
			// Each pod became ready once, in this order.
			terminate(tp, at, readyPod(tp, "v1", 0))
			terminate(tp, at, readyPod(tp, "v1", 1))
			terminate(tp, at, readyPod(tp, "v1", 2))
		}, "floor-pods"},
		"the only possible order is left": {"two", func(tp *enginetest.Recording) {
			tp.Set(findReplicaSet(tp, "v2", 1, 0), 2, "spec", "replicas")
		}, "sizes-v2"},
		"a scaling divides the pods otherwise": {"scaled-up", func(tp *enginetest.Recording) {
			at := tp.StepBegin("scale")
			i := tp.Find(workload.ReplicaSets, 0, func(o *recording.Object, v *series.View) bool {
				return int64(o.RV) > 0 && v.Metadata.Annotations["deployment.kubernetes.io/desired-replicas"] == "20" &&
					v.Spec.Template.Metadata.Labels[driver.VersionLabel] == "v1"
			})
			if i < at {
				t.Fatal("the scaling comes before its step")
			}
			tp.Set(i, 9, "spec", "replicas")
		}, "moves"},
		"new pods are wanted while old ones terminate": {"recreate", func(tp *enginetest.Recording) {
			at := findReplicaSet(tp, "v1", 0, 0)
			i := tp.Insert(at, findReplicaSet(tp, "v2", 4, 0), func(*recording.Object) {})
			tp.Set(i, 4, "spec", "replicas")
		}, "moves"},
		"a terminating pod never goes": {"lingering", func(tp *enginetest.Recording) {
			tp.Drop(tp.Find(workload.Pods, 0, func(o *recording.Object, _ *series.View) bool { return o.Change == recording.Deleted }))
		}, "done-early"},
		"an old pod never goes": {"four", func(tp *enginetest.Recording) {
			tp.Drop(tp.Find(workload.Pods, 0, deleted("v1")))
			drop := tp.Find(workload.Pods, 0, func(o *recording.Object, v *series.View) bool {
				return v.Metadata.DeletionTimestamp != "" && v.Metadata.Labels[driver.VersionLabel] == "v1"
			})
			tp.Drop(drop)
		}, "final-existing"},
		"a new pod goes and is not replaced": {"four", func(tp *enginetest.Recording) {
			tp.Insert(tp.StepBegin(workload.StepQuiet)-1, readyPod(tp, "v2", 0), func(o *recording.Object) { o.Change = recording.Deleted })
		}, "pods-follow"},
		"a pod too many is made": {"four", func(tp *enginetest.Recording) {
			tp.Insert(tp.StepBegin(workload.StepQuiet)-1, readyPod(tp, "v2", 0), func(o *recording.Object) {
				o.Change, o.Name = recording.Added, "one-too-many"
			})
		}, "pods-follow"},
		"an old pod goes before its ReplicaSet wants fewer": {"rollover", func(tp *enginetest.Recording) {
			tp.Insert(tp.StepBegin(workload.StepUpdate), readyPod(tp, "v1", 0), func(o *recording.Object) { o.Change = recording.Deleted })
		}, "pods-follow"},
		"a new pod is never ready": {"rollover", func(tp *enginetest.Recording) {
			name := tp.Facts[readyPod(tp, "v3", 0)].Object.Name
			for i, f := range tp.Facts {
				if f.Object != nil && f.Object.Resource == workload.Pods && f.Object.Name == name {
					tp.Set(i, nil, "status", "conditions")
				}
			}
		}, "final-ready"},
		"a pod appears where none is wanted": {"none", func(tp *enginetest.Recording) {
			fact := enginetest.Load(t, "testdata/rolling-update/four").Facts
			i := slices.IndexFunc(fact, func(f recording.Record) bool { return f.Object != nil && f.Object.Resource == workload.Pods })
			at := tp.StepBegin(workload.StepQuiet)
			pod := fact[i]
			pod.T, pod.Object.RV = tp.Facts[at].T, tp.MaxResourceVersion(at)+1
			tp.Facts = slices.Insert(tp.Facts, at+1, pod)
		}, "no-pods"},
		"a second ReplicaSet of v1 appears": {"four", func(tp *enginetest.Recording) {
			tp.Insert(tp.StepBegin(workload.StepSettle), findReplicaSet(tp, "v1", 4, 0),
				func(o *recording.Object) { o.Change, o.Name = recording.Added, "twin" })
		}, "one-set-v1"},
		"the new ReplicaSet has an old number": {"four", func(tp *enginetest.Recording) {
			for i, f := range tp.Facts {
				if f.Object != nil && f.Object.Resource == workload.ReplicaSets &&
					tp.Matches(i, func(_ *recording.Object, v *series.View) bool {
						return v.Spec.Template.Metadata.Labels[driver.VersionLabel] == "v2"
					}) {
					tp.Set(i, "1", "metadata", "annotations", "deployment.kubernetes.io/revision")
				}
			}
		}, "revisions-v2"},
		"the revision is an old one": {"four", func(tp *enginetest.Recording) {
			for i, f := range tp.Facts {
				if f.Object != nil && f.Object.Resource == workload.Deployments {
					tp.Set(i, "1", "metadata", "annotations", "deployment.kubernetes.io/revision")
				}
			}
		}, "final-revision"},
		"a size changes after the end": {"four", func(tp *enginetest.Recording) {
			at := tp.StepBegin(workload.StepQuiet)
			i := tp.Insert(at, findReplicaSet(tp, "v1", 0, 0), func(o *recording.Object) { o.Change = recording.Modified })
			tp.Facts[i].T++ // after the start of the step
			tp.Set(i, 1, "spec", "replicas")
		}, "quiet"},
	} {
		enginetest.AssertTamperingBreaks(t, name, "testdata/rolling-update/"+c.recording, c.alter, c.claim)
	}
}

func TestRollingUpdateRecordingsPass(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, "testdata/rolling-update/none", "testdata/rolling-update/two", "testdata/rolling-update/four",
		"testdata/rolling-update/scaled-up", "testdata/rolling-update/rollover", "testdata/rolling-update/recreate",
		"testdata/rolling-update/lingering")
}

// A controller that fails the liveness check may have been dead throughout the quiet period, so the
// claim must be inconclusive.
func TestDeadControllerIsInconclusive(t *testing.T) {
	t.Parallel()
	tp := enginetest.Load(t, "testdata/rolling-update/four")
	checkStart := tp.StepBegin(workload.StepLivenessCheck)
	for i := len(tp.Facts) - 1; i > checkStart; i-- {
		if o := tp.Facts[i].Object; o != nil && o.Resource == workload.Deployments {
			tp.Drop(i)
		}
	}
	for _, c := range tp.Verdict().Claims {
		if c.ID == "quiet" && c.Status != judge.Inconclusive {
			t.Errorf("quiet is %s: %s", c.Status, c.Why)
		}
	}
}
