package statefulset

import (
	"cmp"

	"reckon.dev/reckon/harness/model/intorpercent"
)

// PodManagementPolicy is spec.podManagementPolicy.
type PodManagementPolicy string

const (
	// OrderedReady creates one pod at a time and waits until it is ready. It is the default.
	OrderedReady PodManagementPolicy = "OrderedReady"
	// Parallel creates and deletes pods concurrently. Updates also do not wait for lower ordinals
	// to be available.
	Parallel PodManagementPolicy = "Parallel"
)

// A Spec holds the fields of a StatefulSet's spec that determine which pods exist.
type Spec struct {
	Replicas int
	// Start is spec.ordinals.start, the first ordinal.
	Start  int                 `json:",omitempty"`
	Policy PodManagementPolicy `json:",omitempty"`
	// OnDelete is true if updateStrategy.type is OnDelete, so that the controller deletes no pods
	// for an update.
	OnDelete bool `json:",omitempty"`
	// Bare is true for "type: RollingUpdate" without a rollingUpdate block. The API server defaults
	// the block only if the type is missing too. Without it, status.currentReplicas acts as the
	// partition for recreated pods. pkg/apis/apps/v1/defaults.go:105, stateful_set_utils.go:537
	Bare bool `json:",omitempty"`
	// Partition is how many pods from the start stay at the current revision. It counts
	// pods, not ordinals. stateful_set_utils.go:538, stateful_set_control.go:882
	Partition int `json:",omitempty"`
	// MaxUnavailable defaults to 1 if it is 0. The API server rejects an explicit 0.
	MaxUnavailable intorpercent.IntOrPercent `json:",omitzero"`
}

func (s Spec) ordered() bool { return s.Policy != Parallel }

// end returns the highest ordinal that should have a pod. stateful_set_utils.go:108
func (s Spec) end() int { return s.Start + s.Replicas - 1 }

func (s Spec) inRange(ordinal int) bool { return ordinal >= s.Start && ordinal <= s.end() }

func (s Spec) partition() int {
	if s.Bare {
		return 0
	}
	return s.Partition
}

// MaxUnavailableOf returns how many pods an update may make unavailable. A percentage rounds down,
// to at least 1. Without the feature gate the result is 1. stateful_set_utils.go:700
func (r ReleaseRules) MaxUnavailableOf(s Spec) int {
	if !r.MaxUnavailableGateEnabled || s.Bare {
		return 1
	}
	return max(1, s.MaxUnavailable.Resolve(s.Replicas-r.budgetStart(s), false))
}

// budgetStart returns the index of the first pod that maxUnavailable applies to.
func (r ReleaseRules) budgetStart(s Spec) int {
	if r.MaxUnavailableFromPartition {
		return min(s.partition(), s.Replicas)
	}
	return 0
}

// A Set models a StatefulSet: its spec, its template revision, and the two status fields that the
// controller reads.
type Set struct {
	Spec Spec
	// Template is the revision of the pod template, which becomes status.updateRevision.
	// Re-applying an earlier template reuses its revision. stateful_set_control.go:291
	Template string
	// Current is status.currentRevision. It is empty before the first reconcile.
	Current string `json:",omitempty"`
	// CurrentReplicas is status.currentReplicas. It matters only if the update strategy has no
	// rollingUpdate block (Spec.Bare).
	CurrentReplicas int `json:",omitempty"`
}

// current returns the revision that pods below the partition run. stateful_set_control.go:327
func (s Set) current() string { return cmp.Or(s.Current, s.Template) }

// RevisionForNewPod returns the revision at which the controller creates a missing pod. Below the
// partition, that is the current revision, whatever the pod ran before. Otherwise it is the
// template's revision. An OnDelete StatefulSet has no partition. stateful_set_utils.go:535
func (s Set) RevisionForNewPod(ordinal int) string {
	index := ordinal - s.Spec.Start
	switch {
	case s.Spec.OnDelete:
		return s.Template
	case s.Spec.Bare && index < s.CurrentReplicas:
		return s.current()
	case index < s.Spec.partition():
		return s.current()
	}
	return s.Template
}

// A Pod holds the state of an existing pod as the controller sees it.
type Pod struct {
	Revision string
	// Ready means running and ready. Available means ready for minReadySeconds.
	Ready     bool
	Available bool
	// Terminating is true if the pod has a deletionTimestamp.
	Terminating bool
	// Failed is true if the pod's phase is Failed or Succeeded.
	Failed bool
}

// unavailable reports whether the pod counts against maxUnavailable. stateful_set_utils.go:496
func (p Pod) unavailable() bool { return !p.Available || p.Terminating }

// blocksProgress reports whether an update or scale-down waits for the pod.
func (r ReleaseRules) blocksProgress(p Pod) bool {
	if r.WaitsForAvailability {
		return p.unavailable()
	}
	return !p.Ready || p.Terminating
}

// String returns the revision with a state suffix: "v1" available, "v1+" ready but not yet
// available, "v1?" not ready, "v1-" terminating, "v1!" failed.
func (p Pod) String() string {
	switch {
	case p.Terminating:
		return p.Revision + "-"
	case p.Failed:
		return p.Revision + "!"
	case !p.Ready:
		return p.Revision + "?"
	case !p.Available:
		return p.Revision + "+"
	}
	return p.Revision
}

// View is the input of one reconcile: the StatefulSet and its pods by ordinal.
type View struct {
	Set  Set
	Pods map[int]Pod
}
