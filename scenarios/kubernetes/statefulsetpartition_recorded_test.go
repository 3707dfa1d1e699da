package kubernetes_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/kubernetes/statefulsetpartition"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// The recordings in testdata come from the cells of drills/statefulsets.yaml. They are of v1.37.2
// unless their name has another version.
var recorded = []string{
	"ordered", "max-unavailable", "parallel-max-unavailable", "lingering", "nothing-moves", "raised", "no-pods", "stuck", "stuck-parallel",
	"v1.34.2-max-unavailable", "v1.34.2-stuck", "v1.34.2-stuck-parallel",
}

func TestRealPartitionRecordingsPass(t *testing.T) {
	t.Parallel()
	for _, name := range recorded {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tape := enginetest.Load(t, "statefulsetpartition/testdata/"+name)
			if v := tape.Verdict(); v.Outcome != judge.Pass {
				t.Errorf("%s: %q", v.Outcome, v.Reasons)
			}
			for _, f := range tape.Records {
				if f.Step != nil && f.Step.Error != "" {
					t.Errorf("step %s: %s", f.Step.Name, f.Step.Error)
				}
			}
		})
	}
}

// partitionRecording adds methods that tamper with the StatefulSet and its pods to a recording.
type partitionRecording struct{ *enginetest.Recording }

// podEvents returns the indexes of the events about a pod, from a step onward.
func (tp partitionRecording) podEvents(ordinal int, step string) []int {
	var out []int
	for i := tp.IndexOfStepStart(step); i < len(tp.Records); i++ {
		if o := tp.Records[i].Object; o != nil && o.Resource == recording.ResourcePods && o.Name == podName(ordinal) {
			out = append(out, i)
		}
	}
	return out
}

// before returns the index of the last event about a pod before another event.
func (tp partitionRecording) before(ordinal, fact int) int {
	for i := fact; i >= 0; i-- {
		if o := tp.Records[i].Object; o != nil && o.Resource == recording.ResourcePods && o.Name == podName(ordinal) {
			return i
		}
	}
	panic("the pod was never there")
}

// gone returns the index of a pod's nth deletion, counted from 0.
func (tp partitionRecording) gone(ordinal, nth int) int {
	return tp.IndexOfObject(recording.ResourcePods, nth, func(o *recording.Object, _ *series.ObjectView) bool {
		return o.Name == podName(ordinal) && o.Change == recording.Deleted
	})
}

// deletePod inserts a pod's deletion right after an event.
func (tp partitionRecording) deletePod(ordinal, after int) {
	tp.InsertModifiedCopy(after, tp.before(ordinal, after), func(o *recording.Object) { o.Change = recording.Deleted })
}

// deleteAndRestorePod inserts a pod's deletion right after an event and then restores the pod
// unchanged.
func (tp partitionRecording) deleteAndRestorePod(ordinal, after int) {
	was := tp.before(ordinal, after)
	at := tp.InsertModifiedCopy(after, was, func(o *recording.Object) { o.Change = recording.Deleted })
	tp.InsertModifiedCopy(at, was, func(o *recording.Object) { o.Change = recording.Added })
}

// last returns the index of the last event about the StatefulSet before a step, which is where the
// relevant windows end.
func (tp partitionRecording) last(step string) int {
	end := tp.IndexOfStepStart(step)
	for i := end; i >= 0; i-- {
		if o := tp.Records[i].Object; o != nil && o.Resource == recording.ResourceStatefulSets {
			return i
		}
	}
	panic("the set was never there")
}

// status changes a field of the StatefulSet's status in the last event before a step.
func (tp partitionRecording) status(step, field string, value any) {
	tp.SetObjectField(tp.last(step), value, "status", field)
}

// view decodes the object of an event.
func (tp partitionRecording) view(i int) series.ObjectView {
	var v series.ObjectView
	if err := json.Unmarshal(tp.Records[i].Object.Body, &v); err != nil {
		panic(err)
	}
	return v
}

