package deployments

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/timescale"
)

// StalledUpdateParams holds the parameters of the stalled-update scenario.
type StalledUpdateParams struct {
	workload.DeploymentParams
	ReadyPodsBeforeStall int               `json:"ready" min:"0" max:"2000" doc:"number of new pods that become ready before the update stalls"`
	WatchAfterDeadline   scenario.Duration `json:"noRollback" min:"1s" doc:"how long to watch for an automatic rollback after the progress deadline"`
	QuietPeriod          scenario.Duration `json:"quiet" min:"1s" doc:"how long to watch for unexpected changes at the end of the run"`
}

// StalledUpdateScenario updates a Deployment to pods that never become ready. The update stops at
// predictable sizes, exceeds its progress deadline, is not rolled back automatically, and recovers
// after `kubectl rollout undo`.
var StalledUpdateScenario = scenario.Definition[*StalledUpdateParams]{
	Name:    "stalled-update",
	Summary: "update a Deployment to pods that never become ready: where does it stall, and does kubectl rollout undo recover it?",

	Guards:               workload.PodBoundGuardDescriptions(),
	Defaults:             defaultStalledUpdateParams,
	RequiredCapabilities: scenario.ConstantFunc[*StalledUpdateParams](cluster.Capabilities{cluster.CapabilityScriptedReadiness}),
	Check:                (*StalledUpdateParams).validate,
	Predict:              (*StalledUpdateParams).predict,
	Script:               (*StalledUpdateParams).runScript,
	ExpectedDuration:     (*StalledUpdateParams).expectedDuration,
	ShortenTimes:         workload.Shortener(defaultStalledUpdateParams, timescale.ProgressDeadline),
	IsHeavy:              func(p *StalledUpdateParams) bool { return scenario.IsLargeWorkload(p.Replicas) },
}

func defaultStalledUpdateParams() *StalledUpdateParams {
	d := workload.DefaultDeployment(10)
	d.ProgressDeadlineSeconds = 10
	return &StalledUpdateParams{DeploymentParams: d, WatchAfterDeadline: scenario.Duration(10 * time.Second),
		QuietPeriod: workload.DefaultQuietPeriod}
}

func (p *StalledUpdateParams) validate(map[string]string) error {
	if p.Replicas == 0 {
		return scenario.NewFieldError("replicas", "an update with 0 replicas cannot stall; expected at least 1")
	}
	if p.ReadyPodsBeforeStall >= p.Replicas {
		return scenario.NewFieldError("ready", "with %d of %d pods ready, the update does not stall; set ready below replicas",
			p.ReadyPodsBeforeStall, p.Replicas)
	}
	return p.DeploymentParams.Check()
}

func (p *StalledUpdateParams) expectedDuration() time.Duration {
	deadline := time.Duration(p.ProgressDeadlineSeconds) * time.Second
	return 10*time.Second + workload.EstimatePodCreationTime(2*p.Replicas) + deadline + p.WatchAfterDeadline.AsTimeDuration() +
		p.TerminationDelay.AsTimeDuration() + p.QuietPeriod.AsTimeDuration()
}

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
