package testplan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/prestop"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

const preStopParam, rateParam, shutdownParam, proxyDelayParam = "preStop", "rate", "shutdown", "proxyDelay"

// requestsPerSecond is low to save CPU time. A gap of 100 ms still fails several requests.
const requestsPerSecond = "50"

// safePreStop is longer than Traefik takes to stop sending requests to a deleted pod.
const safePreStop = 5 * time.Second

// routersWithoutRequests explains why Traefik cannot carry the routes of the most common other routers.
// Planning finds the remaining ones.
var routersWithoutRequests = map[string]string{"istio": "Istio routes the traffic", "alb": "an AWS load balancer routes the traffic"}

// addRequests makes a run send real requests, or records why it cannot.
func (w *testedWorkload) addRequests(r *run) {
	if delay := w.Assumptions.ProxyDelay; delay != nil {
		r.params[proxyDelayParam] = delay.String()
	}
	for _, router := range manifest.TrafficRouters(w.Object) {
		if reason := routersWithoutRequests[router]; reason != "" {
			r.dropRequests(reason)
			return
		}
	}
	if !w.receivesRequests() {
		r.dropRequests(w.whyNoRequests())
		return
	}
	r.params[scenario.RequestsParam], r.params[rateParam] = "true", requestsPerSecond
	if w.Assumptions.Shutdown != "" {
		r.params[shutdownParam] = string(w.Assumptions.Shutdown)
	}
	var pod corev1.PodSpec
	_ = manifest.ConvertUnstructured(tree.MapAt(w.manifests.PodTemplate(w.Object), "spec"), &pod) // planning reports an invalid one
	switch delay, isKnown := prestop.Delay(&pod); {
	case w.Assumptions.ShutdownDelay != nil && (isKnown || delay+*w.Assumptions.ShutdownDelay >= safePreStop):
		serving := servingTime(&pod, delay+*w.Assumptions.ShutdownDelay)
		r.params[preStopParam] = serving.String()
		if serving > 0 && serving < safePreStop && w.Assumptions.ProxyDelay == nil {
			r.assumption = lossAssumption(fmt.Sprintf("after %g s, as the settings state", serving.Seconds()))
		}
	case !isKnown && delay < safePreStop:
		r.params[preStopParam] = safePreStop.String()
		r.caveat = fmt.Sprintf("assumes that the preStop hook takes at least %g s", safePreStop.Seconds())
	case delay == 0 && w.Assumptions.DescribesShutdown(): // a loss is certain
	case delay == 0:
		r.assumption = lossAssumption("at SIGTERM, because the pod has no preStop hook")
	case delay < safePreStop:
		r.assumption = lossAssumption(fmt.Sprintf("when its preStop hook ends, after %g s", delay.Seconds()))
	}
}

// routerDelay returns how long the workload's traffic router can take to apply a weight, or 0 if it has none.
func (w *testedWorkload) routerDelay() time.Duration {
	if len(manifest.TrafficRouters(w.Object)) == 0 {
		return 0
	}
	return ptr.Deref(w.Assumptions.ProxyDelay, rolloutspec.RouterOf(w.manifests, w.Object).Delay)
}

// servingTime limits the time for which a deleted pod would accept requests to its grace period. Scenarios
// take whole seconds.
func servingTime(pod *corev1.PodSpec, d time.Duration) time.Duration {
	grace := ptr.Deref(pod.TerminationGracePeriodSeconds, corev1.DefaultTerminationGracePeriodSeconds)
	return time.Duration(min(int64(d/time.Second), max(0, grace))) * time.Second
}

// dropRequestsWithoutProxy makes all runs do without real requests if the proxy is unavailable.
func (q Request) dropRequestsWithoutProxy(runs []*run) {
	sending := lists.Filter(runs, (*run).sendsRequests)
	if len(sending) == 0 || q.WhyNoProxy == nil {
		return
	}
	if reason := q.WhyNoProxy(); reason != "" {
		for _, r := range sending {
			r.dropRequests(reason)
		}
	}
}

// lossAssumption returns what a loss of requests to deleted pods assumes, and the remedy.
func lossAssumption(when string) string {
	return fmt.Sprintf("This assumes that the application stops listening %s, and that your proxy takes up to 2 s to notice, as Traefik does. "+
		"A preStop sleep of %g s prevents it.", when, safePreStop.Seconds())
}

// receivesRequests reports whether clients reach the pods through a proxy. They choose a pod of a headless
// Service themselves.
func (w *testedWorkload) receivesRequests() bool {
	return len(manifest.TrafficRouters(w.Object)) > 0 || w.spec("strategy", "blueGreen") != nil ||
		slices.ContainsFunc(w.services(), func(o manifest.Object) bool { return tree.StringAt(o.Object, "spec", "clusterIP") != "None" })
}

// whyNoRequests explains a workload without a Service. One with its name may be meant for it, as when a
// kustomization adds labels to the selector but not to the pods of a Rollout.
func (w *testedWorkload) whyNoRequests() string {
	service := w.manifests.Find(w.Object, manifest.Reference{Kind: "Service", Namespace: w.GetNamespace(), Name: w.GetName()})
	if service != nil {
		missing := manifest.UnmatchedLabels(service.Object, tree.MapAt(w.manifests.PodTemplate(w.Object), "metadata", "labels"))
		if len(missing) > 0 {
			return fmt.Sprintf("the Service at %s selects none of its pods: they do not match %s", service.Location(), strings.Join(missing, ", "))
		}
	}
	return "no Service in its namespace balances traffic over its pods"
}

// services returns the Services that select the workload's pods.
func (w *testedWorkload) services() []manifest.Object {
	return lists.Filter(w.manifests.ObjectsDeployedWith(w.Object), func(o manifest.Object) bool { return o.GetKind() == "Service" })
}
