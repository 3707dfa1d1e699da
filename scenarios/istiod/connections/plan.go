package connections

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
)

// The range of times in which a proxy detects a hung replica. pilot-agent pings 30 s after the last
// data it read and waits 10 s (pkg/istio-agent/xds_proxy.go; grpc's
// internal/transport/http2_client.go:1792, v1.82.1). That data is up to 30 s old, because istiod
// pings at the same interval.
const (
	silenceFrom = 10 * time.Second
	silenceTo   = 40 * time.Second
)

// Methods of removing a replica, as named in parameters and recordings.
const (
	SIGTERM        = "SIGTERM"
	SIGKILL        = "SIGKILL"
	SIGSTOP        = "SIGSTOP"
	EvictionAPI    = "eviction"
	GracefulDelete = "delete"
	ForceDelete    = "force"
)

// departureFor returns how connections end for a removal method. With SIGSTOP they time out. Every
// other method closes them immediately, including SIGTERM (connmodel.RuleSIGTERMClosesStreams).
func departureFor(how string) connmodel.ReplicaDeparture {
	if how == SIGSTOP {
		return connmodel.SilentDeparture(silenceFrom, silenceTo)
	}
	return connmodel.AbruptDeparture()
}

// plan builds the model's input from a recording: when replicas came and went, and when proxies
// started. Time 0 is the start of the window.
func (f MeshParams) plan(fleet *series.ConnectionHistory, window series.Interval) (connmodel.SimulationPlan, error) {
	out := connmodel.SimulationPlan{
		Lifetime: f.ConnectionLifetime(), InitialDistribution: connmodel.AgesInEquilibrium,
		RequestLimit: f.EffectiveRequestLimit(), MaxReconnectDelay: connmodel.EnvoyMaxReconnectDelay,
		ReadingTimes: connmodel.ReadingTimesEvery(sampleInterval, window.To-window.From),
	}
	replicas := f.readyPeriods(fleet, window)
	out.Attempts = f.attempts(fleet, replicas, window)
	begun := connmodel.SortByStart(out.Attempts)
	for i, r := range replicas {
		if r.from <= window.From {
			out.Replicas++
			continue
		}
		ready := connmodel.Event{At: r.from - window.From, Kind: connmodel.ReplicaReady}
		if fleet.ServiceHistory == nil { // behind a Service, kube-proxy's rules determine this
			ready.DiscoveryDelay = begun.DiscoveryDelay(i, ready.At)
		}
		out.Events = append(out.Events, ready)
	}
	for i, r := range replicas {
		if r.to < window.To {
			out.Events = append(out.Events, connmodel.ReplicaLeaveEvents(r.to-window.From, r.departure(fleet), i)...)
		}
	}
	at := arrivals(fleet)
	for _, t := range at {
		if t <= window.From {
			out.Connections++ // equilibrium start; with StartTogether, proxies start inside the window
		} else {
			out.Events = append(out.Events, connmodel.ConnectionArrivalEvents(1, t-window.From, t-window.From)...)
		}
	}
	// Even in equilibrium some proxies are reconnecting. They connect in the first second.
	between := disconnectedAt(fleet, window.From)
	out.Connections -= between
	out.Events = append(out.Events, connmodel.ConnectionArrivalEvents(between, time.Millisecond, out.MaxReconnectDelay)...)
	if out.Replicas == 0 {
		return out, fmt.Errorf("no istiod replica was Ready at %s", window.From)
	}
	if len(at) == 0 {
		return out, fmt.Errorf("the recording has no connection attempt of any proxy")
	}
	var err error
	if out.RoutingRules, err = routingRules(fleet, replicas, window); err != nil {
		return out, err
	}
	return out, out.Validate()
}

// sampleInterval is the time between two samples of the connections.
const sampleInterval = time.Second

// readyPeriod is one period in which an istiod replica was Ready.
type readyPeriod struct {
	name     string
	from, to time.Duration
	how      string
	cut      series.Interval // when a removed pod's connections ended
}

// readyPeriods returns the Ready periods that overlap the window, in the model's replica order: the
// initial replicas first, then by the time they became Ready.
func (f MeshParams) readyPeriods(fleet *series.ConnectionHistory, window series.Interval) []readyPeriod {
	var out []readyPeriod
	for _, r := range fleet.Replicas {
		for i, in := range r.ReadyIntervals {
			if in.From > window.To || in.To <= window.From {
				continue
			}
			p := readyPeriod{name: r.Name, from: max(in.From, window.From), to: in.To, how: r.RemovalMethod}
			if i < len(r.ReadyIntervals)-1 {
				p.how = ForceDelete // the model cannot keep connections on an unready replica; this is the closest match
			}
			if fleet.ServiceHistory != nil && p.to < window.To {
				p.findConnectionLoss(fleet)
			}
			out = append(out, p)
		}
	}
	slices.SortStableFunc(out, func(a, b readyPeriod) int { return int(a.from - b.from) })
	return out
}

// arrivals returns the time at which each proxy first tried to connect, in ascending order.
func arrivals(fleet *series.ConnectionHistory) []time.Duration {
	seen := map[string]time.Duration{}
	note := func(proxy string, t time.Duration) {
		if at, ok := seen[proxy]; !ok || t < at {
			seen[proxy] = t
		}
	}
	for _, a := range fleet.Disconnections {
		note(a.Proxy, a.From)
	}
	for _, c := range fleet.Connections {
		note(c.Proxy, c.From)
	}
	return slices.Sorted(maps.Values(seen))
}

// disconnectedAt returns the number of proxies without a connection at time t.
func disconnectedAt(fleet *series.ConnectionHistory, t time.Duration) (proxies int) {
	for _, a := range fleet.Disconnections {
		if a.From <= t && t < a.To {
			proxies++
		}
	}
	return proxies
}
