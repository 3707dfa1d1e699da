package kubernetes_test

import (
	"path/filepath"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// Recordings of real runs.
const (
	atTarget = "autoscaled/testdata/v1.37.2-at-the-target"
	above    = "autoscaled/testdata/v1.37.2-above-the-target"
	below    = "autoscaled/testdata/v1.37.2-below-the-target"
	unbound  = "autoscaled/testdata/v1.37.2-far-from-the-bound"
)

func recordings(t *testing.T) []string {
	t.Helper()
	found, err := filepath.Glob("autoscaled/testdata/*/" + engine.RecordingFile)
	if err != nil || len(found) < 8 {
		t.Fatalf("%d recordings, %v", len(found), err)
	}
	for i := range found {
		found[i] = filepath.Dir(found[i])
	}
	return found
}

func TestRealAutoscaledRecordingsPass(t *testing.T) {
	t.Parallel()
	for _, dir := range recordings(t) {
		if v := enginetest.Load(t, dir).Verdict(); v.Outcome != judge.Pass {
			t.Errorf("%s: %s, %v", dir, v.Outcome, v.Reasons)
		}
	}
}

// The prediction counts HPA syncs, so its sync period must match that of the recorded clusters.
func TestSyncPeriodMatchesRecordings(t *testing.T) {
	t.Parallel()
	for _, dir := range recordings(t) {
		tp := enginetest.Load(t, dir)
		if got := tp.Header.Cluster.Properties["horizontal-pod-autoscaler-sync-period"]; got != autoscaling.SyncPeriod.String() {
			t.Errorf("%s: %q", dir, got)
		}
	}
}

func anyObject(*recording.Object, *series.ObjectView) bool { return true }

// firstEventAfter returns the index of the first event about a resource after a step starts.
func firstEventAfter(tp *enginetest.Recording, step, resource string) int {
	begin := tp.IndexOfStepStart(step)
	for nth := 0; ; nth++ {
		if i := tp.IndexOfObject(resource, nth, anyObject); i > begin {
			return i
		}
	}
}

// insertChange inserts a copy of event i after index at, with one field changed.
func insertChange(tp *enginetest.Recording, at, i int, value any, path ...string) int {
	at = tp.InsertModifiedCopy(at, i, func(o *recording.Object) { o.Change = recording.Modified })
	tp.SetObjectField(at, value, path...)
	return at
}

// resize inserts a change of the Deployment's replica count during the update.
func resize(tp *enginetest.Recording, size int) {
	i := firstEventAfter(tp, workload.StepSettle, recording.ResourceDeployments)
	insertChange(tp, i, i, size, "spec", "replicas")
}

// setHPAField changes a field in every HPA event from the update onward.
func setHPAField(tp *enginetest.Recording, value any, path ...string) {
	for i := tp.IndexOfStepStart(workload.StepUpdate); i < len(tp.Records); i++ {
		if o := tp.Records[i].Object; o != nil && o.Resource == autoscaling.ResourceHPAs {
			tp.SetObjectField(i, value, path...)
		}
	}
}

// dropHPAEvents removes the HPA's events between the starts of two steps.
func dropHPAEvents(tp *enginetest.Recording, from, to string) {
	begin, end := tp.IndexOfStepStart(from), tp.IndexOfStepStart(to)
	for i := end; i > begin; i-- {
		if o := tp.Records[i].Object; o != nil && o.Resource == autoscaling.ResourceHPAs {
			tp.DropRecord(i)
		}
	}
}

func TestTamperedAutoscaledRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		recording string
		alter     func(tp *enginetest.Recording)
		claims    []string
	}{
		"the surged count becomes the size": {atTarget, func(tp *enginetest.Recording) { resize(tp, 10) }, []string{"replicas"}},
		"one pod more":                      {atTarget, func(tp *enginetest.Recording) { resize(tp, 9) }, []string{"replicas"}},
		"one pod less":                      {atTarget, func(tp *enginetest.Recording) { resize(tp, 7) }, []string{"replicas"}},
		"desiredReplicas includes the surge": {atTarget, func(tp *enginetest.Recording) {
			tp.SetObjectField(firstEventAfter(tp, workload.StepSettle, autoscaling.ResourceHPAs), 10, "status", "desiredReplicas")
		}, []string{"desired"}},
		"the HPA does not sync during the update": {atTarget, func(tp *enginetest.Recording) {
			dropHPAEvents(tp, workload.StepUpdate, workload.StepQuietPeriod)
		}, []string{"syncs"}},
		"the HPA syncs but cannot read the metric": {atTarget, func(tp *enginetest.Recording) {
			setHPAField(tp, []any{map[string]any{"type": "ScalingActive", "status": "False", "reason": "FailedGetResourceMetric"}},
				"status", "conditions")
		}, []string{"active"}},
		"it never could": {atTarget, func(tp *enginetest.Recording) {
			for i, f := range tp.Records {
				if f.Object != nil && f.Object.Resource == autoscaling.ResourceHPAs {
					tp.SetObjectField(i,
						[]any{map[string]any{"type": "ScalingActive", "status": "False", "reason": "FailedGetResourceMetric"}},
						"status", "conditions")
				}
			}
		}, []string{"active"}},
		"the HPA reads a different value": {atTarget, func(tp *enginetest.Recording) {
			setHPAField(tp, []any{map[string]any{"resource": map[string]any{"name": "memory",
				"current": map[string]any{"averageValue": "80Mi"}}}},
				"status", "currentMetrics")
		}, []string{"reading", "syncs"}},
		"the size changes after the end": {atTarget, func(tp *enginetest.Recording) {
			at := tp.IndexOfStepStart(workload.StepQuietPeriod)
			at = insertChange(tp, at, tp.IndexOfObject(recording.ResourceDeployments, 0, anyObject), 9, "spec", "replicas")
			tp.Records[at].ReceivedNS++ // after the start of the step
		}, []string{"quiet-autoscaler"}},
		"the size before the update is another": {above, func(tp *enginetest.Recording) {
			i := tp.IndexOfObject(recording.ResourceDeployments, 0,
				func(_ *recording.Object, v *series.ObjectView) bool { return *v.Spec.Replicas == 11 })
			tp.SetObjectField(i, 13, "spec", "replicas")
		}, []string{"settled"}},
		"more than maxReplicas": {above, func(tp *enginetest.Recording) { resize(tp, 15) }, []string{"replicas"}},
		"the size is not raised": {below, func(tp *enginetest.Recording) {
			for i, f := range tp.Records {
				if f.Object != nil && f.Object.Resource == recording.ResourceDeployments {
					tp.SetObjectField(i, 8, "spec", "replicas")
				}
			}
			setHPAField(tp, 8, "status", "desiredReplicas")
		}, []string{"replicas", "desired"}},
		"it is raised by more than the surge explains": {unbound, func(tp *enginetest.Recording) { resize(tp, 14) }, []string{"rescales"}},
		"it is raised beyond maxReplicas":              {unbound, func(tp *enginetest.Recording) { resize(tp, 41) }, []string{"rescales", "replicas"}},
		"it falls again": {unbound, func(tp *enginetest.Recording) {
			i := firstEventAfter(tp, workload.StepQuietPeriod, recording.ResourceDeployments)
			insertChange(tp, tp.IndexOfStepStart(workload.StepQuietPeriod), i, 8, "spec", "replicas")
		}, []string{"rescales"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, claim := range c.claims {
				tp := enginetest.Load(t, c.recording)
				c.alter(tp)
				tp.AssertBreaks(claim)
			}
		})
	}
}