// swap exchanges the names of two pods.
func (tp partitionRecording) swap(a, b int) {
	names := map[string]string{podName(a): podName(b), podName(b): podName(a)}
	for i, f := range tp.Records {
		if o := f.Object; o != nil && o.Resource == recording.ResourcePods && names[o.Name] != "" {
			tp.SetObjectField(i, names[o.Name], "metadata", "name")
			o.Name = names[o.Name]
		}
	}
}

// setKubernetesVersion changes the Kubernetes version in the recording's header.
func (tp partitionRecording) setKubernetesVersion(version string) {
	for i, c := range tp.Header.Components {
		if c.Name == "kubernetes" {
			tp.Header.Components[i].Version = version
		}
	}
}

// setPodVersion changes the version of an ordinal's pods, from an event onward.
func (tp partitionRecording) setPodVersion(ordinal, from int, version string) {
	for i := from; i < len(tp.Records); i++ {
		if o := tp.Records[i].Object; o != nil && o.Resource == recording.ResourcePods && o.Name == podName(ordinal) {
			tp.SetObjectField(i, version, "metadata", "labels", recording.VersionLabel)
		}
	}
}

const (
	lower    = statefulsetpartition.StepMovePartition
	rollback = statefulsetpartition.StepRollback
	byHand   = statefulsetpartition.StepDeleteStuckPod
)

