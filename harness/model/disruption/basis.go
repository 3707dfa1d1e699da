package disruption

import (
	_ "embed"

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

//go:embed sources.tsv
var sourcesTSV string

// ruleSources holds each rule's upstream file, and its line number in each range of Kubernetes
// releases, oldest first.
var ruleSources = sourceref.MustParse[Rule](sourcesTSV)

// Basis returns the upstream source location of rule, or "" for an unknown rule.
func (r ReleaseRules) Basis(rule Rule) string {
	return ruleSources[rule][tags[r.group]].String()
}
