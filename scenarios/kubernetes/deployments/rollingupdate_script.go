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

// Script deploys v1, updates to v2, makes the optional second change, and waits for the rollout to
// finish.
func (s RollingUpdateScenario) Script(ctx context.Context, params any, st *driver.Stage) error {
	p := params.(*RollingUpdateParams)
	w := workload.Script{Deployment: p.Deployment, Stage: st, App: p.App(p.Deployment, p.Startup.Std())}
	limit := st.Patience(2*s.Expected(params) + workload.ControlLimit)
	last := p.last()
	acts := []workload.Act{
		func(ctx context.Context) error { return w.Deploy(ctx, workload.V1) },
		w.Serve(p.serving()),
		w.Step(workload.StepUpdate, func(ctx context.Context) error {
			if p.Meanwhile == MeanwhileNothing {
				p.ready(st, workload.V2)
			} else {
				st.Readiness.Hold(workload.V2, p.Held)
			}
			return w.Apply(ctx, workload.V2)
		}),
	}
	atRest := func(ctx context.Context) error { return w.Still(ctx, limit) }
	switch p.Meanwhile {
	case MeanwhileScale:
		acts = append(acts, w.Step(StepHold, atRest), w.Step(StepScale, func(ctx context.Context) error {
			if err := w.Scale(ctx, p.ScaleTo); err != nil {
				return err
			}
			return w.Still(ctx, limit)
		}))
	case MeanwhileRollover:
		acts = append(acts, w.Step(StepHold, atRest), w.Step(StepRollover, func(ctx context.Context) error {
			return w.Apply(ctx, workload.V3)
		}))
	}
	acts = append(acts,
		w.Step(workload.StepSettle, func(ctx context.Context) error {
			p.ready(st, last)
			return w.Settle(ctx, last, limit)
		}),
		func(ctx context.Context) error { return w.Finish(ctx, p.Quiet.Std()) },
		w.EndRequests(p.serving()),
	)
	return workload.InOrder(ctx, acts...)
}

// serving returns the request parameters, with requests disabled if there are no pods.
func (p *RollingUpdateParams) serving() workload.Serving {
	out := p.Serving
	if p.Replicas == 0 {
		out.Rate = 0
	}
	return out
}

// finalVersion returns the Deployment's version at the end of the run.
func (p *RollingUpdateParams) last() string {
	if p.Meanwhile == MeanwhileRollover {
		return workload.V3
	}
	return workload.V2
}

func (p *RollingUpdateParams) ready(st *driver.Stage, version string) {
	if p.Readiness == ReadinessOneByOne {
		st.Readiness.Ramp(version, max(p.Startup.Std(), time.Millisecond))
		return
	}
	st.Startup(version, p.Startup.Std())
}
