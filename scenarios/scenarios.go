// Package scenarios lists every scenario that Reckon can run. Scenarios are grouped by controller,
// and each has a script, a prediction and a page that explains it.
package scenarios

import (
	"fmt"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios/argorollouts/bluegreen"
	"reckon.dev/reckon/scenarios/argorollouts/canary"
	"reckon.dev/reckon/scenarios/argorollouts/rollback"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/upgrademidflight"
	"reckon.dev/reckon/scenarios/argorollouts/upgradenoop"
	"reckon.dev/reckon/scenarios/imported"
	"reckon.dev/reckon/scenarios/istiod/connections"
	"reckon.dev/reckon/scenarios/istiod/istiodcost"
	"reckon.dev/reckon/scenarios/istiod/istiodthrottle"
	"reckon.dev/reckon/scenarios/kubernetes/autoscaled"
	"reckon.dev/reckon/scenarios/kubernetes/deployments"
	"reckon.dev/reckon/scenarios/kubernetes/eviction"
	"reckon.dev/reckon/scenarios/kubernetes/kubernetesupgrade"
	"reckon.dev/reckon/scenarios/kubernetes/revisions"
	"reckon.dev/reckon/scenarios/kubernetes/scripted"
	"reckon.dev/reckon/scenarios/kubernetes/statefulsetpartition"
)

// All returns every scenario, in the order in which they are listed.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		rollout.Scenario.Erase(),
		rollback.WindowScenario.Erase(),
		rollback.AbortScenario.Erase(),
		canary.AbortScenario.Erase(),
		canary.SizesScenario.Erase(),
		canary.PromoteScenario.Erase(),
		canary.ProgressScenario.Erase(),
		canary.AutoscaledScenario.Erase(),
		bluegreen.Scenario.Erase(),
		canary.SupersededScenario.Erase(),
		canary.EditScenario.Erase(),
		canary.RoutingScenario.Erase(),
		upgradenoop.Scenario.Erase(),
		upgrademidflight.Scenario.Erase(),
		kubernetesupgrade.Scenario.Erase(),
		scripted.DeploymentScenario.Erase(),
		deployments.RollingUpdateScenario.Erase(),
		deployments.ScalingScenario.Erase(),
		deployments.SingleReplicaRestartScenario.Erase(),
		deployments.StalledUpdateScenario.Erase(),
		revisions.Scenario.Erase(),
		scripted.StatefulSetScenario.Erase(),
		statefulsetpartition.Scenario.Erase(),
		eviction.Scenario.Erase(),
		eviction.SharedBudgetScenario.Erase(),
		autoscaled.UpdateScenario.Erase(),
		autoscaled.ManifestApplyScenario.Erase(),
		connections.MassEvictionScenario.Erase(),
		connections.ScaleOutScenario.Erase(),
		connections.AutoscaledScenario.Erase(),
		connections.RestartScenario.Erase(),
		istiodthrottle.Scenario.Erase(),
		istiodcost.Scenario.Erase(),
	}
}

// Names returns the names of all scenarios.
func Names() []string {
	var out []string
	for _, s := range All() {
		out = append(out, s.Name)
	}
	return out
}

// Get returns the scenario with a name. Its error suggests the closest name.
func Get(name string) (scenario.Scenario, error) {
	for _, s := range All() {
		if s.Name == name {
			return s, nil
		}
	}
	return nil, fmt.Errorf("unknown scenario %q%s", name, suggest.DidYouMean(name, Names()))
}

// GetIncludingImported is like Get, but also knows the scenarios of imported recordings.
func GetIncludingImported(name string) (scenario.Scenario, error) {
	for _, s := range []scenario.Scenario{imported.RolloutsLogScenario.Erase(), imported.IstiodMetricsScenario.Erase()} {
		if s.Name == name {
			return s, nil
		}
	}
	return Get(name)
}
