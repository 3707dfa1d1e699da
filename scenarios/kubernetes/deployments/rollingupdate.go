package deployments

import (
	"cmp"
	"maps"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/requests"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Values of RollingUpdateParams.ChangeDuringUpdate, which selects a second change during the
// update.
const (
	duringUpdateNothing  = "nothing"
	duringUpdateScale    = "scale"
	duringUpdateRollover = "rollover"
)

// Values of the "readiness" parameter, which selects how new pods become ready.
const (
	readinessStartup  = "start-up"
	readinessOneByOne = "one-by-one"
)

// RollingUpdateParams holds the parameters of the rolling-update scenario.
type RollingUpdateParams struct {
	workload.DeploymentParams
	ReadinessMode      string            `json:"readiness" enum:"start-up,one-by-one" doc:"start-up: each pod becomes ready after the startup time; one-by-one: one pod per startup time"`
	PodStartupTime     scenario.Duration `json:"startup" doc:"how long a new pod runs before it becomes ready"`
	ChangeDuringUpdate string            `json:"meanwhile" enum:"nothing,scale,rollover" doc:"second change during the update: nothing, scale (to scaleTo), or rollover (to a third version)"`
	HoldAtReadyPods    int               `json:"held" min:"0" max:"2000" doc:"number of ready new pods at which the update is held for the second change"`
	ScaleTo            int               `json:"scaleTo" min:"0" max:"2000" doc:"new replica count, if meanwhile is scale"`
	QuietPeriod        scenario.Duration `json:"quiet" min:"1s" doc:"how long to watch for unexpected changes at the end of the run"`
	workload.ServingParams
}

// RollingUpdateScenario changes a Deployment's pod template and checks that the rollout stays
// within maxSurge and maxUnavailable. It can also scale the Deployment or apply a third template
// during the update.
var RollingUpdateScenario = scenario.Definition[*RollingUpdateParams]{
	Name:    "rolling-update",
	Summary: "update a Deployment's pod template: does the rollout respect maxSurge and maxUnavailable?",

	Guards:               rollingUpdateGuardDescriptions(),
	Defaults:             defaultRollingUpdateParams,
	RequiredCapabilities: (*RollingUpdateParams).needs,
	Check:                (*RollingUpdateParams).validate,
	Predict:              (*RollingUpdateParams).predict,
	Script:               (*RollingUpdateParams).runScript,
	ExpectedDuration:     (*RollingUpdateParams).expectedDuration,
	ShortenTimes:         workload.Shortener(defaultRollingUpdateParams),
	MaxPods:              (*RollingUpdateParams).maxPods,
	IsHeavy:              func(p *RollingUpdateParams) bool { return scenario.IsLargeWorkload(p.maxReplicas()) },
}

// needs returns the required cluster capabilities. Pausing the update partway, or making pods ready
// one by one, requires simulated pods whose readiness the script controls.
func (p *RollingUpdateParams) needs() cluster.Capabilities {
	if p.ChangeDuringUpdate != duringUpdateNothing || p.ReadinessMode != readinessStartup {
		return cluster.Capabilities{cluster.CapabilityScriptedReadiness}
	}
	return cluster.Capabilities{cluster.CapabilityStartupTime}
}

func rollingUpdateGuardDescriptions() map[string]string {
	names := workload.PodBoundGuardDescriptions()
	maps.Copy(names, requests.GuardDescriptions())
	return names
}

func defaultRollingUpdateParams() *RollingUpdateParams {
	return &RollingUpdateParams{
		DeploymentParams: workload.DefaultDeployment(4),
		ReadinessMode:    readinessStartup, PodStartupTime: scenario.Duration(500 * time.Millisecond),
		ChangeDuringUpdate: duringUpdateNothing, HoldAtReadyPods: 1, ScaleTo: 8, QuietPeriod: workload.DefaultQuietPeriod,
		ServingParams: workload.DefaultServing(),
	}
}

func (p *RollingUpdateParams) validate(map[string]string) error {
	if err := cmp.Or(p.DeploymentParams.Check(), p.ServingParams.Check(p.DeploymentParams)); err != nil {
		return err
	}
	if p.ChangeDuringUpdate != duringUpdateNothing && p.Strategy == workload.Recreate {
		return scenario.NewFieldError("meanwhile",
			"a second change (%q) during the update needs strategy=RollingUpdate, because a Recreate update cannot be held partway",
			p.ChangeDuringUpdate)
	}
	return nil
}

// maxPods returns replicas + maxSurge, but at most twice the replicas, since only new pods surge.
func (p *RollingUpdateParams) maxPods() int {
	_, upper := p.PodBounds()
	return min(upper, 2*p.Replicas)
}

func (p *RollingUpdateParams) expectedDuration() time.Duration {
	each := p.PodStartupTime.AsTimeDuration() + time.Duration(p.MinReadySeconds)*time.Second + p.TerminationDelay.AsTimeDuration()
	rounds := p.Replicas
	if lower, upper := p.PodBounds(); p.ReadinessMode == readinessStartup && upper > lower {
		rounds = (p.Replicas + upper - lower - 1) / (upper - lower)
	}
	if p.ChangeDuringUpdate != duringUpdateNothing {
		rounds *= 2
	}
	return 6*time.Second + workload.EstimatePodCreationTime(2*p.Replicas) + time.Duration(rounds)*(each+200*time.Millisecond) +
		p.QuietPeriod.AsTimeDuration()
}

// AdaptObjects implements workload.ObjectAdapter.
func (p *RollingUpdateParams) AdaptObjects(set *userobjects.Set) {
	if p.ChangeDuringUpdate == duringUpdateScale {
		set.AllowReplicas(p.ScaleTo, p.ScaleTo)
	}
}
