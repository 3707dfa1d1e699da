package deployments

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Step names of the rolling-update scenario.
const (
	StepHold     = "hold"
	StepScale    = "scale"
	StepRollover = "update to v3"
)

// runScript deploys v1, updates to v2, makes the optional second change, and waits for the rollout
// to finish.
func (p *RollingUpdateParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := workload.DeploymentScript{Deployment: p.DeploymentParams, Driver: st, App: p.App(p.DeploymentParams, p.Startup.Std())}
	limit := st.AdjustTimeout(2*p.expectedDuration() + workload.ControllerTimeout)
	last := p.finalVersion()
	actions := []workload.Action{
		func(ctx context.Context) error { return w.Deploy(ctx, workload.V1) },
		w.StartRequests(p.serving()),
		w.Step(workload.StepUpdate, func(ctx context.Context) error {
			if p.DuringUpdate == DuringUpdateNothing {
				p.applyReadinessPolicy(st, workload.V2)
			} else {
				st.Readiness.KeepReady(workload.V2, p.Held)
			}
			return w.Apply(ctx, workload.V2)
		}),
	}
	waitIdle := func(ctx context.Context) error { return w.WaitIdle(ctx, limit) }
	switch p.DuringUpdate {
	case DuringUpdateScale:
		actions = append(actions, w.Step(StepHold, waitIdle), w.Step(StepScale, func(ctx context.Context) error {
			if err := w.Scale(ctx, p.ScaleTo); err != nil {
				return err
			}
			return w.WaitIdle(ctx, limit)
		}))
	case DuringUpdateRollover:
		actions = append(actions, w.Step(StepHold, waitIdle), w.Step(StepRollover, func(ctx context.Context) error {
			return w.Apply(ctx, workload.V3)
		}))
	}
	actions = append(actions,
		w.Step(workload.StepSettle, func(ctx context.Context) error {
			p.applyReadinessPolicy(st, last)
			return w.WaitSettled(ctx, last, limit)
		}),
		func(ctx context.Context) error { return w.Finish(ctx, p.Quiet.Std()) },
		w.StopRequests(p.serving()),
	)
	return workload.RunInOrder(ctx, actions...)
}

// serving returns the request parameters, with requests disabled if there are no pods.
func (p *RollingUpdateParams) serving() workload.ServingParams {
	out := p.ServingParams
	if p.Replicas == 0 {
		out.Rate = 0
	}
	return out
}

// finalVersion returns the Deployment's version at the end of the run.
func (p *RollingUpdateParams) finalVersion() string {
	if p.DuringUpdate == DuringUpdateRollover {
		return workload.V3
	}
	return workload.V2
}

func (p *RollingUpdateParams) applyReadinessPolicy(st *driver.Driver, version string) {
	if p.Readiness == ReadinessOneByOne {
		st.Readiness.Ramp(version, max(p.Startup.Std(), time.Millisecond))
		return
	}
	st.SetStartupTime(version, p.Startup.Std())
}
