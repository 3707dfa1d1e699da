package campaignrun

import (
	"cmp"
	"context"
	"fmt"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// RunTest starts the campaign of `reckon test`, and prints its scorecard. m.Test must be set.
func (x *Executor) RunTest(ctx context.Context, m campaign.Manifest) error {
	cells, err := x.selectTestCells(&m)
	if err != nil {
		return exit.UsageError(fmt.Errorf("--shard: %w", err))
	}
	if choice := m.Test.Scorecard.Choice; choice != "" && len(cells) > 0 {
		x.progress.Printf("%s", choice)
	}
	switch {
	case len(cells) == 0:
		x.campaign, err = x.createCampaign(m, nil)
		if err != nil {
			return err
		}
		defer x.campaign.Unlock()
		return x.report(nil)
	case x.flags.Job.KubeContext != "":
		x.flags.Job.Shards = min(x.flags.Job.Shards, len(cells))
		return x.startInJob(ctx, m, cells)
	}
	s := x.newSuite(&plan.Plan{Drill: m.Plan.Drill, Parallel: m.Plan.Parallel, Cells: cells})
	s.Prepare = x.beginAndPrepare(m)
	return x.runAndReport(ctx, x.thenOldState(s, m.Plan))
}

// selectTestCells returns the cells that this machine runs first, and notes the shard in m. Shards beyond the
// number of cells are empty.
func (x *Executor) selectTestCells(m *campaign.Manifest) ([]plan.Cell, error) {
	deferred := m.DeferredCells()
	all := lists.Filter(m.Plan.Cells, func(c plan.Cell) bool { return !deferred.Has(c.Name) })
	if x.flags.Shard == "" {
		return all, nil
	}
	shard, err := plan.ParseShard(x.flags.Shard)
	if err != nil {
		return nil, err
	}
	if shard.Total > campaign.MaxTestShards {
		return nil, fmt.Errorf("%s has too many shards, expected at most %d", shard, campaign.MaxTestShards)
	}
	m.ShardInfo = &campaign.ShardInfo{Shard: shard, AllCellNames: plan.CellNames(all)}
	if shard.Number > len(all) {
		return nil, nil
	}
	dealt, err := plan.SplitIntoShards(all, min(shard.Total, len(all)))
	if err != nil {
		return nil, err
	}
	return dealt[shard.Number-1], nil
}

// ResumeTest runs what remains of the named test, and prints its scorecard. It uses the stored plan,
// so all answers are about the manifests as they were when the test started.
func (x *Executor) ResumeTest(ctx context.Context, name string) error {
	c, err := campaign.ResumeTest(x.flags.ResultsDir, name)
	if err != nil {
		return exit.WrapResumeError(err)
	}
	if c.Overrides.RealImages || x.flags.RealImages {
		return x.resumeRealImageTest(ctx, c)
	}
	x.progress.Printf("continuing with the manifests as they were at %s", c.StartTime.UTC().Format("2006-01-02 15:04 MST"))
	p := *c.Plan
	p.Parallel = c.Overrides.Parallel
	if x.flags.Parallel > 0 {
		p.Parallel = x.flags.Parallel
	}
	left, err := x.loadRuns(ctx, c, p.Parallel)
	if err != nil {
		c.Unlock()
		return exit.WrapResumeError(err)
	}
	return x.finish(ctx, left, x.thenOldState(x.remainingSuite(&p, left), &p))
}

// resumeRealImageTest plans the stored drill again, because the stored plan lacks the values that the pods need. It
// refuses if the manifests have changed.
func (x *Executor) resumeRealImageTest(ctx context.Context, c *campaign.Campaign) error {
	p, left, err := x.loadProgress(ctx, c, func(c *campaign.Campaign) (*plan.Plan, error) {
		d, err := drills.Load(c.Plan.Drill+".yaml", []byte(c.Test.Drill))
		if err != nil {
			return nil, err
		}
		o := c.OverridesForResume()
		o.RealTime, o.Parallel = c.Overrides.RealTime, cmp.Or(x.flags.Parallel, o.Parallel)
		return plan.NewSkippingInvalid(d, o, rolloutvalidation.Validator, func(drills.Scenario, error) {}) // a missing cell is a difference
	})
	if err != nil {
		c.Unlock()
		return exit.WrapResumeError(err)
	}
	return x.finish(ctx, left, x.thenOldState(x.remainingSuite(p, left), p))
}

// reportTest stores and prints the scorecard. all holds the results of every run of the campaign.
func (x *Executor) reportTest(all []scheduler.Result, resumeHint string, codes []int) error {
	for _, r := range all {
		if r.Outcome != nil && r.Outcome.CleanupErr != nil {
			progress.PrintError(x.Stderr, r.Outcome.CleanupErr.Error())
		}
	}
	t := &TestResult{manifest: &x.campaign.Manifest, results: all, codes: codes}
	return x.hooks.PrintTest(t, x.storeScorecard(t), resumeHint)
}

// storeScorecard returns the path of the stored page. If storing fails, it prints the error and returns
// "", because the answers still stand.
func (x *Executor) storeScorecard(t *TestResult) string {
	page, err := t.store(x.flags.ResultsDir)
	if err != nil {
		progress.PrintError(x.Stderr, fmt.Sprintf("cannot store the scorecard: %v", err))
	}
	return page
}
