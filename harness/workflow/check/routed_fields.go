package check

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/labels"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// This file finds the fields that Argo Rollouts writes in the user's Services and routes. The source is
// rollout/service.go and rollout/trafficrouting at v1.9.1, and the documentation of each plugin.

const podTemplateHashLabel = v1alpha1.DefaultRolloutUniqueLabelKey

// routedField is a field by which a Rollout directs traffic.
type routedField struct {
	liveField
	role fieldRole
	// differs is set if the controller's value differs from one that the manifest has, or adds a list item.
	differs bool
	// isAtomic is set if the field is in a list or map that server-side apply overwrites as a whole.
	isAtomic bool
}

// fieldRole names fields in a finding, and says what happens when they are reset.
type fieldRole struct{ name, harm string }

var (
	weightsRole  = fieldRole{"the weights", "traffic does not follow the canary's steps"}
	routesRole   = fieldRole{"the added routes", "requests lose their route to the canary"}
	selectorRole = fieldRole{"the selector", "it sends traffic to pods of the wrong version"}
	subsetsRole  = fieldRole{"the subset labels", "each subset selects the pods of all versions"}
)

// A weightedRouter is a traffic router whose weights are in lists of an object that the user deploys.
type weightedRouter struct {
	// name is the router's key in trafficRouting, or in trafficRouting.plugins.
	name, kind string
	// objects returns the names of the objects in the router's settings. If it is nil, each object that is
	// deployed with the Rollout counts.
	objects func(settings map[string]any) []string
	// backends are the paths of the lists of weighted backends, with * for each item of a list.
	backends []string
	// routeNames returns the names of the routes that the controller edits. It may be nil.
	routeNames func(settings map[string]any, object string) []string
}

var weightedRouters = []weightedRouter{
	{name: "istio", kind: "VirtualService", objects: namesAt("virtualService.name", "virtualServices.*.name"),
		backends: []string{"spec.http.*.route", "spec.tls.*.route", "spec.tcp.*.route"}, routeNames: istioRouteNames},
	{name: "traefik", kind: "TraefikService", objects: namesAt("weightedTraefikServiceName"), backends: []string{"spec.weighted.services"}},
	{name: "apisix", kind: "ApisixRoute", objects: namesAt("route.name"), backends: []string{"spec.http.*.backends"},
		routeNames: func(settings map[string]any, _ string) []string { return namesAt("route.rules.*")(settings) }},
	{name: "appMesh", kind: "VirtualRouter", backends: []string{"spec.routes.*.*.action.weightedTargets"}},
	gatewayRouter("HTTPRoute", "httpRoute"), gatewayRouter("GRPCRoute", "grpcRoute"),
	gatewayRouter("TCPRoute", "tcpRoute"), gatewayRouter("TLSRoute", "tlsRoute"),
	{name: "argoproj-labs/contour", kind: "HTTPProxy", objects: namesAt("httpProxies.*"), backends: []string{"spec.routes.*.services"}},
	{name: "argoproj-labs/openshift", kind: "Route", objects: namesAt("routes.*"), backends: []string{"spec.to", "spec.alternateBackends"}},
	{name: "hashicorp/consul", kind: "ServiceSplitter", objects: namesAt("serviceName"), backends: []string{"spec.splits"}},
}

func gatewayRouter(kind, key string) weightedRouter {
	return weightedRouter{name: manifest.GatewayAPIPlugin, kind: kind, objects: namesAt(key, key+"s.*.name"),
		backends: []string{"spec.rules.*.backendRefs"}}
}

// backendNames returns the names by which a backend refers to a Service, a subset or a virtual node.
var backendNames = namesAt("name", "serviceName", "serviceSubset", "destination.host", "destination.subset", "virtualNodeRef.name")

// ownBackendNames returns such names in a router's settings.
var ownBackendNames = namesAt("destinationRule.canarySubsetName", "destinationRule.stableSubsetName",
	"virtualNodeGroup.*.name", "canarySubsetName", "stableSubsetName")

func istioRouteNames(settings map[string]any, object string) []string {
	for _, vs := range append(tree.MapsAt(settings, "virtualServices"), tree.MapAt(settings, "virtualService")) {
		if manifest.ServiceNameOfHost(tree.StringAt(vs, "name")) == object {
			return tree.StringsAt(vs, "routes")
		}
	}
	return nil
}

// routedRollout finds the routed fields of one Rollout.
type routedRollout struct {
	manifest.Object
	set    *manifest.Set
	canary map[string]any
}

func newRoutedRollout(f *manifest.Set, ro manifest.Object) routedRollout {
	return routedRollout{ro, f, tree.MapAt(ro.Object, "spec", "strategy", "canary")}
}

// settingsOf returns the settings of a router or plugin, or nil.
func (r routedRollout) settingsOf(router string) map[string]any {
	if isPlugin(router) {
		return tree.MapAt(r.canary, "trafficRouting", "plugins", router)
	}
	return tree.MapAt(r.canary, "trafficRouting", router)
}

func isPlugin(router string) bool { return strings.Contains(router, "/") }

