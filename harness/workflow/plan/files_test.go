package plan_test

import (
	"os"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/workflow/plan"
)

const aRollout = `{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: NAME}, spec: {selector: {matchLabels: {a: b}},
  strategy: {canary: {}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: i}]}}}}`

// A path in a drill is relative to the drill file. A path in a flag is relative to the working
// directory.
func TestPathsAreRelativeToDrillFile(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, dir := range []string{"m", "sub/m"} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(dir+"/r.yaml", []byte(strings.Replace(aRollout, "NAME", "in-"+strings.ReplaceAll(dir, "/", "-"), 1)),
			0o644); err != nil {
			t.Fatal(err)
		}
	}
	const top = "apiVersion: reckon/v1\nkind: Drill\nmetadata: {name: d}\nspec: {scenarios: [{name: upgrade-noop, "
	for name, c := range map[string]struct {
		body string
		set  []string
		want string
	}{
		"a parameter": {"params: {fleet: ./m}}]}\n", nil, "in-sub-m"},
		"a matrix":    {"matrix: {fleet: [m]}}]}\n", nil, "in-sub-m"},
		"a flag":      {"params: {fleet: ./gone}}]}\n", []string{"fleet=m"}, "in-m"},
	} {
		d, err := drills.Load("sub/d.yaml", []byte(top+c.body))
		if err != nil {
			t.Fatal(err)
		}
		p, err := plan.New(d, plan.Overrides{ParamAssignments: c.set}, rolloutvalidation.Validator)
		if err != nil || !strings.Contains(string(p.Cells[0].Params), `"name":"`+c.want+`"`) {
			t.Errorf("%s: %v, want the Rollout %s", name, err, c.want)
		}
	}
	_, err := plan.New(drills.ForScenario("upgrade-noop"), plan.Overrides{ParamAssignments: []string{"fleet=-"}}, rolloutvalidation.Validator)
	if err == nil || !strings.Contains(err.Error(), "the manifests contain no Rollout") {
		t.Errorf("of an empty standard input: %v", err)
	}
}
