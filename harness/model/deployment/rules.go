package deployment

import (
	"fmt"

	"reckon.dev/reckon/harness/model/k8sversion"
)

// A Group is a range of releases whose Deployment controller behaves the same.
type Group string

// The groups, oldest first. Releases inside one were compared with diff.
const (
	Group129 Group = "1.29-1.33"
	Group134 Group = "1.34"
	Group135 Group = "1.35-1.36"
	Group137 Group = "1.37"
)

// Groups returns all groups, oldest first.
func Groups() []Group { return []Group{Group129, Group134, Group135, Group137} }

// begins are the first releases of the groups after the oldest.
var begins = []string{"v1.34.0", "v1.35.0", "v1.37.0"}

// Rules is plain data: one field for each behaviour that differs between versions. None of
// them changes a size: the sizes are written by the same arithmetic in all groups, so
// Reconcile takes no rules.
type Rules struct {
	// Group names the releases that these rules describe.
	Group Group

	// ComesBackInTime looks at a pod again minReadySeconds after it became ready; before, a
	// second later. pkg/controller/replicaset/replica_set.go:507 (v1.34.2), :482 (v1.33.4)
	ComesBackInTime bool

	// WakesForEveryPod syncs a Recreate Deployment at every pod that goes; before, only at
	// the last one of all its ReplicaSets, counted with a live list.
	// deployment_controller.go:336 (v1.37.2), :356 (v1.34.2)
	WakesForEveryPod bool

	// ReportsTerminating fills status.terminatingReplicas of ReplicaSets and Deployments:
	// a terminating pod that goes is then one more version of its ReplicaSet. The field
	// takes part in no decision. sync.go:513 (v1.37.2);
	// pkg/features/kube_features.go:1554 (v1.37.2), on by default since 1.35
	ReportsTerminating bool
}

// RulesForGroup returns the rules of a group; an unknown one gets the newest rules.
func RulesForGroup(group Group) Rules {
	switch group {
	case Group129:
		return Rules{Group: Group129}
	case Group134:
		return Rules{Group: Group134, ComesBackInTime: true}
	case Group135:
		return Rules{Group: Group135, ComesBackInTime: true, ReportsTerminating: true}
	}
	return Rules{Group: Group137, ComesBackInTime: true, ReportsTerminating: true, WakesForEveryPod: true}
}

// RulesFor returns the rules of a release such as "v1.37.2". A release that nobody read
// gets the nearest group with known false, and so does anything that is not a release
// (a directory build), which gets the newest.
func RulesFor(version string) (rules Rules, known bool) {
	group, known := k8sversion.Find(version, begins...)
	return RulesForGroup(Groups()[group]), known
}

// ParseGroup returns the group of that name.
func ParseGroup(s string) (Group, error) {
	for _, g := range Groups() {
		if string(g) == s {
			return g, nil
		}
	}
	return "", fmt.Errorf("unknown version group %q (known: %v)", s, Groups())
}
