package deployment

import "reckon.dev/reckon/harness/model/k8sversion"

// A ReleaseGroup is a range of releases whose Deployment controller behaves the same.
type ReleaseGroup string

// The groups of Kubernetes releases, oldest first. The controller source of the releases within a
// group was compared with diff.
const (
	Group129 ReleaseGroup = "1.29-1.33"
	Group134 ReleaseGroup = "1.34"
	Group135 ReleaseGroup = "1.35-1.36"
	Group137 ReleaseGroup = "1.37"
)

// Groups returns all groups of Kubernetes releases with the same Deployment controller behaviour,
// oldest first.
func Groups() []ReleaseGroup { return []ReleaseGroup{Group129, Group134, Group135, Group137} }

// groupStarts holds the first Kubernetes release of every release group but the oldest.
var groupStarts = []string{"v1.34.0", "v1.35.0", "v1.37.0"}

// ReleaseRules has one field for each Deployment controller behaviour that differs between Kubernetes
// releases. None of them affects ReplicaSet sizes, so Reconcile does not need them.
type ReleaseRules struct {
	// Group names the releases that these rules describe.
	Group ReleaseGroup

	// RequeuesAtMinReadySeconds is true if the ReplicaSet controller rechecks a pod exactly
	// minReadySeconds after it became ready. Older releases wait a second longer.
	// pkg/controller/replicaset/replica_set.go:507 (v1.34.2), :482 (v1.33.4)
	RequeuesAtMinReadySeconds bool

	// SyncsOnEveryPodDeletion syncs a Recreate Deployment whenever one of its pods is deleted.
	// Older releases sync only after the last pod, which they detect with a live list.
	// deployment_controller.go:336 (v1.37.2), :356 (v1.34.2)
	SyncsOnEveryPodDeletion bool

	// ReportsTerminatingReplicas sets status.terminatingReplicas on ReplicaSets and Deployments, so each
	// pod that finishes terminating causes another ReplicaSet version. No decision uses the field.
	// sync.go:513 (v1.37.2); pkg/features/kube_features.go:1554 (v1.37.2), on by default since 1.35
	ReportsTerminatingReplicas bool
}

// RulesForGroup returns the controller rules of a release group, or the newest rules if the group
// is unknown.
func RulesForGroup(group ReleaseGroup) ReleaseRules {
	switch group {
	case Group129:
		return ReleaseRules{Group: Group129}
	case Group134:
		return ReleaseRules{Group: Group134, RequeuesAtMinReadySeconds: true}
	case Group135:
		return ReleaseRules{Group: Group135, RequeuesAtMinReadySeconds: true, ReportsTerminatingReplicas: true}
	}
	return ReleaseRules{Group: Group137, RequeuesAtMinReadySeconds: true, ReportsTerminatingReplicas: true, SyncsOnEveryPodDeletion: true}
}

// RulesFor returns the rules of a release such as "v1.37.2". For a release whose source was not
// reviewed, it returns the nearest group and known is false. A non-release, such as a directory
// build, gets the newest group.
func RulesFor(version string) (rules ReleaseRules, known bool) {
	group, known := k8sversion.FindReleaseGroup(version, groupStarts...)
	return RulesForGroup(Groups()[group]), known
}
