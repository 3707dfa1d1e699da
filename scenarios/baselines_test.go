package scenarios_test

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/kubernetes/kubernetesupgrade"
)

var update = flag.Bool("update", false, "write the verdicts that today's models give")

// misses are the recordings that are not as their model says, with the claims that do
// not hold. Their scenarios' pages say why.
func misses() map[string][]string {
	return map[string][]string{
		"istiod-kind/istiod-restart-the-chart-s-surge-4": {"reconnects"}, // the networks of pods went at once
	}
}

const baselines = "../results/baselines/"

func unheld(v judge.Verdict) (out []string) {
	for _, c := range v.Claims {
		if c.Status != judge.Held {
			out = append(out, c.ID)
		}
	}
	return out
}

func wantNoDifference(t *testing.T, run report.Run) {
	t.Helper()
	same, err := engine.Comparable(run)
	if err != nil {
		t.Fatal(err)
	}
	got, err := compare.Sides("A", []compare.Run{same}, "B", []compare.Run{same}, compare.Options{})
	if err != nil || len(got.Cells) != 1 {
		t.Fatalf("compared with itself: %d cells, %v", len(got.Cells), err)
	}
	c := got.Cells[0]
	if run.Verdict.Scenario == (kubernetesupgrade.Scenario{}).Name() { // it replaces the API server, which cuts every watch
		c.Varies = slices.DeleteFunc(c.Varies, func(v compare.Varied) bool { return v.Kind == compare.Transition })
	}
	if run.Verdict.Outcome == judge.Undecided { // which a comparison tells as unsure
		c.Varies = slices.DeleteFunc(c.Varies, func(v compare.Varied) bool { return v.Unsure })
	}
	if len(c.Differences)+len(c.Unsettled)+len(c.Varies) > 0 {
		t.Errorf("compared with itself: %+v", c)
	}
}

// TestBaselines judges the recordings of real controllers again: the verdict
// must be, byte for byte, the one that the run gave, and a pass but for the misses.
// None may differ from itself.
func TestBaselines(t *testing.T) {
	recordings, err := filepath.Glob(baselines + "*/*/" + engine.RecordingFile)
	if err != nil || len(recordings) == 0 {
		t.Fatalf("no baselines: %v", err)
	}
	if !*update {
		recordings = enginetest.Sample(recordings)
	}
	for _, recording := range recordings {
		dir := engine.RunDir(filepath.Dir(recording))
		name := strings.TrimPrefix(string(dir), baselines)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run, err := engine.Judge(dir, engine.Prediction)
			if err != nil {
				t.Fatal(err)
			}
			if off, want := unheld(run.Verdict), misses()[name]; !slices.Equal(off, want) || run.Verdict.Outcome == judge.Pass != (want == nil) {
				t.Errorf("outcome %s, not held %v, want %v: %v", run.Verdict.Outcome, off, want, run.Verdict.Reasons)
			}
			wantNoDifference(t, run)
			var got bytes.Buffer
			if err := report.JSON(&got, run.Verdict); err != nil {
				t.Fatal(err)
			}
			if *update {
				if err := os.WriteFile(dir.File(engine.VerdictFile), got.Bytes(), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(dir.File(engine.VerdictFile))
			if err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(got.Bytes(), want) {
				t.Errorf("the verdict differs from %s; if that is intended, run with -update and read the diff", dir.File(engine.VerdictFile))
			}
		})
	}
}
