package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/resolve"
)

func newCompare(a *app) *cobra.Command {
	var output, results string
	cmd := &cobra.Command{
		Use:   "compare A B",
		Short: "Show the differences between two runs, campaigns or baselines",
		Long: `Compare two sets of recorded runs. A and B are each a run directory, a directory
of runs, or a campaign (its directory, or its name from reckon campaigns). To
select some of the runs, write NAME@KEY=VALUE,... KEY is a component (VALUE is
its version), drill, scenario, or repetition (a number, odd or even).

Runs are paired by scenario and parameters, regardless of component versions, and
aligned by their events rather than by time. A value that also varies between
repeated runs of one side does not count as a difference; --verbose lists those
values. Durations are compared with a rank test and shown with a confidence
interval.

` + exitCodes{
			exit.CodePass: "A and B do not differ", exit.CodeFail: "A and B differ",
			exit.CodeUsage:        "invalid arguments, or no runs were found",
			exit.CodeInconclusive: "no difference was found, but some runs could not be compared",
			exit.CodeInvalid:      "a recording cannot be read",
		}.help(exit.CodeAborted),
		Example: examples("reckon compare results/baselines@argo-rollouts=v1.8.2 results/baselines@argo-rollouts=v1.9.2",
			"reckon compare 20261223T230000Z-nightly 20261224T230000Z-nightly"),
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: completeCampaigns(&results, cobra.ShellCompDirectiveDefault),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.compare(cmd.Context(), args, results, output)
		},
	}
	addOutputFlag(cmd, &output, "text", "json", "markdown", "html")
	addResultsFlag(cmd, &results)
	return cmd
}

func (a *app) compare(ctx context.Context, names []string, results, output string) error {
	var sides [2][]report.RunData
	for i, arg := range names {
		var err error
		if sides[i], err = resolve.LoadJudgedRuns(ctx, arg, results); err != nil {
			return err
		}
	}
	c, err := resolve.CompareRunSets(names[0], sides[0], names[1], sides[1], compare.Options{})
	if err != nil {
		return err
	}
	code := comparisonExitCode(c)
	if err := a.printComparison(c, sides[0], sides[1], output, code); err != nil {
		return err
	}
	if !a.quiet && output != "text" { // the text output already has the summary
		fmt.Fprintln(a.Err, report.ComparisonSummary(c))
	}
	return exitWith(code, nil)
}

// comparisonExitCode returns 0 if nothing differs and 1 if something does, like diff(1). If nothing
// differs but some runs could not be compared, it returns the code for an inconclusive result.
func comparisonExitCode(c compare.Comparison) int {
	switch {
	case c.DifferenceCount() > 0:
		return exit.CodeFail
	case !c.Complete():
		return exit.CodeInconclusive
	}
	return exit.CodePass
}

func (a *app) printComparison(c compare.Comparison, sideA, sideB []report.RunData, output string, code int) error {
	switch output {
	case "json":
		return report.WriteComparisonJSON(a.Out, c, code)
	case "markdown":
		return report.WriteComparisonMarkdown(a.Out, c, code)
	case "html":
		return report.WriteComparisonHTML(a.Out, c, sideA, sideB)
	}
	return report.WriteComparisonText(a.Out, c, code, a.textOptions())
}
