package kubernetes_test

import (
	"fmt"
	"slices"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/scenariotest"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/scenarios/kubernetes/revisions"
)

// versions has one release from each version group of the model, and one that no group covers.
var versions = []string{"v1.34.2", "v1.36.3", "v1.37.2", "v1.99.0"}

// params returns the default parameters with change applied.
func params(change func(*revisions.Params)) *revisions.Params {
	p := revisions.Scenario.Defaults()
	if change != nil {
		change(p)
	}
	return p
}

func check(p *revisions.Params) error {
	if err := scenario.CheckBounds(p); err != nil {
		return err
	}
	return revisions.Scenario.Check(p, nil)
}

// forEachCase calls yield with parameters that cover all branches of the prediction.
func forEachCase(yield func(name, version string, p *revisions.Params)) {
	for _, version := range versions {
		for _, act := range []string{revisions.ActionUndo, revisions.ActionUndoTo, revisions.ActionAdopt, revisions.ActionDelete} {
			for _, limit := range []int{0, 1, 2, 10} {
				for _, replicas := range []int{0, 1, 3} {
					for _, to := range []int{1, 3, 7} {
						for _, propagation := range []string{revisions.PropagationBackground,
							revisions.PropagationForeground, revisions.PropagationOrphan} {
							p := params(func(p *revisions.Params) {
								p.Action, p.RevisionHistoryLimit, p.Replicas, p.ToRevision, p.DeletionPropagation = act,
									limit, replicas, to, propagation
							})
							if check(p) == nil {
								yield(fmt.Sprintf("%s: %s, limit %d, %d replicas, to %d, %s", version, act,
									limit, replicas, to, propagation),
									version, p)
							}
						}
					}
				}
			}
		}
	}
}

func predict(t testing.TB, version string, p *revisions.Params) judge.Prediction {
	t.Helper()
	out, err := revisions.Scenario.Predict(p, scenario.PredictionInput{Versions: map[string]string{scenario.Kubernetes: version}})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestPredictionsUseDefinedSeries(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t) // it sweeps all parameter combinations
	t.Parallel()
	n := 0
	forEachCase(func(name, version string, p *revisions.Params) {
		n++
		prediction := predict(t, version, p)
		scenariotest.CheckSeriesDefined(t, name, prediction)
	})
	if n < 400 {
		t.Errorf("only %d predictions were tried", n)
	}
}

func TestClaimsAreWellFormed(t *testing.T) {
	t.Parallel()
	forEachCase(func(name, version string, p *revisions.Params) {
		prediction := predict(t, version, p)
		scenariotest.CheckWellFormed(t, name, prediction)
		if len(prediction.Notes) > 0 {
			t.Errorf("%s: notes %q", name, prediction.Notes)
		}
	})
}

