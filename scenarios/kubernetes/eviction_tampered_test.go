package kubernetes_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/kubernetes/eviction"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Recordings of real runs.
const (
	oneOfThree      = "eviction/testdata/v1.37.2/one-of-three"
	mustBeAvailable = "eviction/testdata/v1.37.2/must-be-available"
	noBudget        = "eviction/testdata/v1.37.2/one-without-a-budget"
	ifHealthy       = "eviction/testdata/v1.37.2/if-healthy-budget"
	alwaysAllow     = "eviction/testdata/v1.37.2/always-allow"
	twoBudgets      = "eviction/testdata/v1.37.2/two-budgets"
	drain           = "eviction/testdata/v1.37.2/drain"
	endless         = "eviction/testdata/v1.34.2/drain-that-never-ends"
	atOnce          = "eviction/testdata/v1.37.2/kubectl-never-ends"
)

func TestRealEvictionRecordingsPass(t *testing.T) {
	t.Parallel()
	found, err := filepath.Glob("eviction/testdata/*/*/" + engine.RecordingFile)
	if err != nil || len(found) < 12 {
		t.Fatalf("%d recordings, %v", len(found), err)
	}
	for _, file := range found {
		if v := enginetest.Load(t, filepath.Dir(file)).Verdict(); v.Outcome != judge.Pass {
			t.Errorf("%s: %s, %v", file, v.Outcome, v.Reasons)
		}
	}
}

// nthEviction returns the nth eviction call in a recording.
func nthEviction(t *testing.T, rec *enginetest.Recording, nth int) *recording.APICall {
	t.Helper()
	for i := range rec.Records {
		if c := rec.Records[i].APICall; c != nil && c.Resource == "pods/eviction" {
			nth--
			if nth < 0 {
				return c
			}
		}
	}
	t.Fatal("the recording has too few evictions")
	return nil
}

func grant(c *recording.APICall) { c.HTTPStatusCode, c.Error, c.FailureStatus = 201, "", nil }

func every(*recording.Object, *series.ObjectView) bool { return true }

func allows(n int) func(*recording.Object, *series.ObjectView) bool {
	return func(_ *recording.Object, v *series.ObjectView) bool { return v.Status.DisruptionsAllowed == n }
}

func isReadyPod(_ *recording.Object, v *series.ObjectView) bool {
	return v.HasCondition("Ready", "True")
}

// deleteReadyPod inserts the deletion of a ready pod at the start of a step.
func deleteReadyPod(rec *enginetest.Recording, step string) {
	pod := rec.IndexOfObject(recording.ResourcePods, 0, isReadyPod)
	rec.InsertModifiedCopy(rec.IndexOfStepStart(step), pod, func(o *recording.Object) {
		o.Change, o.ResourceVersion = recording.Deleted, 1<<40
	})
}

func TestTamperedEvictionRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		dir    string
		alter  func(t *testing.T, rec *enginetest.Recording)
		claims []string
	}{
		"a refusal was a grant": {mustBeAvailable, func(t *testing.T, rec *enginetest.Recording) {
			grant(nthEviction(t, rec, 3))
		}, []string{"answers"}},
		"a refusal of the drain was a grant": {endless, func(t *testing.T, rec *enginetest.Recording) {
			grant(nthEviction(t, rec, 2))
		}, []string{"answers"}},
		"an unready pod was let go by IfHealthyBudget": {ifHealthy, func(t *testing.T, rec *enginetest.Recording) {
			grant(nthEviction(t, rec, 0))
		}, []string{"answers"}},
		"an unready pod was kept by AlwaysAllow": {alwaysAllow, func(t *testing.T, rec *enginetest.Recording) {
			last := *nthEviction(t, rec, 2)
			*nthEviction(t, rec, 1) = last
		}, []string{"answers"}},
		"another reason": {mustBeAvailable, func(t *testing.T, rec *enginetest.Recording) {
			nthEviction(t, rec, 0).FailureStatus = []byte(`{"kind":"Status","status":"Failure","code":429,"message":"not now"}`)
		}, []string{"cause"}},
		"an error came as a success": {twoBudgets, func(t *testing.T, rec *enginetest.Recording) {
			nthEviction(t, rec, 1).HTTPStatusCode = 201
		}, []string{"http"}},
		"a pod went though the budget was spent": {mustBeAvailable, func(_ *testing.T, rec *enginetest.Recording) {
			deleteReadyPod(rec, eviction.StepEvict)
		}, []string{"live", "ready", "floor"}},
		"disruptionsAllowed is not decremented": {oneOfThree, func(_ *testing.T, rec *enginetest.Recording) {
			for i := rec.IndexOfStepStart(eviction.StepEvict); i < len(rec.Records); i++ {
				if o := rec.Records[i].Object; o != nil && o.Resource == workload.ResourcePDBs {
					rec.SetObjectField(i, 1, "status", "disruptionsAllowed")
				}
			}
		}, []string{"allowed"}},
		"disruptionsAllowed is too high": {oneOfThree, func(_ *testing.T, rec *enginetest.Recording) {
			rec.SetObjectField(rec.IndexOfObject(workload.ResourcePDBs, 2, allows(1)), 2, "status", "disruptionsAllowed")
		}, []string{"allowed"}},
		"a pod counted as healthy for longer": {oneOfThree, func(_ *testing.T, rec *enginetest.Recording) {
			rec.SetObjectField(rec.IndexOfObject(workload.ResourcePDBs, 0,
				func(_ *recording.Object, v *series.ObjectView) bool { return v.Status.CurrentHealthy == 2 }),
				4, "status", "currentHealthy")
		}, []string{"healthy"}},
		"another number desired": {oneOfThree, func(_ *testing.T, rec *enginetest.Recording) {
			rec.SetObjectField(rec.IndexOfObject(workload.ResourcePDBs, 1, allows(1)), 1, "status", "desiredHealthy")
		}, []string{"desired"}},
		"a pod was made before one went": {mustBeAvailable, func(_ *testing.T, rec *enginetest.Recording) {
			rec.InsertModifiedCopy(rec.IndexOfStepStart(eviction.StepEvict), rec.IndexOfObject(recording.ResourcePods, 0, every),
				func(o *recording.Object) {
					o.Name, o.Change, o.ResourceVersion = "drill-other", recording.Added, 1<<40
				})
		}, []string{"no-surge", "live"}},
		"the ReplicaSet was made larger": {mustBeAvailable, func(_ *testing.T, rec *enginetest.Recording) {
			at := rec.InsertModifiedCopy(rec.IndexOfStepStart(eviction.StepEvict),
				rec.IndexOfObject(recording.ResourceReplicaSets, 0, every),
				func(o *recording.Object) { o.ResourceVersion = 1 << 40 })
			rec.SetObjectField(at, 2, "spec", "replicas")
		}, []string{"size"}},
		"the new pod was ready at once": {noBudget, func(_ *testing.T, rec *enginetest.Recording) {
			old := ""
			rec.IndexOfObject(recording.ResourcePods, 0, func(o *recording.Object, _ *series.ObjectView) bool { old = o.Name; return true })
			at := rec.IndexOfObject(recording.ResourcePods, 0, func(o *recording.Object, _ *series.ObjectView) bool { return o.Name != old })
			rec.SetObjectField(at, []obj{{"type": "Ready", "status": "True"}}, "status", "conditions")
		}, []string{"outage"}},
		"a pod stayed on the node": {drain, func(_ *testing.T, rec *enginetest.Recording) {
			pod := rec.IndexOfObject(recording.ResourcePods, 0, isReadyPod)
			rec.InsertModifiedCopy(rec.IndexOfStepStart(workload.StepQuietPeriod), pod, func(o *recording.Object) {
				o.Name, o.ResourceVersion = "drill-stayed", 1<<40
			})
		}, []string{"left-on-node"}},
		"a replacement pod has no node": {drain, func(_ *testing.T, rec *enginetest.Recording) {
			pod := rec.IndexOfObject(recording.ResourcePods, 0, func(o *recording.Object, v *series.ObjectView) bool {
				return len(v.Spec.NodeName) > 7 && v.Spec.NodeName[len(v.Spec.NodeName)-7:] == "-refuge"
			})
			rec.InsertModifiedCopy(rec.IndexOfStepStart(workload.StepQuietPeriod), pod, func(o *recording.Object) {
				o.Change, o.ResourceVersion = recording.Deleted, 1<<40
			})
		}, []string{"on-other-node"}},
		"a grant too many, all at once": {atOnce, func(t *testing.T, rec *enginetest.Recording) {
			for nth := 0; ; nth++ {
				if c := nthEviction(t, rec, nth); c.HTTPStatusCode != 201 {
					grant(c)
					return
				}
			}
		}, []string{"grants"}},
		"nothing refused, all at once": {atOnce, func(_ *testing.T, rec *enginetest.Recording) {
			rec.Records = slices.DeleteFunc(rec.Records, func(f recording.Record) bool {
				return f.APICall != nil && f.APICall.Resource == "pods/eviction" && f.APICall.HTTPStatusCode == 429
			})
		}, []string{"refusals"}},
		"a reason of another version": {atOnce, func(t *testing.T, rec *enginetest.Recording) {
			nthEviction(t, rec, 4).FailureStatus = []byte(`{"kind":"Status","status":"Failure","code":429,"message":"The disruption budget drill needs 3 healthy pods and has 4 currently"}`)
		}, []string{"cause"}},
		"three pods went at once": {atOnce, func(_ *testing.T, rec *enginetest.Recording) {
			deleteReadyPod(rec, workload.StepQuietPeriod)
		}, []string{"floor"}},
		"more disruptions allowed than pods give": {atOnce, func(_ *testing.T, rec *enginetest.Recording) {
			at := rec.InsertModifiedCopy(rec.IndexOfStepStart(eviction.StepEvict), rec.IndexOfObject(workload.ResourcePDBs, 0, allows(2)),
				func(o *recording.Object) { o.ResourceVersion = 1 << 40 })
			rec.SetObjectField(at, 3, "status", "disruptionsAllowed")
		}, []string{"allowed"}},
		"the budget moved after the end": {mustBeAvailable, func(_ *testing.T, rec *enginetest.Recording) {
			at := rec.InsertModifiedCopy(rec.IndexOfStepStart(workload.StepQuietPeriod), rec.IndexOfObject(workload.ResourcePDBs, 0, every),
				func(o *recording.Object) { o.ResourceVersion = 1 << 40 })
			rec.SetObjectField(at, obj{"observedGeneration": 1, "disruptionsAllowed": 1}, "status")
			rec.Records[at].ReceivedNS++
		}, []string{"quiet-budget"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, claim := range c.claims {
				rec := enginetest.Load(t, c.dir)
				c.alter(t, rec)
				rec.AssertBreaks(claim)
			}
		})
	}
}

