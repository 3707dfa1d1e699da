package kubernetesupgrade_test

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/shared/bulkapply"
)

// restarted is a recording of an upgrade from v1.33.4 to v1.34.0, which restarts StatefulSet pods.
const restarted = "../../../results/baselines/kubernetes-upgrade/1.33.4-to-1.34.0-1"

func TestRealRecordingsPass(t *testing.T) {
	t.Parallel()
	enginetest.Pass(t, restarted)
}

func TestAlteredRecordingsBreakTheirClaims(t *testing.T) {
	t.Parallel()
	const watch = "watch kube-controller-manager v1.34.0"
	named := func(name string) func(*recording.Object, *series.View) bool {
		return func(o *recording.Object, _ *series.View) bool { return o.Name == name }
	}
	for name, c := range map[string]struct {
		alter func(tp *enginetest.Tape)
		claim string
	}{
		"a pod of a StatefulSet stays": {func(tp *enginetest.Tape) {
			tp.Keep(func(_ int, f *recording.Fact) bool {
				return f.Object == nil || f.Object.Name != "db-0" || f.Object.Change == recording.Added && f.T < tp.Facts[tp.StepBegin(watch)].T
			})
		}, "StatefulSets under kube-controller-manager v1.34.0"},
		"the API server does not start": {func(tp *enginetest.Tape) {
			for i, f := range tp.Facts {
				if f.Step != nil && f.Step.Name == "start kube-apiserver v1.34.0" && f.Step.Phase == "end" {
					tp.Facts[i].Step = &recording.Step{Name: f.Step.Name, Phase: "end", Error: "it ended"}
				}
			}
		}, "starts kube-apiserver v1.34.0"},
		"somebody edits the Deployment": {func(tp *enginetest.Tape) {
			i := tp.Find("deployments.apps", 0, named("web"))
			edited := tp.Insert(tp.StepBegin(watch), i, func(o *recording.Object) { o.Change = recording.Modified })
			tp.Set(edited, 7, "metadata", "generation")
		}, "Deployments under kube-controller-manager v1.34.0"},
		"the DaemonSet gets no revision": {func(tp *enginetest.Tape) {
			begin := tp.Facts[tp.StepBegin(watch)].T
			tp.Keep(func(_ int, f *recording.Fact) bool {
				return f.Object == nil || f.Object.Resource != "controllerrevisions.apps" || f.T < begin || f.Object.Name[:5] != "agent"
			})
		}, "DaemonSets under kube-controller-manager v1.34.0"},
	} {
		enginetest.AlterBreaks(t, name, restarted, c.alter, c.claim)
	}
}

// A stalled controller manager changes nothing, so the result must be inconclusive.
func TestAPartWithoutASignOfLifeProvesNothing(t *testing.T) {
	t.Parallel()
	tp := enginetest.Load(t, restarted)
	begin := tp.Facts[tp.StepBegin("watch kube-controller-manager v1.34.0")].T
	tp.Keep(func(_ int, f *recording.Fact) bool {
		return f.T < begin || f.Sample == nil || f.Sample.Labels[recording.PartLabel] != "kube-controller-manager"
	})
	for _, c := range tp.Verdict().Claims {
		if c.ID == "Deployments under kube-controller-manager v1.34.0" && c.Status != "inconclusive" {
			t.Errorf("%s is %s: %s", c.ID, c.Status, c.Why)
		}
	}
}

func TestAFleetThatWasNotTakenIsNotLoaded(t *testing.T) {
	t.Parallel()
	tp := enginetest.Load(t, restarted)
	i := tp.StepBegin("deploy the fleet") + 1
	tp.Facts = slices.Insert(tp.Facts, i, recording.Fact{T: tp.Facts[i].T, Log: &recording.Log{Component: bulkapply.Rejected, Line: "web is invalid"}})
	if c := tp.Verdict().Claims[0]; c.ID != "loaded" || c.Status != "inconclusive" {
		t.Errorf("%s is %s: %s", c.ID, c.Status, c.Why)
	}
}
