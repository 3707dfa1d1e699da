package series

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/model/kubeproxy"
	"reckon.dev/reckon/harness/recording"
)

// ConnectionHistory is the history of the proxies' connections and of istiod's replicas during a
// run.
type ConnectionHistory struct {
	// Connections lists every connection, ordered by start time.
	Connections []Connection
	// Disconnections lists the periods in which a proxy had no connection, ordered by start time.
	Disconnections []Disconnection
	// Attempts lists the connection attempts that reached a replica, ordered by end time. Older
	// recordings have none.
	Attempts []ConnectionAttempt
	// Replicas lists the replicas in order of first appearance.
	Replicas []Replica
	// ServiceHistory holds the EndpointSlice changes and kube-proxy log of istiod's Service. It is nil if
	// the replicas are not pods behind a Service.
	ServiceHistory *kubeproxy.ServiceHistory
	// OpenConnectionsByReplica holds one series of open connections per replica, sorted by name. It includes
	// Ready replicas that never had a connection.
	OpenConnectionsByReplica []*Series
}

// Connection is a proxy's connection, from its stream's first response to its end.
type Connection struct {
	Proxy string
	// Replica is empty if the replica did not identify itself.
	Replica  string
	From, To time.Duration
	// AdmissionDelay is the time from the replica accepting the connection until From, or 0 if not
	// recorded.
	AdmissionDelay time.Duration
	// GoAwayAt is when the server sent GOAWAY, or 0 if it did not.
	GoAwayAt  time.Duration
	EndReason EndReason
	// GRPCCode is the gRPC status code. It is empty if the proxy closed the connection.
	GRPCCode string
}

// Age returns the connection's age when it closed or the recording ended.
func (c *Connection) Age() time.Duration { return c.To - c.From }

// EndReason is the reason why a connection ended.
type EndReason string

const (
	// StillOpen means that the connection was open at the end of the recording.
	StillOpen EndReason = "open"
	// ProxyStopped means that the proxy shut down.
	ProxyStopped EndReason = "proxy left"
	// AfterGoAway means that either side closed the connection after a GOAWAY.
	AfterGoAway EndReason = "goaway"
	// ClosedByProxy means that the proxy closed the connection without a GOAWAY from the server.
	// Simulated proxies do so to imitate a connection that was opened before the run.
	ClosedByProxy EndReason = "by proxy"
	// ConnectionLost means that the connection broke.
	ConnectionLost EndReason = "lost"
)

// ConnectionAttempt is one connection attempt, until the replica admitted or rejected the stream.
type ConnectionAttempt struct {
	Replica  string
	From, To time.Duration
	// AcceptedAt is when the replica accepted the connection.
	AcceptedAt time.Duration
	Admitted   bool
	// GRPCCode is the gRPC status code of an attempt that was not admitted.
	GRPCCode string
}

// Disconnection is a period in which a proxy had no connection.
type Disconnection struct {
	Proxy    string
	From, To time.Duration
	// Reconnected is true if the period ended with a connection, and false if the proxy or the
	// recording stopped first.
	Reconnected bool
	// FailedAttempts is the number of failed attempts.
	FailedAttempts int
}

// Replica is the history of one istiod replica.
type Replica struct {
	Name string
	// ReadyIntervals lists the intervals in which the replica was Ready.
	ReadyIntervals []Interval
	// TerminatedAt is when the replica terminated. RemovalMethod is the method used to remove it.
	TerminatedAt  time.Duration
	RemovalMethod string
	gone          bool
	// KubeletStoppedAt is when the kubelet reported the pod as terminated, or 0 if it did not.
	KubeletStoppedAt time.Duration
}

// Ended reports whether the replica was gone at the end of the recording.
func (r *Replica) Ended() bool { return r.gone }

// ConnectionAgeHistogram is a histogram of connection ages at one instant.
type ConnectionAgeHistogram struct {
	At time.Duration
	// Counts[i] is the number of connections with an age in [i*width, (i+1)*width).
	Counts []int
}

