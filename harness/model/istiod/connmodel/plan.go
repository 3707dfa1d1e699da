package connmodel

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"reckon.dev/reckon/harness/util/lists"
)

// Size limits that keep replicas * connections² within an int64.
const (
	maxConnections = 1 << 24
	maxReplicas    = 1 << 14
)

// AgeDistribution specifies the age of the connections at time 0.
type AgeDistribution string

const (
	// AgesInEquilibrium means that the pool has run for a long time, so ages are spread out.
	AgesInEquilibrium AgeDistribution = "equilibrium"
	// AllConnectedAtStart means that all clients connected at time 0.
	AllConnectedAtStart AgeDistribution = "together"
)

// A BackOff is an exponential retry delay with full jitter. After its first refusal, a client waits
// a random time between 0 and Base. The upper bound doubles with every further refusal, up to Cap.
type BackOff struct{ Base, Cap time.Duration }

// EnvoyMaxReconnectDelay is the longest that a proxy waits before it reconnects: Envoy's initial back-off.
const EnvoyMaxReconnectDelay = 500 * time.Millisecond

// EnvoyBackOff returns Envoy's back-off after a rejected attempt, which starts at twice
// EnvoyMaxReconnectDelay.
func EnvoyBackOff() BackOff { return BackOff{2 * EnvoyMaxReconnectDelay, 30 * time.Second} }

// SimulationPlan describes a pool's initial state and the events to simulate.
type SimulationPlan struct {
	Connections         int // number at time 0, spread over the Ready replicas
	Replicas            int // number that are Ready at time 0; they are numbered from 0
	Lifetime            ConnectionLifetime
	InitialDistribution AgeDistribution
	Events              []Event         // in any order
	RequestLimit        float64         // new streams per second per replica; 0 means unlimited
	BackOff             BackOff         // defaults to EnvoyBackOff
	MaxReconnectDelay   time.Duration   // maximum delay before a client reconnects, drawn uniformly
	ReadingTimes        []time.Duration // ascending; a reading includes events at the same time
	// RoutingRules lists the versions of kube-proxy's rules that route new connections. The first applies
	// from time 0. If the list is empty, a connection chooses among the Ready replicas.
	RoutingRules []KubeProxyEndpoints
	// Attempts holds observed connection attempts, in any order. A simulated attempt takes as long
	// as the observed attempt to the same replica with the nearest start time. Its first response
	// takes as long as that of the attempt with the nearest admission time. Without observations,
	// attempts take no time.
	Attempts []ConnectionAttempt
}

// An Event changes the replicas or the connections during a simulation. Create events with
// ReplicaLeaveEvents, ReplicaReadyEvents or ConnectionArrivalEvents.
type Event struct {
	At          time.Duration
	Kind        EventKind
	Replica     int // the replica that leaves
	Departure   ReplicaDeparture
	Connections int // the number of arriving connections
	// DiscoveryDelay is how long proxies take to learn that the replica is Ready.
	DiscoveryDelay time.Duration
}

// EventKind is the type of an Event.
type EventKind string

// The kinds of event in a simulation of istiod replicas and their connections.
const (
	ReplicaLeaves     EventKind = "leaves"
	ReplicaReady      EventKind = "ready"
	ConnectionsArrive EventKind = "arrive"
)

// ReplicaDeparture describes how proxies notice that their replica is gone. Each one notices after a
// random delay between MinNoticeDelay and MaxNoticeDelay, and receives no updates until then.
type ReplicaDeparture struct {
	MinNoticeDelay, MaxNoticeDelay time.Duration
	// ObservedNoticeDelays holds measured delays. If it is not empty, delays are drawn from it instead.
	ObservedNoticeDelays []time.Duration
	// StopsRespondingAfter is the range of delays after which a departed replica that kube-proxy still routes to
	// stops responding. Until MinNoticeDelay the replica accepts connections, which end with the
	// existing ones. After that it refuses them until it stops responding.
	StopsRespondingAfter TimeRange
	// SendsGoAway is true if the replica sends GOAWAY immediately. Clients that close on GOAWAY leave at
	// once; the others leave when the server closes the connection or their age expires.
	SendsGoAway bool
}

// AbruptDeparture returns a ReplicaDeparture in which connections end immediately, as with SIGKILL and SIGTERM
// (RuleSIGTERMClosesStreams).
func AbruptDeparture() ReplicaDeparture { return ReplicaDeparture{} }

