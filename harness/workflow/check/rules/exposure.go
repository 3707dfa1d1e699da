package rules

import (
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/prestop"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/util/tree"
)

// takesOutsideTraffic reports whether a route or a load balancer sends requests to the workload.
func (o podOwner) takesOutsideTraffic(f *manifest.Set) bool {
	isOutside := func(route manifest.Object) bool {
		isGateway := func(name string) bool { return name != "mesh" }
		return route.GetKind() != "VirtualService" ||
			slices.ContainsFunc(tree.StringsAt(route.Object, "spec", "gateways"), isGateway)
	}
	isExposed := func(p servicePort) bool {
		kind := tree.StringAt(p.service.Object, "spec", "type")
		return kind == "LoadBalancer" || kind == "NodePort" ||
			slices.ContainsFunc(f.RoutesNaming(o.Object, p.service.GetName()), isOutside)
	}
	return len(manifest.TrafficRouters(o.Object)) > 0 || slices.ContainsFunc(o.requestPorts(), isExposed)
}

// markRoutine marks a finding that almost every workload has. As a warning, it is minor unless the workload is one
// of the team's own that takes outside traffic, or the settings describe it.
func (w *reportBuilder) markRoutine(set *manifest.Set, f *Finding, o podOwner) {
	f.IsRoutine = true
	isDescribed := w.assumptions(o.Object) != settingsfile.Assumptions{}
	if f.Severity == findings.SeverityWarning && !isDescribed {
		f.IsMinor = !o.takesOutsideTraffic(set) || w.isThirdParty(o)
	}
}

// isThirdParty reports whether another project wrote a workload's manifest, or the image of its only pod. A team that
// runs several pods wants updates without errors, whoever wrote the application.
func (w *reportBuilder) isThirdParty(o podOwner) bool {
	if w.Source == nil {
		return false
	}
	isSingle := o.intParam("replicas") <= 1 && !o.isAutoscaled && o.GetKind() != "Rollout"
	image := o.PodSpec.Containers[prestop.ServingContainer(o.PodSpec)].Image
	return w.Source.IsForeign(o.Object) || isSingle && w.Source.IsForeignImage(o.Object, image)
}
