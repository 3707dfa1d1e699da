package scenarios_test

import (
	"bytes"
	"flag"
	"fmt"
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

// misses returns the recordings that differ from their prediction, with the claims that do not
// hold. The scenarios' pages explain why.
func misses() map[string][]string {
	return map[string][]string{
		"istiod-kind/istiod-restart-the-chart-s-surge-4": {"reconnects"}, // the pods lost their network at once

		// The predicted panic ends the run, which leaves these claims inconclusive.
		"rollouts-reports/upgrade-noop-4832-anti-affinity-1": {
			"calm", "fleet under v1.8.2", "shop/apart", "status writes under v1.8.2", "apply again", "scale", "promote"},
	}
}

const baselines = "../results/baselines/"

func unheld(v judge.Verdict) (out []string) {
	for _, c := range v.Claims {
		if c.Status != judge.StatusHeld {
			out = append(out, c.ID)
		}
	}
	return out
}

func wantNoDifference(t *testing.T, run report.RunData) {
	t.Helper()
	same, err := engine.ToComparableRun(run)
	if err != nil {
		t.Fatal(err)
	}
	got, err := compare.Runs("A", []compare.JudgedRun{same}, "B", []compare.JudgedRun{same}, compare.Options{})
	if err != nil || len(got.Cells) != 1 {
		t.Fatalf("compared with itself: %d cells, %v", len(got.Cells), err)
	}
	c := got.Cells[0]
	if run.Verdict.Scenario == kubernetesupgrade.Scenario.Name { // replacing the API server interrupts every watch
		c.Variations = slices.DeleteFunc(c.Variations, func(v compare.Variation) bool { return v.Kind == compare.KindTransition })
	}
	isInconclusive := func(c judge.ClaimResult) bool { return c.Status == judge.Inconclusive }
	if run.Verdict.Outcome == judge.OutcomeInconclusive || slices.ContainsFunc(run.Verdict.Claims, isInconclusive) {
		// A comparison reports such claims as unsure.
		c.Variations = slices.DeleteFunc(c.Variations, func(v compare.Variation) bool { return v.Unreliable })
	}
	if len(c.Differences)+len(c.UnconfirmedDifferences)+len(c.Variations) > 0 {
		t.Errorf("compared with itself: %+v", c)
	}
}

// expectedFile has one row for each recording. It holds no prose, so that rewording a claim does
// not change it.
const expectedFile = baselines + "expected.tsv"

// resultRow returns a recording's row of expectedFile.
func resultRow(name string, v judge.Verdict) string {
	mark := func(s judge.Status) string {
		if s == judge.StatusHeld {
			return ""
		}
		return ":" + string(s)
	}
	var claims, guards []string
	for _, c := range v.Claims {
		claims = append(claims, c.ID+mark(c.Status))
	}
	for _, g := range v.Guards {
		worst := ""
		if g.Worst != nil {
			worst = fmt.Sprintf("=%.6g", *g.Worst)
		}
		guards = append(guards, g.ID+worst+mark(g.Status))
	}
	return strings.Join([]string{name, string(v.Outcome), strings.Join(claims, " "), strings.Join(guards, " ")}, "\t")
}

// TestBaselines judges the recordings of real controllers again and compares the results with
// expectedFile. With -update it rewrites the verdict of each recording whose result has changed.
func TestBaselines(t *testing.T) {
	recordings, err := filepath.Glob(baselines + "*/*/" + engine.RecordingFile)
	if err != nil || len(recordings) == 0 {
		t.Fatalf("no baselines: %v", err)
	}
	table, err := os.ReadFile(expectedFile)
	if err != nil {
		t.Fatal(err)
	}
	expected := map[string]string{}
	for row := range strings.SplitSeq(string(table), "\n") {
		name, _, _ := strings.Cut(row, "\t")
		expected[name] = row
	}
	if !*update {
		recordings = enginetest.SampleRecordings(recordings)
	}
	for _, recording := range recordings {
		dir := engine.RunDir(filepath.Dir(recording))
		name := strings.TrimPrefix(string(dir), baselines)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run, err := engine.Judge(dir, engine.PredictFromHeader)
			if err != nil {
				t.Fatal(err)
			}
			if off, want := unheld(run.Verdict), misses()[name]; !slices.Equal(off, want) ||
				run.Verdict.Outcome == judge.Pass != (want == nil) {
				t.Errorf("outcome %s, not held %v, want %v: %v", run.Verdict.Outcome, off, want, run.Verdict.Reasons)
			}
			wantNoDifference(t, run)
			got := resultRow(name, run.Verdict)
			if got == expected[name] {
				return
			}
			if !*update {
				t.Fatalf("the result has changed; if that is intended, run `make expected-results`\n got: %s\nwant: %s",
					got, expected[name])
			}
			var verdict bytes.Buffer
			if err := report.WriteVerdictJSON(&verdict, run.Verdict); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(dir.FilePath(engine.VerdictFile), verdict.Bytes(), 0o644); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// TestExpectedResults checks that expectedFile agrees with the stored verdicts, from which the
// pages in results are generated.
func TestExpectedResults(t *testing.T) {
	t.Parallel()
	rows := []string{"recording\toutcome\tclaims (held unless marked)\tguards (worst value; held unless marked)"}
	for _, r := range committed(t) {
		rows = append(rows, resultRow(strings.TrimPrefix(r.Dir, "baselines/"), r.Verdict))
	}
	wantCurrent(t, expectedFile, []byte(strings.Join(rows, "\n")+"\n"))
}

// TestEveryRecordedDrillIsRenewed checks that `make baselines` runs each drill with recordings.
func TestEveryRecordedDrillIsRenewed(t *testing.T) {
	t.Parallel()
	script, err := os.ReadFile("../.ci/baselines")
	if err != nil {
		t.Fatal(err)
	}
	words := strings.Fields(strings.ReplaceAll(string(script), ";", " "))
	for _, r := range committed(t) {
		if drill := filepath.Base(filepath.Dir(r.Dir)); !slices.Contains(words, drill) {
			t.Errorf("make baselines does not run %s", drill)
			words = append(words, drill)
		}
	}
}
