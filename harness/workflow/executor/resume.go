package executor

import (
	"context"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/lookup"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/suite"
)

// maxReasonLength limits the printed reason for repeating a run, in characters.
const maxReasonLength = 200

// Resume runs the remaining runs of the named campaign and prints the results of all its runs.
func (x *Executor) Resume(ctx context.Context, name string) error {
	c, err := campaign.Resume(x.flags.ResultsDir, absDrillPath(name))
	if err != nil {
		return exit.ResumeError(err)
	}
	p, left, err := x.replan(ctx, c)
	if err != nil {
		c.Unlock()
		return exit.ResumeError(err)
	}
	if len(left) == 0 {
		defer c.Unlock()
		return x.report(x.withEarlierRuns(nil))
	}
	if c.Job != nil {
		return x.resumeInJob(ctx, left)
	}
	if err := x.hooks.RequireLinux(); err != nil {
		c.Unlock()
		return err
	}
	return x.runAndReport(ctx, x.remainingSuite(p, left), x.suiteOptions())
}

// replan recreates a campaign's plan and returns it with the remaining runs.
func (x *Executor) replan(ctx context.Context, c *campaign.Campaign) (*plan.Plan, []campaign.PendingRun, error) {
	o := c.ResumeOverrides()
	if x.flags.Parallel > 0 {
		o.Parallel = x.flags.Parallel
	}
	p, err := lookup.PlanDrill(ctx, c.Drill, o)
	if err != nil {
		return nil, nil, replanError(ctx, c, err)
	}
	left, err := x.loadProgress(ctx, c, p)
	return p, left, err
}

// replanError wraps the failure to recreate a campaign's plan in a MismatchError, unless the command
// was interrupted.
func replanError(ctx context.Context, c *campaign.Campaign, err error) error {
	if ctx.Err() != nil {
		return err
	}
	return &campaign.MismatchError{ID: c.ID, Differences: []string{err.Error()}}
}

// loadProgress checks that p matches the campaign's saved plan, loads the completed runs, and
// returns the remaining ones.
func (x *Executor) loadProgress(ctx context.Context, c *campaign.Campaign, p *plan.Plan) ([]campaign.PendingRun, error) {
	if err := c.CheckPlanUnchanged(p); err != nil {
		return nil, err
	}
	x.progress.Printf("campaign %s: judging again what is done", c.ID)
	left, err := exit.Interruptible(ctx, func() (left []campaign.PendingRun, err error) {
		x.done, left, err = c.PartitionRuns(x.flags.ResultsDir)
		return left, err
	})
	if err != nil {
		return nil, err
	}
	x.setCampaign(c, left, p.Parallel)
	if now := x.engine.ReckonVersion; c.ReckonVersion != now {
		x.progress.Printf("reckon %s began it, this is %s: plan, answer keys and verdicts are the same", c.ReckonVersion, now)
	}
	for _, l := range left {
		if l.Again != "" {
			why := strings.Join(strings.Fields(l.Again), " ") // the reason may quote several log lines
			x.progress.Printf("again: %s, run %d: %s", l.Cell.Name, l.Repetition, progress.Truncate(why, maxReasonLength))
		}
	}
	return left, nil
}

// suiteForRuns returns a suite that runs exactly the runs in left.
func suiteForRuns(left []campaign.PendingRun, parallel int, run suite.RunFunc) *suite.Suite {
	few := &plan.Plan{Parallel: parallel}
	cells, repetitions := map[string]plan.Cell{}, map[string][]int{}
	for _, l := range left {
		if repetitions[l.Cell.Name] == nil {
			few.Drill, few.Cells = l.Cell.Drill, append(few.Cells, l.Cell)
		}
		cells[l.Cell.Name], repetitions[l.Cell.Name] = l.Cell, append(repetitions[l.Cell.Name], l.Repetition)
	}
	for i, c := range few.Cells {
		few.Cells[i].Repetitions = len(repetitions[c.Name])
	}
	return &suite.Suite{
		Plan: few, RepetitionNumbers: func(c plan.Cell) []int { return repetitions[c.Name] },
		RunCell: func(ctx context.Context, c plan.Cell, repetition int) (*engine.RunResult, error) {
			return run(ctx, cells[c.Name], repetition) // pass the original cell, which is written to plan.json
		},
	}
}

// remainingSuite returns the suite for the runs of p that are in left.
func (x *Executor) remainingSuite(p *plan.Plan, left []campaign.PendingRun) *suite.Suite {
	for i, l := range left { // use p's cells: only their estimated durations can differ
		left[i].Cell = p.Cells[slices.IndexFunc(p.Cells, func(c plan.Cell) bool { return c.Name == l.Cell.Name })]
	}
	s := suiteForRuns(left, p.Parallel, x.newSuite(p).RunCell)
	s.Prepare = func(ctx context.Context, cells []plan.Cell) error {
		if err := x.prepare(ctx, cells); err != nil {
			return err
		}
		return x.checkBinaries(cells)
	}
	return s
}

// checkBinaries refuses to resume if the remaining runs would use other binaries than the completed
// ones.
func (x *Executor) checkBinaries(cells []plan.Cell) error {
	var next []campaign.CellComponents
	for _, c := range cells {
		next = append(next, campaign.CellComponents{Cell: c, Components: x.parts[c.Name].Components(c)})
	}
	if err := x.campaign.CheckBinaries(x.done, next); err != nil {
		return exit.ResumeError(err)
	}
	return nil
}
