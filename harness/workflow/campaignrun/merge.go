package campaignrun

import (
	"context"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// Merge combines the shards of a campaign into one campaign and prints its results. lacks names the
// missing shards, as campaign.FindMissingShardsOrCells returns them.
func (x *Executor) Merge(ctx context.Context, pieces []campaign.MergeInput, lacks []string) error {
	return x.merge(ctx, pieces, lacks, func(missing []scheduler.Result) error { return x.report(missing) })
}

// merge combines the shards, and calls finish with the runs that they do not have.
func (x *Executor) merge(ctx context.Context, pieces []campaign.MergeInput, lacks []string,
	finish func(missing []scheduler.Result) error) error {
	c, done, lost, err := campaign.Merge(ctx, x.flags.ResultsDir, pieces, x.engine.Clock.Now(), x.engine.ReckonVersion)
	if err != nil {
		return &exit.Error{Code: exit.CodeInvalid, Err: err}
	}
	defer c.Unlock()
	x.campaign, x.done = c, done
	if _, err := x.addOldRuns(nil); err != nil { // if a shard was killed before it added them, they are missing
		return err
	}
	for _, what := range lacks {
		progress.PrintError(x.Stderr, what+" is missing")
	}
	for _, what := range lost {
		progress.PrintError(x.Stderr, what)
	}
	missing := x.missingRuns()
	if len(lacks) == 0 { // otherwise whole shards are missing, which was reported above
		for _, r := range missing[:min(len(missing), 10)] {
			name := fmt.Sprintf("run %d of %s", r.Repetition, r.Cell.Name)
			if c.Test != nil {
				name = "the run " + campaign.TestRunLabel(r.Cell.Name)
			}
			progress.PrintError(x.Stderr, name+" is missing")
		}
	}
	return finish(missing)
}

// missingRuns returns a result with exit.ErrRunMissing for each run that is not done.
func (x *Executor) missingRuns() []scheduler.Result {
	var out []scheduler.Result
	done := lists.IndexBy(x.done, func(r campaign.CompletedRun) string { return r.Cell.Name })
	for _, l := range x.campaign.AllRuns() {
		if !slices.ContainsFunc(done[l.Cell.Name], func(r campaign.CompletedRun) bool { return r.Repetition == l.Repetition }) {
			out = append(out, scheduler.Result{Cell: l.Cell, Repetition: l.Repetition, Err: exit.ErrRunMissing})
		}
	}
	return out
}
