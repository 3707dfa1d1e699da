package deployments

import (
	"context"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Step names of the stalled-update scenario.
const (
	StepStall            = "stall"
	StepWaitForDeadline  = "wait for the deadline"
	StepVerifyNoRollback = "no rollback"
	StepUndo             = "undo"
)

// runScript deploys v1, updates to a v2 that stalls, waits past the progress deadline, and undoes
// the update.
func (p *StalledUpdateParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := p.NewScript(st, workload.TimeoutFor(p.expectedDuration()))
	w.Deploy()
	w.Step(workload.StepUpdate, w.KeepReady(workload.V2, p.ReadyPodsBeforeStall), w.Apply(workload.V2))
	w.Step(StepStall, w.WaitIdle)
	w.Step(StepWaitForDeadline, w.Until("Progressing False", workload.ResourceDeployments, func(v *series.ObjectView) bool {
		return v.HasCondition("Progressing", "False")
	}))
	w.Step(StepVerifyNoRollback, w.Quiet(p.WatchAfterDeadline.AsTimeDuration()))
	w.Step(StepUndo, func(ctx context.Context) error {
		_, err := w.Undo(ctx, 0)
		return err
	})
	w.Step(workload.StepSettle, w.Settled(workload.V1))
	w.Finish(p.QuietPeriod.AsTimeDuration())
	return w.Run(ctx)
}
