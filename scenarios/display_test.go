package scenarios_test

import (
	"os"
	"path/filepath"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// missingDisplayTexts lists what a report of p could not name or give a unit.
func missingDisplayTexts(p judge.Prediction) (out []string) {
	if p.Workload == "" || p.Event == "" {
		out = append(out, "the prediction has no workload or no event")
	}
	for _, c := range p.Claims {
		if c.Title == "" {
			out = append(out, "claim "+c.ID+" has no title")
		}
	}
	for _, g := range p.Guards {
		peak := judge.Peak{Value: g.Limit + 1}
		if outcome.IsGuard(g.ID) {
			peak.Text = "observed" // these guards' series describe each violation
		}
		if g.Title == "" || g.Impact == nil || g.Impact(peak).Object == "" {
			out = append(out, "guard "+g.ID+" has no title or no impact")
		}
		if p.GuardUnit(g) == "" {
			out = append(out, "guard "+g.ID+" has no unit")
		}
	}
	return out
}

// TestDisplayTexts checks the prediction for the parameters of every committed recording.
func TestDisplayTexts(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(baselines + "*/*/" + engine.RecordingFile)
	if err != nil || len(files) == 0 {
		t.Fatalf("no baselines: %v", err)
	}
	checked, reported := map[string]bool{}, map[string]bool{}
	for _, file := range files {
		f, err := os.Open(file)
		if err != nil {
			t.Fatal(err)
		}
		h, err := recording.ReadHeader(f)
		f.Close()
		if err != nil {
			t.Fatal(err)
		}
		key := h.Scenario + h.Cluster.Provider + string(h.Params)
		if checked[key] {
			continue
		}
		checked[key] = true
		p, err := engine.PredictFromHeader(h)
		if err != nil {
			t.Fatal(err)
		}
		for _, problem := range missingDisplayTexts(p) {
			problem = h.Scenario + ": " + problem
			if !reported[problem] {
				reported[problem] = true
				t.Errorf("%s (%s)", problem, h.Cell)
			}
		}
	}
}
