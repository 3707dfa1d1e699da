package deployment

import (
	"cmp"
	"fmt"
	"slices"
)

// Spec holds the fields of a Deployment's spec that determine the ReplicaSet sizes.
type Spec struct {
	Replicas    int
	Surge       IntOrPercent // maxSurge
	Unavailable IntOrPercent // maxUnavailable
	Recreate    bool         // Recreate strategy; Surge and Unavailable are ignored
	Paused      bool
	// Template names the desired version. The ReplicaSet with that name is the new one.
	Template string
}

// Validate returns an error if the API server would reject the spec.
func (s Spec) Validate() error {
	if s.Replicas < 0 {
		return fmt.Errorf("replicas %d must not be negative", s.Replicas)
	}
	if s.Recreate {
		return nil
	}
	return Validate(s.Surge, s.Unavailable)
}

// MaxSurge returns how many pods may be requested above Replicas. util/deployment_util.go:467
// (v1.37.2), :468 (v1.34.2)
func (s Spec) MaxSurge() int {
	if s.Recreate {
		return 0
	}
	return s.Surge.up(s.Replicas)
}

// MaxUnavailable returns how many pods may be unavailable, at most Replicas.
// util/deployment_util.go:446 (v1.37.2), :447 (v1.34.2)
func (s Spec) MaxUnavailable() int {
	if s.Recreate || s.Replicas == 0 {
		return 0
	}
	_, u := Fenceposts(s.Replicas, s.Surge, s.Unavailable)
	return min(u, s.Replicas)
}

// MaxTotal returns the upper limit on the sum of spec.replicas of all ReplicaSets.
func (s Spec) MaxTotal() int { return s.Replicas + s.MaxSurge() }

// MinAvailable returns the number of available pods that a scale-down must preserve. It is 0 for
// Recreate.
func (s Spec) MinAvailable() int {
	if s.Recreate {
		return 0
	}
	return s.Replicas - s.MaxUnavailable()
}

// NoAnnotation marks a missing ReplicaSet annotation.
const NoAnnotation = -1

// ReplicaSet holds the ReplicaSet fields that the Deployment controller reads.
type ReplicaSet struct {
	Name    string
	Created int64 // in seconds, or any increasing number; ties are ordered by name
	// Replicas is spec.replicas.
	Replicas int
	// Pods is status.replicas: pods that are not terminating.
	Pods int
	// Available is status.availableReplicas.
	Available int
	// Running counts existing pods, including terminating ones but not failed or succeeded ones.
	// Only the Recreate strategy reads this field and StatusReplicas.
	Running int
	// Desired and MaxReplicasAnnotation hold the annotations
	// deployment.kubernetes.io/desired-replicas and max-replicas, or NoAnnotation.
	Desired, Max int
}

// CompareAge orders by creation time and then name, as the controller does.
// pkg/controller/controller_utils.go:1232 (v1.37.2)
func (r ReplicaSet) CompareAge(other ReplicaSet) int {
	return cmp.Or(cmp.Compare(r.Created, other.Created), cmp.Compare(r.Name, other.Name))
}

// View is the snapshot of a Deployment and its ReplicaSets that one reconcile reads.
type View struct {
	Spec Spec
	// Sets are the ReplicaSets, oldest first.
	Sets []ReplicaSet
	// New is the index of the ReplicaSet with the desired template, or NoReplicaSetIndex.
	New int
	// StatusReplicas is the Deployment's status.replicas. Proportional scaling uses it if the
	// max-replicas annotation is missing or zero.
	StatusReplicas int
}

// NoSet is the index of a ReplicaSet that does not exist.
const NoSet = -1

// NewView sorts the ReplicaSets by age and finds the one named by spec.Template.
func NewView(spec Spec, sets ...ReplicaSet) View {
	v := View{Spec: spec, Sets: slices.Clone(sets)}
	slices.SortFunc(v.Sets, ReplicaSet.CompareAge)
	v.New = slices.IndexFunc(v.Sets, func(r ReplicaSet) bool { return r.Name == spec.Template })
	for _, r := range sets {
		v.StatusReplicas += r.Pods
	}
	return v
}

// Scale is one write to a ReplicaSet's spec.replicas. If the replica count stays the same, only the
// annotations change.
type Scale struct {
	// Set is an index of View.ReplicaSets, or NoReplicaSetIndex for the new ReplicaSet that is
	// created.
	Set      int
	From, To int
	Why      Rule
}
