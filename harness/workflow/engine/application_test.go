package engine

import (
	"encoding/json"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/workflow/plan"
)

func TestOnlyAPlanOfThisProcessRunsRealImages(t *testing.T) {
	o := plan.Overrides{DeploymentPath: "../../../manifests/examples/hello/hello.yaml", ParamAssignments: []string{"script=[update]"}}
	o.RealImages = true
	p, err := plan.New(drills.ForScenario("deployment"), o, rolloutvalidation.Validator)
	if err != nil {
		t.Fatal(err)
	}
	var stored plan.Cell
	if text, err := json.Marshal(p.Cells[0]); err != nil || json.Unmarshal(text, &stored) != nil {
		t.Fatal("the cell cannot be stored", err)
	}
	disguised := stored
	disguised.RunsRealImages = false
	for name, c := range map[string]struct {
		cell      plan.Cell
		isRefused bool
	}{"planned": {p.Cells[0], false}, "stored": {stored, true}, "stored without the mark": {disguised, true}} {
		_, params, err := c.cell.LoadScenario()
		if err != nil {
			t.Fatal(err)
		}
		if err := restoreWithheld(c.cell, params); (err != nil) != c.isRefused || err != nil && !strings.Contains(err.Error(), plan.RealImagesFlag) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