// SilentDeparture returns the ReplicaDeparture of a lost node or a frozen process. Clients notice through their
// keepalive between from and to (10 s and 40 s for pilot-agent).
func SilentDeparture(from, to time.Duration) ReplicaDeparture {
	return ReplicaDeparture{MinNoticeDelay: from, MaxNoticeDelay: to}
}

// ReplicaLeaveEvents returns events in which the given replicas leave. Replicas are numbered from 0 in the order
// in which they become Ready, and numbers are never reused.
func ReplicaLeaveEvents(at time.Duration, how ReplicaDeparture, replicas ...int) []Event {
	var out []Event
	for _, r := range replicas {
		out = append(out, Event{At: at, Kind: ReplicaLeaves, Replica: r, Departure: how})
	}
	return out
}

// ReplicaReadyEvents returns events in which one new replica becomes Ready at each given time.
func ReplicaReadyEvents(at ...time.Duration) []Event {
	return lists.Map(at, func(t time.Duration) Event { return Event{At: t, Kind: ReplicaReady} })
}

// ConnectionArrivalEvents returns events in which new connections arrive, evenly spaced between from and to.
func ConnectionArrivalEvents(connections int, from, to time.Duration) []Event {
	var out []Event
	for i, at := range EvenlySpacedTimes(connections, from, to) {
		if i > 0 && out[len(out)-1].At == at {
			out[len(out)-1].Connections++
			continue
		}
		out = append(out, Event{At: at, Kind: ConnectionsArrive, Connections: 1})
	}
	return out
}

// EvenlySpacedTimes returns n evenly spaced times that start at from and, if n > 1, end at to.
func EvenlySpacedTimes(n int, from, to time.Duration) []time.Duration {
	out := make([]time.Duration, max(n, 0))
	for i := range out {
		out[i] = from
		if n > 1 {
			out[i] += time.Duration(float64(to-from) * float64(i) / float64(n-1))
		}
	}
	return out
}

// ReadingTimesEvery returns reading times from 0 to end at the given interval.
func ReadingTimesEvery(interval, end time.Duration) []time.Duration {
	var out []time.Duration
	if interval <= 0 {
		return nil
	}
	for t := time.Duration(0); t <= end; t += interval {
		out = append(out, t)
	}
	return out
}

// FirstReplicaNumbers returns the replica numbers 0 to n-1, for use with ReplicaLeaveEvents.
func FirstReplicaNumbers(n int) []int {
	out := make([]int, max(n, 0))
	for i := range out {
		out[i] = i
	}
	return out
}

// RollingRestart describes a rolling restart. When a batch of new replicas becomes Ready, as many old ones
// leave and the next batch starts. With a surge of 100 %, one batch holds all replicas.
type RollingRestart struct {
	Replicas   int
	BatchSize  int
	ReadyAfter time.Duration // measured from the start of a batch
	Departure  ReplicaDeparture
}

// Events returns the events of the restart, or nil if BatchSize is less than 1.
func (r RollingRestart) Events() []Event {
	if r.BatchSize < 1 {
		return nil
	}
	var out []Event
	at := time.Duration(0)
	for from := 0; from < r.Replicas; from += r.BatchSize {
		at += r.ReadyAfter
		for i := from; i < min(from+r.BatchSize, r.Replicas); i++ {
			out = append(out, ReplicaReadyEvents(at)...)
			out = append(out, ReplicaLeaveEvents(at, r.Departure, i)...)
		}
	}
	return out
}

