package check

import (
	"maps"
	"slices"

	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
)

// A Situation is something that happens to every Rollout sooner or later. The scenario's
// prediction for it is the check: a guard above its limit is a finding, and so is an end
// that nobody wants.
type Situation struct {
	// ID names it in annotations, baselines and reports.
	ID string
	// When is what happens, in the words of who runs Rollouts.
	When string
	// Scenario is asked with the parameters of Set, NAME=VALUE as --set takes them. In
	// braces stands what depends on the Rollout, see placeholders.
	Scenario string
	Set      []string
	Ends     []End
	// Guards count beside those that always do.
	Guards []string
	// Behind is the edit that Set stands for. What is found is told apart then, and of
	// Rollouts only that do not have it yet.
	Behind string
}

// An End is the last value that a claim has to have.
type End struct {
	Claim, Value string
	// Else is what it means if it has another one.
	Else string
}

// Situations are those that are asked. A row is all that a new one takes.
var Situations = []Situation{
	{
		ID: "update", When: "it is updated", Scenario: "rollout", Set: []string{"script=[{to the end}]"},
		Ends: []End{{Claim: "stable", Value: "2", Else: "the new version is never promoted"}},
	},
	{
		ID: "size", When: "an update has all its pods", Scenario: "canary-sizes",
		Ends: []End{
			{Claim: "final-promoted", Value: "1", Else: "the new version is never promoted"},
			{Claim: "canary-sizes", Value: "{replicas}", Else: "there are not as many pods as replicas, and so the Rollout is never Healthy"},
		},
	},
	{
		ID: "late", When: "the pods of an update are ready late", Scenario: "canary-progress", Set: []string{"ready=0", "progressDeadlineSeconds=10"},
	},
	{
		ID: "rollback", When: "it is rolled back to the version before", Scenario: "rollback-window",
	},
	{
		ID: "abort", When: "an update is aborted on its way", Scenario: "rollout", Set: []string{"script=[{on the way}, abort]"},
		Ends: []End{{Claim: "weights", Value: "0", Else: "the aborted version keeps a part of the traffic"}},
	},
	{
		ID: "superseded", When: "a newer version comes while an update is on its way", Scenario: "rollout", Set: []string{"script=[{on the way}, update]"},
	},
	{
		ID: "undo", When: "an update is rolled back on its way", Scenario: "rollout", Set: []string{"script=[{on the way}, roll back]"},
	},
	{
		ID: "promote-full", When: "promote --full ends an update on its way", Scenario: "rollout", Set: []string{"script=[{on the way}, promote full]"},
	},
	{
		ID: "scaled", When: "it is scaled to half as much again while an update is on its way", Scenario: "rollout",
		Set: []string{"script=[{on the way}, scale {half more}]"},
	},
	{
		ID: "blue-green-rollback", When: "a blue-green Rollout is rolled back to the version before", Scenario: "blue-green", Set: []string{"course=rollback"},
		Ends: []End{{Claim: "active", Value: "1", Else: "the active Service stays with the version that is fled"}},
	},
	{
		ID: "rollback-window", When: "it is rolled back to the version before", Scenario: "rollback-window", Set: []string{"rollbackWindow=1"},
		Behind: "spec.rollbackWindow is set",
	},
}

// guards are those on what users of the workload get. Pods that are missing are what
// maxUnavailable and the replicas of a situation allow.
var guards = []string{"overload", "nowhere", "to-nobody"}

// asked are the situations of all kinds of workloads.
func asked() []Situation {
	out := slices.Clone(Situations)
	for _, h := range hazards {
		out = append(out, h.Situation)
	}
	return out
}

// Names are those of all situations that findings can have.
func Names() []string {
	var out []string
	for _, s := range asked() {
		if s.Behind == "" {
			out = append(out, s.ID)
		}
	}
	for _, what := range slices.Sorted(maps.Keys(rolloutsearch.Usual())) {
		out = append(out, searched+what)
	}
	return append(out, stopping)
}