// TestTamperedPartitionRecordingsBreakClaims simulates controller bugs and checks that each breaks the
// relevant claims.
func TestTamperedPartitionRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	broken := map[string]bool{}
	for name, c := range map[string]struct {
		recording string
		alter     func(tp partitionRecording)
		breaks    string
	}{
		"a pod below the partition is deleted": {"ordered", func(tp partitionRecording) { tp.deletePod(0, tp.gone(3, 0)) },
			"order moves below-partition ordinal-0 least-ready"},
		"a pod below the partition is replaced": {"ordered", func(tp partitionRecording) { tp.deleteAndRestorePod(1, tp.gone(3, 0)) },
			"order moves below-partition ordinal-1"},
		"a pod below both partitions is deleted": {"raised", func(tp partitionRecording) { tp.deletePod(1, tp.IndexOfStepStart(lower)-1) },
			"order moves below-partition ordinal-1"},
		"a pod where nothing moves is deleted": {"nothing-moves", func(tp partitionRecording) {
			tp.deletePod(4, tp.IndexOfStepStart(workload.StepSettle)-1)
		},
			"order moves below-partition ordinal-4 least-ready"},
		"the highest two in the other order": {"ordered", func(tp partitionRecording) { tp.swap(3, 4) }, "order moves"},
		"the second too early":               {"ordered", func(tp partitionRecording) { tp.deletePod(3, tp.gone(4, 0)) }, "moves least-ready"},
		"a third where two may be down": {"max-unavailable", func(tp partitionRecording) { tp.deletePod(2, tp.gone(3, 0)) },
			"moves least-ready"},
		"a third where two may be down at once": {"parallel-max-unavailable",
			func(tp partitionRecording) { tp.deletePod(2, tp.gone(3, 0)) }, "moves least-ready"},
		"the last at the old revision": {"ordered", func(tp partitionRecording) {
			tp.setPodVersion(0, tp.gone(0, 0)+1, workload.V1)
		}, "moves ordinal-0"},
		"one above the partition remade at the old": {"raised", func(tp partitionRecording) {
			tp.setPodVersion(4, tp.gone(4, 0)+1, workload.V1)
		}, "moves ordinal-4"},
		"one is not deleted at all": {"ordered", func(tp partitionRecording) {
			all := tp.podEvents(0, workload.StepSettle)
			for _, i := range slices.Backward(all) {
				tp.DropRecord(i)
			}
		}, "order ordinal-0"},
		"only one down where two may be": {"v1.34.2-max-unavailable", func(tp partitionRecording) { tp.setKubernetesVersion("v1.37.2") },
			"least-ready max-unavailable"},
		"two down where one may be": {"max-unavailable", func(tp partitionRecording) { tp.setKubernetesVersion("v1.34.2") },
			"least-ready moves max-unavailable"},
		"another version's order of a Parallel set that is stuck": {"v1.34.2-stuck-parallel",
			func(tp partitionRecording) { tp.setKubernetesVersion("v1.37.2") },
			"order moves least-ready"},
		"the reverse version mismatch": {"stuck-parallel", func(tp partitionRecording) { tp.setKubernetesVersion("v1.34.2") },
			"order moves least-ready"},
		"the stuck pod is deleted, and not by hand": {"stuck", func(tp partitionRecording) {
			for _, i := range tp.podEvents(2, byHand) {
				tp.SetObjectField(i, nil, "metadata", "labels", workload.ManualDeletionLabel)
			}
		}, "moves"},
		"the rollback replaces a pod": {"stuck", func(tp partitionRecording) {
			tp.deleteAndRestorePod(2, tp.IndexOfStepStart(byHand)-1)
		}, "rollback-quiet order moves ordinal-2"},
		"the rollback replaces a healthy pod": {"stuck", func(tp partitionRecording) {
			tp.deleteAndRestorePod(4, tp.IndexOfStepStart(byHand)-1)
		}, "rollback-quiet order moves ordinal-4"},
		"the stuck pod becomes ready": {"stuck", func(tp partitionRecording) {
			i := tp.before(2, tp.IndexOfStepStart(rollback))
			tp.SetObjectField(i, []any{map[string]any{"type": "Ready", "status": "True"}}, "status", "conditions")
		}, "stuck-pod rollback-pod"},
		"a pod more than replicas": {"ordered", func(tp partitionRecording) { tp.status(lower, "replicas", 6) }, "no-surge"},
		"a status that counts too many, half-way": {"ordered", func(tp partitionRecording) { tp.status(lower, "updatedReplicas", 4) },
			"staged-updated"},
		"an update that is complete too early": {"ordered", func(tp partitionRecording) {
			i := tp.last(lower)
			tp.SetObjectField(i, tp.view(i).Status.UpdateRevision, "status", "currentRevision")
		}, "staged-completed"},
		"a template that is never observed": {"nothing-moves", func(tp partitionRecording) {
			for i := tp.IndexOfStepStart(workload.StepUpdate); i < len(tp.Records); i++ {
				if o := tp.Records[i].Object; o != nil && o.Resource == recording.ResourceStatefulSets {
					tp.SetObjectField(i, 1, "status", "observedGeneration")
				}
			}
		}, "staged-observed final-observed"},
		"an update that is never complete": {"ordered", func(tp partitionRecording) {
			tp.status(workload.StepQuietPeriod, "currentRevision", "drill-0")
		}, "final-completed"},
		"a status that counts too few": {"ordered", func(tp partitionRecording) {
			tp.status(workload.StepQuietPeriod, "updatedReplicas", 4)
		}, "final-updated"},
		"a pod is replaced after the end": {"ordered", func(tp partitionRecording) {
			tp.deleteAndRestorePod(3, tp.IndexOfStepStart(workload.StepLivenessCheck)-1)
		}, "quiet order moves ordinal-3"},
		"without pods, a pod": {"no-pods", func(tp partitionRecording) { tp.status(workload.StepQuietPeriod, "replicas", 1) }, "no-surge"},
	} {
		for id := range strings.SplitSeq(c.breaks, " ") {
			broken[id] = true
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tp := partitionRecording{enginetest.Load(t, "statefulsetpartition/testdata/"+c.recording)}
			c.alter(tp)
			v := tp.Verdict()
			for id := range strings.SplitSeq(c.breaks, " ") {
				i := slices.IndexFunc(v.Claims, func(r judge.ClaimResult) bool { return r.ID == id })
				if i < 0 || v.Claims[i].Status != judge.StatusBroken {
					t.Errorf("claim %s did not break: %q", id, v.Reasons)
				}
			}
			if v.Outcome != judge.Fail {
				t.Errorf("the verdict is %s", v.Outcome)
			}
		})
	}
	for _, name := range recorded { // every claim must be breakable
		for _, r := range enginetest.Load(t, "statefulsetpartition/testdata/"+name).Verdict().Claims {
			if !broken[r.ID] && !strings.HasPrefix(r.ID, "ordinal-") {
				t.Errorf("no alteration breaks the claim %s of %s", r.ID, name)
			}
		}
	}
}

