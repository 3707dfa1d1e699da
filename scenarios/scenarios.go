// Package scenarios lists every scenario that Reckon can run. Scenarios are grouped by controller,
// and each has a script, a prediction and a page that explains it.
package scenarios

import (
	"fmt"
	"slices"
	"sync"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios/argorollouts/analysis"
	"reckon.dev/reckon/scenarios/argorollouts/bluegreen"
	"reckon.dev/reckon/scenarios/argorollouts/canary"
	"reckon.dev/reckon/scenarios/argorollouts/rollback"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/upgradeidle"
	"reckon.dev/reckon/scenarios/argorollouts/upgrademidflight"
	"reckon.dev/reckon/scenarios/imported"
	"reckon.dev/reckon/scenarios/istiod/connections"
	"reckon.dev/reckon/scenarios/istiod/istioconfig"
	"reckon.dev/reckon/scenarios/istiod/istiodcost"
	"reckon.dev/reckon/scenarios/istiod/istiodthrottle"
	"reckon.dev/reckon/scenarios/kubernetes/autoscaled"
	"reckon.dev/reckon/scenarios/kubernetes/deployments"
	"reckon.dev/reckon/scenarios/kubernetes/eviction"
	"reckon.dev/reckon/scenarios/kubernetes/kubernetesupgrade"
	"reckon.dev/reckon/scenarios/kubernetes/revisions"
	"reckon.dev/reckon/scenarios/kubernetes/statefulsetpartition"
	"reckon.dev/reckon/scenarios/kubernetes/workloadscript"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// All returns every scenario, in the order in which they are listed.
func All() []scenario.Scenario { return slices.Concat(lists.Map(Groups(), inGroup)...) }

func inGroup(g Group) []scenario.Scenario {
	switch g {
	case GroupArgoRollouts:
		return []scenario.Scenario{
			rolloutscript.Scenario.AsScenario(),
			rollback.WindowScenario.AsScenario(),
			rollback.AbortScenario.AsScenario(),
			canary.AbortScenario.AsScenario(),
			canary.SizesScenario.AsScenario(),
			canary.PromoteScenario.AsScenario(),
			canary.ProgressScenario.AsScenario(),
			canary.AutoscaledScenario.AsScenario(),
			analysis.Scenario.AsScenario(),
			bluegreen.Scenario.AsScenario(),
			canary.SupersededScenario.AsScenario(),
			canary.EditScenario.AsScenario(),
			canary.RoutingScenario.AsScenario(),
			upgradeidle.Scenario.AsScenario(),
			upgrademidflight.Scenario.AsScenario(),
			statescript.RolloutScenario.AsScenario(),
		}
	case GroupKubernetes:
		return []scenario.Scenario{
			kubernetesupgrade.Scenario.AsScenario(),
			workloadscript.DeploymentScenario.AsScenario(),
			deployments.RollingUpdateScenario.AsScenario(),
			deployments.ScalingScenario.AsScenario(),
			deployments.SingleReplicaRestartScenario.AsScenario(),
			deployments.StalledUpdateScenario.AsScenario(),
			revisions.Scenario.AsScenario(),
			workloadscript.StatefulSetScenario.AsScenario(),
			statefulsetpartition.Scenario.AsScenario(),
			eviction.Scenario.AsScenario(),
			eviction.SharedBudgetScenario.AsScenario(),
			autoscaled.UpdateScenario.AsScenario(),
			autoscaled.ManifestApplyScenario.AsScenario(),
			statescript.WorkloadScenario.AsScenario(),
		}
	case GroupIstio:
		return []scenario.Scenario{
			connections.MassEvictionScenario.AsScenario(),
			connections.ScaleOutScenario.AsScenario(),
			connections.AutoscaledScenario.AsScenario(),
			connections.KEDAScenario.AsScenario(),
			connections.RestartScenario.AsScenario(),
			istiodthrottle.Scenario.AsScenario(),
			istiodcost.Scenario.AsScenario(),
			istioconfig.Scenario.AsScenario(),
		}
	}
	return nil
}

// Names returns the names of all scenarios.
func Names() []string {
	return lists.Map(All(), func(s scenario.Scenario) string { return s.Name })
}

var registered = sync.OnceValue(All)

// Get returns the scenario with a name. Its error suggests the closest name.
func Get(name string) (scenario.Scenario, error) {
	for _, s := range registered() {
		if s.Name == name {
			return new(*s), nil
		}
	}
	return nil, fmt.Errorf("unknown scenario %q%s", name, suggest.DidYouMean(name, Names()))
}

// GetIncludingImported is like Get, but also knows the scenarios of imported recordings.
func GetIncludingImported(name string) (scenario.Scenario, error) {
	for _, s := range []scenario.Scenario{imported.RolloutsLogScenario.AsScenario(), imported.IstiodMetricsScenario.AsScenario()} {
		if s.Name == name {
			return s, nil
		}
	}
	return Get(name)
}
