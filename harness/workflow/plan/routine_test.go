package plan_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/plan"
)

// The test changes package-level state, so it is not parallel.
func TestRoutineSubstitutionsAreMarkedWhateverTheirWording(t *testing.T) {
	rewordStoredTexts(t, "in other words:")
	const drill = "apiVersion: reckon/v1\nkind: Drill\nmetadata: {name: d}\nspec: {scenarios: [{name: rolling-update, params: {replicas: 5}}]}"
	cell := planOf(t, drill, plan.Overrides{DeploymentPath: "testdata/storedtext/manifests.yaml#api"}).Cells[0]
	if strings.Contains(string(cell.Params), "routine") {
		t.Errorf("the mark is in the parameters, where it changes the plan's hash: %s", cell.Params)
	}
	got := map[string]bool{}
	for _, s := range predictCell(t, cell).Substitutions {
		got[s.Field] = s.Routine
	}
	for field, want := range map[string]bool{"spec.template.spec.readinessGates": true, "spec.replicas": false, "spec.paused": false} {
		if routine, listed := got[field]; !listed || routine != want {
			t.Errorf("%s: listed %t, routine %t, want routine %t", field, listed, routine, want)
		}
	}
}
