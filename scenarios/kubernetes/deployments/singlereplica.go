package deployments

import (
	"cmp"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/requests"
)

// SingleReplicaRestartParams holds the parameters of the single-replica-restart scenario.
type SingleReplicaRestartParams struct {
	workload.DeploymentParams
	PodStartupTime scenario.Duration `json:"startup" doc:"how long a new pod runs before it becomes ready"`
	WithPDB        bool              `json:"budget" doc:"add a PodDisruptionBudget with minAvailable 1"`
	FlapReadiness  bool              `json:"flap" doc:"make the new pod unready once, before minReadySeconds has passed"`
	QuietPeriod    scenario.Duration `json:"quiet" min:"1s" doc:"how long to watch for unexpected changes at the end of the run"`
	workload.ServingParams
}

// SingleReplicaRestartScenario runs `kubectl rollout restart` on a Deployment with one pod. Whether
// this causes an outage depends on how maxSurge and maxUnavailable are rounded.
var SingleReplicaRestartScenario = scenario.Definition[*SingleReplicaRestartParams]{
	Name:    "single-replica-restart",
	Summary: "restart a Deployment that has one pod: is there an outage, and how long does it last?",

	Guards:               singleReplicaRestartGuardDescriptions(),
	Defaults:             defaultSingleReplicaRestartParams,
	RequiredCapabilities: (*SingleReplicaRestartParams).needs,
	Check:                (*SingleReplicaRestartParams).validate,
	Predict:              (*SingleReplicaRestartParams).predict,
	Script:               (*SingleReplicaRestartParams).runScript,
	ExpectedDuration:     (*SingleReplicaRestartParams).expectedDuration,
	ShortenTimes:         workload.Shortener(defaultSingleReplicaRestartParams),
}

// needs returns the required cluster capabilities. A pod whose readiness flaps must be simulated,
// because the test application in real pods cannot do that.
func (p *SingleReplicaRestartParams) needs() cluster.Capabilities {
	if p.FlapReadiness {
		return cluster.Capabilities{cluster.CapabilityScriptedReadiness}
	}
	return cluster.Capabilities{cluster.CapabilityStartupTime}
}

func singleReplicaRestartGuardDescriptions() map[string]string {
	names := requests.GuardDescriptions()
	names[workload.OutageGuard] = workload.OutageDescription
	return names
}

func defaultSingleReplicaRestartParams() *SingleReplicaRestartParams {
	return &SingleReplicaRestartParams{DeploymentParams: workload.DefaultDeployment(1),
		PodStartupTime: scenario.Duration(2 * time.Second), QuietPeriod: workload.DefaultQuietPeriod,
		ServingParams: workload.DefaultServing()}
}

// flapTime is how long a flapping pod stays ready, and then how long it stays unready.
const flapTime = time.Second

func (p *SingleReplicaRestartParams) validate(map[string]string) error {
	if p.Replicas != 1 {
		return scenario.NewFieldError("replicas",
			"this scenario needs exactly 1 replica, got %d; use the rolling-update scenario for other sizes", p.Replicas)
	}
	if p.FlapReadiness && p.MinReadySeconds < 3 {
		return scenario.NewFieldError("flap",
			"making the new pod briefly unready (flap) needs minReadySeconds of at least 3, got %d; "+
				"otherwise the pod could become available in the %s before it flaps",
			p.MinReadySeconds, flapTime)
	}
	return cmp.Or(p.ServingParams.Check(p.DeploymentParams), p.DeploymentParams.Check())
}

func (p *SingleReplicaRestartParams) expectedDuration() time.Duration {
	total := 5*time.Second + p.PodStartupTime.AsTimeDuration() + 2*time.Duration(p.MinReadySeconds)*time.Second +
		p.TerminationDelay.AsTimeDuration() + p.QuietPeriod.AsTimeDuration()
	if p.FlapReadiness {
		total += 2 * flapTime
	}
	return total
}
