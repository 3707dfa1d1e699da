package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/util/interrupt"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/suite"
)

// errLacking is of a run that no piece of a campaign has.
var errLacking = errors.New("no piece has it")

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

` + exits(ExitPass, ExitFail, ExitUsage, ExitInconclusive, ExitInvalid, ExitAborted),
		Example: examples("reckon merge shards/*", "reckon merge results -o markdown"),
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.results == "" {
				return usage(errors.New("--results: the directory is missing"))
			}
			return a.merge(cmd.Context(), args, f)
		},
	}
	resultsFlag(cmd, &f.results)
	outputs(cmd, &f.output, "text", "json", "markdown", "junit")
	return cmd
}

func (a *app) merge(ctx context.Context, paths []string, f *runFlags) error {
	pieces, err := interrupt.Call(ctx, func() ([]campaign.Piece, error) { return campaign.Pieces(paths) })
	if err != nil {
		return usage(err)
	}
	lacks, err := campaign.Lacks(pieces)
	if err != nil {
		return &exitError{ExitInconclusive, fmt.Errorf("%w. Name those that belong together, by their own directories", err)}
	}
	w, err := a.newWork(f)
	if err != nil {
		return usage(err)
	}
	c, done, lost, err := campaign.Merge(ctx, f.results, pieces, a.Clock.Now(), ownVersion())
	if err != nil {
		return &exitError{ExitInvalid, err}
	}
	defer c.Release()
	w.campaign, w.done = c, done
	for _, what := range lacks {
		complaint(a.Err, what+" is missing")
	}
	for _, what := range lost {
		complaint(a.Err, what)
	}
	lacking := w.lacking()
	if len(lacks) == 0 { // else they are those of whole shards
		for _, r := range lacking[:min(len(lacking), 10)] {
			complaint(a.Err, fmt.Sprintf("run %d of %s is missing", r.Repetition, r.Cell.Name))
		}
	}
	err = w.report(w.whole(lacking))
	w.hint(lacking)
	return err
}

// lacking are the runs of the campaign that are not done.
func (w *work) lacking() []suite.Result {
	var out []suite.Result
	for _, l := range w.campaign.All() {
		if !slices.ContainsFunc(w.done, func(r campaign.Run) bool { return r.Cell.Name == l.Cell.Name && r.Repetition == l.Repetition }) {
			out = append(out, suite.Result{Cell: l.Cell, Repetition: l.Repetition, Err: errLacking})
		}
	}
	return out
}