// AgeHistograms returns the columns of a heat map of connection ages: one histogram with bucket size width
// for each step of the interval. All columns have the same number of buckets.
func (f *ConnectionHistory) AgeHistograms(in Interval, every, width time.Duration) []ConnectionAgeHistogram {
	if every <= 0 || width <= 0 || in.To < in.From {
		return nil
	}
	out := make([]ConnectionAgeHistogram, (in.To-in.From)/every+1)
	for i := range out {
		out[i].At = in.From + time.Duration(i)*every
	}
	rows := 0
	for i := range f.Connections {
		c := &f.Connections[i]
		first := max(0, (c.From-in.From+every-1)/every)
		for j := int(first); j < len(out) && out[j].At < c.To; j++ {
			row := int((out[j].At - c.From) / width)
			rows = max(rows, row+1)
			for len(out[j].Counts) <= row {
				out[j].Counts = append(out[j].Counts, 0)
			}
			out[j].Counts[row]++
		}
	}
	for i := range out {
		out[i].Counts = append(out[i].Counts, make([]int, rows-len(out[i].Counts))...)
	}
	return out
}

// meshEvent is an event of a proxy connection or of an istiod replica, with the time at which it
// happened.
type meshEvent struct {
	t          time.Duration
	connection *recording.Connection
	replica    *recording.Replica
}

// historyBuilder builds a ConnectionHistory from events in time order.
type historyBuilder struct {
	fleet   ConnectionHistory
	changes []change
	gaps    []Gap

	proxies  map[string]*proxyState
	order    []*proxyState
	replicas map[string]int // index into the history's Replicas
	ready    map[string]bool
}

// proxyState is the current state of one proxy.
type proxyState struct {
	name    string
	started bool
	current int // index of its open connection, or -1
	absent  int // index of its ongoing disconnection, or -1
	last    time.Duration
}

func newHistoryBuilder() *historyBuilder {
	return &historyBuilder{proxies: map[string]*proxyState{}, replicas: map[string]int{}, ready: map[string]bool{}}
}

func (a *historyBuilder) take(e *meshEvent) {
	if e.replica != nil {
		a.replica(e.t, e.replica)
		return
	}
	c := e.connection
	p := a.proxies[c.Proxy]
	if p == nil {
		p = &proxyState{name: c.Proxy, current: -1, absent: -1}
		a.proxies[c.Proxy] = p
		a.order = append(a.order, p)
	}
	ref := fmt.Sprintf("%s %s", c.Proxy, c.Event)
	if c.Replica != "" {
		ref += ", " + c.Replica
	}
	a.connection(p, e.t, c, ref)
	p.last = e.t
}

// connection updates the history with one event of a proxy. If the event contradicts the proxy's
// state, it is still applied, and the time since the proxy's previous event is marked as missing
// data.
func (a *historyBuilder) connection(p *proxyState, t time.Duration, c *recording.Connection, ref string) {
	if why := p.invalidReason(a, c); why != "" {
		a.gaps = append(a.gaps, Gap{Resource: recording.ConnectionsGapResource, From: p.last, To: t,
			Reason: fmt.Sprintf("proxy %s has an invalid %s event: %s", c.Proxy, c.Event, why)})
	}
	if !p.started && c.Event != recording.ProxyStopped {
		p.started = true
		p.absent = a.absence(p.name, t)
		a.change(change{t: t, ref: ref, proxies: 1})
	}
	admission := time.Duration(c.AttemptDurationNS - c.AcceptedNS)
	if c.AcceptedNS > 0 && c.Replica != "" {
		a.fleet.Attempts = append(a.fleet.Attempts, ConnectionAttempt{
			Replica: c.Replica, From: t - time.Duration(c.AttemptDurationNS), AcceptedAt: t - admission, To: t,
			Admitted: c.Event == recording.Connected, GRPCCode: c.GRPCCode,
		})
	}
	switch c.Event {
	case recording.Connected:
		a.end(p, t, ConnectionLost, "", ref)
		a.fleet.Disconnections[p.absent].To, a.fleet.Disconnections[p.absent].Reconnected = t, true
		p.absent, p.current = -1, len(a.fleet.Connections)
		a.fleet.Connections = append(a.fleet.Connections,
			Connection{Proxy: p.name, Replica: c.Replica, From: t, AdmissionDelay: admission, EndReason: StillOpen})
		a.change(change{t: t, ref: ref, kind: c.Event, open: 1, replica: c.Replica})
	case recording.GoAway:
		if p.current >= 0 {
			a.fleet.Connections[p.current].GoAwayAt = t
		}
		a.change(change{t: t, ref: ref, kind: c.Event})
	case recording.Closed:
		a.change(change{t: t, ref: ref, kind: c.Event})
		a.end(p, t, a.ending(p, c), c.GRPCCode, ref)
	case recording.Rejected:
		a.end(p, t, ConnectionLost, "", ref)
		a.fleet.Disconnections[p.absent].FailedAttempts++
		a.change(change{t: t, ref: ref, kind: c.Event})
	case recording.ProxyStopped:
		a.end(p, t, ProxyStopped, "", ref)
		if p.started {
			a.fleet.Disconnections[p.absent].To = t
			a.change(change{t: t, ref: ref, proxies: -1})
		}
		p.started, p.absent = false, -1
	}
}

