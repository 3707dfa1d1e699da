package runner

import (
	"context"
	"slices"
	"sync"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// passesAnalysesUnseen reports whether the user's Rollout has analyses that the scenario does not
// simulate. The simulation assumes that they pass at once, so the run passes them.
func (p *RolloutPlan) passesAnalysesUnseen() bool {
	return p.hasUserObjects() && p.UserRollout.Analyses != nil && !p.SimulatesAnalyses
}

// analysisPollInterval is how often WithAnalysesPassing looks for a running analysis.
const analysisPollInterval = 200 * time.Millisecond

// WithAnalysesPassing runs script, and meanwhile passes each analysis that blocks the update and that
// the scenario does not simulate.
func (s *Executor) WithAnalysesPassing(ctx context.Context, script func(context.Context) error) error {
	if !s.passesAnalysesUnseen() {
		return script(ctx)
	}
	hasOwnStep := slices.ContainsFunc(s.Spec.Steps, func(step rollouts.CanaryStep) bool { return step.Analysis })
	isHeld := func(at rollouts.AnalysisPosition) bool { return hasOwnStep && at == rollouts.PositionStep }
	ctx, stop := context.WithCancelCause(ctx)
	var passing sync.WaitGroup
	defer passing.Wait()
	defer stop(nil)
	passing.Go(func() {
		for s.Driver.Sleep(ctx, analysisPollInterval) == nil {
			running := false
			for _, resource := range []string{recording.ResourceAnalysisRuns, recording.ResourceExperiments} {
				s.ForEachObject(resource, func(v *series.ObjectView) { running = running || isAnalysisRunning(v) })
			}
			if running {
				if _, err := PassBlockingAnalysis(ctx, s.Driver, isHeld); err != nil {
					stop(err)
				}
			}
		}
	})
	return script(ctx)
}
