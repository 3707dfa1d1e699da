package disruption

import "reckon.dev/reckon/harness/model/k8sversion"

// ReleaseRules has one field for each behaviour of the Eviction API that differs between Kubernetes
// releases. The reviewed releases differ only in their messages.
type ReleaseRules struct {
	// group is the index of the range of Kubernetes releases, which selects the upstream line
	// numbers.
	group int
	// ExplainsRefusalReason is true if the API server explains why it rejects an eviction although enough
	// pods are healthy. Older releases report "needs 2 healthy pods and has 3 currently".
	// eviction.go:450; :437 (v1.34.2)
	ExplainsRefusalReason bool
	// AddsCauseToForbidden is true if the API server includes a cause in its two kinds of 403 response
	// to an eviction. eviction.go:432; :430 (v1.36.0)
	AddsCauseToForbidden bool
}

// groups names the release ranges, oldest first. groupStarts holds the first release of every group
// but the oldest, and tags the releases that the line numbers refer to.
var (
	groups      = []string{"1.29-1.33", "1.34", "1.35-1.36", "1.37"}
	groupStarts = []string{"v1.34.0", "v1.35.0", "v1.37.0"}
	tags        = []string{"v1.33.4", "v1.34.2", "v1.36.0", "v1.37.2"}
)

// RulesFor returns the rules of a release such as "v1.37.2". For an unreviewed release or a
// non-release, it returns the nearest rules and known is false.
func RulesFor(version string) (rules ReleaseRules, known bool) {
	group, known := k8sversion.FindReleaseGroup(version, groupStarts...)
	return ReleaseRules{group: group, ExplainsRefusalReason: group >= 2, AddsCauseToForbidden: group >= 3}, known
}

// ReleaseRange returns the range of releases that the rules describe.
func (r ReleaseRules) ReleaseRange() string { return groups[r.group] }
