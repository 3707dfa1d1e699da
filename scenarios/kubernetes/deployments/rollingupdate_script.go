package deployments

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Step names of the rolling-update scenario.
const (
	StepHoldUpdate = "hold"
	StepScale      = "scale"
	StepRollover   = "update to v3"
)

// runScript deploys v1, updates to v2, makes the optional second change, and waits for the rollout
// to finish.
func (p *RollingUpdateParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := p.NewScript(st, workload.TimeoutFor(p.expectedDuration()))
	w.App = p.AppConfig(p.DeploymentParams, p.PodStartupTime.AsTimeDuration())
	w.Deploy()
	w.StartRequests(p.serving())
	readiness := w.KeepReady(workload.V2, p.HoldAtReadyPods)
	if p.ChangeDuringUpdate == DuringUpdateNothing {
		readiness = p.readinessPolicy(w)
	}
	w.Step(workload.StepUpdate, readiness, w.Apply(workload.V2))
	switch p.ChangeDuringUpdate {
	case DuringUpdateScale:
		w.Step(StepHoldUpdate, w.WaitIdle)
		w.Step(StepScale, w.Scale(p.ScaleTo), w.WaitIdle)
	case DuringUpdateRollover:
		w.Step(StepHoldUpdate, w.WaitIdle)
		w.Step(StepRollover, w.Apply(workload.V3))
	}
	w.Step(workload.StepSettle, p.readinessPolicy(w), w.Settled(p.finalVersion()))
	w.Finish(p.QuietPeriod.AsTimeDuration())
	w.StopRequests(p.serving())
	return w.Run(ctx)
}

// serving returns the request parameters, with requests disabled if there are no pods.
func (p *RollingUpdateParams) serving() workload.ServingParams {
	out := p.ServingParams
	if p.Replicas == 0 {
		out.RequestsPerSecond = 0
	}
	return out
}

// finalVersion returns the Deployment's version at the end of the run.
func (p *RollingUpdateParams) finalVersion() string { return p.versions()[len(p.versions())-1] }

// readinessPolicy lets the pods of the final version become ready.
func (p *RollingUpdateParams) readinessPolicy(w *workload.DeploymentScript) workload.Action {
	if p.ReadinessMode == ReadinessOneByOne {
		return workload.Do(func() {
			w.Readiness.ReadyOnePerInterval(p.finalVersion(), max(p.PodStartupTime.AsTimeDuration(), time.Millisecond))
		})
	}
	return w.ReadyAfter(p.finalVersion(), p.PodStartupTime.AsTimeDuration())
}
