package statescript

import (
	"slices"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// unreadRouters are those whose weights the guards take from the Rollout's status, which is written last.
var unreadRouters = []string{"ambassador", "apisix", "appMesh", "plugins"}

// IsControllerAtFault reports whether a guarantee that the last move of p breaks shows a problem of the controller.
// A case has so few pods that rounding alone exceeds the limits on load, and Kubernetes takes all pods down wherever
// a strategy such as Recreate allows it. Little can be guaranteed after a script has taken pods away or edited an
// object.
func (p *Params) IsControllerAtFault(g states.Guarantee) bool {
	routers := tree.MapAt(p.Workload(), "spec", "strategy", "canary", "trafficRouting")
	hasUnreadRouter := slices.ContainsFunc(unreadRouters, func(name string) bool { return routers[name] != nil }) ||
		tree.Field(routers, "istio", "destinationRule", "additionalSubsetNames") != nil // they are not a version
	switch {
	case g.IsAboutTheController():
		return true
	case g == states.LoadLimit, g == states.AvailablePods,
		g == states.ReadyPods && (hasUnreadRouter || !p.HasRollout()):
		return false
	}
	return !slices.ContainsFunc(p.Script, Move.doesHarm)
}

func (m Move) doesHarm() bool {
	return m.MakeUnready != nil || m.Evict != nil || m.Patch != nil || m.ScaleTo != nil && *m.ScaleTo == 0 ||
		slices.Contains([]string{moveDelete, moveOrphan, moveDropReplicaSet, moves.RestartPods}, m.Keyword)
}
