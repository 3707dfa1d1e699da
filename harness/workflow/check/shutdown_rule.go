package check

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/prestop"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/routing"
)

func init() {
	register(Rule{ID: findings.RuleIDShutdownDelay, Decides: onlyUpdate, WarnsOnAssumption: true, checkWorkload: (*reportBuilder).checkShutdownDelay})
}

// podShutdown holds for how long a deleted pod serves, and for how long its proxy still uses it.
type podShutdown struct {
	routing.EarlyStop
	// hook is that of the container that serves requests.
	hook prestop.Hook
	// isKnown is false if the hook may keep the pod serving for longer.
	isKnown bool
	// isStated is set if the settings leave no assumption on which a loss depends.
	isStated bool
}

// shutdownOf combines a workload's preStop hook with the settings. The pods must have a container.
func (w *reportBuilder) shutdownOf(o podOwner, router routers.Router) podShutdown {
	s := podShutdown{hook: prestop.HookOf(o.PodSpec.Containers[prestop.ServingContainer(o.PodSpec)])}
	s.Router = router
	s.Serving, s.isKnown = prestop.Delay(&o.PodSpec)
	stated := w.assumptions(o.Object)
	if stated.ShutdownDelay != nil && s.hook.Then != prestop.StopsServer {
		s.Serving = min(s.Serving+*stated.ShutdownDelay, max(0, prestop.GracePeriod(&o.PodSpec)))
	}
	if stated.ProxyDelay != nil {
		s.Router.Delay = *stated.ProxyDelay
	}
	s.isStated = stated.DescribesShutdown() && (s.Serving == 0 || stated.ProxyDelay != nil)
	return s
}

// severity returns that of a finding about requests that the pods lose.
func (s podShutdown) severity() findings.Severity {
	if s.isStated {
		return findings.SeverityError
	}
	return findings.SeverityWarning
}

// hookFault returns a sentence with a leading space if the hook does not delay the stop as intended, or "".
func (s podShutdown) hookFault() string {
	switch s.hook.Then {
	case prestop.Fails:
		return " The preStop hook cannot start: " + s.hook.Fault + "."
	case prestop.StopsServer:
		return " In the preStop hook, " + s.hook.Fault + " too early."
	}
	return ""
}

// needsShutdownDelay reports whether a Service sends requests to the pods, and other pods can take them
// over during an update.
func (o podOwner) needsShutdownDelay() bool {
	return len(o.requestPorts()) > 0 && tree.StringAt(o.Object.Object, "spec", "strategy", "type") != "Recreate" &&
		(o.GetKind() != "StatefulSet" || o.intParam("replicas") > 1 || o.isAutoscaled)
}

// checkShutdownDelay reports pods that stop serving before their proxy has seen that they are deleted,
// unless early-stop reports them.
func (w *reportBuilder) checkShutdownDelay(f *manifest.Set, o podOwner) []ruleFinding {
	if !o.needsShutdownDelay() || len(o.PodSpec.Containers) == 0 || o.DroppedByPatch != nil {
		return nil
	}
	router, routes := slowestRouter(f, o)
	s := w.shutdownOf(o, router)
	i := prestop.ServingContainer(o.PodSpec)
	if !s.isKnown || s.Exposure() <= 0 || o.PodSpec.Containers[i].Image == "auto" { // Istio's gateways drain by themselves
		return nil
	}
	if _, causes := w.earlyStops(f, o); len(causes) > 0 {
		return nil
	}
	stops := "as soon as it is deleted"
	if s.Serving > 0 {
		stops = fmt.Sprintf("%g s after it is deleted", s.Serving.Seconds())
	}
	basis := "This assumes that the application stops listening at SIGTERM."
	if w.assumptions(o.Object).DescribesShutdown() {
		basis = "The settings state when the application stops."
	}
	out := ruleFinding{workload: o.Object, related: slices.Concat(o.services, routes), isRoutine: true, Finding: findings.Finding{
		Rule: findings.RuleIDShutdownDelay, TriggerEvent: stopEvent, Severity: s.severity(), Variant: findings.Variant(fmt.Sprint(s.hook.Then, s.SafeDelay())),
		Summary: fmt.Sprintf("Requests can fail, because a pod stops serving %s and %s needs up to %g s to notice.%s %s",
			stops, s.Router.Title, s.Router.Delay.Seconds(), s.hookFault(), basis),
		Violations: []findings.Violation{{BadOutcome: "a pod stops before the proxy has stopped sending it requests"}},
	}}
	w.locateRoutine(f, &out, o.templateSource, preStopField(i))
	out.proposed = s.preStopFixes(o)
	return []ruleFinding{out}
}

