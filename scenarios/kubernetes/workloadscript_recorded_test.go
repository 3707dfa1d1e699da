package kubernetes_test

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/routing"
)

const short, stuck = "workloadscript/testdata/deployment-short", "workloadscript/testdata/statefulset-stuck"

func TestRecordingsConfirmSearchResults(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, short, stuck, "workloadscript/testdata/statefulset-gap", "workloadscript/testdata/statefulset-short")
}

func TestTamperedScriptRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	podsStand := func(from string) func(*enginetest.Recording) {
		return func(tp *enginetest.Recording) {
			begin := tp.IndexOfStepStart(from)
			tp.KeepRecordsWhere(func(i int, f *recording.Record) bool {
				return i < begin || f.Object == nil || f.Object.Resource != recording.ResourcePods
			})
		}
	}
	enginetest.AssertTamperingBreaks(t, "the scaling takes no pod", short, podsStand("5 scale 10"), "5-scale-10-answer")
	enginetest.AssertTamperingBreaks(t, "the good pod is there", stuck, podsStand("1 bad update"), "2-roll-back-rest")
	enginetest.AssertTamperingBreaks(t, "another surge", short, func(tp *enginetest.Recording) {
		tp.SetObjectField(tp.IndexOfObject(recording.ResourceReplicaSets, 0,
			func(_ *recording.Object, v *series.ObjectView) bool { return *v.Spec.Replicas == 5 }),
			9, "spec", "replicas")
	}, "moves")
}

// The Deployment has an External metric with a Value target and no ready pod. The StatefulSet has five
// metrics and spec.behavior.
const noReadyPod, manyMetrics = "workloadscript/testdata/deployment-load", "workloadscript/testdata/statefulset-load"

func TestTamperedHPAStatusBreaksClaims(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, noReadyPod, manyMetrics)
	for claim, change := range map[string]struct {
		field string
		value any
	}{
		"2-load-300-hpa-desired": {"desiredReplicas", 8},
		"2-load-300-hpa-metrics": {"currentMetrics", []any{map[string]any{"type": "Resource"}}},
		"2-load-300-hpa-reason":  {"conditions", []any{map[string]any{"type": "AbleToScale", "status": "True", "reason": "ReadyForNewScale"}}},
	} {
		enginetest.AssertTamperingBreaks(t, "another "+change.field, noReadyPod, func(tp *enginetest.Recording) {
			for i := range tp.Records {
				if tp.Records[i].Object != nil && tp.ObjectMatches(i, func(o *recording.Object, v *series.ObjectView) bool {
					return o.Resource == autoscaling.ResourceHPAs && v.HasCondition("ScalingActive", "True")
				}) {
					tp.SetObjectField(i, change.value, "status", change.field)
				}
			}
		}, claim)
	}
}

func TestGuardsOnRecordedUserWorkloads(t *testing.T) {
	t.Parallel()
	for dir, want := range map[string]string{
		"workloadscript/testdata/deployment-selector":   routing.GuardNoReadyPodTraffic, // a patch leaves the only Service without endpoints
		"workloadscript/testdata/statefulset-claims":    outcome.GuardStuck,             // the rollback does not replace the bad pod
		"workloadscript/testdata/statefulset-lost-node": outcome.GuardStuck,             // the pod on the lost node stays Terminating
	} {
		verdict := enginetest.Load(t, dir).Verdict()
		if !slices.ContainsFunc(verdict.Guards, func(g judge.GuardResult) bool { return g.ID == want && g.Status == judge.StatusBroken }) {
			t.Errorf("%s: guard %s is not exceeded: %+v", dir, want, verdict.Guards)
		}
	}
}

func TestRecordedLostNodeNamesItsPods(t *testing.T) {
	t.Parallel()
	v := enginetest.Load(t, "workloadscript/testdata/statefulset-lost-node").Verdict()
	if len(v.NodeLosses) != 1 || v.NodeLosses[0].Total() != (judge.LostPods{Ready: 3, Lost: 1}) || v.NodeLosses[0].RecoveredSec != nil {
		t.Errorf("got %+v, want 1 of 3 pods lost for good", v.NodeLosses)
	}
	if last := v.Guards[len(v.Guards)-1]; last.ID != routing.GuardUnreplacedPods || last.Status != judge.StatusBroken {
		t.Errorf("got %+v, want an unreplaced pod", last)
	}
}
