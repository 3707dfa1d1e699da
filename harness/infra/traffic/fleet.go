package traffic

import (
	"fmt"
	"sync"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// SimulatedProxySettings is the configuration that a process of simulated Istio sidecars reports at
// startup.
type SimulatedProxySettings struct {
	// InitialProxies is the initial number of proxies.
	InitialProxies int `json:"proxies"`
	// ProxyVersion is the version that the proxies report to istiod.
	ProxyVersion string `json:"cohort"`
	// IstiodAddress is the address that all proxies connect to. If empty, each connection picks one
	// of the Ready istiod replicas listed on the simulator's standard input.
	IstiodAddress string `json:"istiod,omitempty"`
	// RampUpNS is the period over which the proxies are started, in nanoseconds.
	RampUpNS int64 `json:"overNS,omitempty"`
	// NoLifetimeStagger is true if proxies never close a connection themselves. Otherwise each closes
	// its first one after a random remaining lifetime, which staggers connection ages.
	NoLifetimeStagger bool `json:"together,omitempty"`
	// MaxConnectionAgeNS and GraceNS are istiod's maximum connection age and grace period, in nanoseconds. They
	// determine the range of the random lifetimes of the proxies' first connections.
	MaxConnectionAgeNS int64 `json:"ageNS,omitempty"`
	GraceNS            int64 `json:"graceNS,omitempty"`
	// CloseOnGoAway is true if proxies disconnect as soon as they receive GOAWAY.
	CloseOnGoAway bool   `json:"closeOnGoAway,omitempty"`
	Seed          uint64 `json:"seed"`
}

// ConnectionBatch holds the simulated proxies' connection events in the interval (FromNS, ToNS], in
// time order. Batches are contiguous, and one is written at least every second.
type ConnectionBatch struct {
	Seq    int64 `json:"seq"`
	FromNS int64 `json:"fromNS"`
	ToNS   int64 `json:"toNS"`
	// Events have timestamps in nanoseconds since the Unix epoch.
	Events []recording.Connection `json:"events,omitempty"`
	// LateNS is how late the timer that ended this batch fired, in nanoseconds. The timestamps of
	// the batch's events may be late by as much.
	LateNS int64 `json:"lateNS,omitempty"`
}

// ProxyEventCounts counts the connection events of all simulated proxies.
type ProxyEventCounts struct {
	Intervals int64 `json:"intervals"`
	// ProxiesStarted is the number of proxies ever started.
	ProxiesStarted int64 `json:"proxies"`
	Connects       int64 `json:"connects"`
	GoAways        int64 `json:"goaways"`
	Closes         int64 `json:"closes"`
	Rejects        int64 `json:"rejects"`
	// OpenConnections counts the connections that are open, or were open when their proxy stopped.
	OpenConnections int64 `json:"open"`
}

// Add updates the totals for one connection event of a proxy.
func (t *ProxyEventCounts) Add(e recording.ConnectionEvent) {
	switch e {
	case recording.ProxyStarted:
		t.ProxiesStarted++
	case recording.Connected:
		t.Connects++
		t.OpenConnections++
	case recording.GoAway:
		t.GoAways++
	case recording.Closed:
		t.Closes++
		t.OpenConnections--
	case recording.Rejected:
		t.Rejects++
	}
}

// maxTickDelay is how late the proxy simulator's 100 ms reporting timer may fire before the delay
// is recorded.
const maxTickDelay = 50 * time.Millisecond

// proxyTracker tracks the connection state of each simulated proxy, to detect impossible events in
// their output.
type proxyTracker struct {
	proxies map[string]*proxy

	mu     sync.Mutex // guards totals, which is read concurrently with Read
	totals ProxyEventCounts
}

// proxy is the connection state of one simulated proxy, as derived from its events.
type proxy struct {
	open, gotGoAway, left bool
	replica               string
	sinceNS               int64
}

func newProxyTracker() *proxyTracker { return &proxyTracker{proxies: map[string]*proxy{}} }

// ProxyEventCounts returns the simulated proxies' event counts so far. It is safe to call concurrently
// with Read.
func (t *OutputReader) ProxyEventCounts() ProxyEventCounts {
	select {
	case <-t.started: // t.fleet is set before started is closed
	default:
		return ProxyEventCounts{}
	}
	if t.fleet == nil {
		return ProxyEventCounts{}
	}
	t.fleet.mu.Lock()
	defer t.fleet.mu.Unlock()
	return t.fleet.totals
}

func (t *OutputReader) connections(c *ConnectionBatch) error {
	if err := t.checkConnections(c); err != nil {
		return err
	}
	totals := t.ProxyEventCounts()
	totals.Intervals++
	for i := range c.Events {
		if err := t.fleet.apply(&c.Events[i]); err != nil {
			return err
		}
		totals.Add(c.Events[i].Event)
	}
	t.seq++
	t.edgeNS = c.ToNS
	t.fleet.mu.Lock()
	t.fleet.totals = totals
	t.fleet.mu.Unlock()
	for _, e := range c.Events {
		e.AtNS = t.offset(e.AtNS)
		t.send(recording.Record{Connection: &e})
	}
	if c.LateNS > int64(maxTickDelay) {
		t.send(recording.Record{LateTick: &recording.LateSamplerTick{Sampler: recording.SimulatedProxiesSampler,
			DelayNS: c.LateNS, AtNS: t.offset(c.ToNS)}})
	}
	return nil
}

// checkConnections rejects a batch that does not follow the previous one, arrived too early or too
// late, or has events outside its interval or out of order.
func (t *OutputReader) checkConnections(c *ConnectionBatch) error {
	switch {
	case t.hello == nil:
		return invalidOutput("connection events arrived before the client's hello message")
	case t.fleet == nil:
		return invalidOutput("connection events arrived from a client that does not simulate proxies")
	case c.Seq != t.seq:
		return invalidOutput("interval %d follows interval %d", c.Seq, t.seq-1)
	case c.FromNS != t.edgeNS:
		return invalidOutput("interval %d starts %v after the previous one ended", c.Seq, time.Duration(c.FromNS-t.edgeNS))
	case c.ToNS < c.FromNS:
		return invalidOutput("interval %d has the invalid duration %v", c.Seq, time.Duration(c.ToNS-c.FromNS))
	case c.LateNS < 0:
		return invalidOutput("interval %d ended %v earlier than scheduled", c.Seq, time.Duration(-c.LateNS))
	}
	last := c.FromNS
	for _, e := range c.Events {
		if e.AtNS < last || e.AtNS > c.ToNS {
			return invalidOutput("interval %d has an out-of-order event for %s", c.Seq, e.Proxy)
		}
		last = e.AtNS
	}
	return t.checkAge(fmt.Sprintf("interval %d", c.Seq), c.ToNS, time.Duration(c.LateNS)+t.cfg.MaxDelay)
}

// apply validates an event and updates its proxy's state.
func (b *proxyTracker) apply(e *recording.Connection) error {
	p := b.proxies[e.Proxy]
	if err := p.validate(e); err != nil {
		return err
	}
	switch e.Event {
	case recording.ProxyStarted:
		b.proxies[e.Proxy] = &proxy{}
	case recording.Connected:
		*p = proxy{open: true, replica: e.Replica, sinceNS: e.AtNS}
	case recording.GoAway:
		p.gotGoAway = true
	case recording.Closed:
		*p = proxy{}
	case recording.ProxyStopped:
		*p = proxy{left: true}
	}
	return nil
}

// validate returns an error if the event contradicts the proxy's state. p is nil before the proxy
// has started.
func (p *proxy) validate(e *recording.Connection) error {
	impossible := func(format string, args ...any) error {
		return invalidOutput("proxy %q has an invalid %s event: %s", e.Proxy, e.Event, fmt.Sprintf(format, args...))
	}
	begins := e.Event == recording.ProxyStarted
	switch {
	case e.Proxy == "":
		return impossible("the proxy has no name")
	case begins && p != nil:
		return impossible("the proxy has already started")
	case begins:
		return nil
	case p == nil:
		return impossible("the proxy has not started")
	case p.left:
		return impossible("the proxy has already stopped")
	}
	open, closed := true, true // the states in which the event is valid
	switch e.Event {
	case recording.Connected, recording.Rejected:
		open = false
	case recording.GoAway, recording.Closed:
		closed = false
	case recording.ProxyStopped:
	default:
		return impossible("unknown event type")
	}
	switch {
	case p.open && !open:
		return impossible("the proxy is already connected")
	case !p.open && !closed:
		return impossible("the proxy is not connected")
	case e.Event == recording.GoAway && p.gotGoAway:
		return impossible("the proxy has already received a GOAWAY")
	case p.open && e.Replica != p.replica:
		return impossible("the proxy is connected to %q, not to %q", p.replica, e.Replica)
	case p.open && e.AgeNS != e.AtNS-p.sinceNS, !p.open && e.AgeNS != 0:
		return impossible("connection age %v does not match the connect time %d and the event time %d",
			time.Duration(e.AgeNS), p.sinceNS, e.AtNS)
	case e.AcceptedNS < 0 || e.AcceptedNS > e.AttemptDurationNS:
		return impossible("the attempt took %v, but was accepted after %v",
			time.Duration(e.AttemptDurationNS), time.Duration(e.AcceptedNS))
	}
	return nil
}

// checkAllStopped returns an error if any simulated proxy has not reported that it stopped.
func (b *proxyTracker) checkAllStopped() error {
	for name, p := range b.proxies {
		if !p.left {
			return invalidOutput("proxy %q was still running when the proxy simulator exited", name)
		}
	}
	return nil
}

// emitFleetGap records a gap from the last batch of connection events until now. It is used when
// the simulated proxies' output ends early.
func (t *OutputReader) emitFleetGap() {
	if t.fleet == nil {
		return
	}
	t.send(recording.Record{Gap: &recording.Gap{
		Resource: recording.ConnectionsGapResource, FromNS: t.offset(t.edgeNS), ToNS: t.cfg.Now().Sub(t.cfg.RecordingStart).Nanoseconds(),
		Reason: "the proxy simulator's output ended early",
	}})
}
