package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
)

// rewordStoredTexts gives every stored text a wording that starts with prefix, until the test ends.
func rewordStoredTexts(t *testing.T, prefix string) {
	for _, text := range scenario.StoredTexts() {
		original := text.Shown
		t.Cleanup(func() { text.Shown = original })
		text.Shown = prefix + strings.Repeat(" %v", strings.Count(text.Stored, "%"))
	}
}

func sentencesOf(p judge.Prediction) []string {
	return slices.Concat(p.Notes, lists.Map(p.Substitutions, func(s judge.Substitution) string { return s.Reason.String() }))
}

// Pipelines pin plan hashes. If a hash differs after you reworded a scenario.StoredText, restore its
// Stored and set its Shown. The test changes package-level state, so it is not parallel.
func TestRewordingStoredTextsKeepsHashesAndDecisions(t *testing.T) {
	const manifests, prefix = "testdata/storedtext/manifests.yaml#", "in other words:"
	const rollouts, kubernetes = "argo-rollouts: [v1.8.2], kubernetes: [v1.34.3]", "kubernetes: [v1.34.3]"
	web, cart := plan.Overrides{RolloutPath: manifests + "web"}, plan.Overrides{RolloutPath: manifests + "cart"}
	for name, c := range map[string]struct {
		scenario, params, versions string
		overrides                  plan.Overrides
		hash                       string
		// shown is a sentence of the reworded prediction.
		shown string
	}{
		"a script drops notes": {"rollout", "script: [update, resume]", rollouts, web,
			"ad0ad2e02947", prefix + " 6 HorizontalPodAutoscaler web"},
		"a script runs the HPA": {"rollout", "script: [load 200%]", rollouts, web, "3498a27ae927",
			"the test uses 6 replicas, the maximum of HorizontalPodAutoscaler web; set replicas to a lower count to see it scale up"},
		"a preset keeps notes":    {"canary-abort", "", rollouts, web, "797722abf441", prefix + " 6 HorizontalPodAutoscaler web"},
		"a run skips the backoff": {"rollback-window", "", rollouts, cart, "f5652e6bac6d", prefix},
		"a paused Deployment": {"rolling-update", "replicas: 5", kubernetes, plan.Overrides{DeploymentPath: manifests + "api"},
			"2b70f2c1cbf4", prefix},
	} {
		t.Run(name, func(t *testing.T) {
			drill := fmt.Sprintf("apiVersion: reckon/v1\nkind: Drill\nmetadata: {name: d}\n"+
				"spec: {scenarios: [{name: %s, params: {%s}, matrix: {%s}}]}", c.scenario, c.params, c.versions)
			before := sentencesOf(predictCell(t, planOf(t, drill, c.overrides).Cells[0]))

			rewordStoredTexts(t, prefix)
			p := planOf(t, drill, c.overrides)
			if p.Hash() != c.hash {
				t.Errorf("the plan has the hash %s, want %s", p.Hash(), c.hash)
			}
			after := sentencesOf(predictCell(t, p.Cells[0]))
			if len(after) != len(before) {
				t.Errorf("rewording changed which sentences are kept:\nbefore: %q\nafter:  %q", before, after)
			}
			if !slices.Contains(after, c.shown) {
				t.Errorf("%q is missing from %q", c.shown, after)
			}
			for _, text := range scenario.StoredTexts() {
				if i := slices.IndexFunc(after, text.Matches); i >= 0 {
					t.Errorf("the stored sentence %q is shown", after[i])
				}
			}
		})
	}
}