// If responses are so slow that new pods become ready first, fewer evictions are refused than
// predicted.
func TestSlowResponsesReduceRefusals(t *testing.T) {
	t.Parallel()
	rec := enginetest.Load(t, "eviction/testdata/v1.34.2/kubectl-drain-of-30")
	refused := func(f recording.Record) bool {
		return f.APICall != nil && f.APICall.Resource == "pods/eviction" && f.APICall.HTTPStatusCode == 429
	}
	upper := 0
	for _, f := range rec.Records {
		if refused(f) {
			upper++
		}
	}
	rec.Records = slices.DeleteFunc(rec.Records, func(f recording.Record) bool {
		if refused(f) {
			upper--
		}
		return refused(f) && upper >= 17
	})
	for _, c := range rec.Verdict().Claims {
		if c.ID == "refusals" && (c.Status != judge.Inconclusive || !strings.Contains(c.Why, "the machine was too slow to be sure")) {
			t.Errorf("%s: %s", c.Status, c.Why)
		}
	}
}

// TestGuards checks that an outage and pods left on the node break the guards as predicted, unless
// the drill raises the limits.
func TestGuards(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		recording string
		limits    map[string]float64
		guard     string
		worst     float64
		status    judge.Status
	}{
		{oneOfThree, nil, workload.OutageGuard, 0, judge.StatusHeld},
		{mustBeAvailable, nil, workload.OutageGuard, 0, judge.StatusHeld},
		{noBudget, nil, workload.OutageGuard, 1, judge.StatusBroken},
		{noBudget, map[string]float64{workload.OutageGuard: 1}, workload.OutageGuard, 1, judge.StatusHeld},
		{drain, nil, eviction.PodsLeftOnNodeGuard, 0, judge.StatusHeld},
		{endless, nil, workload.OutageGuard, 0, judge.StatusHeld},
		{endless, nil, eviction.PodsLeftOnNodeGuard, 2, judge.StatusBroken},
		{endless, map[string]float64{eviction.PodsLeftOnNodeGuard: 2}, eviction.PodsLeftOnNodeGuard, 2, judge.StatusHeld},
		{atOnce, nil, workload.OutageGuard, 0, judge.StatusHeld},
		{atOnce, nil, eviction.PodsLeftOnNodeGuard, 3, judge.StatusBroken},
	} {
		rec := enginetest.Load(t, c.recording)
		rec.Header.Guards = c.limits
		guards := rec.Verdict().Guards
		i := slices.IndexFunc(guards, func(g judge.GuardResult) bool { return g.ID == c.guard })
		if i < 0 {
			t.Errorf("%s has no guard %s", c.recording, c.guard)
			continue
		}
		if g := guards[i]; g.Status != c.status || g.Worst == nil || *g.Worst != c.worst || g.PredictedWorst == nil || *g.PredictedWorst != c.worst {
			t.Errorf("%s, limits %v: %+v", c.recording, c.limits, g)
		}
	}
}

// TestEvictionObservedValues checks the text that passing claims report as observed.
func TestEvictionObservedValues(t *testing.T) {
	t.Parallel()
	for dir, want := range map[string]map[string]string{
		drain:  {"left-on-node": "0 pods", "on-other-node": "3 pods"},
		atOnce: {"left-on-node": "3 pods", "on-other-node": "2 pods", "allowed": "0 to 2"},
		"eviction/testdata/v1.34.2/kubectl-drain-of-30": {"cause": "65 refusals, 3 reasons: The disruption budget drill needs 24 healthy pods and has 25 currently; " +
			"The disruption budget drill needs 24 healthy pods and has 24 currently; …"},
	} {
		t.Run(dir, func(t *testing.T) { enginetest.Load(t, dir).AssertObserved(want) })
	}
}

// A quiet period proves nothing if the controller fails the liveness check afterwards.
func TestEvictionDeadControllerIsInconclusive(t *testing.T) {
	t.Parallel()
	rec := enginetest.Load(t, mustBeAvailable)
	begin := rec.IndexOfStepStart(eviction.StepPDBLivenessCheck)
	for i := len(rec.Records) - 1; i > begin; i-- {
		if o := rec.Records[i].Object; o != nil && o.Resource == workload.ResourcePDBs {
			rec.DropRecord(i)
		}
	}
	if v := rec.Verdict(); v.Outcome != judge.OutcomeInconclusive {
		t.Errorf("%s, %v", v.Outcome, v.Reasons)
	}
}

type obj = map[string]any
