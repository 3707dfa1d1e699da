package deployments

import (
	"cmp"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// SingleReplicaRestartParams holds the parameters of the single-replica-restart scenario.
type SingleReplicaRestartParams struct {
	workload.DeploymentParams
	PodStartupTime scenario.Duration `json:"startup" doc:"how long the new pod runs before it is ready"`
	WithPDB        bool              `json:"budget" doc:"a PodDisruptionBudget with minAvailable 1 stands beside the Deployment"`
	FlapReadiness  bool              `json:"flap" doc:"the new pod loses its readiness once, before it has been ready for minReadySeconds"`
	QuietPeriod    scenario.Duration `json:"quiet" min:"1s" doc:"how long nothing may change after the end"`
	workload.ServingParams
}

// SingleReplicaRestartScenario runs `kubectl rollout restart` on a Deployment with one pod. Whether
// this causes an outage depends on how maxSurge and maxUnavailable are rounded.
var SingleReplicaRestartScenario = scenario.Definition[*SingleReplicaRestartParams]{
	Name:    "single-replica-restart",
	Summary: "restart a Deployment of one pod: is there an instant without an available pod, and for how long?",

	Guards:               singleReplicaRestartGuardDescriptions(),
	Defaults:             defaultSingleReplicaRestartParams,
	RequiredCapabilities: (*SingleReplicaRestartParams).needs,
	Check:                (*SingleReplicaRestartParams).validate,
	Predict:              (*SingleReplicaRestartParams).predict,
	Script:               (*SingleReplicaRestartParams).runScript,
	ExpectedDuration:     (*SingleReplicaRestartParams).expectedDuration,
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
	names := workload.RequestGuardDescriptions()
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
		return scenario.NewFieldError("replicas", "%d is not one replica: the scenario rolling-update takes any number", p.Replicas)
	}
	if p.FlapReadiness && p.MinReadySeconds < 3 {
		return scenario.NewFieldError("flap",
			"a flap needs minReadySeconds of at least 3, not %d: the pod is ready for %s before it loses its readiness, and timestamps have whole seconds",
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
