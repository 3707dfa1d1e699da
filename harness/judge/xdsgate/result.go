// Package xdsgate decides whether the differences between two recorded Istio configurations are
// safe. It classifies the changes that xdsdiff finds, adds new validation errors, rejected resources
// and push regressions, and explains the changes that Istio is known to have made. It does no I/O.
package xdsgate

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/xdsdiff"
)

// Class is the severity of a finding.
type Class string

// The classes.
const (
	// Breaking means that requests can fail, go elsewhere, or be secured differently.
	Breaking Class = "breaking"
	// Behavior covers timeouts, retries, load balancing, and every field that is not classified.
	Behavior Class = "behavior"
	// Cosmetic means that only names or metadata differ.
	Cosmetic Class = "cosmetic"
	// NotLoaded is a resource that istiod never saw. It makes the result inconclusive until it is
	// accepted.
	NotLoaded Class = "not-loaded"
)

// Classes returns the classes in the order in which findings are listed.
func Classes() []Class { return []Class{Breaking, Behavior, NotLoaded, Cosmetic} }

// Check is the test that produced a finding.
type Check string

// The checks.
const (
	CheckConfig      Check = "config"      // the configuration differs; Finding.Change is set
	CheckValidation  Check = "validation"  // the configuration is no longer valid
	CheckRejection   Check = "rejection"   // istiod now rejects or ignores a resource
	CheckEnvoyFilter Check = "envoyfilter" // an EnvoyFilter no longer applies
	CheckPush        Check = "push"        // an irrelevant change is pushed to more proxies
	CheckSize        Check = "size"        // a proxy's configuration grew
	CheckLoading     Check = "loading"     // a resource was not loaded
)

// Phase is the part of an upgrade in which a finding applies.
type Phase string

// The phases.
const (
	// Always means from the moment that the new istiod runs. It is also the phase of every finding
	// when only one proxy version was compared.
	Always Phase = ""
	// OldProxies means only while proxies of the old version are connected to the new istiod.
	OldProxies Phase = "old-proxies"
	// NewProxies means only once the proxies have been upgraded too.
	NewProxies Phase = "new-proxies"
)

// Result is the outcome of a comparison, with its evidence.
type Result struct {
	// Outcome is pass, fail or inconclusive. A failure takes precedence.
	Outcome judge.Outcome `json:"outcome"`
	// FailOn is the least severe class that fails the comparison.
	FailOn Class `json:"failOn"`
	// Proxies is the number of proxy classes that were compared.
	Proxies int `json:"proxies"`
	// Findings are sorted by class. They include the accepted ones.
	Findings []Finding `json:"findings"`
	// Missing describes the evidence that is missing. Each entry makes the result inconclusive.
	Missing []string `json:"missing,omitempty"`
	// UncomparedPatches describes the EnvoyFilter patches that left no trace on either side, so that the
	// comparison says nothing about them. They do not affect the outcome.
	UncomparedPatches []string `json:"uncomparedPatches,omitempty"`
	// Existing describes the problems that both sides have. They do not affect the outcome.
	Existing []string `json:"existing,omitempty"`
	// Notes include the acceptances that match nothing.
	Notes []string `json:"notes,omitempty"`
}

// Finding is one classified difference.
type Finding struct {
	// ID is a short name by which users accept the finding, such as "retries-3fa9c1". It stays the
	// same when further routes have the same change of behavior. The ID of a breaking change covers
	// only the affected resources, so that accepting one removal does not accept the next.
	ID    string `json:"id"`
	Class Class  `json:"class"`
	Check Check  `json:"check"`
	// Summary is one sentence without a final period.
	Summary string           `json:"summary"`
	Phase   Phase            `json:"phase,omitempty"`
	Proxies []string         `json:"proxies,omitempty"`
	Sources []xdsdiff.Source `json:"sources,omitempty"`
	// Cause names the user's own edit that the finding follows from, such as
	// "VirtualService shop/cart was deleted".
	Cause string `json:"cause,omitempty"`
	// Known explains a change that Istio is known to have made. It does not affect the class.
	Known *KnownChange `json:"known,omitempty"`
	// Accepted is the user's reason for accepting the finding.
	Accepted string `json:"accepted,omitempty"`
	// Details lists the single problems of a finding that has no Change.
	Details []string `json:"details,omitempty"`
	// Change holds the raw values before and after.
	Change *xdsdiff.Change `json:"change,omitempty"`
}

// KnownChange is a change in Istio that alters the configuration of proxies.
type KnownChange struct {
	ID    string `json:"id"`
	Title string `json:"title"`
	// Release is the first Istio release with the change.
	Release string `json:"release"`
	// Reference is the URL of the release note, issue or pull request.
	Reference string `json:"reference"`
	// Restore is the setting that restores the old behavior. It is empty if there is none.
	Restore string `json:"restore,omitempty"`
}

// Count returns the number of findings of a class that are not accepted.
func (r *Result) Count(class Class) (n int) {
	for _, f := range r.Findings {
		if f.Class == class && f.Accepted == "" {
			n++
		}
	}
	return n
}

// Fails reports whether the finding fails the comparison.
func (r *Result) Fails(f Finding) bool {
	return f.Accepted == "" && (f.Class == Breaking || f.Class == Behavior && r.FailOn == Behavior)
}

func (r *Result) outcome() judge.Outcome {
	switch {
	case slices.ContainsFunc(r.Findings, r.Fails):
		return judge.Fail
	case len(r.Missing) > 0 || r.Count(NotLoaded) > 0:
		return judge.OutcomeInconclusive
	}
	return judge.Pass
}
