package upgradegate

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/bisect"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

func TestBisectionHasAPageButCannotBeResumed(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	results := t.TempDir()
	s := &bisection{BisectOptions: &BisectOptions{ResultsDir: results, Out: &out, Err: io.Discard}, ran: []scheduler.Result{{
		Outcome: &engine.RunResult{Dir: engine.RunDir(filepath.Join(results, engine.RunsDir, "a")),
			Run: report.RunData{Verdict: judge.Verdict{Outcome: judge.Pass}}}}}}
	s.result = BisectResult{Component: "c", FirstDifferentVersion: "v2", LastSameVersion: "v1",
		Steps: []BisectStep{{"v2", bisect.OutcomeDiffers, "the weights changed"}}}
	s.conclude(s.result.conclusion())
	page, err := os.ReadFile(s.result.PagePath)
	if err != nil || !strings.Contains(out.String(), "report: "+s.result.PagePath) {
		t.Fatalf("%v in %s", err, &out)
	}
	for _, want := range []string{"<title>FOUND The behavior of c changed in v2", "the weights changed", `href="../../runs/a/report.html"`} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the page has no %q", want)
		}
	}
	if listed, err := campaign.List(results); len(listed) > 0 || err != nil {
		t.Errorf("got %d campaigns, error %v", len(listed), err)
	}
}
