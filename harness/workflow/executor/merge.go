package executor

import (
	"context"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/suite"
)

// Merge combines the pieces into one campaign and prints its results. lacks names the missing
// shards, as campaign.Lacks returns them.
func (w *Executor) Merge(ctx context.Context, pieces []campaign.Piece, lacks []string) error {
	c, done, lost, err := campaign.Merge(ctx, w.flags.Results, pieces, w.engine.Clock.Now(), w.engine.Reckon)
	if err != nil {
		return &exit.Error{Code: exit.Invalid, Err: err}
	}
	defer c.Release()
	w.campaign, w.done = c, done
	for _, what := range lacks {
		progress.PrintError(w.Err, what+" is missing")
	}
	for _, what := range lost {
		progress.PrintError(w.Err, what)
	}
	lacking := w.lacking()
	if len(lacks) == 0 { // otherwise whole shards are missing, which was reported above
		for _, r := range lacking[:min(len(lacking), 10)] {
			progress.PrintError(w.Err, fmt.Sprintf("run %d of %s is missing", r.Repetition, r.Cell.Name))
		}
	}
	err = w.report(w.whole(lacking))
	w.hint(lacking)
	return err
}

// missingRuns returns a result with exit.ErrRunMissing for each run that is not done.
func (w *Executor) lacking() []suite.Result {
	var out []suite.Result
	for _, l := range w.campaign.All() {
		if !slices.ContainsFunc(w.done, func(r campaign.Run) bool { return r.Cell.Name == l.Cell.Name && r.Repetition == l.Repetition }) {
			out = append(out, suite.Result{Cell: l.Cell, Repetition: l.Repetition, Err: exit.ErrRunMissing})
		}
	}
	return out
}
