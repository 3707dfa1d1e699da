package statescript

import (
	"slices"

	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// unreadRouters are those whose weights the guards take from the Rollout's status, which is written last.
var unreadRouters = []string{"ambassador", "apisix", "appMesh", "plugins"}

// IsControllerAtFault reports whether a guard that is exceeded during a move shows a problem of the controller.
// Moves count from 1. A case has so few pods that rounding alone exceeds the guards on load. No guard can hold
// before the first deployment is ready, or after the script has taken pods away or edited an object. Kubernetes
// takes all pods down wherever a strategy such as Recreate allows it.
func (p *Params) IsControllerAtFault(guard string, number int) bool {
	made := p.Script[:min(number, len(p.Script))]
	isDeployed := len(made) > 2 && made[1].Keyword == moveReady && made[1].Operand == "all"
	routers := tree.MapAt(p.Workload(), "spec", "strategy", "canary", "trafficRouting")
	hasUnreadRouter := slices.ContainsFunc(unreadRouters, func(name string) bool { return routers[name] != nil }) ||
		tree.Field(routers, "istio", "destinationRule", "additionalSubsetNames") != nil // they are not a version
	return p.HasRollout() && guard == routing.GuardNoReadyPodTraffic && isDeployed && !hasUnreadRouter &&
		!slices.ContainsFunc(made, Move.doesHarm)
}

func (m Move) doesHarm() bool {
	return m.MakeUnready != nil || m.Evict != nil || m.Patch != nil || m.ScaleTo != nil && *m.ScaleTo == 0 ||
		slices.Contains([]string{moveDelete, moveOrphan, moveDropReplicaSet, moves.RestartPods}, m.Keyword)
}
