// Package workload provides what the Deployment and StatefulSet scenarios share: parameters, API
// objects, script actions, the time series read from recordings, and claims about rolling updates.
package workload

import (
	"time"

	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/scenario"
)

// Deployment strategy types.
const (
	RollingUpdate = "RollingUpdate"
	Recreate      = "Recreate"
)

// DeploymentParams holds the scenario parameters that configure a Deployment.
type DeploymentParams struct {
	DeploymentSource
	Replicas                int                     `json:"replicas" min:"0" max:"2000" doc:"spec.replicas of the Deployment"`
	Strategy                string                  `json:"strategy" enum:"RollingUpdate,Recreate" doc:"update strategy of the Deployment (spec.strategy.type)"`
	MaxSurge                deployment.IntOrPercent `json:"maxSurge" doc:"pods allowed above replicas during an update: a number, or a percentage (rounded up)"`
	MaxUnavailable          deployment.IntOrPercent `json:"maxUnavailable" doc:"pods that may be unavailable during an update: a number, or a percentage (rounded down)"`
	MinReadySeconds         int                     `json:"minReadySeconds" min:"0" max:"600" doc:"seconds that a pod must be ready before it counts as available"`
	ProgressDeadlineSeconds int                     `json:"progressDeadlineSeconds" min:"1" max:"3600" doc:"seconds without progress after which the update is reported as failed"`
	RevisionHistoryLimit    int                     `json:"revisionHistoryLimit" min:"0" max:"100" doc:"number of old ReplicaSets to keep"`
	TerminationDelay        scenario.Duration       `json:"linger" doc:"how long a pod takes to terminate"`
}

// DefaultDeployment returns parameters with the Kubernetes API defaults.
func DefaultDeployment(replicas int) DeploymentParams {
	return DeploymentParams{
		Replicas: replicas, Strategy: RollingUpdate,
		MaxSurge: deployment.Percent(25), MaxUnavailable: deployment.Percent(25),
		ProgressDeadlineSeconds: 600, RevisionHistoryLimit: 10,
	}
}

// Check rejects parameters that the API server would reject
// (pkg/apis/apps/validation/validation.go, ValidateDeploymentSpec, v1.37.2).
func (p DeploymentParams) Check() error {
	if p.ProgressDeadlineSeconds <= p.MinReadySeconds {
		return scenario.NewFieldError("progressDeadlineSeconds",
			"the progress deadline (%d s) must be greater than minReadySeconds (%d)",
			p.ProgressDeadlineSeconds, p.MinReadySeconds)
	}
	if p.Strategy == Recreate {
		return nil
	}
	if err := deployment.ValidateSurgeAndUnavailable(p.MaxSurge, p.MaxUnavailable); err != nil {
		return scenario.NewFieldError("maxUnavailable", "%v", err)
	}
	return nil
}

// ModelSpec converts the parameters to the spec that the Deployment model uses.
func (p DeploymentParams) ModelSpec() deployment.Spec {
	return deployment.Spec{Replicas: p.Replicas, Surge: p.MaxSurge, Unavailable: p.MaxUnavailable,
		UsesRecreateStrategy: p.Strategy == Recreate}
}

// PodBounds returns the minimum number of available pods (replicas - maxUnavailable) and the
// maximum number of desired pods (replicas + maxSurge) during an update.
func (p DeploymentParams) PodBounds() (lower, upper int) {
	if p.Strategy == Recreate {
		return 0, p.Replicas
	}
	surge, unavailable := deployment.ResolveSurgeAndUnavailable(p.Replicas, p.MaxSurge, p.MaxUnavailable)
	return max(0, p.Replicas-unavailable), p.Replicas + surge
}

// MaxReplicas is the largest Deployment size that the parameters allow.
const MaxReplicas = 2000

// EstimatePodCreationTime returns roughly how long it takes to create or delete n pods.
func EstimatePodCreationTime(n int) time.Duration { return time.Duration(n) * 15 * time.Millisecond }

// DefaultQuietPeriod is how long a workload must stay unchanged at the end of a run, unless the
// drill overrides it.
const DefaultQuietPeriod = scenario.Duration(5 * time.Second)