// TestUndoRevisionNumbers checks the revision numbers for each history limit, and kubectl's
// message.
func TestUndoRevisionNumbers(t *testing.T) {
	t.Parallel()
	const kept, removed = "kept", "removed"
	const success, none, missing = "rolled back", `no rollout history found for deployment "drill"`, "unable to find specified revision 1 in history"
	for _, c := range []struct {
		act            string
		limit, to      int
		answer         string
		v1, v2, v3     string
		deployment     string
		kept           [3]string
		greatestNumber string
	}{
		{revisions.ActionUndo, 10, 1, success, "0 → 1", "0 → 2 → 4", "0 → 3", "1 → 2 → 3 → 4",
			[3]string{kept, kept, kept}, "highest exactly 3 ReplicaSets"},
		{revisions.ActionUndo, 2, 1, success, "0 → 1", "0 → 2 → 4", "0 → 3", "1 → 2 → 3 → 4", [3]string{kept, kept, kept},
			"highest exactly 3 ReplicaSets"},
		{revisions.ActionUndo, 1, 1, success, "0 → 1 → 0", "0 → 2 → 4", "0 → 3", "1 → 2 → 3 → 4",
			[3]string{removed, kept, kept}, "highest exactly 3 ReplicaSets"},
		{revisions.ActionUndo, 0, 1, none, "0 → 1 → 0", "0 → 2 → 0", "0 → 3", "1 → 2 → 3", [3]string{removed, removed, kept},
			"highest exactly 2 ReplicaSets"},
		{revisions.ActionUndoTo, 10, 1, success, "0 → 1 → 4", "0 → 2", "0 → 3", "1 → 2 → 3 → 4",
			[3]string{kept, kept, kept}, "highest exactly 3 ReplicaSets"},
		{revisions.ActionUndoTo, 1, 1, missing, "0 → 1 → 0", "0 → 2", "0 → 3", "1 → 2 → 3", [3]string{removed, kept, kept},
			"highest exactly 3 ReplicaSets"},
		{revisions.ActionUndoTo, 0, 1, missing, "0 → 1 → 0", "0 → 2 → 0", "0 → 3", "1 → 2 → 3",
			[3]string{removed, removed, kept}, "highest exactly 2 ReplicaSets"},
		{revisions.ActionUndoTo, 10, 3, "skipped rollback (current template already matches revision 3)",
			"0 → 1", "0 → 2", "0 → 3", "1 → 2 → 3",
			[3]string{kept, kept, kept}, "highest exactly 3 ReplicaSets"},
	} {
		p := predict(t, "v1.37.2", params(func(p *revisions.Params) {
			p.Action, p.RevisionHistoryLimit, p.ToRevision = c.act, c.limit, c.to
		}))
		for id, want := range map[string]string{
			"answer": c.answer, "revisions-v1": c.v1, "revisions-v2": c.v2, "revisions-v3": c.v3, "revisions": c.deployment,
			"kept-v1": c.kept[0], "kept-v2": c.kept[1], "kept-v3": c.kept[2], "most-kept": c.greatestNumber,
		} {
			if got := claim(t, p, id).Check.Predicted(); got != want {
				t.Errorf("%s %d, limit %d: claim %s predicts %q, want %q", c.act, c.to, c.limit, id, got, want)
			}
		}
	}
}

func claim(t testing.TB, p judge.Prediction, id string) judge.Claim {
	t.Helper()
	i := slices.IndexFunc(p.Claims, func(c judge.Claim) bool { return c.ID == id })
	if i < 0 {
		t.Fatalf("no claim %s", id)
	}
	return p.Claims[i]
}

func TestInvalidParametersAreRejected(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*revisions.Params)
		want   string
	}{
		"the defaults":      {nil, ""},
		"undo without pods": {func(p *revisions.Params) { p.Replicas = 0 }, ""},
		"adopt without pods": {func(p *revisions.Params) {
			p.Action, p.Replicas = revisions.ActionAdopt, 0
		}, "replicas: the operation \"adopt\" needs pods; set replicas to 1 or more"},
		"delete without pods": {func(p *revisions.Params) {
			p.Action, p.Replicas = revisions.ActionDelete, 0
		}, "replicas: the operation \"delete\" needs pods; set replicas to 1 or more"},
		"an unknown act": {func(p *revisions.Params) { p.Action = "undoto" },
			`act: unknown value "undoto", expected undo | undo-to | adopt | delete, did you mean "undo-to"?`},
		"revision 0": {func(p *revisions.Params) { p.ToRevision = 0 }, "toRevision: 0 is too small, expected 1 to 1000"},
		"an unknown policy": {func(p *revisions.Params) { p.DeletionPropagation = "orphans" },
			`propagation: unknown value "orphans", expected background | foreground | orphan, did you mean "orphan"?`},
		"a deadline too early": {func(p *revisions.Params) { p.ProgressDeadlineSeconds, p.MinReadySeconds = 5, 5 },
			"progressDeadlineSeconds: the progress deadline (5 s) must be greater than minReadySeconds (5)"},
	} {
		err := check(params(c.change))
		if got := fmt.Sprint(err); c.want == "" && err != nil || c.want != "" && got != c.want {
			t.Errorf("%s: error %s, want %q", name, got, c.want)
		}
	}
}
