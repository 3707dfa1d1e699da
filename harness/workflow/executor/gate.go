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
func (w *Executor) StartGate(m campaign.Manifest) *suite.Suite {
	s := w.suite(m.Plan)
	s.Prepare = func(ctx context.Context, cells []plan.Cell) error {
		if err := w.begin(m, cells); err != nil {
			return err
		}
		return w.prepare(ctx, cells)
	}
	return s
}

// ResumeGate returns the suite of the remaining runs of a gate's campaign. replan must return the
// plan that the campaign's settings produce today.
func (w *Executor) ResumeGate(ctx context.Context, name string, replan func(*campaign.Campaign) (*plan.Plan, error)) (*suite.Suite, error) {
	c, err := campaign.ResumeGate(w.flags.Results, drillPath(name))
	if err != nil {
		return nil, exit.ResumeError(err)
	}
	p, err := replan(c)
	if err != nil {
		c.Release()
		return nil, exit.ResumeError(differsUnlessEnded(ctx, c, err))
	}
	left, err := w.survey(ctx, c, p)
	if err != nil {
		c.Release()
		return nil, exit.ResumeError(err)
	}
	return w.rest(p, left), nil
}

// RunGate runs a gate's suite. It then calls decide with all results of the campaign, earlier
// ones included, and with the exit codes that no verdict implies.
func (w *Executor) RunGate(ctx context.Context, s *suite.Suite, decide func(all []suite.Result, codes []int) error) error {
	results, codes, err := w.all(ctx, s)
	if w.campaign != nil {
		defer w.campaign.Release()
	}
	if err != nil {
		w.hint(nil)
		return exit.BuildError(ctx, err)
	}
	all := w.whole(results)
	if page, err := w.page(all); err != nil {
		progress.PrintError(w.Err, fmt.Sprintf("the campaign's page: %v", err))
	} else {
		w.progress.Printf("all runs: %s", page)
	}
	for i, r := range all {
		// A campaign does not keep the series of earlier runs, so judge those again.
		if r.Outcome == nil || r.Outcome.Run.Verdict.Outcome == "" || r.Outcome.Run.Set != nil {
			continue
		}
		run, err := engine.Judge(r.Outcome.Dir, engine.Prediction)
		if err != nil {
			return &exit.Error{Code: exit.Invalid, Err: fmt.Errorf("refused: %w", err)}
		}
		all[i].Outcome = &engine.Outcome{Dir: r.Outcome.Dir, Run: run}
	}
	err = decide(all, codes)
	w.hint(results)
	return err
}