// slowestRouter returns the proxy that is the last to see a change of a workload's endpoints, and the routes to them.
func slowestRouter(f *manifest.Set, o podOwner) (slowest routers.Router, routes []manifest.Object) {
	slowest = routers.Of(routers.None)
	if len(manifest.TrafficRouters(o.Object)) > 0 {
		slowest = rolloutspec.RouterOf(f, o.Object)
	}
	consider := func(r routers.Router) {
		if r.Delay > slowest.Delay {
			slowest = r
		}
	}
	for _, p := range o.requestPorts() {
		if serviceBalancer(p.service) == &routers.NLBWithIPTargets {
			nlb := routers.Of(routers.ALB) // the same controller deregisters its targets
			nlb.Title = "the Network Load Balancer"
			consider(nlb)
		}
		for _, route := range f.RoutesNaming(o.Object, p.service.GetName()) {
			consider(routers.Of(routerOfRoute(route, p.service)))
			routes = append(routes, route)
		}
	}
	return slowest, routes
}

// routerOfRoute returns the kind of proxy that tracks a Service's endpoints for a route.
func routerOfRoute(route, service manifest.Object) routers.Kind {
	switch route.GetKind() {
	case "VirtualService":
		return routers.Istio
	case routelayout.KindTraefikService, routelayout.KindIngressRoute:
		return routers.Traefik
	case routelayout.KindHTTPRoute, "GRPCRoute":
		return routers.GatewayAPI
	}
	class := cmp.Or(route.GetAnnotations()["kubernetes.io/ingress.class"], tree.StringAt(route.Object, "spec", "ingressClassName"))
	isALB := slices.Contains(strings.Split(class, "-"), "alb")
	hasNodePort := cmp.Or(tree.StringAt(service.Object, "spec", "type"), "ClusterIP") != "ClusterIP"
	switch {
	case ingressBalancer(route, service) == &routers.ALBWithIPTargets, isALB && !hasNodePort:
		return routers.ALB
	case isALB: // the targets are nodes, whose kube-proxy chooses the pod
		return routers.None
	}
	for _, kind := range []routers.Kind{routers.NGINX, routers.Traefik, routers.Istio} {
		if strings.Contains(class, string(kind)) {
			return kind
		}
	}
	return routers.Kind(route.GetKind())
}

func preStopField(container int) string {
	return fmt.Sprintf("spec.template.spec.containers[%d].lifecycle.preStop", container)
}

// sleepArgument matches the time of a sleep, in a script or as an argument of its own.
var sleepArgument = regexp.MustCompile(`(^|\bsleep\s+)[0-9.]+[smhd]?\b`)

// preStopFixes returns a fix that gives the serving container a sleep, and the pod enough time to exit after
// it. The fix keeps what else the hook does, and there is none if that is unknown.
func (s podShutdown) preStopFixes(o podOwner) []proposedFix {
	const minExitSeconds = 5
	i, seconds := prestop.ServingContainer(o.PodSpec), int64(s.SafeDelay()/time.Second)
	fix := proposedFix{
		description: fmt.Sprintf("give container %s a preStop sleep of %d s", o.PodSpec.Containers[i].Name, seconds),
		cost:        "pods take that long to stop; needs Kubernetes 1.30 or later",
	}
	handler := map[string]any{"sleep": map[string]any{"seconds": seconds}}
	switch s.hook.Then {
	case prestop.Unknown:
		return nil
	case prestop.Fails, prestop.StopsServer:
		script := s.hook.Script
		if prestop.ReadScript(script).Delay < s.SafeDelay() {
			script = fmt.Sprintf("sleep %d; %s", seconds, script)
		}
		handler = shellHandler(script)
		seconds = int64(prestop.ReadScript(script).Sleep / time.Second)
		fix.description = fmt.Sprintf("run %q with sh -c", redact.Command(script))
		fix.cost = "pods take longer to stop; the image needs a shell"
	}
	fix.edits = []render.Edit{{Object: o.templateSource, Field: preStopField(i), Value: handler}}
	if s.hook.Then == prestop.Ends && s.hook.Script != "" { // the sleep action would need a newer cluster
		command := o.PodSpec.Containers[i].Lifecycle.PreStop.Exec.Command
		if last := len(command) - 1; len(sleepArgument.FindAllString(command[last], 2)) == 1 {
			fix.cost = "pods take that long to stop"
			fix.edits[0].Field += fmt.Sprintf(".exec.command[%d]", last)
			fix.edits[0].Value = sleepArgument.ReplaceAllString(command[last], fmt.Sprint("${1}", seconds))
		}
	}
	if grace := gracePeriod(o.PodSpec); grace < seconds+minExitSeconds {
		enough := seconds + max(grace, minExitSeconds)
		fix.description += fmt.Sprintf(", and set terminationGracePeriodSeconds to %d", enough)
		fix.edits = append(fix.edits, render.Edit{Object: o.templateSource, Field: "spec.template.spec.terminationGracePeriodSeconds", Value: enough})
	}
	return []proposedFix{fix}
}