// unknownPlugins returns the Rollout's router plugins that weightedRouters does not have.
func (r routedRollout) unknownPlugins() []string {
	return lists.Filter(slices.Sorted(maps.Keys(tree.MapAt(r.canary, "trafficRouting", "plugins"))), func(name string) bool {
		return !slices.ContainsFunc(weightedRouters, func(known weightedRouter) bool { return known.name == name })
	})
}

// hasStep reports whether a step has a value other than 0 at a path.
func (r routedRollout) hasStep(path string) bool {
	return slices.ContainsFunc(valuesAt(r.canary, "steps.*."+path), func(v foundValue) bool { return v.value != int64(0) })
}

func (r routedRollout) services() []string {
	return namesAt("canary.stableService", "canary.canaryService", "canary.pingPong.pingService", "canary.pingPong.pongService",
		"blueGreen.activeService", "blueGreen.previewService")(tree.MapAt(r.Object.Object, "spec", "strategy"))
}

// fields returns the routed fields of all objects that a GitOps tool deploys. The controller creates the
// objects that hold the weights for NGINX, SMI and Ambassador itself, so nothing resets those.
func (r routedRollout) fields() (out []routedField) {
	for _, router := range weightedRouters {
		for _, o := range r.routerObjects(router) {
			out = append(out, r.routeFields(router, o)...)
		}
	}
	return slices.Concat(out, r.albFields(), r.selectorFields(), r.subsetFields())
}

// find returns the objects with the given names that a GitOps tool deploys.
func (r routedRollout) find(kind, namespace string, names []string) (out []manifest.Object) {
	for _, name := range lists.Unique(names) {
		ref := manifest.Reference{Kind: kind, Namespace: cmp.Or(namespace, r.GetNamespace()), Name: name}
		if before, after, found := strings.Cut(name, "/"); found {
			ref.Namespace, ref.Name = before, after
		} else if parts := strings.Split(name, "."); kind == "VirtualService" && len(parts) > 1 {
			ref.Namespace, ref.Name = parts[1], parts[0]
		}
		if o := r.set.Find(r.Object, ref); o != nil && o.Deployer() != nil {
			out = append(out, *o)
		}
	}
	return out
}

func (r routedRollout) routerObjects(router weightedRouter) []manifest.Object {
	settings := r.settingsOf(router.name)
	if settings == nil {
		return nil
	}
	var names []string
	if router.objects != nil {
		names = router.objects(settings)
	}
	// The Gateway API plugin can also select routes by label, as with httpRouteSelector.
	selector := tree.MapAt(settings, strings.ToLower(strings.TrimSuffix(router.kind, "Route"))+"RouteSelector")
	for _, o := range r.set.DeployedWith(r.Object, router.kind) {
		if router.objects == nil || selector != nil && selectorMatches(selector, o.GetLabels()) {
			names = append(names, o.GetName())
		}
	}
	return r.find(router.kind, tree.StringAt(settings, "namespace"), names)
}

// routeFields returns the weights of a route object, and what other steps add to it.
func (r routedRollout) routeFields(router weightedRouter, o manifest.Object) (out []routedField) {
	whole, err := o.Whole()
	if err != nil {
		return nil
	}
	content := render.CloneObject(whole).Object
	add := func(role fieldRole, path []string, differs bool) {
		out = append(out, routedField{liveField: liveField{object: o, path: path, ignoring: ignoring(o, content, path, router.name)},
			role: role, differs: differs, isAtomic: slices.ContainsFunc(path, isListIndex)})
	}
	for _, backend := range r.ownBackends(router, o.GetName(), content) {
		if r.hasStep("setWeight") {
			add(weightsRole, append(slices.Clone(backend.path), "weight"), backend.fields()["weight"] != nil)
		}
		if last := len(backend.path) - 1; r.hasStep("experiment.templates.*.weight") && isListIndex(backend.path[last]) {
			add(weightsRole, backend.path[:last], true) // the experiment's Services become further backends
		}
	}
	if router.name == manifest.GatewayAPIPlugin && o.GetKind() == "HTTPRoute" && r.hasStep("setHeaderRoute.match") {
		add(routesRole, []string{"spec", "rules"}, true)
	}
	if spec := tree.MapAt(content, "spec"); router.name == "istio" && spec != nil {
		for _, name := range r.addedRoutes() {
			routes, _ := spec["http"].([]any)
			spec["http"] = append(routes, map[string]any{"name": name})
			add(routesRole, []string{"spec", "http", strconv.Itoa(len(routes))}, true)
			out[len(out)-1].addedItem = name
		}
	}
	return out
}

// addedRoutes returns the names of the header and mirror routes that steps create. A step without
// match removes its route.
func (r routedRollout) addedRoutes() (names []string) {
	for _, step := range slices.Concat(valuesAt(r.canary, "steps.*.setHeaderRoute"), valuesAt(r.canary, "steps.*.setMirrorRoute")) {
		if step.fields()["match"] != nil {
			names = append(names, tree.StringAt(step.fields(), "name"))
		}
	}
	return lists.Unique(names)
}

