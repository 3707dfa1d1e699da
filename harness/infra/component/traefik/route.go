package traefik

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"

	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// Route describes how requests reach a workload.
type Route struct {
	Kind routers.Kind
	// Service is the stable Service, or the entry Service of a workload without a router.
	Service       string
	CanaryService string
	// Object names the stable Ingress, the TraefikService or the HTTPRoute. It is empty without a router.
	Object string

	canaryIngress, annotationPrefix string
}

// ErrNoService means that a workload has neither a router nor a Service.
var ErrNoService = errors.New("no Service selects the workload's pods")

const nginxPrefix = "nginx.ingress.kubernetes.io"

// FindRoute returns the route of a Rollout, Deployment or StatefulSet, or explains why Traefik cannot
// carry its requests. objects are the other objects of its namespace.
func FindRoute(workload *unstructured.Unstructured, objects []*unstructured.Unstructured) (Route, error) {
	route, err := declaredRoute(workload)
	if err == nil {
		err = route.checkServiceTypes(objects)
	}
	if err != nil {
		return Route{}, refusal(workload, err)
	}
	if route.Kind == routers.None {
		route.Service = cmp.Or(route.Service, entryService(workload, objects))
		if route.Service == "" {
			return Route{}, ErrNoService
		}
		return route, nil
	}
	leadsToStable := func(o *unstructured.Unstructured) bool {
		isNamed := route.Object == "" || route.Object == o.GetName()
		return o.GetKind() == route.ObjectKind() && isNamed && slices.Contains(backendNames(o), route.Service)
	}
	i := slices.IndexFunc(objects, leadsToStable)
	if i < 0 {
		return Route{}, refusal(workload, fmt.Errorf("no %s leads directly to its stable Service %q; add that route to the manifests",
			strings.TrimSpace(route.ObjectKind()+" "+route.Object), route.Service))
	}
	route.Object = objects[i].GetName()
	return route, nil
}

// checkServiceTypes returns an error if one of the route's Services is an alias for a DNS name.
func (r Route) checkServiceTypes(objects []*unstructured.Unstructured) error {
	for _, name := range []string{r.Service, r.CanaryService} {
		if o := find(objects, kindService, name); o != nil && tree.StringAt(o.Object, "spec", "type") == "ExternalName" {
			return fmt.Errorf("its Service %q has the type ExternalName, so it does not lead to the pods; use a Service that selects them", name)
		}
	}
	return nil
}

func refusal(workload *unstructured.Unstructured, reason error) error {
	return fmt.Errorf("cannot send real requests to %s %s: %w, or run without requests",
		workload.GetKind(), workload.GetName(), reason)
}

// ObjectKind returns the kind of the object that holds the route.
func (r Route) ObjectKind() string {
	switch r.Kind {
	case routers.Traefik:
		return kindTraefikService
	case routers.GatewayAPI:
		return kindHTTPRoute
	}
	return kindIngress
}

// refusedRouters explains why Traefik cannot stand in for a key of trafficRouting.
var refusedRouters = map[string]string{
	"istio": "its Istio route needs Envoy, which cannot run on the embedded cluster; use the scenario rollback-window with --provider kind",
	"alb":   "its ALB route needs a load balancer in AWS; " + useAnotherRouter,
}

const useAnotherRouter = "route a copy of the Rollout through NGINX, Traefik or an HTTPRoute"

// declaredRoute returns as much of the route as the workload itself names.
func declaredRoute(workload *unstructured.Unstructured) (Route, error) {
	strategy := tree.MapAt(workload.Object, "spec", "strategy")
	routing := tree.MapAt(strategy, "canary", "trafficRouting")
	names := routerNames(routing)
	if len(names) == 0 {
		return Route{Kind: routers.None, Service: tree.StringAt(strategy, "blueGreen", "activeService")}, nil
	}
	for _, name := range names {
		if name != "nginx" && name != "traefik" && name != routelayout.GatewayAPIPlugin {
			return Route{}, errors.New(cmp.Or(refusedRouters[name],
				fmt.Sprintf("Traefik cannot read the routes of the traffic router %q; %s", name, useAnotherRouter)))
		}
	}
	canary := tree.MapAt(strategy, "canary")
	route := Route{
		Service:       cmp.Or(tree.StringAt(canary, "stableService"), tree.StringAt(canary, "pingPong", "pongService")),
		CanaryService: cmp.Or(tree.StringAt(canary, "canaryService"), tree.StringAt(canary, "pingPong", "pingService")),
	}
	switch {
	case slices.Contains(names, "nginx"):
		nginx := tree.MapAt(routing, "nginx")
		first, _ := firstAt(nginx, "stableIngresses").(string)
		route.Kind, route.Object = routers.NGINX, cmp.Or(tree.StringAt(nginx, "stableIngress"), first)
		route.canaryIngress = canaryIngressName(workload.GetName(), route.Object)
		route.annotationPrefix = cmp.Or(tree.StringAt(nginx, "annotationPrefix"), nginxPrefix)
	case slices.Contains(names, "traefik"):
		route.Kind, route.Object = routers.Traefik, tree.StringAt(routing, "traefik", "weightedTraefikServiceName")
	default:
		plugin := tree.MapAt(routing, "plugins", routelayout.GatewayAPIPlugin)
		first, _ := firstAt(plugin, "httpRoutes").(fields)
		route.Kind, route.Object = routers.GatewayAPI, cmp.Or(tree.StringAt(plugin, "httpRoute"), tree.StringAt(first, "name"))
	}
	return route, nil
}

// routerNames returns the sorted names of the built-in routers and the plugins in trafficRouting.
func routerNames(routing fields) []string {
	names := slices.Concat(slices.Sorted(maps.Keys(routing)), slices.Sorted(maps.Keys(tree.MapAt(routing, "plugins"))))
	return slices.DeleteFunc(names, func(name string) bool {
		return name == "plugins" || name == "managedRoutes" || name == "maxTrafficWeight"
	})
}

// canaryIngressName follows GetCanaryIngressName in Argo Rollouts (utils/ingress/ingress.go, v1.8.2).
func canaryIngressName(rollout, stableIngress string) string {
	const suffix = "-canary"
	name := rollout + "-" + stableIngress
	return name[:min(len(name), validation.DNS1123SubdomainMaxLength-len(suffix))] + suffix
}
