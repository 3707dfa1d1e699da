package series

import (
	"cmp"
	"math"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// FromMesh defines a time series that is computed from proxy connections and istiod replicas. It
// has a point wherever an event changes the value.
type FromMesh struct {
	Value MeshValue
	// SlidingWindow is the length of the sliding window that MeshState.EventsInWindow covers. 0 covers all
	// events so far.
	SlidingWindow time.Duration
	// FixedInterval replaces the sliding window with consecutive intervals of this length, starting
	// at time 0. The series is evaluated at the end of each, and MeshState.EventsInWindow covers that
	// interval.
	FixedInterval time.Duration
}

// MeshValue computes a number from the state of the proxies and istiod replicas. ok is false if it
// is undefined, such as the variation of zero connections. The series then keeps its previous
// value, if any, and the period is marked as missing data.
type MeshValue func(*MeshState) (value float64, ok bool)

// MeshState is the state of the proxies and istiod replicas at one instant.
type MeshState struct {
	// Proxies is the number of proxies, and ConnectedProxies the number that are connected.
	Proxies, ConnectedProxies int
	// EventsInWindow counts the events in the series' window.
	EventsInWindow ConnectionCounts

	connections map[string]int // by replica, without zeros
	ready, hung map[string]bool
}

// ConnectionCounts counts connection events by type.
type ConnectionCounts struct{ Connects, GoAways, Closes, Rejects int }

func (e *ConnectionCounts) add(kind recording.ConnectionEvent, times int) {
	switch kind {
	case recording.Connected:
		e.Connects += times
	case recording.GoAway:
		e.GoAways += times
	case recording.Closed:
		e.Closes += times
	case recording.Rejected:
		e.Rejects += times
	}
}

// ReadyReplicaCount returns the number of Ready replicas.
func (s *MeshState) ReadyReplicaCount() int { return len(s.ready) }

// ProxiesWithoutControlPlane returns the number of proxies that are disconnected or connected to a hung
// replica.
func (s *MeshState) ProxiesWithoutControlPlane() int {
	n := s.Proxies - s.ConnectedProxies
	for name := range s.hung {
		n += s.connections[name]
	}
	return n
}

// ConnectionsToUnreadyReplicas returns the number of open connections to replicas that are not Ready, have
// silently died, or are unknown.
func (s *MeshState) ConnectionsToUnreadyReplicas() int {
	sum, _, _ := s.loads()
	return s.ConnectedProxies - sum
}

// loads returns the sum, sum of squares and maximum of the Ready replicas' connection counts.
func (s *MeshState) loads() (sum, squares, most int) {
	for name := range s.ready {
		n := s.connections[name]
		sum, squares, most = sum+n, squares+n*n, max(most, n)
	}
	return sum, squares, most
}

// CoefficientOfVariation returns the coefficient of variation (population standard deviation over mean) of the Ready
// replicas' connection counts, in percent. Replicas with no connections are included.
func (s *MeshState) CoefficientOfVariation() (percent float64, ok bool) {
	sum, squares, _ := s.loads()
	if sum == 0 {
		return 0, false
	}
	k, mean := float64(len(s.ready)), float64(sum)/float64(len(s.ready))
	variance := max(0, float64(squares)/k-mean*mean)
	return 100 * math.Sqrt(variance) / mean, true
}

// MaxToMeanConnectionRatio returns the highest connection count of a Ready replica divided by the mean.
func (s *MeshState) MaxToMeanConnectionRatio() (ratio float64, ok bool) {
	sum, _, most := s.loads()
	if sum == 0 {
		return 0, false
	}
	return float64(most*len(s.ready)) / float64(sum), true
}

// change describes how one proxy or replica event changes the connection counts and the replicas'
// readiness.
type change struct {
	t   time.Duration
	ref string
	// kind is the connection event, if any.
	kind recording.ConnectionEvent
	// proxies and open are the changes in the number of proxies and of connections to replica.
	proxies, open int
	replica       string
	// ready and unready name a replica whose readiness changed.
	ready, unready string
	// hangs is true if the unready replica keeps its connections open without serving them.
	hangs bool
}

func (s *MeshState) apply(c *change) {
	s.Proxies += c.proxies
	s.ConnectedProxies += c.open
	s.connections[c.replica] += c.open
	if s.connections[c.replica] == 0 {
		delete(s.connections, c.replica)
	}
	s.EventsInWindow.add(c.kind, 1)
	if c.ready != "" {
		s.ready[c.ready] = true
		delete(s.hung, c.ready)
	}
	if c.hangs {
		s.hung[c.unready] = true
	}
	delete(s.ready, c.unready)
}

// finishMesh builds the history of proxy connections and istiod replicas from their events, and
// computes the series about them. Inconsistent events are marked as missing data.
func (b *builder) finishMesh() {
	if len(b.meshEvents) == 0 {
		return
	}
	slices.SortStableFunc(b.meshEvents, func(x, y meshEvent) int { return cmp.Compare(x.t, y.t) })
	a := newHistoryBuilder()
	for i := range b.meshEvents {
		a.take(&b.meshEvents[i])
	}
	b.meshEvents = nil
	a.close(b.set.End)
	b.set.ConnectionHistory = &a.fleet
	if len(b.service.Changes) > 0 {
		b.set.ConnectionHistory.ServiceHistory = &b.service
	}
	b.set.Gaps = append(b.set.Gaps, a.gaps...)
	b.perReplica(a.changes)
	ways := map[windowKey][]int{}
	for i, d := range b.defs {
		if d.Mesh != nil {
			way := windowKey{d.Mesh.SlidingWindow, d.Mesh.FixedInterval}
			ways[way] = append(ways[way], i)
		}
	}
	for way, readers := range ways {
		b.walk(way, readers, a.changes)
	}
}

// windowKey groups the series that use the same window, so that they are computed together.
type windowKey struct{ over, every time.Duration }

func (b *builder) walk(way windowKey, readers []int, changes []change) {
	w := walker{builder: b, readers: readers, holes: make([]*Point, len(readers))}
	w.state = MeshState{connections: map[string]int{}, ready: map[string]bool{}, hung: map[string]bool{}}
	if way.every > 0 {
		w.intervals(way.every, changes)
	} else {
		w.instants(way.over, changes)
	}
	for i, hole := range w.holes {
		w.addGap(i, hole, b.set.End)
	}
}

// walker replays proxy and replica events in order, to compute the series that share one time
// window.
type walker struct {
	*builder
	readers []int
	state   MeshState
	// holes holds, for each series whose value is currently undefined, the point at which it became
	// undefined.
	holes []*Point
}

// instants computes the series' values whenever an event occurs or drops out of the sliding window.
func (w *walker) instants(over time.Duration, changes []change) {
	oldest := 0
	for next := 0; next < len(changes) || over > 0 && oldest < next; {
		var at time.Duration
		switch {
		case next == len(changes):
			at = changes[oldest].t + over
		case over > 0 && oldest < next:
			at = min(changes[next].t, changes[oldest].t+over)
		default:
			at = changes[next].t
		}
		ref := ""
		for ; next < len(changes) && changes[next].t <= at; next++ {
			w.state.apply(&changes[next])
			ref = changes[next].ref
		}
		for ; over > 0 && oldest < next && changes[oldest].t+over <= at; oldest++ {
			w.state.EventsInWindow.add(changes[oldest].kind, -1)
			ref = cmp.Or(ref, changes[oldest].ref)
		}
		if at <= w.set.End {
			w.points(Point{Time: at, SourceRef: ref})
		}
	}
}

// intervals evaluates the series at the end of each interval, starting with that of the first
// event.
func (w *walker) intervals(every time.Duration, changes []change) {
	next := 0
	for edge := (changes[0].t/every + 1) * every; edge <= w.set.End; edge += every {
		w.state.EventsInWindow = ConnectionCounts{}
		ref := "proxies' connections"
		for ; next < len(changes) && changes[next].t < edge; next++ {
			w.state.apply(&changes[next])
			ref = changes[next].ref
		}
		w.points(Point{Time: edge, SourceRef: ref})
	}
}

func (w *walker) points(at Point) {
	for i, reader := range w.readers {
		value, ok := w.defs[reader].Mesh.Value(&w.state)
		if !ok {
			if w.holes[i] == nil && len(w.series[reader].Points) > 0 {
				w.holes[i] = &at
			}
			continue
		}
		w.addGap(i, w.holes[i], at.Time)
		w.holes[i] = nil
		p := at
		p.Value = Number(value)
		w.append(reader, p)
	}
}

// addGap records a period in which series i was undefined.
func (w *walker) addGap(i int, hole *Point, until time.Duration) {
	if hole == nil {
		return
	}
	name := w.series[w.readers[i]].Name
	w.set.Gaps = append(w.set.Gaps, Gap{
		Resource: undefinedPrefix + name, From: hole.Time, To: until, Reason: "undefined since " + hole.SourceRef,
	})
}

// perReplica builds a series of open connections for each replica.
func (b *builder) perReplica(changes []change) {
	byName := map[string]*Series{}
	counts := map[string]int{}
	for i := range changes {
		c := &changes[i]
		name := cmp.Or(c.ready, c.unready, c.replica)
		if c.open == 0 && c.ready == "" && c.unready == "" || c.open != 0 && c.replica == "" {
			continue
		}
		s := byName[name]
		if s == nil {
			s = &Series{Name: ReplicaConnectionsSeriesName(name), Unit: "connections", Description: "connections to " + name,
				Resources: []string{recording.ConnectionsGapResource}}
			byName[name] = s
			b.set.byName[s.Name] = s
			b.set.ConnectionHistory.OpenConnectionsByReplica = append(b.set.ConnectionHistory.OpenConnectionsByReplica, s)
		}
		counts[name] += c.open
		value := Number(float64(counts[name]))
		switch n := len(s.Points); {
		case n > 0 && s.Points[n-1].Time == c.t:
			s.Points[n-1].Value, s.Points[n-1].SourceRef = value, c.ref
		case n == 0 || s.Points[n-1].Value != value:
			s.Points = append(s.Points, Point{Time: c.t, Value: value, SourceRef: c.ref})
		}
	}
	slices.SortFunc(b.set.ConnectionHistory.OpenConnectionsByReplica, func(x, y *Series) int { return cmp.Compare(x.Name, y.Name) })
}
