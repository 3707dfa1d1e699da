//go:build linux

package engine_test

import (
	"maps"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
)

// One binary runs under its own version and under one that no model covers. A gate must not see a change.
func TestUnmodelledReleaseGetsTheSameMoves(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	const unmodelled = "v1.99.0"
	r := newRigOf(t, "rollback-window", "routing=subsets", "replicas=6", "minPodsPerReplicaSet=1", "ramp=300ms", "quiet=1s")
	r.cell.Versions[scenario.ArgoRollouts] = "v1.9.2" // it moves the traffic only when it retries a failed reconcile
	var err error
	if r.parts, err = r.BuildComponents(t.Context(), r.cell); err != nil {
		t.Fatal(err)
	}
	run := func() []compare.JudgedRun {
		judged, err := engine.ToComparableRun(r.judged().Run)
		if err != nil {
			t.Fatal(err)
		}
		return []compare.JudgedRun{judged}
	}
	old := run()

	controller := r.parts[scenario.ArgoRollouts]
	controller.Version = unmodelled
	r.parts[scenario.ArgoRollouts] = controller
	r.cell.Versions = maps.Clone(r.cell.Versions)
	r.cell.Versions[scenario.ArgoRollouts] = unmodelled
	relabelled := run()

	c, err := compare.Runs("old", old, "new", relabelled, compare.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if len(c.Cells) != 1 || c.Cells[0].CoverageNote() == "" {
		t.Fatalf("got %d cells, want one that has no prediction for %s", len(c.Cells), unmodelled)
	}
	if d := gate.Decide(scenario.ArgoRollouts, "old", unmodelled, c, nil); d.Outcome != judge.Pass {
		t.Errorf("the gate's outcome is %s, want pass: %q", d.Outcome, d.Cells[0].Reasons)
	}
}
