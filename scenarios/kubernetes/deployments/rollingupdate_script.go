package deployments

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Step names of the rolling-update scenario.
const (
	stepHoldUpdate = "hold"
	stepScale      = "scale"
	stepRollover   = "update to v3"
)

// runScript deploys v1, updates to v2, makes the optional second change, and waits for the rollout
// to finish.
func (p *RollingUpdateParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := p.NewScript(st, workload.ScriptTimeout(p.expectedDuration()))
	w.App = p.AppConfig(p.DeploymentParams, p.PodStartupTime.AsTimeDuration())
	w.AddDeployStep()
	if p.ChangeDuringUpdate == duringUpdateRollover {
		// The controller scales old ReplicaSets down in the order of their creation times, which are whole
		// seconds, and then of their names. The pause makes v1 older than v2.
		w.AddActions(w.Pause(time.Second))
	}
	w.StartRequests(p.serving())
	readiness := w.KeepReady(workload.V2, p.HoldAtReadyPods)
	if p.ChangeDuringUpdate == duringUpdateNothing {
		readiness = p.readinessPolicy(w)
	}
	w.AddStep(workload.StepUpdate, readiness, w.UpdateToVersion(workload.V2))
	switch p.ChangeDuringUpdate {
	case duringUpdateScale:
		w.AddStep(stepHoldUpdate, w.WaitIdle)
		w.AddStep(stepScale, w.Scale(p.ScaleTo), w.WaitIdle)
	case duringUpdateRollover:
		w.AddStep(stepHoldUpdate, w.WaitIdle)
		w.AddStep(stepRollover, w.UpdateToVersion(workload.V3))
	}
	w.AddStep(workload.StepSettle, p.readinessPolicy(w), w.WaitUntilSettled(p.finalVersion()))
	w.AddFinalSteps(p.QuietPeriod.AsTimeDuration())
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
	if p.ReadinessMode == readinessOneByOne {
		return workload.ActionFromFunc(func() {
			w.Readiness.ReadyOnePerInterval(p.finalVersion(), max(p.PodStartupTime.AsTimeDuration(), time.Millisecond))
		})
	}
	return w.ReadyAfter(p.finalVersion(), p.PodStartupTime.AsTimeDuration())
}
