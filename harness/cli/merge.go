package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/util/interrupt"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/chaos"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

func newMerge(a *app) *cobra.Command {
	f := &campaignFlags{}
	cmd := &cobra.Command{
		Use:   "merge DIR...",
		Short: "Combine the results of sharded runs",
		Long: `Combine the results of "reckon run --shard" into one campaign below --results.
A DIR is a shard's results directory, a directory of those, or a campaign
directory. All shards must come from the same plan. Missing cells are listed,
and "reckon run --resume" runs them. The same holds for "reckon chaos", for
"reckon gate", and for "reckon test", whose shards give one scorecard.

` + exitCodes{
			exit.CodePass:         "all runs passed",
			exit.CodeUsage:        "invalid arguments or input",
			exit.CodeInconclusive: "a run is inconclusive, or shards are missing or do not match",
		}.help(exit.CodeFail, exit.CodeInvalid, exit.CodeAborted),
		Example: examples("reckon merge shards/*", "reckon merge results -o markdown"),
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(); err != nil {
				return exit.UsageError(err)
			}
			return a.merge(cmd.Context(), args, f)
		},
	}
	addResultsFlag(cmd, &f.results)
	addOutputFlag(cmd, &f.output, "text", "json", "markdown", "junit")
	return cmd
}

func (a *app) merge(ctx context.Context, paths []string, f *campaignFlags) error {
	pieces, err := interrupt.Call(ctx, func() ([]campaign.MergeInput, error) { return campaign.FindMergeInputs(paths) })
	if err != nil {
		return exit.UsageError(err)
	}
	f.scorecardOutputs = []output{{format: f.output}}
	w, err := a.newExecutor(f)
	if err != nil {
		return exit.UsageError(err)
	}
	if slices.ContainsFunc(pieces, func(p campaign.MergeInput) bool { return p.Chaos != nil }) {
		result, err := chaos.Merge(ctx, w, pieces)
		if err != nil {
			return err
		}
		return a.printChaos(result, f.output)
	}
	missing, err := campaign.FindMissingShardsOrCells(pieces)
	if err != nil {
		return &exit.Error{Code: exit.CodeInconclusive,
			Err: fmt.Errorf("%w. Pass only the directories that belong together", err)}
	}
	if pieces[0].Gate != nil {
		return upgradegate.Merge(ctx, w, pieces, missing, a.gatePrinter(&gateFlags{output: f.output}))
	}
	return w.Merge(ctx, pieces, missing)
}
