package kubernetes_test

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// restarted is a recording of an upgrade from v1.33.4 to v1.34.0, which restarts StatefulSet pods.
const restarted = "../../results/baselines/kubernetes-upgrade/1.33.4-to-1.34.0-1"

func TestRealUpgradeRecordingsPass(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, restarted)
}

func TestTamperedUpgradeRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	const watch = "watch kube-controller-manager v1.34.0"
	named := func(name string) func(*recording.Object, *series.ObjectView) bool {
		return func(o *recording.Object, _ *series.ObjectView) bool { return o.Name == name }
	}
	for name, c := range map[string]struct {
		alter func(tp *enginetest.Recording)
		claim string
	}{
		"a pod of a StatefulSet stays": {func(tp *enginetest.Recording) {
			tp.KeepRecordsWhere(func(_ int, f *recording.Record) bool {
				return f.Object == nil || f.Object.Name != "db-0" ||
					f.Object.Change == recording.Added && f.ReceivedNS < tp.Records[tp.IndexOfStepStart(watch)].ReceivedNS
			})
		}, "StatefulSets under kube-controller-manager v1.34.0"},
		"the API server does not start": {func(tp *enginetest.Recording) {
			for i, f := range tp.Records {
				if f.Step != nil && f.Step.Name == "start kube-apiserver v1.34.0" && f.Step.Phase == "end" {
					tp.Records[i].Step = &recording.StepEvent{Name: f.Step.Name, Phase: "end", Error: "it ended"}
				}
			}
		}, "starts kube-apiserver v1.34.0"},
		"another client edits the Deployment": {func(tp *enginetest.Recording) {
			i := tp.IndexOfObject("deployments.apps", 0, named("web"))
			edited := tp.InsertModifiedCopy(tp.IndexOfStepStart(watch), i, func(o *recording.Object) { o.Change = recording.Modified })
			tp.SetObjectField(edited, 7, "metadata", "generation")
		}, "Deployments under kube-controller-manager v1.34.0"},
		"the DaemonSet gets no revision": {func(tp *enginetest.Recording) {
			begin := tp.Records[tp.IndexOfStepStart(watch)].ReceivedNS
			tp.KeepRecordsWhere(func(_ int, f *recording.Record) bool {
				return f.Object == nil || f.Object.Resource != "controllerrevisions.apps" || f.ReceivedNS < begin ||
					f.Object.Name[:5] != "agent"
			})
		}, "DaemonSets under kube-controller-manager v1.34.0"},
	} {
		enginetest.AssertTamperingBreaks(t, name, restarted, c.alter, c.claim)
	}
}

// A stalled controller manager changes nothing, so the result must be inconclusive.
func TestStalledComponentIsInconclusive(t *testing.T) {
	t.Parallel()
	tp := enginetest.Load(t, restarted)
	begin := tp.Records[tp.IndexOfStepStart("watch kube-controller-manager v1.34.0")].ReceivedNS
	tp.KeepRecordsWhere(func(_ int, f *recording.Record) bool {
		return f.ReceivedNS < begin || f.Sample == nil || f.Sample.Labels[recording.HeartbeatComponentLabel] != "kube-controller-manager"
	})
	for _, c := range tp.Verdict().Claims {
		if c.ID == "Deployments under kube-controller-manager v1.34.0" && c.Status != "inconclusive" {
			t.Errorf("%s is %s: %s", c.ID, c.Status, c.Why)
		}
	}
}

func TestRejectedObjectsAreReported(t *testing.T) {
	t.Parallel()
	tp := enginetest.Load(t, restarted)
	i := tp.IndexOfStepStart("deploy the fleet") + 1
	tp.Records = slices.Insert(tp.Records, i,
		recording.Record{ReceivedNS: tp.Records[i].ReceivedNS,
			Log: &recording.Log{Component: upgrades.RejectionLogName, Line: "web is invalid"}})
	if c := tp.Verdict().Claims[0]; c.ID != "loaded" || c.Status != "inconclusive" {
		t.Errorf("%s is %s: %s", c.ID, c.Status, c.Why)
	}
}
