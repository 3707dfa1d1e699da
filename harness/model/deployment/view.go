package deployment

import (
	"cmp"
	"fmt"
	"slices"
)

// Spec holds the fields of a Deployment's spec that determine the ReplicaSet sizes.
type Spec struct {
	Replicas             int
	Surge                IntOrPercent // maxSurge
	Unavailable          IntOrPercent // maxUnavailable
	UsesRecreateStrategy bool         // Recreate strategy; Surge and Unavailable are ignored
	Paused               bool
	// TemplateVersion names the desired version. The ReplicaSet with that name is the new one.
	TemplateVersion string
}

// Validate returns an error if the API server would reject the spec.
func (s Spec) Validate() error {
	if s.Replicas < 0 {
		return fmt.Errorf("replicas %d must not be negative", s.Replicas)
	}
	if s.UsesRecreateStrategy {
		return nil
	}
	return ValidateSurgeAndUnavailable(s.Surge, s.Unavailable)
}

// MaxSurge returns how many pods may be requested above Replicas. util/deployment_util.go:467
// (v1.37.2), :468 (v1.34.2)
func (s Spec) MaxSurge() int {
	if s.UsesRecreateStrategy {
		return 0
	}
	return s.Surge.amount.Resolve(s.Replicas, true)
}

// MaxUnavailable returns how many pods may be unavailable, at most Replicas.
// util/deployment_util.go:446 (v1.37.2), :447 (v1.34.2)
func (s Spec) MaxUnavailable() int {
	if s.UsesRecreateStrategy || s.Replicas == 0 {
		return 0
	}
	_, u := ResolveSurgeAndUnavailable(s.Replicas, s.Surge, s.Unavailable)
	return min(u, s.Replicas)
}

// MaxTotalReplicas returns the upper limit on the sum of spec.replicas of all ReplicaSets.
func (s Spec) MaxTotalReplicas() int { return s.Replicas + s.MaxSurge() }

// MinAvailable returns the number of available pods that a scale-down must preserve. It is 0 for
// Recreate.
func (s Spec) MinAvailable() int {
	if s.UsesRecreateStrategy {
		return 0
	}
	return s.Replicas - s.MaxUnavailable()
}

// NoAnnotation marks a missing ReplicaSet annotation.
const NoAnnotation = -1

// ReplicaSet holds the ReplicaSet fields that the Deployment controller reads.
type ReplicaSet struct {
	Name         string
	CreationTime int64 // in seconds, or any increasing number; ties are ordered by name
	// Replicas is spec.replicas.
	Replicas int
	// StatusReplicas is status.replicas: pods that are not terminating.
	StatusReplicas int
	// Available is status.availableReplicas.
	Available int
	// ExistingPods counts existing pods, including terminating ones but not failed or succeeded ones.
	// Only the Recreate strategy reads this field and StatusReplicas.
	ExistingPods int
	// DesiredReplicasAnnotation and MaxReplicasAnnotation hold the annotations
	// deployment.kubernetes.io/desired-replicas and max-replicas, or NoAnnotation.
	DesiredReplicasAnnotation, MaxReplicasAnnotation int
}

// CompareAge orders by creation time and then name, as the controller does.
// pkg/controller/controller_utils.go:1232 (v1.37.2)
func (r ReplicaSet) CompareAge(other ReplicaSet) int {
	return cmp.Or(cmp.Compare(r.CreationTime, other.CreationTime), cmp.Compare(r.Name, other.Name))
}

// View is the snapshot of a Deployment and its ReplicaSets that one reconcile reads.
type View struct {
	Spec Spec
	// ReplicaSets are the ReplicaSets, oldest first.
	ReplicaSets []ReplicaSet
	// NewReplicaSetIndex is the index of the ReplicaSet with the desired template, or NoReplicaSetIndex.
	NewReplicaSetIndex int
	// StatusReplicas is the Deployment's status.replicas. Proportional scaling uses it if the
	// max-replicas annotation is missing or zero.
	StatusReplicas int
}

// NoReplicaSetIndex is the index of a ReplicaSet that does not exist.
const NoReplicaSetIndex = -1

// NewView sorts the ReplicaSets by age and finds the one named by spec.Template.
func NewView(spec Spec, sets ...ReplicaSet) View {
	v := View{Spec: spec, ReplicaSets: slices.Clone(sets)}
	slices.SortFunc(v.ReplicaSets, ReplicaSet.CompareAge)
	v.NewReplicaSetIndex = slices.IndexFunc(v.ReplicaSets, func(r ReplicaSet) bool { return r.Name == spec.TemplateVersion })
	for _, r := range sets {
		v.StatusReplicas += r.StatusReplicas
	}
	return v
}

// ScaleWrite is one write to a ReplicaSet's spec.replicas. If the replica count stays the same, only the
// annotations change.
type ScaleWrite struct {
	// ReplicaSetIndex is an index of View.ReplicaSets, or NoReplicaSetIndex for the new ReplicaSet that is
	// created.
	ReplicaSetIndex          int
	FromReplicas, ToReplicas int
	DecidingRule             Rule
}
