package campaignrun

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/scheduler"
	"reckon.dev/reckon/harness/workflow/testplan"
)

// ScorecardFormats lists the formats of a scorecard.
var ScorecardFormats = []string{"text", "json", "markdown", "junit", "html"}

// ScorecardPage is the HTML page of the latest test in a results directory.
const ScorecardPage = "scorecard.html"

// latestFiles names the file in the results directory that holds each format of the latest scorecard.
var latestFiles = map[string]string{"html": ScorecardPage, "json": campaign.ScorecardFile, "markdown": "scorecard.md", "junit": "scorecard.xml"}

// A TestResult holds the runs of a test, which may be unfinished.
type TestResult struct {
	manifest *campaign.Manifest
	results  []scheduler.Result
	// codes are exit codes that apply to the whole test.
	codes []int
	// differences caches the comparison of an old and a new cell.
	differences   map[[2]string]versionDifference
	resultsByCell map[string][]scheduler.Result
}

// LoadTest judges the stored runs of a test again. It changes no file.
func LoadTest(results string, m *campaign.Manifest) (*TestResult, error) {
	index, err := campaign.IndexRuns(results)
	if err != nil {
		return nil, err
	}
	t := &TestResult{manifest: m}
	for _, c := range m.Cells() {
		verdicts, dirs, unreadable := index.Verdicts(m.ID, c)
		if unreadable != nil && len(verdicts) < c.Repetitions {
			return nil, unreadable
		}
		for i, v := range verdicts {
			run := report.RunData{Verdict: v}
			if campaign.IsFinalOutcome(v.Outcome) { // an invalid run may have no usable recording
				run, err = engine.Judge(dirs[i], engine.PredictFromHeader)
			}
			if err != nil {
				return nil, fmt.Errorf("cannot use the recording: %w", err)
			}
			run.SeriesSet = nil // those of all runs would use too much memory
			t.results = append(t.results, scheduler.Result{Cell: c, Outcome: &engine.RunResult{Dir: dirs[i], Run: run}})
		}
	}
	t.manifest = new(*m) // if the test was killed, it may not have added the runs of the old state
	t.manifest.SelectedCells = slices.Concat(m.SelectedCells, t.neededOldCells())
	return t, nil
}

// Scorecard returns the answers. Its links to the reports of runs are relative to dir.
func (t *TestResult) Scorecard(dir string) scorecard.Scorecard {
	planned := t.manifest.Test.Scorecard
	card := testplan.Fill(planned, t.runs(dir, t.pendingCells()))
	t.addVersionDifferences(&card, planned)
	return card
}

// runs returns the results with links relative to dir. pending replaces those of some cells with a reason.
func (t *TestResult) runs(dir string, pending map[string]string) (runs []scorecard.Run) {
	for cell, reason := range pending {
		runs = append(runs, scorecard.Run{Cell: cell, NotRun: reason})
	}
	for _, r := range t.results {
		if pending[r.Cell.Name] != "" {
			continue
		}
		run := scorecard.Run{Cell: r.Cell.Name}
		if r.Outcome != nil && r.Outcome.Run.Verdict.Outcome != "" {
			run.Verdict, run.Report = &r.Outcome.Run.Verdict, linkFrom(dir, r.Outcome.Dir)
			run.Dir = string(r.Outcome.Dir)
		} else {
			run.Err = r.Err.Error()
		}
		runs = append(runs, run)
	}
	return runs
}

// hasEnded reports whether a run came to an end of its own, with a verdict or an error.
func hasEnded(r scheduler.Result) bool {
	return !errors.Is(r.Err, exit.ErrRunMissing) && !errors.Is(r.Err, context.Canceled)
}

// linkFrom returns the URL of a run's report relative to dir. Either path may be relative.
func linkFrom(dir string, run engine.RunDir) string {
	from, fromErr := filepath.Abs(dir)
	to, toErr := filepath.Abs(string(run))
	if fromErr != nil || toErr != nil {
		return ""
	}
	return campaign.RunLink(from, engine.RunDir(to))
}

