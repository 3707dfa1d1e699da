package campaignrun

import (
	"context"
	"fmt"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// DecideFunc gets the results of a gate's whole campaign, including runs from before a resume, and exit
// codes for an interruption or an incomplete cleanup.
type DecideFunc func(m *campaign.Manifest, all []scheduler.Result, codes []int) error

// A GateRun executes the remaining runs of a gate, on this machine or in a Job.
type GateRun func(context.Context) ([]scheduler.Result, []int, error)

// NewGateRun returns what runs some cells of m as a new campaign. The campaign is written to disk when it starts.
func (x *Executor) NewGateRun(m campaign.Manifest, cells []plan.Cell) GateRun {
	if x.flags.Job.KubeContext != "" {
		return func(ctx context.Context) ([]scheduler.Result, []int, error) {
			access, err := x.beginInJob(ctx, m, cells)
			if err != nil {
				return nil, nil, err
			}
			return x.runGateInJob(ctx, access, x.campaign.AllRuns())
		}
	}
	s := x.newSuite(&plan.Plan{Drill: m.Plan.Drill, Parallel: m.Plan.Parallel, Cells: cells})
	s.Prepare = x.beginAndPrepare(m)
	return x.runGateSuite(s)
}

// ResumeGateRun locks an unfinished campaign of `reckon gate` and returns what executes its remaining runs.
// replan must compute the plan again from the campaign's saved settings.
func (x *Executor) ResumeGateRun(ctx context.Context, name string,
	replan func(*campaign.Campaign) (*plan.Plan, error)) (GateRun, error) {
	c, err := campaign.ResumeGate(x.flags.ResultsDir, absDrillPath(name))
	if err != nil {
		return nil, exit.WrapResumeError(err)
	}
	p, left, err := x.loadProgress(ctx, c, replan)
	if err != nil {
		c.Unlock()
		return nil, exit.WrapResumeError(err)
	}
	if c.Job == nil || len(left) == 0 {
		return x.runGateSuite(x.remainingSuite(p, left)), nil
	}
	return func(ctx context.Context) ([]scheduler.Result, []int, error) {
		access, err := x.openJobCluster(ctx, c.Job)
		if err != nil {
			return nil, nil, err
		}
		return x.runGateInJob(ctx, access, left)
	}, nil
}

func (x *Executor) runGateSuite(s *scheduler.Suite) GateRun {
	return func(ctx context.Context) ([]scheduler.Result, []int, error) {
		results, codes, err := x.runSuite(ctx, s)
		if err != nil {
			return nil, codes, exit.WrapBuildError(ctx, err)
		}
		return results, codes, nil
	}
}

func (x *Executor) runGateInJob(ctx context.Context, access *trust.Access,
	left []campaign.PendingRun) ([]scheduler.Result, []int, error) {
	results, codes, err := x.collectFromJob(ctx, access, left, 0)
	PrintRunErrors(x.Stderr, results)
	return results, codes, err
}

// RunGate executes run, and then calls decide.
func (x *Executor) RunGate(ctx context.Context, run GateRun, decide DecideFunc) error {
	results, codes, err := run(ctx)
	if x.campaign != nil {
		defer x.campaign.Unlock()
	}
	if err != nil {
		x.printResumeHint(nil)
		return err
	}
	return x.decideGate(results, codes, decide)
}

// MergeGate is like Merge for the shards of a gate.
func (x *Executor) MergeGate(ctx context.Context, pieces []campaign.MergeInput, lacks []string,
	decide DecideFunc) error {
	return x.merge(ctx, pieces, lacks, func(missing []scheduler.Result) error {
		return x.decideGate(missing, nil, decide)
	})
}

func (x *Executor) decideGate(results []scheduler.Result, codes []int, decide DecideFunc) error {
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
	return decide(&x.campaign.Manifest, all, codes)
}
