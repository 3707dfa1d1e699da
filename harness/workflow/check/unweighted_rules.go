package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/text"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamledit"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// This file has the rules about routes that lead only to the stable version.

const (
	unweightedRouteRuleID findings.RuleID = "unweighted-route"
	zeroWeightRuleID      findings.RuleID = "zero-weight"
)

func init() {
	register(Rule{ID: unweightedRouteRuleID, Kinds: onlyRollouts, Decides: onlyUpdate, checkRollout: (*reportBuilder).checkUnweightedRoutes},
		Rule{ID: zeroWeightRuleID, Kinds: onlyRollouts, Decides: onlyUpdate, checkRollout: (*reportBuilder).checkZeroWeight})
}

// backendLists returns the lists of backends in a route object, one for each of its rules.
func backendLists(o manifest.Object) []tree.Node {
	patterns := lists.Map(routelayout.OfKind(o.GetKind()).Backends, func(path string) string { return strings.TrimSuffix(path, ".*") })
	return tree.Select(o.Object, patterns...)
}

// waitsAtFullWeight reports whether a step waits while the canary has all traffic.
func (r routedRollout) waitsAtFullWeight() bool {
	ro, err := r.TypedRollout()
	if err != nil {
		return false
	}
	canary, weight := ro.Spec.Strategy.Canary, int32(0)
	return slices.ContainsFunc(canary.Steps, func(s v1alpha1.CanaryStep) bool {
		weight = ptr.Deref(s.SetWeight, weight)
		waits := s.Analysis != nil || s.Experiment != nil || s.Pause != nil && (s.Pause.Duration == nil || s.Pause.DurationSeconds() > 0)
		return waits && weight >= ptr.Deref(canary.TrafficRouting.MaxTrafficWeight, 100)
	})
}

// checkZeroWeight reports the rules of a Gateway API route that have only the stable Service. The plugin gives
// each reference to it the weight 100 minus the canary's (pkg/plugin/httproute.go:22-48, v0.15.0), and the
// specification forwards no request to a backend with weight 0.
func (w *reportBuilder) checkZeroWeight(f *manifest.Set, ro manifest.Object) []ruleFinding {
	r, layout := newRoutedRollout(f, ro), routelayout.OfKind(routelayout.KindHTTPRoute)
	canaryService := tree.StringAt(r.canary, "canaryService")
	if canaryService == "" || r.isScaledToZero() {
		return nil
	}
	out := ruleFinding{workload: ro}
	fix := proposedFix{description: "add Service " + canaryService + " to each such rule, with weight 0",
		cost: "the canary gets its share of these requests too; to prevent that, move the rules to an HTTPRoute that the Rollout does not name"}
	var names []string
	for _, route := range r.routerObjects(layout) {
		for _, list := range backendLists(route) {
			backends := list.Children()
			if len(backends) == 0 || lists.Count(backends, r.isStableBackend) < len(backends) {
				continue
			}
			if names == nil {
				w.locate(&out.Finding, route, yamlpos.JoinPath(list.Path))
			}
			names, out.related = append(names, ruleName(route, list)), append(out.related, route)
			fix.edits = append(fix.edits, render.Edit{Object: route, Op: yamledit.Insert,
				Field: fmt.Sprintf("%s[%d]", yamlpos.JoinPath(list.Path), len(backends)),
				Value: tree.Merge(backends[0].Map(), map[string]any{"name": canaryService, "weight": int64(0)})})
		}
	}
	if names == nil {
		return nil
	}
	severity, when := findings.SeverityWarning, "If the gateway applies the canary's last weight of 100 before the promotion resets it"
	if r.waitsAtFullWeight() {
		severity, when = findings.SeverityError, "While the update waits at weight 100"
	}
	out.Rule, out.TriggerEvent, out.Severity, out.proposed = zeroWeightRuleID, "it is updated", severity, []proposedFix{fix}
	out.Summary = fmt.Sprintf("%s, all requests for %s%s fail: the Gateway API plugin sets the weight of its only backend, the stable Service, to 0.",
		when, names[0], text.AndMore(len(names)))
	out.Violations = lists.Map(names, func(name string) findings.Violation { return findings.Violation{BadOutcome: name + " has no backend"} })
	return []ruleFinding{out}
}

