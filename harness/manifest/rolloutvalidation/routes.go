package rolloutvalidation

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// ValidateWeightedRoutes is the part of ValidateReferences that checks a TraefikService and the
// HTTPRoutes of the Gateway API plugin. The controller does not validate these: it fails each time that
// it sets a weight. unusable lists the routes with the wrong content or without a name.
func ValidateWeightedRoutes(f *manifest.Set, o manifest.Object) (unusable, missing []Problem) {
	r, err := resolve(f, o)
	if err != nil {
		return nil, nil
	}
	all := r.weightedRoutes()
	if len(all) > maxReferences {
		return nil, nil
	}
	unusable = r.unnamedTraefikService()
	for _, ref := range all {
		wrong, absent := r.follow(ref, all)
		unusable, missing = append(unusable, wrong...), append(missing, absent...)
	}
	return unusable, missing
}

// malformedRoute returns the problem with a route that has no spec, or a weight that is not a number.
func (r *rollout) malformedRoute(ref reference) []Problem {
	if !slices.ContainsFunc(routelayout.Table, func(l routelayout.Layout) bool { return l.Kind == ref.Kind }) {
		return nil
	}
	found := r.find(ref)
	if found == nil {
		return nil
	}
	route, err := found.Whole()
	if err == nil && route.Object["spec"] == nil {
		return []Problem{r.problem(ref.field, "%s %s has no spec", ref.Kind, ref.Name)}
	}
	for _, backend := range routelayout.OfKind(ref.Kind).BackendsIn(route.Object) {
		switch weight := backend["weight"]; weight.(type) {
		case nil, int64, float64:
		default:
			if !manifest.HasPlaceholder(weight) {
				return []Problem{r.problem(ref.field, "%s %s has the weight %#v, expected an integer without quotes", ref.Kind, ref.Name, weight)}
			}
		}
	}
	return nil
}

const traefikServicePath = routingPath + ".traefik.weightedTraefikServiceName"

func (r *rollout) unnamedTraefikService() []Problem {
	if traefik := r.routing().Traefik; traefik == nil || traefik.WeightedTraefikServiceName != "" {
		return nil
	}
	return []Problem{r.problem(traefikServicePath, "trafficRouting.traefik names no TraefikService")}
}

func (r *rollout) weightedRoutes() (out []reference) {
	if traefik := r.routing().Traefik; traefik != nil {
		ref := r.reference(routelayout.KindTraefikService, traefik.WeightedTraefikServiceName, traefikServicePath)
		out = append(out, r.requireBackends(ref, "spec.weighted.services"))
	}
	path := append(yamlpos.SplitPath(routingPath), "plugins", routelayout.GatewayAPIPlugin)
	config, at := tree.MapAt(r.object.Object, path...), yamlpos.JoinPath(path)
	for _, route := range manifest.RoutesOf(r.object, routelayout.KindHTTPRoute) {
		ref := reference{Reference: route, field: at + ".httpRoute"}
		isNamed := func(item map[string]any) bool { return item["name"] == route.Name }
		if i := slices.IndexFunc(tree.MapsAt(config, "httpRoutes"), isNamed); i >= 0 {
			ref.field = fmt.Sprintf("%s.httpRoutes[%d].name", at, i)
		}
		out = append(out, r.requireBackends(ref, "its backendRefs"))
	}
	return out
}

// requireBackends returns route with missingBackends as its validation.
func (r *rollout) requireBackends(route reference, where string) reference {
	route.validate = func(content map[string]any) []Problem { return r.missingBackends(route, where, content) }
	return route
}

// missingBackends reports the stable and the canary Service if they are not among a route's backends.
// The controller compares only the names (getService in rollout/trafficrouting/traefik/traefik.go, v1.9.2).
func (r *rollout) missingBackends(route reference, where string, content map[string]any) (out []Problem) {
	layout := routelayout.OfKind(route.Kind)
	outerList, _, _ := strings.Cut(layout.Backends[0], ".*")
	if manifest.HasPlaceholder(tree.StringAt(content, strings.Split(outerList, ".")...)) {
		return nil
	}
	backends := layout.BackendsIn(content)
	for _, want := range [][2]string{{"stable", r.canary().StableService}, {"canary", r.canary().CanaryService}} {
		role, name := want[0], want[1]
		mayBeNamed := func(backend map[string]any) bool {
			return backend["name"] == name || manifest.HasPlaceholder(backend["name"])
		}
		if name != "" && !manifest.HasPlaceholder(name) && !slices.ContainsFunc(backends, mayBeNamed) {
			out = append(out, r.problem(route.field, "%s %s does not have the %s Service %s in %s", route.Kind, route.Name, role, name, where))
		}
	}
	return out
}
