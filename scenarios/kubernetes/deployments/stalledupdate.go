package deployments

import (
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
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
