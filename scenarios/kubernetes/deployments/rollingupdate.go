package deployments

import (
	"cmp"
	"maps"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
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
	ReadinessMode      string            `json:"readiness" enum:"start-up,one-by-one" doc:"each new pod becomes ready so long after it runs, or one new pod each"`
	PodStartupTime     scenario.Duration `json:"startup" doc:"the time of readiness"`
	ChangeDuringUpdate string            `json:"meanwhile" enum:"nothing,scale,rollover" doc:"what happens while the update is held: nothing, another number of replicas, or a third template"`
	HoldAtReadyPods    int               `json:"held" min:"0" max:"2000" doc:"ready pods of the new version at which the update is held for that"`
	ScaleTo            int               `json:"scaleTo" min:"0" max:"2000" doc:"replicas after the scaling"`
	QuietPeriod        scenario.Duration `json:"quiet" min:"1s" doc:"how long nothing may change after the end"`
	workload.ServingParams
}

// RollingUpdateScenario changes a Deployment's pod template and checks that the rollout stays
// within maxSurge and maxUnavailable. It can also scale the Deployment or apply a third template
// during the update.
var RollingUpdateScenario = scenario.Definition[*RollingUpdateParams]{
	Name:    "rolling-update",
	Summary: "change a Deployment's template: how few pods are available, how many exist, in which order?",

	Guards:                rollingUpdateGuardDescriptions(),
	Defaults:              defaultRollingUpdateParams,
	RequiredCapabilities:  (*RollingUpdateParams).needs,
	Check:                 (*RollingUpdateParams).validate,
	Predict:               (*RollingUpdateParams).predict,
	Script:                (*RollingUpdateParams).runScript,
	ExpectedDuration:      (*RollingUpdateParams).expectedDuration,
	MaxPods:               (*RollingUpdateParams).maxPods,
	NeedsDedicatedCluster: (*RollingUpdateParams).isExclusive,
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
	maps.Copy(names, workload.RequestGuardDescriptions())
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
		return scenario.NewFieldError("meanwhile", "%q is not there for the strategy Recreate, which cannot be held half-way",
			p.ChangeDuringUpdate)
	}
	return nil
}

// isExclusive reports whether the Deployment is large enough to need a dedicated cluster.
func (p *RollingUpdateParams) isExclusive() bool {
	return workload.NeedsDedicatedCluster(p.maxReplicas())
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
