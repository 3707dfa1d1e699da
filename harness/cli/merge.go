package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/util/interrupt"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
)

func newMerge(a *app) *cobra.Command {
	f := &runFlags{}
	cmd := &cobra.Command{
		Use:   "merge DIR...",
		Short: "Make one campaign of what several machines ran",
		Long: `Make one campaign of the shards of a plan, each run by ` + "`reckon run --shard`" + `. A
DIR is what a machine left below its --results, a folder of such directories, or
a campaign's own directory. Runs are copied below RESULTS and judged anew.

Every cell must be there once, of the same plan. What lacks is named, and can be
run here: ` + "`reckon run --resume`" + `.

` + exitCodesHelp(exit.CodePass, exit.CodeFail, exit.CodeUsage, exit.CodeInconclusive, exit.CodeInvalid, exit.CodeAborted),
		Example: examples("reckon merge shards/*", "reckon merge results -o markdown"),
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.results == "" {
				return exit.UsageError(errors.New("--results: the directory is missing"))
			}
			return a.merge(cmd.Context(), args, f)
		},
	}
	addResultsFlag(cmd, &f.results)
	addOutputFlag(cmd, &f.output, "text", "json", "markdown", "junit")
	return cmd
}

func (a *app) merge(ctx context.Context, paths []string, f *runFlags) error {
	pieces, err := interrupt.Call(ctx, func() ([]campaign.MergeInput, error) { return campaign.FindMergeInputs(paths) })
	if err != nil {
		return exit.UsageError(err)
	}
	missing, err := campaign.FindMissingShardsOrCells(pieces)
	if err != nil {
		return &exit.Error{Code: exit.CodeInconclusive,
			Err: fmt.Errorf("%w. Name those that belong together, by their own directories", err)}
	}
	w, err := a.newExecutor(f)
	if err != nil {
		return exit.UsageError(err)
	}
	return w.Merge(ctx, pieces, missing)
}