// pendingCells returns, for each cell that cannot answer yet, the reason.
func (t *TestResult) pendingCells() map[string]string {
	ended := map[string]int{}
	for _, r := range lists.Filter(t.results, hasEnded) {
		ended[r.Cell.Name]++
	}
	reasons, selected := map[string]string{}, sets.New(t.manifest.SelectedCells...)
	deferred := t.manifest.DeferredCells()
	for _, c := range t.manifest.Plan.Cells {
		switch {
		case deferred.Has(c.Name):
		case !selected.Has(c.Name):
			reasons[c.Name] = "it runs in another shard"
		case ended[c.Name] < c.Repetitions:
			reasons[c.Name] = "the test did not finish"
		}
	}
	for _, plannedRun := range t.manifest.Test.Scorecard.Runs() {
		if reason := reasons[plannedRun.OldCell]; reason != "" { // without the old side, known harm would look new
			reasons[plannedRun.Cell] = reason
		}
	}
	return reasons
}

// ExitCode returns the test's exit code. The answers decide it rather than the verdicts, because an
// exceeded limit may be accepted or known.
func (t *TestResult) ExitCode() int {
	card, codes := t.Scorecard("."), slices.Clone(t.codes)
	for _, r := range t.results {
		if slices.Contains(exit.CodesForResult(r), exit.CodeCleanupFailed) {
			codes = append(codes, exit.CodeCleanupFailed)
		}
	}
	if card.Fails() {
		codes = append(codes, exit.CodeFail)
	}
	if card.Count(scorecard.Invalid) > 0 {
		codes = append(codes, exit.CodeInvalid)
	}
	if card.Count(scorecard.Inconclusive) > 0 || lists.Count(t.results, hasEnded) < t.manifest.RunCount() {
		codes = append(codes, exit.CodeInconclusive)
	}
	code := exit.MostSevereCode(codes)
	nothingChanged := len(card.Rows) == 0 && (card.Against != "" || card.From != "")
	othersMayAnswer := t.manifest.ShardInfo != nil && len(t.manifest.Plan.Cells) > 0
	if code == exit.CodePass && !card.HasAnswer() && !nothingChanged && !othersMayAnswer {
		return exit.CodeUsage
	}
	if (card.HasNoRealAnswer || card.HasUnstartedChange) && slices.Contains([]int{exit.CodePass, exit.CodeInconclusive, exit.CodeInvalid}, code) {
		return exit.CodeUsage
	}
	return code
}

// Write writes the scorecard in one of ScorecardFormats, for a file in dir.
func (t *TestResult) Write(w io.Writer, format, dir string, o report.TextOptions) error {
	card, code := t.Scorecard(dir), t.ExitCode()
	switch format {
	case "json":
		return report.WriteScorecardJSON(w, card, code)
	case "markdown":
		return report.WriteScorecardMarkdown(w, card, code)
	case "junit":
		return report.WriteScorecardJUnit(w, card, code)
	case "html":
		return report.WriteScorecardHTML(w, card, code)
	}
	return report.WriteScorecardText(w, card, code, o)
}

// store writes the scorecard into the campaign's directory, and as the latest one into the results
// directory. It returns the path of the latter's page.
func (t *TestResult) store(results string) (page string, err error) {
	own := t.manifest.Dir(results)
	formats := map[string]string{filepath.Join(own, campaign.HTMLReportFile): "html", filepath.Join(own, campaign.ScorecardFile): "json"}
	for format, name := range latestFiles {
		formats[filepath.Join(results, name)] = format
	}
	for path, format := range formats {
		var text bytes.Buffer
		if err := t.Write(&text, format, filepath.Dir(path), report.TextOptions{}); err != nil {
			return "", err
		}
		if err := atomicfile.WriteFile(path, text.Bytes()); err != nil {
			return "", err
		}
	}
	return filepath.Join(results, ScorecardPage), nil
}

// labelForRun returns the word that progress shows for a finished run: the worst answer that the run
// gives, or DONE if the answer also depends on another run.
func labelForRun(planned scorecard.Plan, cell string, v judge.Verdict) string {
	var row scorecard.Row
	for _, r := range planned.Rows {
		for _, e := range r.Questions {
			own := lists.Filter(e.Runs, func(t scorecard.PlannedRun) bool { return t.Cell == cell && t.OldCell == "" })
			if len(own) > 0 {
				row.Questions = append(row.Questions, scorecard.PlannedQuestion{Question: e.Question, Runs: own})
			}
		}
	}
	planned.Rows = []scorecard.Row{row}
	card := testplan.Fill(planned, []scorecard.Run{{Cell: cell, Verdict: &v}})
	for _, a := range scorecard.Answers {
		if card.Count(a) > 0 {
			return strings.ToUpper(a.Words())
		}
	}
	return "DONE"
}
