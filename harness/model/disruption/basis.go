package disruption

import (
	"maps"
	"slices"

	"reckon.dev/reckon/harness/model/sourceref"
)

// Rule identifies one piece of API server or controller logic, independent of its line number in a
// release.
type Rule string

// The API server and controller rules that the model implements.
const (
	RuleNoBudget              Rule = "noBudget"
	RuleMultipleBudgets       Rule = "moreThanOneBudget"
	RuleAlwaysAllowPolicy     Rule = "alwaysAllow"
	RuleIfHealthyBudgetPolicy Rule = "ifHealthyBudget"
	RuleBudgetExhausted       Rule = "spent"
	RuleRefusalCause          Rule = "cause"
	RuleDecrementBudget       Rule = "charge"
	RuleDeleteEvictedPod      Rule = "delete"
	RuleExpectedPodCount      Rule = "expected"
	RuleCountHealthyPods      Rule = "healthy"
	RuleTrackDisruptedPods    Rule = "disrupted"
	RuleDisruptionsAllowed    Rule = "allowed"
	RuleObservedGeneration    Rule = "observed"
	// RuleTerminatingNotCounted is the ReplicaSet controller's rule that terminating pods do not count as
	// replicas.
	RuleTerminatingNotCounted Rule = "active"
)

const (
	evictionGo   = "pkg/registry/core/pod/storage/eviction.go"
	disruptionGo = "pkg/controller/disruption/disruption.go"
	replicaSetGo = "pkg/controller/replicaset/replica_set.go"
)

// ruleSources holds each rule's upstream file, and its line number in each range of Kubernetes
// releases, oldest first.
var ruleSources = map[Rule]sourceref.Locations{
	RuleNoBudget:              sourceref.NewLocations(evictionGo, "", 231, 231, 231, 232),
	RuleMultipleBudgets:       sourceref.NewLocations(evictionGo, "", 223, 223, 223, 224),
	RuleAlwaysAllowPolicy:     sourceref.NewLocations(evictionGo, "", 241, 241, 241, 242),
	RuleIfHealthyBudgetPolicy: sourceref.NewLocations(evictionGo, "", 247, 247, 247, 248),
	RuleBudgetExhausted:       sourceref.NewLocations(evictionGo, "", 435, 435, 435, 446),
	RuleRefusalCause:          sourceref.NewLocations(evictionGo, "", 437, 437, 444, 455),
	RuleDecrementBudget:       sourceref.NewLocations(evictionGo, "", 441, 441, 460, 471),
	RuleDeleteEvictedPod:      sourceref.NewLocations(evictionGo, "", 301, 301, 301, 302),
	RuleExpectedPodCount:      sourceref.NewLocations(disruptionGo, "", 806, 808, 813, 815),
	RuleCountHealthyPods:      sourceref.NewLocations(disruptionGo, "", 912, 914, 919, 921),
	RuleTrackDisruptedPods:    sourceref.NewLocations(disruptionGo, "", 932, 934, 939, 941),
	RuleDisruptionsAllowed:    sourceref.NewLocations(disruptionGo, "", 996, 998, 1003, 1005),
	RuleObservedGeneration:    sourceref.NewLocations(disruptionGo, "", 989, 991, 996, 998),
	RuleTerminatingNotCounted: sourceref.NewLocations(replicaSetGo, "", 715, 738, 804, 804),
}

// AllRules lists the rules.
func AllRules() []Rule { return slices.Sorted(maps.Keys(ruleSources)) }

// Basis returns the upstream source location of rule, or "" for an unknown rule.
func (r ReleaseRules) Basis(rule Rule) string {
	return ruleSources[rule].ForRelease(r.group, tags[r.group]).String()
}
