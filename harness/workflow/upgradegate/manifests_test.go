package upgradegate

import (
	"encoding/json"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/plan"
)

func TestThePlanSaysWhoseManifestsItUses(t *testing.T) {
	for _, c := range []struct{ component, first, second, want string }{
		{"argo-rollouts", `{"fleet":"apps"}`, `{"replicas":3}`, "1 of 2 test cases"},
		{"argo-rollouts", `{"fleet":""}`, `{}`, "reckon test . --from v1 --to v2"},
		{"argo-rollouts", `{"fleet":"a.yaml"}`, `{"rollout":"a.yaml"}`, "Every test case"},
		{"kubernetes", `{"deployment":"a.yaml"}`, `{"statefulset":"b.yaml"}`, "Every test case"},
		{"kubernetes", `{}`, `{}`, "Pass yours with --manifests"},
	} {
		p := &plan.Plan{Cells: []plan.Cell{{Name: "a", Params: json.RawMessage(c.first)}, {Name: "b", Params: json.RawMessage(c.second)}}}
		g := Gate{Component: c.component, OldVersion: "v1", NewVersion: "v2"}
		if got := g.DescribeManifests(p); !strings.Contains(got, c.want) {
			t.Errorf("%s and %s: got %q, want %q", c.first, c.second, got, c.want)
		}
	}
}
