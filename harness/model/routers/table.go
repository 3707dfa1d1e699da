package routers

import (
	"slices"
	"time"
)

// traefikDelay is Traefik's default for providersThrottleDuration.
const traefikDelay = 2 * time.Second

const albDelay = 10 * time.Second

const traefikDelaySource = "measured with Traefik 3.7.1, which applies changes at most every 2 s (`providersThrottleDuration`)"

// withEmptyServiceBehavior returns r with the same behavior for an empty stable and an empty canary Service.
func withEmptyServiceBehavior(r Router, effect Effect, source string) Router {
	r.EmptyStable = Behavior{effect, source}
	r.EmptyCanary = r.EmptyStable
	return r
}

// table has the routers with their usual settings. A source starts with "read", "measured" or "assumed".
var table = []Router{
	withEmptyServiceBehavior(Router{Kind: None, Title: "kube-proxy", Delay: time.Second,
		DelaySource: "read: kube-proxy syncs its rules at most once a second (`minSyncPeriod`)"},
		LosesShare, "read: kube-proxy rejects connections to a Service without endpoints"),
	// Istio's retries do not hide a stopped application. Its sidecar drains gracefully, so it still accepts the
	// request and answers 503 (DrainListeners in pkg/envoy/admin.go). The default policy has not retried
	// that status since Istio 1.24 (defaultRetryOn in pilot/pkg/networking/core/route/retry/retry.go).
	withEmptyServiceBehavior(Router{Kind: Istio, Title: "Istio", Delay: time.Second,
		DelaySource: "assumed: istiod waits 100 ms to 10 s before a push (`PILOT_DEBOUNCE_AFTER`, `PILOT_DEBOUNCE_MAX`)"},
		LosesShare, "read: Envoy picks a cluster by weight, and answers 503 if it is empty (argo-rollouts#4828)"),
	{
		Kind: NGINX, Title: "ingress-nginx", Delay: 4 * time.Second,
		Attempts:    3, // the default of proxy-next-upstream-tries
		EmptyStable: Behavior{LosesAll, "read: `get_balancer` in `balancer.lua` needs the stable backend first (argo-rollouts#1820)"},
		EmptyCanary: Behavior{FallsBack, "read: `route_to_alternative_balancer` in `balancer.lua` skips an empty canary"},
		DelaySource: "assumed: the controller syncs at most every 3.3 s (`--sync-rate-limit`), and NGINX reads the result once a second",
	},
	withEmptyServiceBehavior(Router{Kind: ALB, Title: "ALB", Delay: albDelay,
		DelaySource: "assumed: users report that the load balancer lags behind the weights (argo-rollouts#3926, #4595)"},
		LosesShare, "read: a target group without targets keeps its weight and returns errors (argo-rollouts#3926)"),
	withEmptyServiceBehavior(Router{Kind: Traefik, Title: "Traefik", Delay: traefikDelay, Throttle: traefikDelay, DelaySource: traefikDelaySource},
		LosesShare, "measured with Traefik 3.7.1 and `allowEmptyServices`"),
	withEmptyServiceBehavior(Router{Kind: GatewayAPI, Title: "Gateway API", Delay: 3 * time.Second,
		DelaySource: "assumed: it depends on the implementation; gateway-api-bench found 2 s for Traefik and 3 s for Kong"},
		LosesShare, "read: the specification of `HTTPRouteRule.backendRefs` recommends 503 for that share"),
	withEmptyServiceBehavior(Router{Kind: SMI, Title: "SMI", Delay: time.Second, DelaySource: "assumed: the same as Istio"},
		LosesShare, "read: Linkerd keeps sending the share to an empty Service (linkerd2#5360)"),
}

// Of returns the row for a kind of route. An unknown kind, such as that of another plugin, is assumed
// to behave like Gateway API.
func Of(kind Kind) Router {
	i := slices.IndexFunc(table, func(r Router) bool { return r.Kind == kind })
	if i >= 0 {
		return table[i]
	}
	r := Of(GatewayAPI)
	r.Kind, r.Title = kind, "the traffic router"
	return r
}

// ThroughTraefik returns the row for a kind of route that Reckon's own Traefik carries.
func ThroughTraefik(kind Kind) Router {
	r := Of(Traefik)
	r.Kind = kind
	if kind == NGINX {
		r.Title = "Traefik's NGINX provider"
		r.Attempts, r.RetriesAcrossServices = 3, true // buildRetry wraps the weighted service (v3.7.1)
		r.EmptyStable = Behavior{LosesShare, "measured with Traefik 3.7.1, which still serves the canary's share"}
		r.EmptyCanary = Behavior{FallsBack, "measured with Traefik 3.7.1"}
		r.Difference = "Traefik's NGINX provider is not ingress-nginx: while the stable Service is empty, it still serves " +
			"the canary's share, where ingress-nginx fails all requests"
	}
	if kind == GatewayAPI {
		r.Difference = "other implementations of Gateway API, such as those built on Envoy, have other delays and retries"
	}
	return r
}

// Carrier returns the row of Reckon's Traefik for the routes of r. It has the user's allowEmptyServices.
func (r Router) Carrier() Router {
	if r.DropsEmptyServices() {
		return ThroughTraefik(r.Kind).WithoutEmptyServices()
	}
	return ThroughTraefik(r.Kind)
}

// DropsEmptyServices reports whether r is a Traefik without allowEmptyServices.
func (r Router) DropsEmptyServices() bool {
	return r.Kind == Traefik && r.EmptyCanary.Effect == LosesAll
}

// WithDefaultBackend returns the row for an Ingress that has the annotation default-backend. Only
// ingress-nginx changes its behavior.
func (r Router) WithDefaultBackend() Router {
	if r.Kind == NGINX && r.EmptyStable.Effect == LosesAll {
		r.EmptyStable = Behavior{LosesShare, "read: the controller replaces only the endpoints of an empty stable backend (`getBackendServers`)"}
	}
	return r
}

// WithServiceUpstream returns the row for an Ingress that has the annotation service-upstream. Only
// ingress-nginx changes its behavior.
func (r Router) WithServiceUpstream() Router {
	if r.Kind == NGINX && r.EmptyStable.Effect == LosesAll {
		r.EmptyStable = Behavior{LosesShare, "read: the stable backend is the Service's cluster IP, so it is never empty (`createUpstreams`)"}
	}
	return r
}

// WithoutEmptyServices returns the row for a Traefik whose CRD provider does not have the option
// allowEmptyServices. Only a TraefikService changes its behavior.
func (r Router) WithoutEmptyServices() Router {
	if r.Kind != Traefik {
		return r
	}
	r.Title = "Traefik without allowEmptyServices"
	return withEmptyServiceBehavior(r, LosesAll, "measured with Traefik 3.7.1, which drops the route and answers 404 (argo-rollouts#2118)")
}
