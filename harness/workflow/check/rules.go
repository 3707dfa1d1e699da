package check

import (
	"maps"
	"slices"

	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
)

// Rule tests one event that every workload meets sooner or later, such as a rollback. It evaluates
// a scenario's prediction: a guard above its limit or a wrong final value is a finding.
type Rule struct {
	// ID names the rule in annotations, baselines and reports.
	ID string
	// When describes the event to the user.
	When string
	// Scenario is evaluated with the parameters in ParamOverrides, written as NAME=VALUE like
	// --set. Placeholders in braces are expanded for each Rollout; see placeholders.go.
	Scenario    string
	Set         []string
	FinalValues []FinalValue
	// Guards lists guards to check in addition to defaultGuards.
	Guards []string
	// Precondition describes a hypothetical manifest change that ParamOverrides simulates. Such a
	// rule applies only to Rollouts without that change, and its findings are advisories.
	Precondition string
}

// FinalValue is the value that a claim's predicted sequence must end with.
type FinalValue struct {
	Claim, Value string
	// FailureText describes the consequence of any other value.
	FailureText string
}

// RolloutRules lists the rules for Rollouts. To add a rule, add an entry.
var RolloutRules = []Rule{
	{
		ID: "update", When: "it is updated", Scenario: "rollout", Set: []string{"script=[{to the end}]"},
		FinalValues: []FinalValue{{Claim: "stable", Value: "2", FailureText: "the new version is never promoted"}},
	},
	{
		ID: "size", When: "an update has all its pods", Scenario: "canary-sizes",
		FinalValues: []FinalValue{
			{Claim: "final-promoted", Value: "1", FailureText: "the new version is never promoted"},
			{Claim: "canary-sizes", Value: "{replicas}",
				FailureText: "there are not as many pods as replicas, and so the Rollout is never Healthy"},
		},
	},
	{
		ID: "late", When: "the pods of an update are ready late", Scenario: "canary-progress",
		Set: []string{"ready=0", "progressDeadlineSeconds=10"},
	},
	{
		ID: "rollback", When: "it is rolled back to the version before", Scenario: "rollback-window",
	},
	{
		ID: "abort", When: "an update is aborted on its way", Scenario: "rollout", Set: []string{"script=[{on the way}, abort]"},
		FinalValues: []FinalValue{{Claim: "weights", Value: "0", FailureText: "the aborted version keeps a part of the traffic"}},
	},
	{
		ID: "superseded", When: "a newer version comes while an update is on its way", Scenario: "rollout",
		Set: []string{"script=[{on the way}, update]"},
	},
	{
		ID: "undo", When: "an update is rolled back on its way", Scenario: "rollout", Set: []string{"script=[{on the way}, roll back]"},
	},
	{
		ID: "promote-full", When: "promote --full ends an update on its way", Scenario: "rollout",
		Set: []string{"script=[{on the way}, promote full]"},
	},
	{
		ID: "scaled", When: "it is scaled to half as much again while an update is on its way", Scenario: "rollout",
		Set: []string{"script=[{on the way}, scale {half more}]"},
	},
	{
		ID: "blue-green-rollback", When: "a blue-green Rollout is rolled back to the version before",
		Scenario: "blue-green", Set: []string{"course=rollback"},
		FinalValues: []FinalValue{{Claim: "active", Value: "1", FailureText: "the active Service stays with the version that is fled"}},
	},
	{
		ID: "rollback-window", When: "it is rolled back to the version before", Scenario: "rollback-window",
		Set:          []string{"rollbackWindow=1"},
		Precondition: "spec.rollbackWindow is set",
	},
}

// defaultGuards are the guards on the service that clients receive. Guards on unavailable pods are
// omitted, because maxUnavailable and the rule's replica count allow those.
var defaultGuards = []string{"overload", "nowhere", "to-nobody"}

// allRules returns the rules for all kinds of workloads.
func allRules() []Rule {
	out := slices.Clone(RolloutRules)
	for _, h := range workloadRules {
		out = append(out, h.Rule)
	}
	return out
}

// RuleIDs returns the rule IDs that a user can accept findings for.
func RuleIDs() []string {
	var out []string
	for _, s := range allRules() {
		if s.Precondition == "" {
			out = append(out, s.ID)
		}
	}
	for _, what := range slices.Sorted(maps.Keys(rolloutsearch.DefaultLimits())) {
		out = append(out, searchRulePrefix+what)
	}
	return append(out, stopRuleID)
}