// invalidReason returns why the event contradicts the proxy's state, or "" if it does not.
func (p *proxyState) invalidReason(a *historyBuilder, c *recording.Connection) string {
	open := p.current >= 0
	switch c.Event {
	case recording.ProxyStarted:
		if p.started {
			return "the proxy has already started"
		}
		return ""
	case recording.Connected, recording.Rejected:
		if open {
			return "the proxy is already connected"
		}
	case recording.GoAway, recording.Closed:
		if !open {
			return "the proxy is not connected"
		}
	case recording.ProxyStopped:
	default:
		return "unknown event type"
	}
	switch {
	case !p.started:
		return "the proxy has not started"
	case open && a.fleet.Connections[p.current].Replica != c.Replica:
		return "the proxy is connected to " + a.fleet.Connections[p.current].Replica
	}
	return ""
}

func (a *historyBuilder) ending(p *proxyState, c *recording.Connection) EndReason {
	switch {
	case p.current >= 0 && a.fleet.Connections[p.current].GoAwayAt > 0:
		return AfterGoAway
	case c.GRPCCode == "":
		return ClosedByProxy
	}
	return ConnectionLost
}

// end ends a proxy's connection, if it has one.
func (a *historyBuilder) end(p *proxyState, t time.Duration, because EndReason, code, ref string) {
	if p.current < 0 {
		return
	}
	c := &a.fleet.Connections[p.current]
	c.To, c.EndReason, c.GRPCCode = t, because, code
	p.current, p.absent = -1, a.absence(p.name, t)
	a.change(change{t: t, ref: ref, open: -1, replica: c.Replica})
}

func (a *historyBuilder) absence(proxy string, t time.Duration) int {
	a.fleet.Disconnections = append(a.fleet.Disconnections, Disconnection{Proxy: proxy, From: t})
	return len(a.fleet.Disconnections) - 1
}

func (a *historyBuilder) change(c change) { a.changes = append(a.changes, c) }

func (a *historyBuilder) replica(t time.Duration, e *recording.Replica) {
	i, known := a.replicas[e.Name]
	if !known {
		i = len(a.fleet.Replicas)
		a.replicas[e.Name] = i
		a.fleet.Replicas = append(a.fleet.Replicas, Replica{Name: e.Name})
	}
	r := &a.fleet.Replicas[i]
	if e.RemovalMethod != "" {
		r.RemovalMethod = e.RemovalMethod
	}
	c := change{t: t, ref: fmt.Sprintf("%s %s", e.Name, e.Event)}
	switch e.Event {
	case recording.ReplicaReady:
		if !a.ready[e.Name] {
			a.ready[e.Name] = true
			r.ReadyIntervals = append(r.ReadyIntervals, Interval{From: t, To: -1})
			r.gone = false
		}
		c.ready = e.Name
	case recording.ReplicaUnready, recording.ReplicaGone:
		if a.ready[e.Name] {
			delete(a.ready, e.Name)
			r.ReadyIntervals[len(r.ReadyIntervals)-1].To = t
		}
		c.unready, c.hangs = e.Name, e.RemovalMethod == "SIGSTOP"
		if e.Event == recording.ReplicaGone {
			r.TerminatedAt, r.gone = t, true
		}
	case recording.ReplicaStarted:
		r.gone = false
	case recording.ReplicaStopped:
		r.KubeletStoppedAt = t
	}
	a.change(c)
}

// close ends all open intervals at the end of the recording.
func (a *historyBuilder) close(end time.Duration) {
	for _, p := range a.order {
		if p.current >= 0 {
			a.fleet.Connections[p.current].To = end
		}
		if p.absent >= 0 {
			a.fleet.Disconnections[p.absent].To = end
		}
	}
	a.fleet.Disconnections = slices.DeleteFunc(a.fleet.Disconnections, func(x Disconnection) bool { return x.To <= x.From })
	for i := range a.fleet.Replicas {
		r := &a.fleet.Replicas[i]
		if n := len(r.ReadyIntervals); n > 0 && a.ready[r.Name] {
			r.ReadyIntervals[n-1].To = end
		}
	}
}
