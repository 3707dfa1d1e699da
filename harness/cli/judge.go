package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/resolve"
)

func newJudge(a *app) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "judge RUN-DIR...",
		Short: "Re-evaluate recorded runs with the current models",
		Long: `Evaluate recordings again, and warn if a result differs from the stored
verdict.json. No file is changed.

` + exitCodes{
			exit.CodePass:    "all runs passed",
			exit.CodeUsage:   "invalid arguments or input",
			exit.CodeInvalid: "a run was invalid, or its recording is truncated or modified",
		}.help(exit.CodeFail, exit.CodeInconclusive),
		Example: examples("reckon judge results/runs/latest", "reckon judge results/runs/*-nightly-* -o junit"),
		Args:    cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return a.judge(args, output)
		},
	}
	addOutputFlag(cmd, &output, "text", "json", "markdown", "junit")
	return cmd
}

func (a *app) judge(dirs []string, output string) error {
	var runs []report.RunData
	var codes []int
	for _, dir := range dirs {
		if err := checkRunDir(dir); err != nil {
			return err
		}
		run, err := engine.Judge(engine.RunDir(dir), engine.PredictFromHeader)
		if err != nil {
			progress.PrintError(a.Err, "cannot use the recording: "+err.Error())
			codes = append(codes, exit.CodeInvalid)
			continue
		}
		a.warnIfVerdictChanged(dir, run.Verdict)
		runs = append(runs, run)
		codes = append(codes, exit.CodeForOutcome(run.Verdict.Outcome))
	}
	end := exit.Summary{Code: exit.MostSevereCode(codes), Verdicts: report.Verdicts(runs), Missing: len(dirs) - len(runs)}
	if err := a.printRuns(runs, nil, "", output, end); err != nil {
		return err
	}
	return a.finish(end, output)
}

// checkRunDir returns a usage error if dir does not exist or holds a campaign, so that a wrong path
// is not reported as an invalid run.
func checkRunDir(dir string) error {
	if slices.Contains(resolve.EmbeddedRecordings(), engine.RunDir(filepath.Clean(dir))) {
		return nil
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return exit.UsageError(fmt.Errorf("%s is not a run directory", dir))
	}
	if pages := campaignPages(dir); len(pages) > 0 {
		return exit.UsageError(fmt.Errorf("%s holds a campaign, not a single run; open its report, %s, or name a directory below runs/",
			dir, pages[len(pages)-1]))
	}
	return nil
}

// campaignPages returns the HTML reports in the directory of a campaign or in a results directory,
// oldest first. It returns none for the directory of a run.
func campaignPages(dir string) (out []string) {
	if _, err := os.Stat(engine.RunDir(dir).FilePath(engine.RecordingFile)); err == nil {
		return nil
	}
	for _, pattern := range []string{"", "campaigns/[0-9]*/"} {
		found, _ := fs.Glob(os.DirFS(dir), pattern+campaign.HTMLReportFile) // the patterns are valid
		for _, page := range found {
			out = append(out, filepath.Join(dir, page))
		}
	}
	return out
}

// warnIfVerdictChanged prints a warning if the results of v differ from those stored in dir.
func (a *app) warnIfVerdictChanged(dir string, v judge.Verdict) {
	stored, ok := a.readStoredVerdict(engine.RunDir(dir))
	if ok && (!stored.HasSameResults(v) || countBroken(stored) != countBroken(v)) {
		progress.PrintError(a.Err, fmt.Sprintf("%s: the new verdict differs from the one in %s", dir, engine.VerdictFile))
	}
}

// readStoredVerdict returns the verdict of a run, if it has one, and warns of the run's damaged files. The
// recording is enough to judge that run, but not to show its campaign.
func (a *app) readStoredVerdict(dir engine.RunDir) (v judge.Verdict, ok bool) {
	_, planErr := dir.ReadPlan()
	v, verdictErr := dir.ReadVerdict()
	for _, err := range []error{planErr, verdictErr} {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			progress.PrintError(a.Err, "warning: "+err.Error())
		}
	}
	return v, verdictErr == nil
}

// countBroken returns the number of broken guards, including those that a stored verdict does not have yet.
func countBroken(v judge.Verdict) int {
	return lists.Count(v.Guards, func(g judge.GuardResult) bool { return g.Status == judge.StatusBroken })
}

func newReport(a *app) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "report RUN-DIR|RESULTS",
		Short: "Print the report of a recorded run, or the scorecard of a test",
		Long: `Print the report of a recorded run in another format, or with -v in full.
For the results directory of "reckon test", print the latest scorecard, and for
a directory below RESULTS/campaigns, that test's.

` + exitCodes{
			exit.CodePass:    "the report was printed, whatever the result of the run",
			exit.CodeUsage:   "invalid arguments or input, such as a damaged campaign.json",
			exit.CodeInvalid: "a recording is unusable, or a test has a damaged plan.json or verdict.json",
		}.help(),
		Example: examples("reckon report results/runs/latest -o html > run.html", "reckon report results -o markdown"),
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if m, results, err := campaign.FindTest(args[0]); err != nil && !errors.Is(err, syscall.ENOTDIR) {
				return exit.UsageError(err)
			} else if m != nil {
				return a.printStoredTest(m, results, output)
			}
			if err := checkRunDir(args[0]); err != nil {
				return err
			}
			run, err := engine.Judge(engine.RunDir(args[0]), engine.PredictFromHeader)
			if err != nil {
				return &exit.Error{Code: exit.CodeInvalid, Err: fmt.Errorf("cannot use the recording: %w", err)}
			}
			a.readStoredVerdict(engine.RunDir(args[0]))
			switch output {
			case "html":
				return report.WriteRunHTML(a.Out, run)
			case "json":
				return report.WriteVerdictJSON(a.Out, run.Verdict)
			}
			return a.printStoredRun(run, output)
		},
	}
	addOutputFlag(cmd, &output, "text", "json", "markdown", "html", "junit")
	return cmd
}

// printStoredRun prints a run for `reckon report`, whose exit code is 0 whatever the result.
func (a *app) printStoredRun(run report.RunData, output string) error {
	end := summarizeRun(run)
	if err := a.printRuns([]report.RunData{run}, nil, "", output, end); err != nil || output == "junit" {
		return err
	}
	if end.Code == exit.CodePass {
		return a.finish(end, output)
	}
	return a.printExitLine("Exit code 0: `reckon report` only shows a result. The run itself did not pass: "+end.Reason()+".", output)
}