// ruleName returns a description such as "rules[1] of HTTPRoute cart" for a list of backends.
func ruleName(route manifest.Object, list tree.Node) string {
	return fmt.Sprintf("%s of %s %s", yamlpos.JoinPath(list.Path[1:len(list.Path)-1]), route.GetKind(), route.GetName())
}

// checkUnweightedRoutes reports a route that keeps sending requests to the stable pods while
// dynamicStableScale removes them. Otherwise such a route is harmless, and usually deliberate.
func (w *reportBuilder) checkUnweightedRoutes(f *manifest.Set, ro manifest.Object) []ruleFinding {
	r := newRoutedRollout(f, ro)
	if r.canary["dynamicStableScale"] != true || r.canary["pingPong"] != nil || r.isScaledToZero() {
		return nil
	}
	route, list, found := r.findUnweightedRoute()
	if !found {
		return nil
	}
	severity, harm := findings.SeverityWarning, "If it carries much traffic, it overloads the remaining pods, and it can fail at the promotion"
	if r.waitsAtFullWeight() && r.canary["minPodsPerReplicaSet"] == nil {
		severity, harm = findings.SeverityError, "These requests fail while the update waits at full weight"
	}
	name := ruleName(route, list)
	out := ruleFinding{workload: ro, related: []manifest.Object{route}, Finding: findings.Finding{
		Rule: unweightedRouteRuleID, TriggerEvent: "it is updated", Severity: severity,
		Summary: fmt.Sprintf("The Rollout does not set the weights in %s, so that route keeps sending requests to the stable pods "+
			"while dynamicStableScale removes them. %s.", name, harm),
		Violations: []findings.Violation{{BadOutcome: name + " loses its pods"}},
	}}
	out.proposed = []proposedFix{{description: "remove dynamicStableScale", cost: "an update needs up to twice the pods",
		edits: []render.Edit{{Object: ro, Op: yamledit.Delete, Field: "spec.strategy.canary.dynamicStableScale"}}}}
	w.locate(&out.Finding, route, yamlpos.JoinPath(list.Path))
	return []ruleFinding{out}
}

// findUnweightedRoute returns a list of backends with the stable version whose weights the controller does not
// set. Only the router's own kinds count: another proxy may send its requests through the router.
func (r routedRollout) findUnweightedRoute() (route manifest.Object, list tree.Node, found bool) {
	services := namesAt(r.canary, "stableService")
	if service := r.subsetService(); service != "" {
		services = []string{service}
	}
	for _, service := range services {
		for _, route := range r.set.RoutesNaming(r.Object, service) {
			router := routelayout.OfKind(route.GetKind())
			if route.GetKind() == routelayout.KindIngressRoute {
				router = routelayout.OfRouter("traefik")
			}
			if !router.HasWeights() || router.Settings(r.Object.Object) == nil {
				continue
			}
			weighted := r.weightedBackends(router, route)
			isUnweighted := func(backend tree.Node) bool {
				return r.isStableBackend(backend) && backend.Map()["weight"] != int64(0) && r.leadsTo(backend, service) &&
					!slices.ContainsFunc(weighted, func(own tree.Node) bool { return slices.Equal(own.Path, backend.Path) })
			}
			for _, list := range backendLists(route) {
				if slices.ContainsFunc(list.Children(), isUnweighted) {
					return route, list, true
				}
			}
		}
	}
	return route, list, false
}

// weightedBackends returns the backends of any route object whose weights the controller sets.
func (r routedRollout) weightedBackends(router routelayout.Layout, route manifest.Object) []tree.Node {
	// Compare names too: a reference with a namespace does not find an object whose manifest has none.
	names := lists.Map(namesAt(router.Settings(r.Object.Object), router.Objects...), manifest.ServiceNameOfHost)
	names = append(names, lists.Map(r.routerObjects(router), manifest.Object.GetName)...)
	if route.GetKind() != router.Kind || !slices.Contains(names, route.GetName()) {
		return nil
	}
	return r.ownBackends(router, route.GetName(), route.Object)
}

// leadsTo reports whether a backend is a Service in the Rollout's namespace.
func (r routedRollout) leadsTo(backend tree.Node, service string) bool {
	b := backend.Map()
	if host := tree.StringAt(b, "destination", "host"); host != "" {
		return r.isHostOf(host, service)
	}
	return b["name"] == service && (b["kind"] == nil || b["kind"] == "Service") && (b["namespace"] == nil || b["namespace"] == r.GetNamespace())
}
