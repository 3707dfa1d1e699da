package check

import (
	"slices"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// rule tests one event that every workload meets sooner or later, such as a rollback. It evaluates
// a scenario's prediction: a guard above its limit or a wrong final value is a finding.
type rule struct {
	// ID names the rule in annotations, baselines and reports.
	ID string
	// TriggerEvent describes the event to the user.
	TriggerEvent string
	// Subject names the event as the subject of a finding's summary: "a rollback".
	Subject string
	// Scenario is evaluated with the parameters in ParamOverrides, written as NAME=VALUE like
	// --set. Placeholders in braces are expanded for each Rollout; see placeholders.go.
	Scenario       string
	ParamOverrides []string
	FinalValues    []finalValue
	// Resize returns the replica count that the script changes to. It is nil if the count stays the same.
	Resize func(replicas int) int
	// RollsBack is set if the scenario deploys an earlier version again. Other rules must not depend
	// on spec.rollbackWindow.
	RollsBack bool
	// ExtraGuards lists the IDs of safety limits that this rule checks in addition to
	// defaultGuards.
	ExtraGuards []string
	// IgnoredGuards lists the IDs in defaultGuards that this rule does not check.
	IgnoredGuards []string
	// OptionalGuard names a safety limit that a run needs to fail on a wrong final value, and that is not
	// enabled by default.
	OptionalGuard string
	// Precondition describes a hypothetical change of the manifest, such as "spec.rollbackWindow is
	// set". A rule that has one applies only to Rollouts without that change, and its findings do
	// not fail the check.
	Precondition string
	// HasNoEdit is set if the findings are defects of the controller that no edit of the Rollout should
	// work around.
	HasNoEdit bool
}

// finalValue is the value that a predicted metric, such as the canary weight, must have at the end
// of a scenario.
type finalValue struct {
	ClaimID, Value string
	// FailureText describes the consequence of any other value.
	FailureText string
}

const updateRuleID = "update"

// rolloutRules lists the rules for Rollouts. To add a rule, add an entry.
var rolloutRules = append([]rule{
	{
		ID: updateRuleID, Subject: "every update",
		TriggerEvent: "it is updated", Scenario: "rollout", ParamOverrides: []string{"script=[{full update}]"},
		FinalValues: []finalValue{{ClaimID: "stable", Value: "2", FailureText: "the new version is never promoted"}},
	},
	{
		ID: "size", Subject: "an update",
		TriggerEvent: "an update has created all its pods", Scenario: "canary-sizes", OptionalGuard: outcome.GuardSurplusPods,
		FinalValues: []finalValue{
			{ClaimID: "final-promoted", Value: "1", FailureText: "the new version is never promoted"},
			{ClaimID: "canary-sizes", Value: "{replicas}",
				FailureText: "the number of pods never matches replicas, so the Rollout never becomes Healthy"},
		},
	},
	{
		ID: "late", Subject: "an update whose pods start slowly",
		TriggerEvent: "the pods of an update are slow to become ready", Scenario: "canary-progress",
		ParamOverrides: []string{"ready=0", "progressDeadlineSeconds=10"},
	},
	{
		ID: "rollback", Subject: "a rollback",
		TriggerEvent: "it is rolled back to the previous version", Scenario: "rollback-window", RollsBack: true,
	},
	{
		ID: "abort", Subject: "an update that is aborted midway",
		TriggerEvent: "an update is aborted midway", Scenario: "rollout",
		ParamOverrides: []string{"script=[{partial update}, abort]"},
		FinalValues:    []finalValue{{ClaimID: "weights", Value: "0", FailureText: "the aborted version keeps a part of the traffic"}},
	},
	{
		ID: "superseded", Subject: "a second update during an update",
		TriggerEvent: "a newer version is deployed during an update", Scenario: "rollout",
		ParamOverrides: []string{"script=[{partial update}, update]"},
	},
	{
		ID: "undo", Subject: "an update that is rolled back midway",
		TriggerEvent: "an update is rolled back midway", Scenario: "rollout",
		ParamOverrides: []string{"script=[{partial update}, roll back]"}, RollsBack: true,
	},
	{
		ID: "promote-full", Subject: "an update with promote --full",
		TriggerEvent: "an update is cut short with promote --full", Scenario: "rollout",
		ParamOverrides: []string{"script=[{partial update}, promote full]"},
	},
	{
		ID: "scaled", Subject: "scaling up by 50 % during an update",
		TriggerEvent: "it is scaled up by 50 % during an update", Scenario: "rollout",
		ParamOverrides: []string{"script=[{partial update}, scale {scaled replicas}]"}, Resize: scaledUp,
	},
	{
		ID: "update-and-scale", Subject: "a sync that changes both the pod template and replicas",
		TriggerEvent: "one sync changes both its pod template and its replicas", Scenario: "rollout",
		ParamOverrides: []string{"script=[update and scale {resized replicas}]"}, Resize: rolloutscript.TypicalResize,
		// Any update may overload pods at the new replica count, as far as maxUnavailable allows.
		IgnoredGuards: []string{"overload"},
	},
	{
		ID: "blue-green-rollback", Subject: "a rollback",
		TriggerEvent: "a blue-green Rollout is rolled back to the previous version",
		Scenario:     "blue-green", ParamOverrides: []string{"course=rollback"}, RollsBack: true,
		FinalValues: []finalValue{{ClaimID: "active", Value: "1",
			FailureText: "the active Service still selects the version that was rolled back"}},
	},
	{
		ID: "rollback-window", Subject: "if you set rollbackWindow, a rollback",
		TriggerEvent: "it is rolled back to the previous version", Scenario: "rollback-window", RollsBack: true,
		ParamOverrides: []string{"rollbackWindow=1"},
		Precondition:   "spec.rollbackWindow is set",
	},
}, analysisRules...)

// defaultGuards are the safety limits that every rule checks: overloaded pods and traffic that no
// pod serves. Limits on unavailable pods are omitted, because maxUnavailable and the rule's replica
// count allow those.
var defaultGuards = []string{"overload", "nowhere", "to-nobody"}

// checks reports whether the rule checks a guard.
func (s *rule) checks(guard string) bool {
	return slices.Contains(defaultGuards, guard) && !slices.Contains(s.IgnoredGuards, guard) || slices.Contains(s.ExtraGuards, guard)
}

// allRules returns the rules for all kinds of workloads.
func allRules() []rule {
	return slices.Concat(rolloutRules, lists.Map(workloadRules, func(r workloadRule) rule { return r.rule }))
}
