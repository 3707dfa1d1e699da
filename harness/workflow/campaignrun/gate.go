package campaignrun

import (
	"context"
	"fmt"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// NewGateSuite returns the suite that runs a new campaign for `reckon gate`. The campaign is written to
// disk when the suite starts.
func (x *Executor) NewGateSuite(m campaign.Manifest) *scheduler.Suite {
	s := x.newSuite(m.Plan)
	s.Prepare = x.beginAndPrepare(m)
	return s
}

// ResumeGateSuite locks an unfinished campaign of `reckon gate` and returns a suite with its remaining
// runs. replan must compute the plan again from the campaign's saved settings.
func (x *Executor) ResumeGateSuite(ctx context.Context, name string, replan func(*campaign.Campaign) (*plan.Plan, error)) (*scheduler.Suite, error) {
	c, err := campaign.ResumeGate(x.flags.ResultsDir, absDrillPath(name))
	if err != nil {
		return nil, exit.WrapResumeError(err)
	}
	p, left, err := x.loadProgress(ctx, c, replan)
	if err != nil {
		c.Unlock()
		return nil, exit.WrapResumeError(err)
	}
	return x.remainingSuite(p, left), nil
}

// RunGateSuite runs a suite from NewGateSuite or ResumeGateSuite. It then calls decide with the results of the
// whole campaign, including runs from before a resume, and with exit codes for an interruption or an
// incomplete cleanup.
func (x *Executor) RunGateSuite(ctx context.Context, s *scheduler.Suite, decide func(all []scheduler.Result, codes []int) error) error {
	results, codes, err := x.runSuite(ctx, s)
	if x.campaign != nil {
		defer x.campaign.Unlock()
	}
	if err != nil {
		x.printResumeHint(nil)
		return exit.WrapBuildError(ctx, err)
	}
	all := x.withEarlierRuns(results)
	for i, r := range all {
		// Runs from before a resume are loaded without their time series. Judge their recordings again
		// to get them.
		if r.Outcome == nil || r.Outcome.Run.Verdict.Outcome == "" || r.Outcome.Run.SeriesSet != nil {
			continue
		}
		run, err := engine.Judge(r.Outcome.Dir, engine.PredictFromHeader)
		if err != nil {
			return &exit.Error{Code: exit.CodeInvalid, Err: fmt.Errorf("cannot use the recording: %w", err)}
		}
		all[i].Outcome = &engine.RunResult{Dir: r.Outcome.Dir, Run: run}
	}
	x.printResumeHint(results)
	return decide(all, codes)
}