// ownBackends returns the backends of a route object whose weights the controller sets.
func (r routedRollout) ownBackends(router weightedRouter, object string, content map[string]any) (out []foundValue) {
	settings := r.settingsOf(router.name)
	own := slices.Concat(r.services(), ownBackendNames(settings))
	if router.kind == "ServiceSplitter" {
		own = append(own, "stable", "canary") // the plugin's default subsets
	}
	isOwn := func(backend foundValue) bool {
		return slices.ContainsFunc(backendNames(backend.fields()), func(name string) bool {
			return slices.Contains(own, manifest.ServiceNameOfHost(name))
		})
	}
	var routes []string
	if router.routeNames != nil {
		routes = router.routeNames(settings, object)
	}
	for _, path := range router.backends {
		for _, list := range valuesAt(content, path) {
			backends := lists.Filter(list.items(), isOwn)
			// A list with only one of the two Services, such as a route to the canary for testers, has no split.
			isSplit := len(backends) > 1 || router.kind == "Route"
			if isSplit && isNamedRoute(content, list.path, routes) {
				out = append(out, backends...)
			}
		}
	}
	return out
}

// isNamedRoute reports whether a path in spec.http is in one of the named routes. Without names, and
// for other paths, every route counts.
func isNamedRoute(content map[string]any, path, names []string) bool {
	if len(names) == 0 || path[1] != "http" {
		return true
	}
	return slices.ContainsFunc(valuesAt(content, "spec.http.*.name"), func(name foundValue) bool {
		text, _ := name.value.(string)
		return name.path[2] == path[2] && slices.Contains(names, text)
	})
}

// albFields returns the action annotation of each Ingress, and the rules to which header routes are added.
func (r routedRollout) albFields() (out []routedField) {
	settings := r.settingsOf("alb")
	key := cmp.Or(tree.StringAt(settings, "annotationPrefix"), "alb.ingress.kubernetes.io") + "/actions." +
		cmp.Or(tree.StringAt(settings, "rootService"), tree.StringAt(r.canary, "stableService"))
	for _, o := range r.find("Ingress", "", namesAt("ingress", "ingresses.*")(settings)) {
		if r.hasStep("setWeight") {
			out = append(out, routedField{liveField: controllerField(o, "metadata", "annotations", key), role: weightsRole,
				differs: o.GetAnnotations()[key] != ""})
		}
		if r.hasStep("setHeaderRoute.match") {
			out = append(out, routedField{liveField: controllerField(o, "spec", "rules"), role: routesRole, differs: true})
		}
	}
	return out
}

// selectorFields returns the hash that the controller adds to the selector of each Service.
func (r routedRollout) selectorFields() []routedField {
	return lists.Map(r.find("Service", "", r.services()), func(o manifest.Object) routedField {
		return routedField{liveField: controllerField(o, "spec", "selector", podTemplateHashLabel), role: selectorRole,
			differs: tree.MapAt(o.Object, "spec", "selector")[podTemplateHashLabel] != nil, isAtomic: true}
	})
}

// subsetFields returns the hash that the controller adds to two subsets of a DestinationRule.
func (r routedRollout) subsetFields() (out []routedField) {
	settings := r.settingsOf("istio")
	for _, o := range r.find("DestinationRule", "", namesAt("destinationRule.name")(settings)) {
		for _, subset := range valuesAt(o.Object, "spec.subsets.*") {
			if slices.Contains(ownBackendNames(settings), tree.StringAt(subset.fields(), "name")) {
				out = append(out, routedField{liveField: controllerField(o, append(subset.path, "labels", podTemplateHashLabel)...),
					role: subsetsRole, differs: tree.MapAt(subset.fields(), "labels")[podTemplateHashLabel] != nil, isAtomic: true})
			}
		}
	}
	return out
}

// controllerField returns a field that the controller writes without a plugin.
func controllerField(o manifest.Object, path ...string) liveField {
	return liveField{object: o, path: path, ignoring: ignoring(o, o.Object, path, "")}
}

// ignoring tells whether the deployer of o ignores a field that a router writes. The field manager is
// the name of the program that writes it. A plugin is its own program, whose name depends on the
// installation.
func ignoring(o manifest.Object, content map[string]any, path []string, router string) manifest.Ignoring {
	rules := manifest.IgnoreRulesOf(o)
	byPath := rules.IgnoresPath(content, path)
	switch {
	case !isPlugin(router) && slices.Contains(rules.Managers, "rollouts-controller"),
		isPlugin(router) && slices.Contains(rules.Managers, router[strings.IndexByte(router, '/')+1:]):
		return manifest.Ignored
	case isPlugin(router) && slices.ContainsFunc(rules.Managers, func(name string) bool { return name != "kube-controller-manager" }):
		return max(byPath, manifest.MaybeIgnored)
	}
	return byPath
}

// selectorMatches reports whether a label selector is valid and selects a set of labels.
func selectorMatches(selector map[string]any, set labels.Set) bool {
	parsed, err := parseSelector(selector)
	return err == nil && parsed.Matches(set)
}
