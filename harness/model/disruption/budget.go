package disruption

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/model/intorpercent"
)

// UnhealthyPodEvictionPolicy is spec.unhealthyPodEvictionPolicy, which applies to running pods that are not ready.
type UnhealthyPodEvictionPolicy string

const (
	// IfHealthyBudget allows evicting unready pods while enough others are healthy. It is the
	// default.
	IfHealthyBudget UnhealthyPodEvictionPolicy = "IfHealthyBudget"
	// AlwaysAllow always allows evicting unready pods.
	AlwaysAllow UnhealthyPodEvictionPolicy = "AlwaysAllow"
)

// A Budget is a PodDisruptionBudget. The API allows at most one of MinAvailable and MaxUnavailable.
// pkg/apis/policy/validation/validation.go:53
type Budget struct {
	Name           string
	MinAvailable   *intorpercent.IntOrPercent `json:",omitempty"`
	MaxUnavailable *intorpercent.IntOrPercent `json:",omitempty"`
	Policy         UnhealthyPodEvictionPolicy `json:",omitempty"`
}

// Phase is status.phase of a pod.
type Phase string

// Values of a pod's status.phase.
const (
	Pending   Phase = "Pending"
	Running   Phase = "Running"
	Succeeded Phase = "Succeeded"
	Failed    Phase = "Failed"
)

// Pod holds the pod fields that matter to a PDB and to an eviction.
type Pod struct {
	Name  string
	Phase Phase
	Ready bool
	// Deleting is true if the pod has a deletionTimestamp.
	Deleting bool
	// Controller is the key of the pod's controller in ReplicasByController, or empty. It names the
	// Deployment, or the ReplicaSet if something else, such as an Argo Rollout, owns it.
	// disruption.go:297, :322
	Controller string
}

// ReplicasByController maps the name of each pod controller to its spec.replicas.
type ReplicasByController map[string]int

// expected returns the PDB's expectedPods and desiredHealthy.
//
// An integer minAvailable counts the existing pods in any state. The other forms sum spec.replicas
// of the pods' controllers. So a pod without a controller counts as healthy but not as expected,
// and a Deployment's surge pods raise disruptionsAllowed. Percentages round up. disruption.go:815
func (b Budget) expected(pods []Pod, scales ReplicasByController) (expected, desired int, err error) {
	if b.MaxUnavailable == nil && b.MinAvailable == nil {
		return 0, 0, nil
	}
	if b.MaxUnavailable == nil && !b.MinAvailable.Percent {
		return len(pods), b.MinAvailable.Value, nil
	}
	seen := map[string]bool{}
	for _, pod := range pods {
		if pod.Controller == "" || seen[pod.Controller] {
			continue
		}
		scale, ok := scales[pod.Controller]
		if !ok {
			return 0, 0, fmt.Errorf("found no controllers for pod %q", pod.Name)
		}
		seen[pod.Controller] = true
		expected += scale
	}
	if b.MaxUnavailable != nil {
		return expected, max(0, expected-b.MaxUnavailable.Resolve(expected, true)), nil
	}
	return expected, b.MinAvailable.Resolve(expected, true), nil
}

// Status is the PDB status, which the controller writes and the API server uses to decide on
// evictions.
type Status struct {
	CurrentHealthy     int
	DesiredHealthy     int
	ExpectedPods       int
	DisruptionsAllowed int
	// Disrupted holds the eviction time of each pod whose deletion the controller has not yet seen.
	Disrupted map[string]time.Duration `json:",omitempty"`
	// Unobserved is true if the PDB was created or changed since the controller's last sync.
	Unobserved bool `json:",omitempty"`
	// SyncFailed is the controller's sync error. While it is set, no disruption is allowed.
	SyncFailed string `json:",omitempty"`
}

// DeletionTimeout is how long a granted eviction counts against the PDB if the pod is not deleted.
// disruption.go:70
const DeletionTimeout = 2 * time.Minute

// Sync computes the PDB's new status from its pods. disruption.go:732
func (b Budget) Sync(before Status, pods []Pod, scales ReplicasByController, now time.Duration) Status {
	expected, desired, err := b.expected(pods, scales)
	if err != nil { // upstream's failSafe keeps all other status fields. disruption.go:980
		before.DisruptionsAllowed, before.SyncFailed = 0, err.Error()
		return before
	}
	after := Status{DesiredHealthy: desired, ExpectedPods: expected, Disrupted: map[string]time.Duration{}}
	for _, pod := range pods {
		if pod.Deleting {
			continue
		}
		granted, disrupted := before.Disrupted[pod.Name]
		if disrupted && now <= granted+DeletionTimeout {
			after.Disrupted[pod.Name] = granted // disruption.go:941
		}
		// Exactly at the timeout, the pod counts as both disrupted and healthy. disruption.go:928
		if pod.Ready && !(disrupted && now < granted+DeletionTimeout) {
			after.CurrentHealthy++
		}
	}
	if expected > 0 { // disruption.go:1006
		after.DisruptionsAllowed = max(0, after.CurrentHealthy-desired)
	}
	return after
}
