package recordingtest

import (
	"time"

	"reckon.dev/reckon/harness/recording"
)

// ConnectionEvents builds proxy and replica records for tests and fills in connection ages. Each
// record's receipt time equals its event time.
type ConnectionEvents struct {
	Records []recording.Record

	since   map[string]time.Duration
	replica map[string]string
}

// NewConnectionEvents returns an empty builder.
func NewConnectionEvents() *ConnectionEvents {
	return &ConnectionEvents{since: map[string]time.Duration{}, replica: map[string]string{}}
}

// StartProxies starts proxies.
func (f *ConnectionEvents) StartProxies(at time.Duration, proxies ...string) *ConnectionEvents {
	for _, proxy := range proxies {
		f.add(at, recording.Connection{Event: recording.ProxyStarted, Proxy: proxy})
	}
	return f
}

// Connect connects proxies to a replica.
func (f *ConnectionEvents) Connect(at time.Duration, replica string, proxies ...string) *ConnectionEvents {
	for _, proxy := range proxies {
		f.add(at, recording.Connection{Event: recording.Connected, Proxy: proxy, Replica: replica})
		f.since[proxy], f.replica[proxy] = at, replica
	}
	return f
}

// GoAway sends a GOAWAY to proxies.
func (f *ConnectionEvents) GoAway(at time.Duration, proxies ...string) *ConnectionEvents {
	return f.addForConnected(at, recording.Connection{Event: recording.GoAway}, proxies)
}

// Close closes the proxies' connections with a gRPC code. An empty code means that the proxy closed
// it.
func (f *ConnectionEvents) Close(at time.Duration, code string, proxies ...string) *ConnectionEvents {
	f.addForConnected(at, recording.Connection{Event: recording.Closed, GRPCCode: code}, proxies)
	f.forget(proxies)
	return f
}

// Reject adds a rejected connection attempt for each proxy.
func (f *ConnectionEvents) Reject(at time.Duration, code string, proxies ...string) *ConnectionEvents {
	for _, proxy := range proxies {
		f.add(at, recording.Connection{Event: recording.Rejected, Proxy: proxy, GRPCCode: code})
	}
	return f
}

// StopProxies stops proxies.
func (f *ConnectionEvents) StopProxies(at time.Duration, proxies ...string) *ConnectionEvents {
	f.addForConnected(at, recording.Connection{Event: recording.ProxyStopped}, proxies)
	f.forget(proxies)
	return f
}

// AddReplicaEvent adds a lifecycle event for each named istiod replica.
func (f *ConnectionEvents) AddReplicaEvent(at time.Duration, event recording.ReplicaEvent, names ...string) *ConnectionEvents {
	for _, name := range names {
		f.Records = append(f.Records,
			recording.Record{ReceivedNS: int64(at), Replica: &recording.Replica{Name: name, Event: event, AtNS: int64(at)}})
	}
	return f
}

func (f *ConnectionEvents) addForConnected(at time.Duration, e recording.Connection, proxies []string) *ConnectionEvents {
	for _, proxy := range proxies {
		e.Proxy, e.Replica, e.AgeNS = proxy, f.replica[proxy], 0
		if since, open := f.since[proxy]; open {
			e.AgeNS = int64(at - since)
		}
		f.add(at, e)
	}
	return f
}

func (f *ConnectionEvents) forget(proxies []string) {
	for _, proxy := range proxies {
		delete(f.since, proxy)
		delete(f.replica, proxy)
	}
}

func (f *ConnectionEvents) add(at time.Duration, e recording.Connection) {
	e.AtNS = int64(at)
	f.Records = append(f.Records, recording.Record{ReceivedNS: int64(at), Connection: &e})
}
