package rolloutspec

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// runnableRouters need nothing but the API server.
var runnableRouters = []string{"istio", "nginx", "alb", "smi", "traefik"}

// replaceRouters replaces the traffic routers that cannot run on a test cluster, which include all plugins
// but the supplied ones. If no router is left, it adds NGINX, which gets the same weights.
func replaceRouters(s *userobjects.Set, supplied []Plugin) {
	ro := s.Workload()
	for _, vs := range VirtualServicePaths(ro) {
		if name, _, inOtherNamespace := strings.Cut(stringAt(ro, vs+".name"), "."); inOtherNamespace {
			s.Replace(ro, vs+".name", name, "the VirtualService is created in the run's namespace")
		}
	}
	routers := func() []string { return manifest.TrafficRouters(manifest.Object{Unstructured: ro}) }
	written := routers()
	for _, router := range written {
		if router == "plugins" {
			adaptPlugins(s, supplied)
		} else if !slices.Contains(runnableRouters, router) {
			s.Replace(ro, routingPath+"."+router, nil, "this traffic router cannot run on the test cluster")
		}
	}
	if len(written) > 0 && len(routers()) == 0 {
		s.Replace(ro, routingPath+".nginx", fields{"stableIngress": ro.GetName() + "-stand-in"},
			"it receives the weights in place of "+strings.Join(written, " and "))
		const reason = "NGINX has no managed routes"
		s.Replace(ro, routingPath+".managedRoutes", nil, reason)
		skipSteps(s, reason, "setHeaderRoute", "setMirrorRoute")
	}
}

// controllerObject is the object of a substitution that configures the controller.
const controllerObject = "Argo Rollouts controller"

// TraefikFlags returns the flags that make the controller use the API group and version of the Rollout's
// TraefikService. It returns nil if there is none. s may be nil.
func TraefikFlags(s *userobjects.Set) []string {
	o := s.ManagedTraefikService()
	if o == nil {
		return nil
	}
	return []string{"--traefik-api-group=" + o.GroupVersionKind().Group, "--traefik-api-version=" + o.GetAPIVersion()}
}

// listTraefikFlags lists the flags as substitutions, because the user's own controller may not have them.
func listTraefikFlags(s *userobjects.Set) {
	for _, flag := range TraefikFlags(s) {
		s.Substitutions = append(s.Substitutions, judge.Substitution{Object: controllerObject, Field: flag, Applied: "passed",
			Reason: "Reckon passed flags that match the TraefikService; your controller must use the same API group"})
	}
}

// addTraefikService adds the weighted TraefikService that the Rollout names, if it is missing.
func (g generator) addTraefikService() {
	name := manifest.TraefikServiceName(manifest.Object{Unstructured: g.ro})
	if name == "" {
		return
	}
	apiVersion := manifest.TraefikGroup + "/v1alpha1"
	if routes := g.set.OfKind(manifest.KindIngressRoute); len(routes) > 0 {
		apiVersion = routes[0].GetAPIVersion()
	}
	g.add(apiVersion, manifest.KindTraefikService, name, fields{"weighted": fields{"services": g.weightedBackends()}})
}

// weightedBackends returns the stable Service with all traffic and the canary Service with none, as a
// TraefikService and an HTTPRoute list them.
func (g generator) weightedBackends() []fields {
	backend := func(service string, weight int) fields {
		out := fields{"name": service, "port": 80, "weight": weight}
		if o := g.set.Find("Service", service); o != nil && userobjects.Get(o, "spec.ports[0].port") != nil {
			out["port"] = userobjects.Get(o, "spec.ports[0].port")
		}
		return out
	}
	stable, canary := g.services()
	return []fields{backend(stable, 100), backend(canary, 0)}
}
