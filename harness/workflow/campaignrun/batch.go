package campaignrun

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/job"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// A Batch is some of the runs of a campaign that grows while it runs.
type Batch struct {
	Campaign *campaign.Campaign
	// Done holds completed runs, whose binaries the new ones must match.
	Done []campaign.CompletedRun
	Runs []campaign.PendingRun
	// Deadline is the time at which runs in progress are stopped and no further run starts. The zero
	// value means no limit.
	Deadline time.Time
	// MinRuns is the number of runs at the start of Runs that the deadline does not apply to.
	MinRuns int
}

// exemptRuns returns the runs that the deadline does not apply to.
func (b Batch) exemptRuns() []campaign.PendingRun {
	if b.Deadline.IsZero() {
		return b.Runs
	}
	return b.Runs[:min(b.MinRuns, len(b.Runs))]
}

// runFunc runs one repetition of a cell.
type runFunc = func(context.Context, plan.Cell, int) (*engine.RunResult, error)

// withDeadline returns a function that applies the batch's deadline to run. A run that it leaves out or
// stops has the error exit.ErrRunMissing.
func (b Batch) withDeadline(now func() time.Time, run runFunc) runFunc {
	return func(ctx context.Context, c plan.Cell, repetition int) (*engine.RunResult, error) {
		if slices.ContainsFunc(b.exemptRuns(), func(p campaign.PendingRun) bool { return p.Cell.Name == c.Name }) {
			return run(ctx, c, repetition)
		}
		left := b.Deadline.Sub(now())
		if left <= 0 {
			return nil, exit.ErrRunMissing
		}
		ctx, cancel := context.WithTimeoutCause(ctx, left, exit.ErrRunMissing)
		defer cancel()
		return run(ctx, c, repetition) // the error of a stopped run wraps the cause
	}
}

// Options returns the options that x was created with.
func (x *Executor) Options() Options { return x.flags }

// Now returns the current time.
func (x *Executor) Now() time.Time { return x.engine.Clock.Now() }

// ReckonVersion returns the version that new campaigns record.
func (x *Executor) ReckonVersion() string { return x.engine.ReckonVersion }

// CampaignID returns the ID of the campaign that x has started or resumed.
func (x *Executor) CampaignID() string { return x.campaign.ID }

// Printf prints a line of progress.
func (x *Executor) Printf(format string, args ...any) { x.progress.Printf(format, args...) }

// CampaignDir returns the directory of the current campaign.
func (x *Executor) CampaignDir() string { return x.campaign.Dir(x.flags.ResultsDir) }

// RunMoreCells adds cells to the current campaign of a gate, and runs each of them once.
func (x *Executor) RunMoreCells(ctx context.Context, cells []plan.Cell) ([]scheduler.Result, []int, error) {
	if err := x.campaign.Extend(x.flags.ResultsDir, cells...); err != nil {
		return nil, nil, &exit.Error{Code: exit.CodeInvalid, Err: err}
	}
	runs := lists.Map(cells, func(c plan.Cell) campaign.PendingRun {
		return campaign.PendingRun{Cell: c, Repetition: 1}
	})
	results, codes, err := x.RunBatch(ctx, Batch{Campaign: x.campaign, Done: x.done, Runs: runs})
	if len(codes) > 0 {
		x.Printf("the reruns are incomplete; continue with `reckon gate --resume %s`", x.campaign.ID)
	}
	return results, codes, err
}

// KeepClusters makes the following batches share their clusters. The function that it returns removes those, and
// returns an exit code if that fails.
func (x *Executor) KeepClusters(ctx context.Context) (remove func() []int) {
	x.keepsClusters = true
	x.engine.ExpectMoreCells(true)
	return func() []int {
		x.keepsClusters = false
		x.engine.ExpectMoreCells(false)
		return x.close(ctx)
	}
}

// RunBatch runs a batch on this machine or in the campaign's Job. It removes its clusters, unless KeepClusters
// applies. A run that the deadline left out or stopped has the error exit.ErrRunMissing. Besides the results, it
// returns exit codes for an interruption or an incomplete cleanup.
func (x *Executor) RunBatch(ctx context.Context, b Batch) ([]scheduler.Result, []int, error) {
	own := *x // x may be running a gate, whose campaign it must keep
	own.done = b.Done
	own.setCampaign(b.Campaign, b.Runs, b.Campaign.Plan.Parallel)
	x.progress.OmitSteps()
	if b.Campaign.Job != nil {
		return own.runBatchInJob(ctx, b)
	}
	if err := x.hooks.RequireLinux(); err != nil {
		return nil, nil, err
	}
	s := suiteForRuns(b.Runs, b.Campaign.Plan.Parallel, b.withDeadline(x.Now, own.newSuite(b.Campaign.Plan).RunCell))
	s.Prepare = func(ctx context.Context, cells []plan.Cell) error {
		if err := own.buildComponents(ctx, cells); err != nil {
			return err
		}
		x.engine.RegisterUpcomingCells(cells)
		return own.checkBinaries(cells)
	}
	results, codes, err := own.runSuite(ctx, s)
	if err != nil {
		return nil, codes, exit.WrapBuildError(ctx, err)
	}
	return results, codes, nil
}

// runBatchInJob runs a batch in a Job of its own, which it removes at the deadline. If no run has
// finished by then, a second Job runs only the exempt ones.
func (x *Executor) runBatchInJob(ctx context.Context, b Batch) ([]scheduler.Result, []int, error) {
	if err := job.CheckRunnableInPod(b.Runs[0].Cell); err != nil {
		return nil, nil, exit.UsageError(fmt.Errorf("--on: %w", err))
	}
	access, err := x.openJobCluster(ctx, x.campaign.Job)
	if err != nil {
		return nil, nil, err
	}
	collect := func(runs []campaign.PendingRun, budget time.Duration) ([]scheduler.Result, []int, error) {
		results, codes, err := x.collectFromJob(ctx, access, runs, budget)
		PrintRunErrors(x.Stderr, results)
		return results, codes, err
	}
	if left := b.Deadline.Sub(x.Now()); left > 0 {
		results, codes, err := collect(b.Runs, left)
		hasRun := slices.ContainsFunc(results, func(r scheduler.Result) bool { return !errors.Is(r.Err, exit.ErrRunMissing) })
		if hasRun || err != nil || len(codes) > 0 || x.Now().Before(b.Deadline) {
			return results, codes, err
		}
	}
	return collect(b.exemptRuns(), 0)
}
