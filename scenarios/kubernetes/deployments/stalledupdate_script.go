package deployments

import (
	"context"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Step names of the stalled-update scenario.
const (
	StepStall            = "stall"
	stepWaitForDeadline  = "wait for the deadline"
	StepVerifyNoRollback = "no rollback"
	StepUndo             = "undo"
)

// runScript deploys v1, updates to a v2 that stalls, waits past the progress deadline, and undoes
// the update.
func (p *StalledUpdateParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := p.NewScript(st, workload.ScriptTimeout(p.expectedDuration()))
	w.AddDeployStep()
	w.AddStep(workload.StepUpdate, w.KeepReady(workload.V2, p.ReadyPodsBeforeStall), w.UpdateToVersion(workload.V2))
	w.AddStep(StepStall, w.WaitIdle)
	w.AddStep(stepWaitForDeadline,
		w.WaitUntil("the condition Progressing=False", recording.ResourceDeployments, func(v *series.ObjectView) bool {
			return v.HasCondition("Progressing", "False")
		}))
	w.AddStep(StepVerifyNoRollback, w.WaitWhileAlive(p.WatchAfterDeadline.AsTimeDuration()))
	w.AddStep(StepUndo, func(ctx context.Context) error {
		_, err := w.Undo(ctx, 0)
		return err
	})
	w.AddStep(workload.StepSettle, w.WaitUntilSettled(workload.V1))
	w.AddFinalSteps(p.QuietPeriod.AsTimeDuration())
	return w.Run(ctx)
}
