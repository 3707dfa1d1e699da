package campaignrun

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
	"reckon.dev/reckon/harness/workflow/testplan"
)

// neededOldCells returns the deferred cells that the harm in the results needs.
func (t *TestResult) neededOldCells() []string {
	deferred := t.manifest.DeferredCells()
	if len(deferred) == 0 {
		return nil
	}
	return sets.List(testplan.NeededOldCells(t.manifest.Test.Scorecard, t.runs(".", nil)).Intersection(deferred))
}

// addOldRuns adds to a test the runs of the old state that explain the harm in its results, and returns them.
func (x *Executor) addOldRuns(results []scheduler.Result) ([]campaign.PendingRun, error) {
	t := &TestResult{manifest: &x.campaign.Manifest, results: x.withEarlierRuns(results)}
	needed := t.neededOldCells()
	if len(needed) == 0 {
		return nil, nil
	}
	if err := x.campaign.Select(x.flags.ResultsDir, needed); err != nil {
		return nil, &exit.Error{Code: exit.CodeInvalid,
			Err: fmt.Errorf("cannot add the runs of the old state: %w", err)}
	}
	return lists.Map(x.campaign.Plan.CellsNamed(needed), func(c plan.Cell) campaign.PendingRun {
		return campaign.PendingRun{Cell: c, Repetition: 1}
	}), nil
}

// announceOldRuns starts tracking the result of addOldRuns.
func (x *Executor) announceOldRuns(left []campaign.PendingRun, parallel int) {
	x.progress.Printf("running the old state, to see whether it has the same problems")
	x.setCampaign(x.campaign, left, parallel)
}

// thenOldState returns what executes the first runs of a test, and then those of addOldRuns. p has all cells.
func (x *Executor) thenOldState(first *scheduler.Suite, p *plan.Plan) suiteRun {
	return func(ctx context.Context) ([]scheduler.Result, error) {
		results, err := first.RunWithoutGinkgo(ctx)
		if err != nil {
			return nil, err
		}
		left, err := x.addOldRuns(results)
		if len(left) == 0 || ctx.Err() != nil {
			return results, err
		}
		x.announceOldRuns(left, p.Parallel)
		more, err := x.remainingSuite(p, left).RunWithoutGinkgo(ctx)
		return append(results, more...), err
	}
}
