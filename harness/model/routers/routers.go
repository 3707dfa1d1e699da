// Package routers describes the proxies that carry a workload's traffic: what each does while a
// Service has no ready endpoint, and how long a change takes to reach it.
package routers

import (
	"slices"
	"time"
)

// Kind identifies a kind of route.
type Kind string

// The kinds of route. None stands for a Service without a traffic router.
const (
	None       Kind = "none"
	Istio      Kind = "istio"
	NGINX      Kind = "nginx"
	ALB        Kind = "alb"
	Traefik    Kind = "traefik"
	GatewayAPI Kind = "gatewayAPI"
	SMI        Kind = "smi"
)

// Effect is what happens to the requests of a route while one of its Services is empty.
type Effect int

const (
	// LosesShare fails the requests that the weights assign to the empty Service.
	LosesShare Effect = iota
	// LosesAll fails every request of the route, even if the empty Service has weight 0.
	LosesAll
	// FallsBack sends the share of an empty canary Service to the stable Service.
	FallsBack
)

// Behavior is an effect, with its upstream source or measurement.
type Behavior struct {
	Effect Effect
	Source string
}

// Router is a row of the table. The zero value loses an empty Service's share, and has no delay.
type Router struct {
	Kind Kind
	// Title names the proxy in a sentence.
	Title string
	// EmptyStable applies to the stable Service, and EmptyCanary to the route's other Services.
	EmptyStable, EmptyCanary Behavior
	// Delay is how long the proxy keeps using old weights and endpoints, unless the user sets it.
	Delay       time.Duration
	DelaySource string
	// Throttle is the part of Delay that is a minimum time between two configurations. It does not delay
	// the first change after a quiet time.
	Throttle time.Duration
	// Attempts is how many pods the proxy tries if they refuse the connection. 0 means 1. Each attempt
	// goes to the same Service, unless RetriesAcrossServices is set.
	Attempts              int
	RetriesAcrossServices bool
	// Difference describes how Reckon's Traefik differs from the usual proxy for this kind of route, or is "".
	Difference string
	// SettingNote states where the setting that selects this row comes from, or is "". IsAssumed is true
	// if the user's manifests do not show the setting.
	SettingNote string
	IsAssumed   bool
}

// Backend is a Service of a route.
type Backend struct {
	// Percent is the Service's share of the route's requests.
	Percent float64
	// IsCanary is false for the stable Service.
	IsCanary bool
	// IsEmpty is true if the Service has no ready endpoint.
	IsEmpty bool
}

// Distribute changes the shares that the weights assign to backends into those that the router sends
// to them. Afterwards, the requests that fail are those of the empty backends. If one of them takes
// down the whole route, it gets all requests, and Distribute returns its index. Otherwise it returns -1.
func (r *Router) Distribute(backends []Backend) (outage int) {
	outage = r.Outage(backends)
	stable := slices.IndexFunc(backends, func(b Backend) bool { return !b.IsCanary })
	for i, b := range backends {
		to := outage
		if outage < 0 && b.IsEmpty && r.effectOf(b) == FallsBack {
			to = stable
		}
		if to >= 0 && to != i {
			backends[to].Percent += b.Percent
			backends[i].Percent = 0
		}
	}
	return outage
}

// Outage returns the index of an empty backend that takes down the whole route, or -1.
func (r *Router) Outage(backends []Backend) int {
	return slices.IndexFunc(backends, func(b Backend) bool { return b.IsEmpty && r.effectOf(b) == LosesAll })
}

func (r *Router) effectOf(b Backend) Effect {
	if b.IsCanary {
		return r.EmptyCanary.Effect
	}
	return r.EmptyStable.Effect
}
