package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/workflow/plan"
)

func TestReleasesApplyToAllScenarios(t *testing.T) {
	const text = `apiVersion: reckon/v1
kind: Drill
metadata: {name: d}
spec:
  releases: {%s}
  scenarios: [{name: rollout}, {name: scaling}, {name: blue-green, matrix: {argo-rollouts: [v1.7.2]}}]`
	for releases, want := range map[string]string{
		"argo-rollouts: [v1.8.3, v1.9.2]": "rollout[argo-rollouts=v1.8.3] rollout[argo-rollouts=v1.9.2] scaling blue-green[argo-rollouts=v1.7.2] ",
		"argo-rollout: [v1.8.3]":          `did you mean "argo-rollouts"?`,
		"argo-rollouts: []":               "the list is empty",
		"argo-rollouts: [1.9]":            "d.yaml:5: spec.releases.argo-rollouts[0]",
	} {
		d, err := drills.Load("d.yaml", fmt.Appendf(nil, text, releases))
		var p *plan.Plan
		if err == nil {
			p, err = plan.New(d, plan.Overrides{}, rolloutvalidation.Validator)
		}
		got := fmt.Sprint(err)
		for i := 0; err == nil && i < len(p.Cells); i++ {
			got += p.Cells[i].Name + " "
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", releases, got, want)
		}
	}
}
