package scenarios

import (
	"slices"

	"reckon.dev/reckon/harness/scenario"
)

// A Group is the controller that a scenario tests. Lists of scenarios and drills are grouped by it.
type Group string

// The groups, with their IDs in JSON.
const (
	GroupArgoRollouts Group = "argo-rollouts"
	GroupKubernetes   Group = "kubernetes"
	GroupIstio        Group = "istio"
)

// Groups returns the groups in the order in which they are listed.
func Groups() []Group { return []Group{GroupArgoRollouts, GroupKubernetes, GroupIstio} }

// Title returns the group's heading.
func (g Group) Title() string {
	return map[Group]string{GroupArgoRollouts: "Argo Rollouts", GroupKubernetes: "Kubernetes", GroupIstio: "Istio"}[g]
}

// GroupOf returns the group of the scenario with a name, or "" if there is no such scenario.
func GroupOf(name string) Group {
	for _, g := range Groups() {
		if slices.ContainsFunc(inGroup(g), func(s scenario.Scenario) bool { return s.Name == name }) {
			return g
		}
	}
	return ""
}
