package deployments

import (
	"context"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Step names of the stalled-update scenario.
const (
	StepStall      = "stall"
	StepDeadline   = "wait for the deadline"
	StepNoRollback = "no rollback"
	StepUndo       = "undo"
)

// runScript deploys v1, updates to a v2 that stalls, waits past the progress deadline, and undoes
// the update.
func (p *StalledUpdateParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := workload.DeploymentScript{Deployment: p.DeploymentParams, Driver: st}
	limit := 2*p.expectedDuration() + workload.ControllerTimeout
	return workload.RunInOrder(ctx,
		func(ctx context.Context) error { return w.Deploy(ctx, workload.V1) },
		w.Step(workload.StepUpdate, func(ctx context.Context) error {
			st.Readiness.KeepReady(workload.V2, p.Ready)
			return w.Apply(ctx, workload.V2)
		}),
		w.Step(StepStall, func(ctx context.Context) error { return w.WaitIdle(ctx, limit) }),
		w.Step(StepDeadline, func(ctx context.Context) error {
			return st.WaitFor(ctx, "Progressing False", workload.Deployments, limit, func(v *series.View) bool {
				return v.HasCondition("Progressing", "False")
			})
		}),
		w.Step(StepNoRollback, func(ctx context.Context) error { return st.WaitQuietPeriod(ctx, p.NoRollback.Std()) }),
		w.Step(StepUndo, func(ctx context.Context) error {
			_, err := w.Undo(ctx, 0)
			return err
		}),
		w.Step(workload.StepSettle, func(ctx context.Context) error { return w.WaitSettled(ctx, workload.V1, limit) }),
		func(ctx context.Context) error { return w.Finish(ctx, p.Quiet.Std()) },
	)
}
