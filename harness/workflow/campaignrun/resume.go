package campaignrun

import (
	"context"
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// maxReasonLength limits the printed reason for repeating a run, in characters.
const maxReasonLength = 200

// Resume runs the remaining runs of the named campaign and prints the results of all its runs.
func (x *Executor) Resume(ctx context.Context, name string) error {
	c, err := campaign.Resume(x.flags.ResultsDir, absDrillPath(name))
	if err != nil {
		return exit.WrapResumeError(err)
	}
	if on := x.flags.FailOn; on != "" && on != c.Overrides.FailOn {
		c.Unlock()
		return exit.UsageError(fmt.Errorf("campaign %s was not started with --fail-on %s; omit the flag to resume with the saved setting", c.ID, on))
	}
	p, left, err := x.loadProgress(ctx, c, func(c *campaign.Campaign) (*plan.Plan, error) {
		o := c.OverridesForResume()
		if x.flags.Parallel > 0 {
			o.Parallel = x.flags.Parallel
		}
		return resolve.PlanDrill(ctx, c.Drill, o)
	})
	if err != nil {
		c.Unlock()
		return exit.WrapResumeError(err)
	}
	return x.finish(ctx, left, withGinkgo(x.remainingSuite(p, left), x.suiteOptions()))
}

// finish executes the remaining runs, in the campaign's Job or else with run, and reports the campaign.
func (x *Executor) finish(ctx context.Context, left []campaign.PendingRun, run suiteRun) error {
	c := x.campaign
	if len(left) == 0 {
		defer c.Unlock()
		return x.report(nil)
	}
	if c.Job != nil {
		return x.resumeInJob(ctx, left)
	}
	if err := x.hooks.RequireLinux(); err != nil {
		c.Unlock()
		return err
	}
	return x.runAndReport(ctx, run)
}

// loadProgress recreates the campaign's plan with replan, checks that it matches the saved plan, and
// loads the completed runs. It returns the plan and the remaining runs.
func (x *Executor) loadProgress(ctx context.Context, c *campaign.Campaign,
	replan func(*campaign.Campaign) (*plan.Plan, error)) (*plan.Plan, []campaign.PendingRun, error) {
	if c.Overrides.RealImages && !x.flags.RealImages {
		return nil, nil, exit.UsageError(fmt.Errorf("%s %s runs your own images; add %s to allow that", c.Noun(), c.ID, plan.RealImagesFlag))
	}
	if !c.Overrides.RealImages && x.flags.RealImages {
		return nil, nil, notStartedWith(c, plan.RealImagesFlag)
	}
	if !c.Overrides.SendsRequests() && x.flags.Requests {
		return nil, nil, notStartedWith(c, "--requests")
	}
	p, err := replan(c)
	if err != nil {
		if ctx.Err() == nil {
			err = &campaign.MismatchError{ID: c.ID, Differences: []string{err.Error()}}
		}
		return nil, nil, err
	}
	if err := c.CheckPlanUnchanged(p); err != nil {
		return nil, nil, err
	}
	left, err := x.loadRuns(ctx, c, p.Parallel)
	return p, left, err
}

// notStartedWith returns the error for a flag that would change the plan of a resumed campaign.
func notStartedWith(c *campaign.Campaign, flag string) error {
	return exit.UsageError(fmt.Errorf("%s %s was not started with %s; omit the flag to resume with the saved plan",
		c.Noun(), c.ID, flag))
}

// loadRuns makes c the current campaign, loads its completed runs and returns the remaining ones.
func (x *Executor) loadRuns(ctx context.Context, c *campaign.Campaign, parallel int) ([]campaign.PendingRun, error) {
	x.progress.Printf("%s %s: loading the finished runs", c.Noun(), c.ID)
	left, err := exit.CallInterruptibly(ctx, func() (left []campaign.PendingRun, err error) {
		x.done, left, err = c.PartitionRuns(x.flags.ResultsDir)
		return left, err
	})
	if err != nil {
		return nil, err
	}
	x.campaign = c
	for _, r := range x.done {
		x.followed.add(r.Cell, r.Repetition, &engine.RunResult{Dir: r.Dir, Run: r.Report})
	}
	old, err := x.addOldRuns(nil) // the test may have been killed before it added them
	if err != nil {
		return nil, err
	}
	left = append(left, old...)
	x.setCampaign(c, left, parallel)
	if now := x.engine.ReckonVersion; c.ReckonVersion != now {
		x.progress.Printf("the %s was started by reckon %s and continues with %s; its plan, predictions and results are unchanged",
			c.Noun(), c.ReckonVersion, now)
	}
	for _, l := range left {
		if l.RetryReason != "" {
			why := strings.Join(strings.Fields(l.RetryReason), " ") // the reason may quote several log lines
			x.progress.Printf("repeating %s, run %d: %s", x.progress.NameOf(l.Cell.Name), l.Repetition,
				text.Truncate(why, maxReasonLength))
		}
	}
	return left, nil
}

// suiteForRuns returns a suite that runs exactly the runs in left.
func suiteForRuns(left []campaign.PendingRun, parallel int, run scheduler.RunFunc) *scheduler.Suite {
	cells, runs := campaign.GroupRunsByCell(left)
	remaining := &plan.Plan{Parallel: parallel, Cells: cells}
	if len(cells) > 0 {
		remaining.Drill = cells[len(cells)-1].Drill
	}
	return &scheduler.Suite{
		Plan: remaining,
		RepetitionNumbers: func(c plan.Cell) (numbers []int) {
			for _, r := range runs[c.Name] {
				numbers = append(numbers, r.Repetition)
			}
			return numbers
		},
		RunCell: func(ctx context.Context, c plan.Cell, repetition int) (*engine.RunResult, error) {
			c.Repetitions = runs[c.Name][0].Cell.Repetitions // plan.json needs the original number
			return run(ctx, c, repetition)
		},
	}
}

// remainingSuite returns the suite for the runs of p that are in left.
func (x *Executor) remainingSuite(p *plan.Plan, left []campaign.PendingRun) *scheduler.Suite {
	replanned := lists.IndexBy(p.Cells, func(c plan.Cell) string { return c.Name })
	for i, l := range left {
		left[i].Cell = campaign.CellToResume(l.Cell, replanned[l.Cell.Name][0])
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
		next = append(next, campaign.CellComponents{Cell: c, Components: x.parts[c.Name].DescribeForRecording(c)})
	}
	return exit.WrapResumeError(x.campaign.CheckBinariesUnchanged(x.done, next))
}
