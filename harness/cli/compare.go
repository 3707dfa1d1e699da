package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/lookup"
)

func newCompare(a *app) *cobra.Command {
	var output, results string
	cmd := &cobra.Command{
		Use:   "compare A B",
		Short: "Tell what differs between two runs, campaigns or baselines",
		Long: `Compare recordings: A and B are a run directory, a directory of such, or a
campaign (its directory, or its name as reckon campaigns lists it). Of several
runs, NAME@KEY=VALUE,... takes those of a component's version, drill, scenario or
repetition (a number, odd or even).

Cells are paired by scenario and parameters, whatever their versions, and their
repetitions are laid beside each other by what happened, not by the clock. What
differs is printed, and nothing where nothing does. What varies between the
repetitions of one side is no difference (--verbose tells it); durations are
compared by ranks, with the interval of their shift.

Exit codes: 0 nothing differs, 1 something does, 3 not all could be compared.`,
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
		if sides[i], err = lookup.LoadJudgedRuns(ctx, arg, results); err != nil {
			return err
		}
	}
	c, err := lookup.CompareRunSets(names[0], sides[0], names[1], sides[1])
	if err != nil {
		return err
	}
	code := comparisonExitCode(c)
	if err := a.printComparison(c, sides[0], sides[1], output, code); err != nil {
		return err
	}
	if !a.quiet {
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
		return report.WriteComparisonMarkdown(a.Out, c)
	case "html":
		return report.WriteComparisonHTML(a.Out, c, sideA, sideB)
	}
	return report.WriteComparisonText(a.Out, c, a.textOptions())
}
