// Package scenarios lists what Reckon can drill. Each scenario is a package of
// its own, with its script, its prediction and a page that explains it.
package scenarios

import (
	"fmt"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios/argorollouts/bluegreen"
	"reckon.dev/reckon/scenarios/argorollouts/canaryabort"
	"reckon.dev/reckon/scenarios/argorollouts/canaryautoscaled"
	"reckon.dev/reckon/scenarios/argorollouts/canaryedited"
	"reckon.dev/reckon/scenarios/argorollouts/canaryprogress"
	"reckon.dev/reckon/scenarios/argorollouts/canarypromote"
	"reckon.dev/reckon/scenarios/argorollouts/canaryrouting"
	"reckon.dev/reckon/scenarios/argorollouts/canarysizes"
	"reckon.dev/reckon/scenarios/argorollouts/canarysuperseded"
	"reckon.dev/reckon/scenarios/argorollouts/rollbackabort"
	"reckon.dev/reckon/scenarios/argorollouts/rollbackwindow"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/upgrademidflight"
	"reckon.dev/reckon/scenarios/argorollouts/upgradenoop"
	"reckon.dev/reckon/scenarios/imported"
	"reckon.dev/reckon/scenarios/istiod/connections"
	"reckon.dev/reckon/scenarios/istiod/istiodcost"
	"reckon.dev/reckon/scenarios/istiod/istiodthrottle"
	"reckon.dev/reckon/scenarios/kubernetes/autoscaledapply"
	"reckon.dev/reckon/scenarios/kubernetes/autoscaledupdate"
	"reckon.dev/reckon/scenarios/kubernetes/eviction"
	"reckon.dev/reckon/scenarios/kubernetes/kubernetesupgrade"
	"reckon.dev/reckon/scenarios/kubernetes/revisions"
	"reckon.dev/reckon/scenarios/kubernetes/rollingupdate"
	"reckon.dev/reckon/scenarios/kubernetes/scaling"
	"reckon.dev/reckon/scenarios/kubernetes/scripted"
	"reckon.dev/reckon/scenarios/kubernetes/sharedbudget"
	"reckon.dev/reckon/scenarios/kubernetes/singlereplica"
	"reckon.dev/reckon/scenarios/kubernetes/stalledupdate"
	"reckon.dev/reckon/scenarios/kubernetes/statefulsetpartition"
)

// All returns every scenario, in the order in which they are listed.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		rollout.Scenario{},
		rollbackwindow.WindowScenario{},
		rollbackabort.AbortScenario{},
		canaryabort.AbortScenario{},
		canarysizes.SizesScenario{},
		canarypromote.PromoteScenario{},
		canaryprogress.ProgressScenario{},
		canaryautoscaled.AutoscaledScenario{},
		bluegreen.Scenario{},
		canarysuperseded.SupersededScenario{},
		canaryedited.EditScenario{},
		canaryrouting.RoutingScenario{},
		upgradenoop.Scenario{},
		upgrademidflight.Scenario{},
		kubernetesupgrade.Scenario{},
		scripted.Deployment{},
		rollingupdate.Scenario{},
		scaling.Scenario{},
		singlereplica.Scenario{},
		stalledupdate.Scenario{},
		revisions.Scenario{},
		scripted.StatefulSet{},
		statefulsetpartition.Scenario{},
		eviction.Scenario{},
		sharedbudget.Scenario{},
		autoscaledupdate.Scenario{},
		autoscaledapply.Scenario{},
		connections.MassEvictionScenario{},
		connections.ScaleOutScenario{},
		connections.AutoscaledScenario{},
		connections.RestartScenario{},
		istiodthrottle.Scenario{},
		istiodcost.Scenario{},
	}
}

// Names lists their names.
func Names() []string {
	var out []string
	for _, s := range All() {
		out = append(out, s.Name())
	}
	return out
}

// Get finds a scenario by name; the error names the nearest.
func Get(name string) (scenario.Scenario, error) {
	for _, s := range All() {
		if s.Name() == name {
			return s, nil
		}
	}
	return nil, fmt.Errorf("unknown scenario %q%s", name, suggest.Hint(name, Names()))
}

// Recorded is Get for recordings, which may also be of what was imported.
func Recorded(name string) (scenario.Scenario, error) {
	for _, s := range []scenario.Scenario{imported.Log{}, imported.Gauges{}} {
		if s.Name() == name {
			return s, nil
		}
	}
	return Get(name)
}
