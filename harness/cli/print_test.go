package cli

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

func TestLargeCampaignOmitsPathsOfPassingRuns(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	reported := func(name string) engine.RunDir {
		dir := engine.RunDir(filepath.Join(root, name))
		if err := errors.Join(os.MkdirAll(string(dir), 0o755), os.WriteFile(dir.FilePath(engine.HTMLFile), nil, 0o644)); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	runs := []report.RunData{{Verdict: judge.Verdict{Outcome: judge.Fail}}}
	dirs := []engine.RunDir{reported("bad")}
	for range report.MaxDetailedRuns {
		runs, dirs = append(runs, report.RunData{Verdict: judge.Verdict{Outcome: judge.Pass}}), append(dirs, reported("good"))
	}
	for name, c := range map[string]struct {
		runs    int
		verbose bool
		good    int
	}{
		"few":           {report.MaxDetailedRuns, false, report.MaxDetailedRuns - 1},
		"many":          {len(runs), false, 0},
		"many, verbose": {len(runs), true, report.MaxDetailedRuns},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var out strings.Builder
			a := &app{Environment: Environment{Out: &out}, verbose: c.verbose}
			a.printPaths(runs[:c.runs], dirs[:c.runs], "all.html")
			for text, want := range map[string]int{
				"report: " + root + "/bad/report.html\n": 1, "report: " + root + "/good/report.html\n": c.good,
				"all runs: all.html\n": 1,
			} {
				if got := strings.Count(out.String(), text); got != want {
					t.Errorf("%q is there %d times, want %d:\n%s", text, got, want, out.String())
				}
			}
		})
	}
}

func TestRunsWithoutVerdictAreReported(t *testing.T) {
	t.Parallel()
	results := []scheduler.Result{{Err: errors.New("no cluster")},
		{Outcome: &engine.RunResult{Dir: engine.RunDir(t.TempDir()), Run: report.RunData{Verdict: judge.Verdict{Outcome: judge.Pass}}}}}
	for output, want := range map[string]string{"text": "INCOMPLETE  no result for 1 of 2 runs\n",
		"markdown": "# INCOMPLETE: no result for 1 of 2 runs\n"} {
		var out strings.Builder
		a := &app{Environment: Environment{Out: &out, Err: io.Discard}}
		err := a.printResults(results, output, "", "")
		if code, ok := errors.AsType[*exit.Error](err); !ok || code.Code != exit.CodeInvalid {
			t.Errorf("%s: %v", output, err)
		}
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: no %q in\n%s", output, want, out.String())
		}
	}
}

func TestRunsThatWereNotStartedAreCounted(t *testing.T) {
	t.Parallel()
	aborted := &engine.AbortError{Cause: errors.New("interrupt signal received")}
	results := []scheduler.Result{
		{Cell: plan.Cell{Name: "a"}, Repetition: 2, Err: aborted, Outcome: &engine.RunResult{}}, // had already started
		{Cell: plan.Cell{Name: "b"}, Err: aborted}, {Cell: plan.Cell{Name: "c"}, Err: aborted},
	}
	var printed strings.Builder
	campaignrun.PrintRunErrors(&printed, results)
	if want := "reckon: a, run 2: aborted: interrupt signal received\nreckon: 2 of 3 runs were not started\n"; printed.String() != want {
		t.Errorf("%q, want %q", printed.String(), want)
	}
}

func TestEachCachedVersionIsListedOnce(t *testing.T) {
	t.Parallel()
	got := cachedVersions([]toolchain.Artifact{{Version: "v1", SizeBytes: 3 << 20}, {Version: "v2", SizeBytes: 1 << 20},
		{Version: "v1", SizeBytes: 2 << 20}})
	if want := []string{"v1 (5 MB)", "v2 (1 MB)"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAReportThatCouldNotBeWrittenIsNotNamed(t *testing.T) {
	t.Parallel()
	dir := engine.RunDir(t.TempDir())
	if got, want := campaignrun.FormatReportPath(dir), "report: could not be written to "+string(dir); got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if err := os.WriteFile(dir.FilePath(engine.HTMLFile), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if got, want := campaignrun.FormatReportPath(dir), "report: "+dir.FilePath(engine.HTMLFile); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
