// Package rolloutvalidation finds the Rollouts that Argo Rollouts does not reconcile: invalid specs,
// references to objects that are missing or do not fit, and specs that make the controller panic.
//
// It calls the controller's own validation package, and corrects the result for the releases that
// differ from the linked one (compared from v1.7.1 to v1.10.2). That package has many dependencies,
// so package manifest does not import this one.
package rolloutvalidation

import (
	"strconv"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// A Problem is one reason why a Rollout does not work.
type Problem struct {
	// Object holds Field. It is the Rollout, or the workload that its workloadRef names.
	Object manifest.Object `json:"-"`
	// Field is a path such as "spec.strategy.canary.steps[0].setCanaryScale". It may be unset in Object.
	Field   string `json:"field"`
	Message string `json:"message"`
	// Since is the first release with the problem, and FixedIn the first one without it. Each is empty
	// if there is none.
	Since   string `json:"since,omitempty"`
	FixedIn string `json:"fixedIn,omitempty"`
	// Uncertain is set if something outside the manifests may remove the problem, such as a pipeline
	// that sets the image, or an object that exists only in the cluster.
	Uncertain bool `json:"-"`
	// Replacement is the name that Field probably means, if it refers to a missing object.
	Replacement string `json:"-"`
	// IsNowhere is set for an Uncertain template that only a file outside the manifests can provide.
	IsNowhere bool `json:"-"`
	// Cause is set if a more precise location than Field is known.
	Cause *Cause `json:"-"`
}

// A Cause is the field to correct, which may be in another object than the Rollout.
type Cause struct {
	Object manifest.Object
	Field  string
	// Fix describes Changes. Both are empty unless the intended value is evident.
	Fix     string
	Changes []Change
}

// A Change sets a field, or deletes it if Value is nil.
type Change struct {
	Field string
	Value any
}

func (p Problem) String() string { return p.Field + ": " + p.Message }

// Affects reports whether a release has the problem. A release candidate counts as its release, and
// any other version as newer than all releases.
func (p Problem) Affects(version string) bool {
	release, _, _ := strings.Cut(semver.Canonical("v"+strings.TrimPrefix(version, "v")), "-")
	if release == "" {
		return p.FixedIn == ""
	}
	return semver.Compare(release, p.Since) >= 0 && (p.FixedIn == "" || semver.Compare(release, p.FixedIn) < 0)
}

// Affecting returns the problems that a release has.
func Affecting(version string, problems []Problem) []Problem {
	return lists.Filter(problems, func(p Problem) bool { return p.Affects(version) })
}

// Certain returns the problems that are not Uncertain.
func Certain(problems []Problem) []Problem {
	return lists.Filter(problems, func(p Problem) bool { return !p.Uncertain })
}

// Value returns the value of the problem's field, or nil if it is not set.
func (p Problem) Value() any {
	var value any = p.Object.Object
	for _, name := range yamlpos.SplitPath(p.Field) {
		switch parent := value.(type) {
		case map[string]any:
			value = parent[name]
		case []any:
			i, err := strconv.Atoi(strings.Trim(name, "[]"))
			if err != nil || i < 0 || i >= len(parent) {
				return nil
			}
			value = parent[i]
		default:
			return nil
		}
	}
	return value
}
