package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// failOnUsage is the help of --fail-on for a command that judges runs.
const failOnUsage = "results that give exit code 1: unsafe (a safety limit is exceeded), " +
	"mispredicted (the controller does not behave as predicted) or any (default: mispredicted, unless the drill sets gate)"

// addFailOnFlag registers --fail-on, which selects the results that give exit code 1.
func addFailOnFlag(cmd *cobra.Command, on *judge.FailOn, usage string) {
	cmd.Flags().StringVar((*string)(on), "fail-on", "", usage)
	restrictFlag(cmd, "fail-on", "--fail-on value", []string{string(judge.FailOnUnsafe), string(judge.FailOnMispredicted), string(judge.FailOnAny)})
}

// printResults prints the results of a campaign. It returns an error with the most severe exit code
// among the results and codes, unless that is 0. page is the path of the HTML overview of all runs.
func (a *app) printResults(results []scheduler.Result, output, page, resumeHint string, codes ...int) error {
	for _, r := range results {
		codes = append(codes, exit.CodesForResult(r)...)
	}
	campaignrun.PrintRunErrors(a.Err, results)
	runs, dirs := campaignrun.JudgedRuns(results)
	end := exit.Summary{Code: exit.MostSevereCode(codes), Verdicts: report.Verdicts(runs), Missing: len(results) - len(runs)}
	if err := a.printRuns(runs, dirs, page, output, end); err != nil {
		return err
	}
	if page != "" && (output != "text" || len(runs) == 0) && !a.quiet {
		fmt.Fprintln(a.Err, "all runs: "+page)
	}
	if resumeHint != "" {
		progress.PrintError(a.Err, resumeHint)
	}
	return a.finish(end, output)
}

// printRuns prints the verdicts of runs. Text output also lists the paths of the reports in dirs.
func (a *app) printRuns(runs []report.RunData, dirs []engine.RunDir, page, output string, end exit.Summary) error {
	switch output {
	case "json":
		return report.WriteRunsJSON(a.Out, end.Verdicts, end.Code)
	case "markdown":
		return report.WriteRunsMarkdown(a.Out, runs, end.Missing)
	case "junit":
		return report.WriteRunsJUnit(a.Out, end.Verdicts)
	}
	o := a.textOptions()
	o.RunsWithoutVerdict = end.Missing
	if err := report.WriteRunsText(a.Out, runs, o); err != nil || len(dirs) == 0 {
		return err
	}
	a.printPaths(runs, dirs, page)
	return nil
}

// printPaths prints the path of each run's HTML report, and then that of the campaign's page. With
// many runs it leaves out the runs that passed.
func (a *app) printPaths(runs []report.RunData, dirs []engine.RunDir, page string) {
	many := len(runs) > report.MaxDetailedRuns
	fmt.Fprintln(a.Out)
	for i, dir := range dirs {
		if !many || a.verbose || runs[i].Verdict.Outcome != judge.Pass {
			fmt.Fprintln(a.Out, campaignrun.FormatReportPath(dir))
		}
	}
	if many {
		for _, note := range resolve.CoverageNotes(runs) { // passing runs were not printed in full
			fmt.Fprintln(a.Out, "Note: "+note)
		}
	}
	if page != "" {
		fmt.Fprintln(a.Out, "all runs: "+page)
	}
}

// finish prints the line that explains the exit code, and returns that code as an error unless it is 0.
func (a *app) finish(end exit.Summary, output string) error {
	return exitWith(end.Code, a.printExitLine(strings.TrimSpace(end.Line()+" "+end.FailOnHint()), output))
}

// printExitLine prints a command's last line. Formats that programs read stay alone on standard
// output, so the line then goes to standard error.
func (a *app) printExitLine(line, output string) (err error) {
	switch {
	case output == "text", output == "markdown":
		_, err = fmt.Fprintf(a.Out, "\n%s\n", line)
	case !a.quiet:
		fmt.Fprintln(a.Err, line)
	}
	return err
}

// summarizeRun returns the exit summary of a command that judged one run.
func summarizeRun(run report.RunData) exit.Summary {
	return exit.Summary{Code: exit.CodeForOutcome(run.Verdict.Outcome), Verdicts: []judge.Verdict{run.Verdict}}
}

// printObservedRun prints the result of `reckon import`, which has no --fail-on. It returns an error
// with the exit code unless the run passed.
func (a *app) printObservedRun(run report.RunData, dir engine.RunDir, output string) error {
	end := summarizeRun(run)
	if err := a.printRuns([]report.RunData{run}, []engine.RunDir{dir}, "", output, end); err != nil {
		return err
	}
	return exitWith(end.Code, a.printExitLine(end.Line(), output))
}