// A stable replica count proves nothing if the HPA does not sync during the quiet period.
func TestIdleHPAIsInconclusive(t *testing.T) {
	t.Parallel()
	tp := enginetest.Load(t, atTarget)
	dropHPAEvents(tp, workload.StepQuietPeriod, workload.StepLivenessCheck)
	for _, c := range tp.Verdict().Claims {
		if c.ID == "quiet-autoscaler" && c.Status != judge.Inconclusive {
			t.Errorf("it is %s: %s", c.Status, c.Why)
		}
	}
}

// TestAutoscaledObservedValues checks the text that passing claims report as observed.
func TestAutoscaledObservedValues(t *testing.T) {
	t.Parallel()
	for dir, want := range map[string]map[string]string{
		unbound:  {"rescales": "8 → 9 → 11 → 12 → 13 → 15", "syncs": "7 syncs", "reading": "always 85Mi"},
		atTarget: {"desired": "always 8", "active": "always True/ValidMetricFound"},
	} {
		t.Run(dir, func(t *testing.T) { enginetest.Load(t, dir).AssertObserved(want) })
	}
}

// With usage below the target, the model predicts a needless scale-up, which must break the guard.
func TestTheGuardBreaksAsPredicted(t *testing.T) {
	t.Parallel()
	for dir, want := range map[string]judge.Status{atTarget: judge.StatusHeld, above: judge.StatusHeld,
		below: judge.StatusBroken, unbound: judge.StatusBroken} {
		if g := enginetest.Load(t, dir).Verdict().Guards[0]; g.Status != want || want == judge.StatusBroken && *g.Worst <= 0 {
			t.Errorf("%s: %s %s", dir, g.ID, g.Status)
		}
	}
}