// sorted returns the events in stable time order.
func (p SimulationPlan) sorted() []Event {
	out := slices.Clone(p.Events)
	slices.SortStableFunc(out, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	return out
}

// total returns the number of connections and replicas that ever exist.
func (p SimulationPlan) total() (connections, replicas int) {
	connections, replicas = p.Connections, p.Replicas
	for _, e := range p.Events {
		switch e.Kind {
		case ReplicaReady:
			replicas++
		case ConnectionsArrive:
			connections += e.Connections
		}
	}
	return connections, replicas
}

// FinalPool returns the pool after all events.
func (p SimulationPlan) FinalPool() ProxyPool {
	connections, replicas := p.total()
	for _, e := range p.Events {
		if e.Kind == ReplicaLeaves {
			replicas--
		}
	}
	return ProxyPool{connections, replicas, p.Lifetime}
}

// LastEventAt returns the time of the last event, or 0 if there is none.
func (p SimulationPlan) LastEventAt() time.Duration {
	var last time.Duration
	for _, e := range p.Events {
		last = max(last, e.At)
	}
	return last
}

// Validate returns an error if the plan cannot be simulated.
func (p SimulationPlan) Validate() error {
	if err := p.Lifetime.Validate(); err != nil {
		return err
	}
	switch connections, replicas := p.total(); {
	case p.Connections < 0 || p.Replicas < 0:
		return fmt.Errorf(
			"invalid count of connections (%d) or istiod replicas (%d); both must be 0 or more", p.Connections, p.Replicas)
	case p.Connections > 0 && p.Replicas == 0:
		return fmt.Errorf("%d initial connections need at least one replica; add them with an arrival event instead", p.Connections)
	case connections > maxConnections || replicas > maxReplicas:
		return fmt.Errorf("%d connections and %d replicas exceed the maximum of %d connections and %d replicas",
			connections, replicas, maxConnections, maxReplicas)
	case p.InitialDistribution != AgesInEquilibrium && p.InitialDistribution != AllConnectedAtStart:
		return fmt.Errorf(
			"unknown initial distribution of connection ages %q; expected %q or %q",
			p.InitialDistribution, AgesInEquilibrium, AllConnectedAtStart)
	case p.RequestLimit < 0 || math.IsNaN(p.RequestLimit) || math.IsInf(p.RequestLimit, 0):
		return fmt.Errorf("invalid request limit %g; expected streams per second, or 0 for no limit", p.RequestLimit)
	case p.MaxReconnectDelay < 0:
		return fmt.Errorf("invalid reconnect delay %v; expected 0 or more", p.MaxReconnectDelay)
	case p.BackOff != (BackOff{}) && (p.BackOff.Base <= 0 || p.BackOff.Cap < p.BackOff.Base):
		return fmt.Errorf("invalid backoff from %v to %v; the base must be above 0 and at most the cap", p.BackOff.Base, p.BackOff.Cap)
	case len(p.ReadingTimes) == 0:
		return fmt.Errorf("the plan has no sample times; set ReadingTimes")
	case p.ReadingTimes[0] < 0 || !slices.IsSorted(p.ReadingTimes):
		return fmt.Errorf("sample times must be 0 or more, in ascending order")
	}
	if err := p.validateRules(); err != nil {
		return err
	}
	if err := p.validateAttempts(); err != nil {
		return err
	}
	return p.validateEvents()
}

func (p SimulationPlan) validateEvents() error {
	known, gone := p.Replicas, map[int]bool{}
	for _, e := range p.sorted() {
		if e.At < 0 {
			return fmt.Errorf("invalid event time %v; expected 0 or more", e.At)
		}
		switch e.Kind {
		case ReplicaReady:
			known++
		case ConnectionsArrive:
			if e.Connections < 0 {
				return fmt.Errorf("invalid number of new connections (%d) at %v; expected 0 or more", e.Connections, e.At)
			}
		case ReplicaLeaves:
			if e.Replica < 0 || e.Replica >= known {
				return fmt.Errorf("replica %d cannot leave at %v: only replicas 0 to %d have been Ready by then",
					e.Replica, e.At, known-1)
			}
			if gone[e.Replica] {
				return fmt.Errorf("replica %d cannot leave at %v: it has already left", e.Replica, e.At)
			}
			if e.Departure.MinNoticeDelay < 0 || e.Departure.MaxNoticeDelay < e.Departure.MinNoticeDelay {
				return fmt.Errorf("replica %d has an invalid detection delay of %v to %v; expected 0 or more, in ascending order",
					e.Replica, e.Departure.MinNoticeDelay, e.Departure.MaxNoticeDelay)
			}
			if stops := e.Departure.StopsRespondingAfter; stops != (TimeRange{}) &&
				(stops.From < e.Departure.MinNoticeDelay || stops.To < stops.From) {
				return fmt.Errorf("replica %d stops responding between %v and %v; "+
					"these times must be in order and not before its connections end",
					e.Replica, stops.From, stops.To)
			}
			gone[e.Replica] = true
		default:
			return fmt.Errorf("unknown event %q at %v (known: %s, %s, %s)", e.Kind, e.At, ReplicaLeaves, ReplicaReady, ConnectionsArrive)
		}
	}
	return nil
}