// TestUnreadyGuard checks that more than one unready pod breaks the guard as predicted, unless the
// drill raises the limit.
func TestUnreadyGuard(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		recording string
		limits    map[string]float64
		worst     float64
		status    judge.Status
	}{
		{"ordered", nil, 1, judge.StatusHeld},
		{"ordered", map[string]float64{statefulsetpartition.UnreadyGuard: 0}, 1, judge.StatusBroken},
		{"max-unavailable", nil, 2, judge.StatusBroken},
		{"max-unavailable", map[string]float64{statefulsetpartition.UnreadyGuard: 2}, 2, judge.StatusHeld},
		{"v1.34.2-max-unavailable", nil, 1, judge.StatusHeld},
		{"stuck-parallel", nil, 1, judge.StatusHeld},
		{"v1.34.2-stuck-parallel", nil, 2, judge.StatusBroken},
		{"nothing-moves", nil, 0, judge.StatusHeld},
	} {
		tp := partitionRecording{enginetest.Load(t, "statefulsetpartition/testdata/"+c.recording)}
		tp.Header.Guards = c.limits
		g := tp.Verdict().Guards[0]
		if g.Status != c.status || g.Worst == nil || *g.Worst != c.worst || g.PredictedWorst == nil || *g.PredictedWorst != c.worst {
			t.Errorf("%s, limits %v: %+v", c.recording, c.limits, g)
		}
	}
	if guards := enginetest.Load(t, "statefulsetpartition/testdata/no-pods").Verdict().Guards; len(guards) != 0 {
		t.Errorf("without pods there are guards: %+v", guards)
	}
}

// TestPartitionObservedValues checks the text that passing claims report as observed.
func TestPartitionObservedValues(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]map[string]string{
		"max-unavailable": {
			"order": "deleted ordinals: 4 → 3 → 2 → 1 → 0", "moves": "5 pods deleted, 5 created", "below-partition": "untouched",
			"staged-updated": "4 pods", "staged-completed": "no", "final-completed": "yes",
		},
		"nothing-moves": {"order": "no pod deleted", "moves": "0 pods deleted, 0 created"},
		"stuck":         {"order": "deleted ordinals: 4 → 3 → 2 → 2 → 4 → 3"},
	} {
		t.Run(name, func(t *testing.T) { enginetest.Load(t, "statefulsetpartition/testdata/"+name).AssertObserved(want) })
	}
}

// A quiet period proves nothing if the controller fails the liveness check afterwards.
func TestPartitionDeadControllerIsInconclusive(t *testing.T) {
	t.Parallel()
	tp := partitionRecording{enginetest.Load(t, "statefulsetpartition/testdata/ordered")}
	for i := len(tp.Records) - 1; i > tp.IndexOfStepStart(workload.StepLivenessCheck); i-- {
		if o := tp.Records[i].Object; o != nil && o.Resource == recording.ResourceStatefulSets {
			tp.DropRecord(i)
		}
	}
	for _, r := range tp.Verdict().Claims {
		if r.ID == "quiet" && r.Status != judge.Inconclusive {
			t.Errorf("quiet is %s", r.Status)
		}
	}
}

func podName(ordinal int) string { return fmt.Sprintf("%s-%d", workload.ObjectName, ordinal) }
