package disruption

import "reckon.dev/reckon/harness/model/k8sversion"

// Rules is plain data: one field for each behaviour that differs between versions. What is
// answered, and when, is the same in all releases that were read; only texts differ.
type Rules struct {
	// group is the place in groups, which the lines of a basis depend on.
	group int
	// TellsReason says in the cause of a refusal why nothing is allowed while enough pods
	// are healthy. Before, it said "needs 2 healthy pods and has 3 currently".
	// eviction.go:450; :437 (v1.34.2)
	TellsReason bool
	// CauseOnForbidden adds a cause to the two 403 answers. eviction.go:432; :430 (v1.36.0)
	CauseOnForbidden bool
}

// groups are ranges of releases, oldest first, begins the first releases of those after the
// oldest, and tags the releases at which their lines were read.
var (
	groups = []string{"1.29-1.33", "1.34", "1.35-1.36", "1.37"}
	begins = []string{"v1.34.0", "v1.35.0", "v1.37.0"}
	tags   = []string{"v1.33.4", "v1.34.2", "v1.36.0", "v1.37.2"}
)

// RulesFor returns the rules of a release such as "v1.37.2"; what nobody read, or is not a
// release, gets the nearest with known false.
func RulesFor(version string) (rules Rules, known bool) {
	group, known := k8sversion.Find(version, begins...)
	return Rules{group: group, TellsReason: group >= 2, CauseOnForbidden: group >= 3}, known
}

// Group names the releases that the rules speak for.
func (r Rules) Group() string { return groups[r.group] }
