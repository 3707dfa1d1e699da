package rules

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/semver"
	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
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
	register(Rule{ID: findings.RuleIDShutdownDelay, Harm: findings.HarmLostRequests, IsCommon: true,
		Decides: onlyUpdate, WarnsOnAssumption: true, NeedsService: true,
		// only an eviction deletes a pod with traffic
		DecidesBehindRouter: []scorecard.Question{scorecard.QuestionDrain},
		checkWorkload:       (*reportBuilder).checkShutdownDelay})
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
func (w *reportBuilder) checkShutdownDelay(f *manifest.Set, o podOwner) []Finding {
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
	out := Finding{Object: o.Object, Related: slices.Concat(o.services, routes),
		Finding: findings.Finding{
			Rule: findings.RuleIDShutdownDelay, TriggerEvent: stopEvent, Severity: s.severity(), Variant: findings.Variant(fmt.Sprint(s.hook.Then, s.SafeDelay())),
			Summary: fmt.Sprintf("Requests can fail, because a pod stops serving %s and %s needs up to %g s to notice.%s %s",
				stops, s.Router.Title, s.Router.Delay.Seconds(), s.hookFault(), basis),
			Violations: []findings.Violation{{BadOutcome: "a pod stops before the proxy has stopped sending it requests"}},
		}}
	w.markRoutine(f, &out, o)
	w.locateRoutine(f, &out, o.templateSource, preStopField(i))
	out.Proposed = s.preStopFixes(o, w.Installed)
	if len(out.Proposed) > 0 && w.assumptions(o.Object).ProxyDelay == nil {
		out.Proposed[0].Risk = cmp.Or(s.delayRisk(o), out.Proposed[0].Risk)
	}
	return []Finding{out}
}

// delayRisk returns a risk if the right length of a sleep depends on the user's load balancer.
func (s podShutdown) delayRisk(o podOwner) Risk {
	const stateIt = "; state its proxyDelay in the settings"
	leavesByHealthCheck := func(p servicePort) bool {
		spec := tree.MapAt(p.service.Object, "spec")
		return spec["type"] == "LoadBalancer" && spec["externalTrafficPolicy"] == "Local" &&
			serviceBalancer(p.service) == nil
	}
	switch {
	case slices.ContainsFunc(o.requestPorts(), leavesByHealthCheck):
		return "with externalTrafficPolicy: Local, the sleep must also outlast the load balancer's health check" +
			stateIt
	case s.SafeDelay() > time.Minute:
		return "the load balancer may not need such a long sleep" + stateIt
	}
	return ""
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
		consider(serviceBalancer(p.service).Router())
		for _, route := range f.RoutesNaming(o.Object, p.service.GetName()) {
			consider(routers.Of(routerOfRoute(route, p.service)))
			consider(newRoutedRollout(f, o.Object).podBalancer(route, p.service).Router())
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

// sleepFix returns a fix that gives a container a preStop hook which only sleeps. The sleep action needs no program
// in the image, but is on by default only since Kubernetes 1.30, and in the CRD of Argo Rollouts since v1.7.
func (v InstalledVersions) sleepFix(o podOwner, container int, seconds int64) Fix {
	isBefore := func(version, first string) bool {
		return semver.IsValid(version) && semver.Compare(semver.MajorMinor(version), first) < 0
	}
	name := o.PodSpec.Containers[container].Name
	fix := Fix{Description: fmt.Sprintf("give container %s a preStop sleep of %d s", name, seconds)}
	fix.Cost = "pods take that long to stop"
	handler := map[string]any{"sleep": map[string]any{"seconds": seconds}}
	switch {
	case isBefore(v.Kubernetes, "v1.30"), o.templateSource.GetKind() == "Rollout" && isBefore(v.ArgoRollouts, "v1.7"):
		handler = map[string]any{"exec": map[string]any{"command": []any{"sleep", fmt.Sprint(seconds)}}}
		fix.Cost += "; the image needs the program sleep"
		fix.Risk = "your cluster has no sleep action, and the image may not have the program sleep"
	case v.Kubernetes == "":
		fix.Cost += "; needs Kubernetes 1.30 or later"
		fix.Risk = "the version of Kubernetes is unknown (state it in " + manifest.SettingsFileName +
			", as in versions: {kubernetes: v1.34})"
	}
	stopsSooner := func(c corev1.Container) bool {
		return c.Name != name && !prestop.IsSidecar(c) && sleepOf(c) < seconds
	}
	if slices.ContainsFunc(o.PodSpec.Containers, stopsSooner) {
		fix.Risk = "the pod's other containers stop before the sleep ends, and this one may need them"
	}
	fix.Edits = []render.Edit{{Object: o.templateSource, Field: preStopField(container), Value: handler}}
	return fix
}

// shellFix returns a fix that runs a script as the preStop hook of a container.
func shellFix(o podOwner, container int, script string) Fix {
	handler := map[string]any{"exec": map[string]any{"command": []any{"sh", "-c", script}}}
	fix := Fix{Description: fmt.Sprintf("run %q with sh -c", redact.Command(script)),
		Cost:  "the image needs a shell",
		Edits: []render.Edit{{Object: o.templateSource, Field: preStopField(container), Value: handler}}}
	hook := o.PodSpec.Containers[container].Lifecycle.PreStop.Exec
	if hook == nil || len(hook.Command) == 0 || !slices.Contains([]string{"sh", "bash"}, path.Base(hook.Command[0])) {
		fix.Risk = "the image may not have a shell"
	}
	return fix
}

// preStopFixes returns a fix that gives the serving container a sleep, and the pod enough time to exit after
// it. The fix keeps what else the hook does, and there is none if that is unknown.
func (s podShutdown) preStopFixes(o podOwner, installed InstalledVersions) []Fix {
	const minExitSeconds = 5
	i, seconds := prestop.ServingContainer(o.PodSpec), int64(s.SafeDelay()/time.Second)
	fix := installed.sleepFix(o, i, seconds)
	switch s.hook.Then {
	case prestop.Unknown:
		return nil
	case prestop.Fails, prestop.StopsServer:
		script := s.hook.Script
		if prestop.ReadScript(script).Delay < s.SafeDelay() {
			script = fmt.Sprintf("sleep %d; %s", seconds, script)
		}
		seconds = int64(prestop.ReadScript(script).Sleep / time.Second)
		fix = shellFix(o, i, script)
		fix.Cost = "pods take longer to stop; " + fix.Cost
	}
	if s.hook.Then == prestop.Ends && s.hook.Script != "" { // the sleep action would need a newer cluster
		command := o.PodSpec.Containers[i].Lifecycle.PreStop.Exec.Command
		if last := len(command) - 1; len(sleepArgument.FindAllString(command[last], 2)) == 1 {
			fix.Cost, fix.Risk = "pods take that long to stop", ""
			fix.Edits[0].Field += fmt.Sprintf(".exec.command[%d]", last)
			fix.Edits[0].Value = sleepArgument.ReplaceAllString(command[last], fmt.Sprint("${1}", seconds))
		}
	}
	if grace := gracePeriod(o.PodSpec); grace < seconds+minExitSeconds {
		enough := seconds + max(grace, minExitSeconds)
		fix.Description += fmt.Sprintf(", and set terminationGracePeriodSeconds to %d", enough)
		fix.Edits = append(fix.Edits, render.Edit{Object: o.templateSource,
			Field: "spec.template.spec.terminationGracePeriodSeconds", Value: enough})
	}
	return []Fix{fix}
}
