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
const longestReason = 200

// Resume runs the remaining runs of the named campaign and prints the results of all its runs.
func (w *Executor) Resume(ctx context.Context, name string) error {
	c, err := campaign.Resume(w.flags.Results, drillPath(name))
	if err != nil {
		return exit.ResumeError(err)
	}
	p, left, err := w.takeUp(ctx, c)
	if err != nil {
		c.Release()
		return exit.ResumeError(err)
	}
	if len(left) == 0 {
		defer c.Release()
		return w.report(w.whole(nil))
	}
	if c.Pods != nil {
		return w.resumeInPods(ctx, left)
	}
	if err := w.hooks.RequireLinux(); err != nil {
		c.Release()
		return err
	}
	return w.carryOut(ctx, w.rest(p, left), w.options())
}

// replan recreates a campaign's plan and returns it with the remaining runs.
func (w *Executor) takeUp(ctx context.Context, c *campaign.Campaign) (*plan.Plan, []campaign.Left, error) {
	o := c.ResumeOverrides()
	if w.flags.Parallel > 0 {
		o.Parallel = w.flags.Parallel
	}
	p, err := lookup.Plan(ctx, c.Drill, o)
	if err != nil {
		return nil, nil, differsUnlessEnded(ctx, c, err)
	}
	left, err := w.survey(ctx, c, p)
	return p, left, err
}

// replanError wraps the failure to recreate a campaign's plan in a DiffersError, unless the command
// was interrupted.
func differsUnlessEnded(ctx context.Context, c *campaign.Campaign, err error) error {
	if ctx.Err() != nil {
		return err
	}
	return &campaign.DiffersError{ID: c.ID, What: []string{err.Error()}}
}

// loadProgress checks that p matches the campaign's saved plan, loads the completed runs, and
// returns the remaining ones.
func (w *Executor) survey(ctx context.Context, c *campaign.Campaign, p *plan.Plan) ([]campaign.Left, error) {
	if err := c.Check(p); err != nil {
		return nil, err
	}
	w.progress.Printf("campaign %s: judging again what is done", c.ID)
	left, err := exit.Interruptible(ctx, func() (left []campaign.Left, err error) {
		w.done, left, err = c.Survey(w.flags.Results)
		return left, err
	})
	if err != nil {
		return nil, err
	}
	w.hold(c, left, p.Parallel)
	if now := w.engine.Reckon; c.Reckon != now {
		w.progress.Printf("reckon %s began it, this is %s: plan, answer keys and verdicts are the same", c.Reckon, now)
	}
	for _, l := range left {
		if l.Again != "" {
			why := strings.Join(strings.Fields(l.Again), " ") // the reason may quote several log lines
			w.progress.Printf("again: %s, run %d: %s", l.Cell.Name, l.Repetition, progress.Truncate(why, longestReason))
		}
	}
	return left, nil
}

// suiteForRuns returns a suite that runs exactly the runs in left.
func suiteOf(left []campaign.Left, parallel int, run suite.RunFunc) *suite.Suite {
	few := &plan.Plan{Parallel: parallel}
	cells, repetitions := map[string]plan.Cell{}, map[string][]int{}
	for _, l := range left {
		if repetitions[l.Cell.Name] == nil {
			few.Drill, few.Cells = l.Cell.Drill, append(few.Cells, l.Cell)
		}
		cells[l.Cell.Name], repetitions[l.Cell.Name] = l.Cell, append(repetitions[l.Cell.Name], l.Repetition)
	}
	for i, c := range few.Cells {
		few.Cells[i].Repeat = len(repetitions[c.Name])
	}
	return &suite.Suite{
		Plan: few, Repetitions: func(c plan.Cell) []int { return repetitions[c.Name] },
		Run: func(ctx context.Context, c plan.Cell, repetition int) (*engine.Outcome, error) {
			return run(ctx, cells[c.Name], repetition) // pass the original cell, which is written to plan.json
		},
	}
}

// remainingSuite returns the suite for the runs of p that are in left.
func (w *Executor) rest(p *plan.Plan, left []campaign.Left) *suite.Suite {
	for i, l := range left { // use p's cells: only their estimated durations can differ
		left[i].Cell = p.Cells[slices.IndexFunc(p.Cells, func(c plan.Cell) bool { return c.Name == l.Cell.Name })]
	}
	s := suiteOf(left, p.Parallel, w.suite(p).Run)
	s.Prepare = func(ctx context.Context, cells []plan.Cell) error {
		if err := w.prepare(ctx, cells); err != nil {
			return err
		}
		return w.checkBinaries(cells)
	}
	return s
}

// checkBinaries refuses to resume if the remaining runs would use other binaries than the completed
// ones.
func (w *Executor) checkBinaries(cells []plan.Cell) error {
	var next []campaign.Parts
	for _, c := range cells {
		next = append(next, campaign.Parts{Cell: c, Components: w.parts[c.Name].Components(c)})
	}
	if err := w.campaign.CheckBinaries(w.done, next); err != nil {
		return exit.ResumeError(err)
	}
	return nil
}
