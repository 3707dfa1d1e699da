package executor

import (
	"context"
	"fmt"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/suite"
)

// StartGate returns the suite of a gate's new campaign. The campaign is saved when the suite starts.
func (x *Executor) StartGate(m campaign.Manifest) *suite.Suite {
	s := x.newSuite(m.Plan)
	s.Prepare = x.beginAndPrepare(m)
	return s
}

// ResumeGate returns the suite of the remaining runs of a gate's campaign. replan must return the
// plan that the campaign's settings produce today.
func (x *Executor) ResumeGate(ctx context.Context, name string, replan func(*campaign.Campaign) (*plan.Plan, error)) (*suite.Suite, error) {
	c, err := campaign.ResumeGate(x.flags.ResultsDir, absDrillPath(name))
	if err != nil {
		return nil, exit.ResumeError(err)
	}
	p, left, err := x.loadProgress(ctx, c, replan)
	if err != nil {
		c.Unlock()
		return nil, exit.ResumeError(err)
	}
	return x.remainingSuite(p, left), nil
}

// RunGate runs a gate's suite. It then calls decide with all results of the campaign, earlier
// ones included, and with the exit codes that no verdict implies.
func (x *Executor) RunGate(ctx context.Context, s *suite.Suite, decide func(all []suite.Result, codes []int) error) error {
	results, codes, err := x.runSuite(ctx, s)
	if x.campaign != nil {
		defer x.campaign.Unlock()
	}
	if err != nil {
		x.printResumeHint(nil)
		return exit.BuildError(ctx, err)
	}
	all := x.withEarlierRuns(results)
	if page, err := x.writePage(all); err != nil {
		progress.PrintError(x.Stderr, fmt.Sprintf("the campaign's page: %v", err))
	} else {
		x.progress.Printf("all runs: %s", page)
	}
	for i, r := range all {
		// A campaign does not keep the series of earlier runs, so judge those again.
		if r.Outcome == nil || r.Outcome.Run.Verdict.Outcome == "" || r.Outcome.Run.SeriesSet != nil {
			continue
		}
		run, err := engine.Judge(r.Outcome.Dir, engine.PredictFromHeader)
		if err != nil {
			return &exit.Error{Code: exit.CodeInvalid, Err: fmt.Errorf("refused: %w", err)}
		}
		all[i].Outcome = &engine.RunResult{Dir: r.Outcome.Dir, Run: run}
	}
	err = decide(all, codes)
	x.printResumeHint(results)
	return err
}
