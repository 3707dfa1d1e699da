package campaignrun

import (
	"fmt"
	"sync"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// followedRuns holds the first run of each cell, for the runs that start their moves from its states.
type followedRuns struct {
	mu     sync.Mutex
	byCell map[string]followedRun
}

type followedRun struct {
	dir engine.RunDir
	// isFinal is set unless a resume would replace the run.
	isFinal bool
}

// add notes a run, which may be nil.
func (f *followedRuns) add(c plan.Cell, repetition int, run *engine.RunResult) {
	if run == nil || repetition != 1 {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.byCell[c.Name] = followedRun{run.Dir, campaign.IsFinalOutcome(run.Run.Verdict.Outcome)}
}

// withCheckpoints returns a cell with the states that it starts from. The error is exit.ErrRunMissing if the run that
// it follows has not ended well.
func (f *followedRuns) withCheckpoints(c plan.Cell) (plan.Cell, error) {
	if c.Follows.Cell == "" {
		return c, nil
	}
	f.mu.Lock()
	followed, exists := f.byCell[c.Follows.Cell]
	f.mu.Unlock()
	if !exists || !followed.isFinal && len(c.Follows.Steps) == 0 {
		return c, exit.ErrRunMissing
	}
	all, err := followed.dir.ReadCheckpoints()
	if err != nil {
		return c, fmt.Errorf("cannot use the recording in %s: %w", followed.dir, err)
	}
	c.Checkpoints = c.Follows.Select(all)
	if len(c.Checkpoints) == 0 {
		return c, exit.ErrRunMissing
	}
	return c, nil
}

// takeReady splits runs into those that can start, with their checkpoints, and those that wait for one of them. It
// drops the runs that can never start.
func (f *followedRuns) takeReady(left []campaign.PendingRun) (ready, waiting []campaign.PendingRun) {
	pending := lists.IndexBy(left, func(r campaign.PendingRun) string { return r.Cell.Name })
	for _, r := range left {
		if len(pending[r.Cell.Follows.Cell]) > 0 {
			waiting = append(waiting, r)
			continue
		}
		var err error
		if r.Cell, err = f.withCheckpoints(r.Cell); err == nil {
			ready = append(ready, r)
		}
	}
	return ready, waiting
}
