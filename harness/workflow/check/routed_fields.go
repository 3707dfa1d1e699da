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
	"reckon.dev/reckon/harness/util/routelayout"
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

// weightedRouters are the traffic routers whose weights are in lists of an object that the user deploys.
var weightedRouters = lists.Filter(routelayout.Table, routelayout.Layout.HasWeights)

var albLayout = routelayout.OfRouter("alb")

// namesAt returns the non-empty strings at some patterns.
func namesAt(m map[string]any, patterns ...string) []string {
	return tree.Names(tree.Select(m, patterns...))
}

// backendNames returns the names by which a backend of any router refers to a Service, a subset or a virtual node.
func backendNames(backend map[string]any) []string {
	names := namesAt(backend, "name")
	for _, router := range weightedRouters {
		names = append(names, namesAt(backend, router.BackendNames...)...)
	}
	return names
}

// subsetNames returns the names of the subsets and virtual nodes in the settings of any router.
func subsetNames(settings map[string]any) (names []string) {
	for _, router := range weightedRouters {
		names = append(names, namesAt(settings, router.Subsets...)...)
	}
	return names
}

// routeNames returns the names of the routes in an object that the controller edits.
func routeNames(router routelayout.Layout, settings map[string]any, object string) []string {
	if router.Router != "istio" {
		return namesAt(settings, router.Rules...)
	}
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

// unknownPlugins returns the Rollout's router plugins that weightedRouters does not have.
func (r routedRollout) unknownPlugins() []string {
	return lists.Filter(slices.Sorted(maps.Keys(tree.MapAt(r.canary, "trafficRouting", "plugins"))), func(name string) bool {
		return !slices.ContainsFunc(weightedRouters, func(known routelayout.Layout) bool { return known.Router == name })
	})
}

// hasStep reports whether a step has a value other than 0 at a path.
func (r routedRollout) hasStep(path string) bool {
	return slices.ContainsFunc(tree.Select(r.canary, "steps.*."+path), func(v tree.Node) bool { return v.Value != int64(0) })
}

func (r routedRollout) isScaledToZero() bool {
	return tree.Field(r.Object.Object, manifest.ReplicasPath...) == int64(0)
}

func (r routedRollout) services() []string {
	return namesAt(tree.MapAt(r.Object.Object, "spec", "strategy"), "canary.stableService", "canary.canaryService",
		"canary.pingPong.pingService", "canary.pingPong.pongService", "blueGreen.activeService", "blueGreen.previewService")
}

// fields returns the routed fields of all objects that a GitOps tool deploys. The controller creates the
// objects that hold the weights for NGINX, SMI and Ambassador itself, so nothing resets those.
func (r routedRollout) fields() (out []routedField) {
	for _, router := range weightedRouters {
		for _, o := range deployedByGitOps(r.routerObjects(router)) {
			out = append(out, r.routeFields(router, o)...)
		}
	}
	return slices.Concat(out, r.albFields(), r.selectorFields(), r.subsetFields())
}

func deployedByGitOps(objects []manifest.Object) []manifest.Object {
	return lists.Filter(objects, func(o manifest.Object) bool { return o.Deployer() != nil })
}

// find returns the objects with the given names.
func (r routedRollout) find(kind, namespace string, names []string) (out []manifest.Object) {
	for _, name := range lists.Unique(names) {
		ref := manifest.Reference{Kind: kind, Namespace: cmp.Or(namespace, r.GetNamespace()), Name: name}
		if before, after, found := strings.Cut(name, "/"); found {
			ref.Namespace, ref.Name = before, after
		} else if parts := strings.Split(name, "."); kind == "VirtualService" && len(parts) > 1 {
			ref.Namespace, ref.Name = parts[1], parts[0]
		}
		if o := r.set.Find(r.Object, ref); o != nil {
			out = append(out, *o)
		}
	}
	return out
}

func (r routedRollout) routerObjects(router routelayout.Layout) []manifest.Object {
	settings := router.Settings(r.Object.Object)
	if settings == nil {
		return nil
	}
	names := namesAt(settings, router.Objects...)
	// The Gateway API plugin can also select routes by label, as with httpRouteSelector.
	selector := tree.MapAt(settings, strings.ToLower(strings.TrimSuffix(router.Kind, "Route"))+"RouteSelector")
	if router.Objects == nil || selector != nil {
		for _, o := range r.set.DeployedWith(r.Object, router.Kind) {
			if router.Objects == nil || selectorMatches(selector, o.GetLabels()) {
				names = append(names, o.GetName())
			}
		}
	}
	return r.find(router.Kind, tree.StringAt(settings, "namespace"), names)
}

// routeFields returns the weights of a route object, and what other steps add to it.
func (r routedRollout) routeFields(router routelayout.Layout, o manifest.Object) (out []routedField) {
	whole, err := o.Whole()
	if err != nil {
		return nil
	}
	content := render.CloneObject(whole).Object
	add := func(role fieldRole, path []string, differs bool) {
		out = append(out, routedField{liveField: liveField{object: o, path: path, ignoring: ignoring(o, content, path, router.Router)},
			role: role, differs: differs, isAtomic: slices.ContainsFunc(path, isListIndex)})
	}
	for _, backend := range r.ownBackends(router, o.GetName(), content) {
		if r.hasStep("setWeight") {
			add(weightsRole, append(slices.Clone(backend.Path), "weight"), backend.Map()["weight"] != nil)
		}
		if last := len(backend.Path) - 1; r.hasStep("experiment.templates.*.weight") && isListIndex(backend.Path[last]) {
			add(weightsRole, backend.Path[:last], true) // the experiment's Services become further backends
		}
	}
	if router.Router == routelayout.GatewayAPIPlugin && o.GetKind() == "HTTPRoute" && r.hasStep("setHeaderRoute.match") {
		add(routesRole, []string{"spec", "rules"}, true)
	}
	if spec := tree.MapAt(content, "spec"); router.Router == "istio" && spec != nil {
		for _, name := range r.addedRoutes() {
			routes := tree.ListAt(spec, "http")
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
	for _, step := range tree.Select(r.canary, "steps.*.setHeaderRoute", "steps.*.setMirrorRoute") {
		if step.Map()["match"] != nil {
			names = append(names, tree.StringAt(step.Map(), "name"))
		}
	}
	return lists.Unique(names)
}

// ownBackends returns the backends of a route object whose weights the controller sets.
func (r routedRollout) ownBackends(router routelayout.Layout, object string, content map[string]any) (out []tree.Node) {
	settings := router.Settings(r.Object.Object)
	own := slices.Concat(r.services(), subsetNames(settings))
	if router.Kind == "ServiceSplitter" {
		own = append(own, "stable", "canary") // the plugin's default subsets
	}
	isOwn := func(backend tree.Node) bool {
		return slices.ContainsFunc(backendNames(backend.Map()), func(name string) bool {
			return slices.Contains(own, manifest.ServiceNameOfHost(name))
		})
	}
	routes := routeNames(router, settings, object)
	for _, path := range router.Backends {
		for _, list := range tree.Select(content, strings.TrimSuffix(path, ".*")) {
			backends := []tree.Node{list}
			if list.Map() == nil {
				backends = list.Children()
			}
			backends = lists.Filter(backends, isOwn)
			// A list with only one of the two Services, such as a route to the canary for testers, has no split.
			// The Gateway API plugin sets the weight of the stable Service even there.
			isWeighted := len(backends) > 1 || router.Kind == "Route" ||
				router.Router == routelayout.GatewayAPIPlugin && slices.ContainsFunc(backends, r.isStableBackend)
			if isWeighted && isNamedRoute(content, list.Path, routes) {
				out = append(out, backends...)
			}
		}
	}
	return out
}

// isStableBackend reports whether a backend of a route is the stable Service or the stable subset.
func (r routedRollout) isStableBackend(backend tree.Node) bool {
	stable := namesAt(r.canary, "stableService", "trafficRouting.istio.destinationRule.stableSubsetName")
	return slices.ContainsFunc(backendNames(backend.Map()), func(name string) bool {
		return slices.Contains(stable, manifest.ServiceNameOfHost(name))
	})
}

// isNamedRoute reports whether a path in spec.http is in one of the named routes. Without names, and
// for other paths, every route counts.
func isNamedRoute(content map[string]any, path, names []string) bool {
	if len(names) == 0 || path[1] != "http" {
		return true
	}
	return slices.ContainsFunc(tree.Select(content, "spec.http.*.name"), func(name tree.Node) bool {
		text, _ := name.Value.(string)
		return name.Path[2] == path[2] && slices.Contains(names, text)
	})
}

// albFields returns the action annotation of each Ingress, and the rules to which header routes are added.
func (r routedRollout) albFields() (out []routedField) {
	settings := albLayout.Settings(r.Object.Object)
	key := cmp.Or(tree.StringAt(settings, "annotationPrefix"), "alb.ingress.kubernetes.io") + "/actions." +
		cmp.Or(tree.StringAt(settings, "rootService"), tree.StringAt(r.canary, "stableService"))
	for _, o := range deployedByGitOps(r.routerObjects(albLayout)) {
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
	return lists.Map(deployedByGitOps(r.find("Service", "", r.services())), func(o manifest.Object) routedField {
		return routedField{liveField: controllerField(o, "spec", "selector", podTemplateHashLabel), role: selectorRole,
			differs: tree.MapAt(o.Object, "spec", "selector")[podTemplateHashLabel] != nil, isAtomic: true}
	})
}

// subsetFields returns the hash that the controller adds to two subsets of a DestinationRule.
func (r routedRollout) subsetFields() (out []routedField) {
	settings := tree.MapAt(r.canary, "trafficRouting", "istio")
	for _, o := range deployedByGitOps(r.find("DestinationRule", "", namesAt(settings, "destinationRule.name"))) {
		for _, subset := range tree.Select(o.Object, "spec.subsets.*") {
			if slices.Contains(subsetNames(settings), tree.StringAt(subset.Map(), "name")) {
				out = append(out, routedField{liveField: controllerField(o, append(subset.Path, "labels", podTemplateHashLabel)...),
					role: subsetsRole, differs: tree.MapAt(subset.Map(), "labels")[podTemplateHashLabel] != nil, isAtomic: true})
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
	isPlugin := routelayout.IsPlugin(router)
	switch {
	case !isPlugin && slices.Contains(rules.Managers, "rollouts-controller"),
		isPlugin && slices.Contains(rules.Managers, router[strings.IndexByte(router, '/')+1:]):
		return manifest.Ignored
	case isPlugin && slices.ContainsFunc(rules.Managers, func(name string) bool { return name != "kube-controller-manager" }):
		return max(byPath, manifest.MaybeIgnored)
	}
	return byPath
}

// selectorMatches reports whether a label selector is valid and selects a set of labels.
func selectorMatches(selector map[string]any, set labels.Set) bool {
	parsed, err := parseSelector(selector)
	return err == nil && parsed.Matches(set)
}
