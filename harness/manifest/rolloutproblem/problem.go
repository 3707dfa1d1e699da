// Package rolloutproblem describes why Argo Rollouts does not reconcile a Rollout. Package
// rolloutvalidation finds these problems.
package rolloutproblem

import (
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// A Validator holds the functions of package rolloutvalidation that scenarios need. It is passed to them,
// because that package adds some 700 others to every test binary that imports it. The zero value
// panics when it is used, so it suits only code that reads no Rollout.
type Validator struct {
	Spec                                 func(*manifest.Set, manifest.Object) Result
	Analyses, References, TrafficObjects func(*manifest.Set, manifest.Object) []Problem
	WeightedRoutes                       func(*manifest.Set, manifest.Object) (unusable, missing []Problem)
}

// Result lists the problems of one Rollout in all releases.
type Result struct {
	// Rejections are the reasons why the API server or the controller rejects the spec itself.
	Rejections []Problem
	// Panics are the settings on which the controller panics.
	Panics []Problem
}

// MaxExpandedSize limits the text that substituting arguments into templates may produce, in bytes.
const MaxExpandedSize = 16 << 20

// ErrOversized is the error for an analysis that may exceed MaxExpandedSize.
var ErrOversized = fmt.Errorf("with its arguments, the analysis may be larger than the limit of %d MiB", MaxExpandedSize>>20)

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

// DescribePanic describes one of Result.Panics, with the releases that it affects.
func (p Problem) DescribePanic() string {
	if p.FixedIn == "" {
		return "the controller panics on this Rollout: " + p.Message
	}
	return fmt.Sprintf("the controller panics on this Rollout in releases before %s: %s", p.FixedIn, p.Message)
}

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
