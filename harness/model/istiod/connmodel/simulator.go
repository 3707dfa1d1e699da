package connmodel

import (
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"time"
)

// Simulator runs one plan repeatedly and reuses its buffers. It is not safe for concurrent use.
type Simulator struct {
	plan     SimulationPlan
	events   []Event
	eventAt  []float64
	readAt   []float64
	life     seconds
	gap      float64
	base     float64
	cap      float64
	interval float64 // seconds between admissions by one replica; 0 without a limit
	limit    float64 // highest CoV that counts as even
	settled  time.Duration

	rng   rand.PCG
	queue queue

	// The following slices have one element for each simulated connection.
	state    []state
	where    []int32
	stamp    []uint32
	attempt  []uint8
	template []ConnectionAttempt // the observed attempt that times the latest simulated one
	ends     []float64           // end of its lifetime, once accepted
	starts   []float64           // when it is served, once accepted
	orphaned []float64           // when its replica left; negative for none

	// The following slices have one element for each istiod replica.
	count        []int32
	token        []float64 // when it may next admit
	discoveredAt []float64 // when proxies learn that it is Ready
	gone         []departed
	observed     []replicaAttempts

	ready      []int32   // Ready replicas
	routable   []int32   // replicas in the current rules
	rulesAt    []float64 // when each version of the rules takes effect
	known      int       // replicas that have been Ready
	arrived    int       // connections created so far
	connected  int64
	hanging    int
	waiting    int
	squares    int64 // sum of the squared counts of Ready replicas
	connects   int
	countedTo  int // value of connects at the previous reading
	refusals   int
	lastOrphan float64
}

// state determines what a connection's next queue entry does.
type state uint8

const (
	waits      state = iota // waiting to reconnect; next it tries a replica
	requesting              // reached a replica; next it is admitted or rejected
	admitted                // passed the request limit; next it is served
	served                  // connected; next its lifetime ends
	hangs                   // on a replica that left; next it notices
	fails                   // failed or rejected; next it backs off
)

// never is a time later than any simulated event.
const never = math.MaxFloat64

// NewSimulator validates the plan and returns a Simulator for it.
func NewSimulator(plan SimulationPlan) (*Simulator, error) {
	if err := plan.Validate(); err != nil {
		return nil, err
	}
	if plan.BackOff == (BackOff{}) {
		plan.BackOff = EnvoyBackOff()
	}
	connections, replicas := plan.total()
	s := &Simulator{
		plan: plan, events: plan.sorted(), life: plan.Lifetime.seconds(), gap: plan.MaxReconnectDelay.Seconds(),
		base: plan.BackOff.Base.Seconds(), cap: plan.BackOff.Cap.Seconds(),
		limit: plan.FinalPool().BalancedCoVThreshold(), settled: plan.LastEventAt(),
		state: make([]state, connections), where: make([]int32, connections), stamp: make([]uint32, connections),
		attempt: make([]uint8, connections), template: make([]ConnectionAttempt, connections), ends: make([]float64, connections),
		starts: make([]float64, connections), orphaned: make([]float64, connections),
		count: make([]int32, replicas), token: make([]float64, replicas), discoveredAt: make([]float64, replicas),
		gone: make([]departed, replicas), ready: make([]int32, 0, replicas),
		queue: queue{make([]entry, 0, 2*connections)},
	}
	s.observed = plan.attemptsByReplica(replicas)
	if plan.RequestLimit > 0 {
		s.interval = 1 / plan.RequestLimit
	}
	for _, e := range s.events {
		s.eventAt = append(s.eventAt, e.At.Seconds())
	}
	s.eventAt = append(s.eventAt, never)
	for _, t := range plan.ReadingTimes {
		s.readAt = append(s.readAt, t.Seconds())
	}
	return s, nil
}

// Run simulates the plan once and overwrites path, reusing its memory. The same seed gives the same
// result.
func (s *Simulator) Run(seed uint64, path *SimulatedRun) {
	s.reset(seed, path)
	read, event, rules := 0, 0, min(1, len(s.plan.RoutingRules))
	for read < len(s.readAt) {
		next := never
		if len(s.queue.heap) > 0 {
			next = s.queue.heap[0].at
		}
		switch now := s.readAt[read]; {
		case s.eventAt[event] <= min(now, next, s.rulesAt[rules]):
			s.applyEvent(s.events[event], s.eventAt[event])
			event++
		case s.rulesAt[rules] <= min(now, next):
			s.enforce(s.plan.RoutingRules[rules])
			rules++
		case next <= now:
			s.step(path)
		default:
			path.Readings = append(path.Readings, s.reading(read))
			read++
		}
	}
	path.StreamsOpened, path.RefusedStreams, path.lastOrphan = s.connects, s.refusals, s.lastOrphan
	for _, since := range s.orphaned[:s.arrived] {
		if since >= 0 {
			path.StillDisconnected++
		}
	}
	path.findEven(s.settled, s.limit)
}

func (s *Simulator) reset(seed uint64, path *SimulatedRun) {
	*path = SimulatedRun{Readings: path.Readings[:0], OutageSeconds: path.OutageSeconds[:0]}
	s.rng.Seed(seed, scramble(seed))
	s.queue.heap = s.queue.heap[:0]
	clear(s.count)
	clear(s.token)
	clear(s.gone)
	s.ready, s.known, s.arrived = s.ready[:0], 0, 0
	s.connected, s.hanging, s.waiting, s.squares = 0, 0, 0, 0
	s.connects, s.countedTo, s.refusals, s.lastOrphan = 0, 0, 0, 0
	for range s.plan.Replicas {
		s.admitReplica()
	}
	s.drawRules()
	if len(s.plan.RoutingRules) > 0 {
		s.enforce(s.plan.RoutingRules[0])
	}
	for range s.plan.Connections {
		i := s.newConnection()
		s.where[i] = s.choose()
		s.serve(i)
		s.ends[i] = never
		if !s.life.endless {
			s.ends[i] = s.firstEnd()
			s.queue.push(entry{s.ends[i], i, s.stamp[i]})
		}
	}
}

func (s *Simulator) firstEnd() float64 {
	if s.plan.InitialDistribution == AllConnectedAtStart {
		return s.life.life(s.uniform())
	}
	return s.life.residual(s.uniform())
}

// scramble derives the second half of a random seed from the first, so that neighbouring seeds
// differ in both halves. It is the finalizer of SplitMix64.
func scramble(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// uniform returns a random number in [0, 1).
func (s *Simulator) uniform() float64 { return float64(s.rng.Uint64()>>11) / (1 << 53) }

// choices returns the replicas that a new connection can reach.
func (s *Simulator) choices() []int32 {
	if len(s.plan.RoutingRules) > 0 {
		return s.routable
	}
	return s.ready
}

// choose picks one of the reachable replicas at random. There must be at least one.
func (s *Simulator) choose() int32 {
	among := s.choices()
	i, _ := bits.Mul64(s.rng.Uint64(), uint64(len(among)))
	return among[i]
}

// applyEvent applies one of the plan's events.
func (s *Simulator) applyEvent(e Event, t float64) {
	switch e.Kind {
	case ReplicaReady:
		s.discoveredAt[s.known] = t + e.DiscoveryDelay.Seconds()
		s.admitReplica()
	case ConnectionsArrive:
		for range e.Connections {
			i := s.newConnection()
			s.waiting++
			s.queue.push(entry{t, i, s.stamp[i]})
		}
	case ReplicaLeaves:
		s.leave(int32(e.Replica), e.Departure, t)
	}
}

func (s *Simulator) admitReplica() {
	s.ready = append(s.ready, int32(s.known))
	s.known++
}

// newConnection adds a waiting connection. The caller updates the counters.
func (s *Simulator) newConnection() int32 {
	i := int32(s.arrived)
	s.arrived++
	s.state[i], s.stamp[i], s.attempt[i], s.orphaned[i] = waits, 0, 0, -1
	return i
}

// leave removes a replica. Its connections hang until their clients notice.
func (s *Simulator) leave(replica int32, how ReplicaDeparture, t float64) {
	last := len(s.ready) - 1
	s.ready[slices.Index(s.ready, replica)] = s.ready[last] // validation ensures that the replica is Ready
	s.ready = s.ready[:last]
	n := int64(s.count[replica])
	s.connected -= n
	s.squares -= n * n
	s.count[replica] = 0
	led := len(s.plan.RoutingRules) > 0
	s.depart(replica, how, t)
	for i := range int32(s.arrived) {
		if s.where[i] != replica || s.state[i] != served && s.state[i] != admitted {
			continue
		}
		switch {
		case s.state[i] == admitted && led:
			s.keepWaiting(i, s.gone[replica])
			continue
		case s.state[i] == admitted:
			s.waiting--
		}
		if s.orphaned[i] < 0 {
			s.orphaned[i] = t
		}
		s.hang(i, how, t)
	}
}

// hang keeps a connection attached to a departed replica until its proxy notices the loss.
func (s *Simulator) hang(i int32, how ReplicaDeparture, t float64) {
	notices, u := t, s.uniform()
	if n := len(how.ObservedNoticeDelays); n > 0 {
		notices += how.ObservedNoticeDelays[int(u*float64(n))].Seconds()
	} else {
		notices += how.MinNoticeDelay.Seconds() + u*(how.MaxNoticeDelay-how.MinNoticeDelay).Seconds()
	}
	if how.SendsGoAway {
		notices = min(notices, s.ends[i])
		if s.plan.Lifetime.Grace == GraceIfClosingOnGoAway {
			notices = t
		}
	}
	s.stamp[i]++
	if notices <= t {
		notices = s.lose(i, t)
	} else {
		s.state[i] = hangs
		s.hanging++
	}
	s.queue.push(entry{notices, i, s.stamp[i]})
}

// lose marks a connection as disconnected and returns when it retries.
func (s *Simulator) lose(i int32, t float64) float64 {
	s.state[i], s.attempt[i] = waits, 0
	s.waiting++
	return t + s.uniform()*s.gap
}

// step processes the earliest scheduled connection event.
func (s *Simulator) step(path *SimulatedRun) {
	e := s.queue.heap[0]
	if s.stamp[e.conn] != e.stamp {
		s.queue.pop()
		return
	}
	e.at = s.next(e.conn, e.at, path)
	if e.at == never {
		s.queue.pop()
		return
	}
	s.queue.replace(e)
}

// next advances a connection to its next state and returns the time of its next event.
func (s *Simulator) next(i int32, t float64, path *SimulatedRun) float64 {
	switch s.state[i] {
	case served:
		r := s.where[i]
		s.squares -= 2*int64(s.count[r]) - 1
		s.count[r]--
		s.connected--
		return s.lose(i, t)
	case hangs:
		s.hanging--
		return s.lose(i, t)
	case admitted:
		return s.establish(i, t, path)
	case fails:
		s.state[i] = waits
		return s.backOff(i, t)
	case requesting:
		s.state[i] = waits
		return s.requestAdmission(i, t, path)
	}
	return s.try(i, t, path)
}

// try chooses a replica and starts a connection attempt, which may take time.
func (s *Simulator) try(i int32, t float64, path *SimulatedRun) float64 {
	heard := func(r int32) bool { return s.discoveredAt[r] <= t }
	if !slices.ContainsFunc(s.choices(), heard) {
		return s.backOff(i, t)
	}
	for s.where[i] = s.choose(); !heard(s.where[i]); {
		s.where[i] = s.choose()
	}
	s.template[i] = s.observed[s.where[i]].begun.Nearest(time.Duration(t * float64(time.Second)))
	if asked := s.template[i].AcceptDelay + s.template[i].LimiterDelay; asked > 0 {
		s.state[i] = requesting
		return t + asked.Seconds()
	}
	return s.requestAdmission(i, t, path)
}

// requestAdmission applies the replica's request limit. The stream is admitted within a second or
// rejected.
func (s *Simulator) requestAdmission(i int32, t float64, path *SimulatedRun) float64 {
	r := s.where[i]
	gone := s.gone[r]
	if gone.refuses(t) {
		return s.failAttempt(i, gone, t)
	}
	start := t
	if s.interval > 0 {
		start = max(t, s.token[r])
		if start-t > 1 {
			s.refusals++
			if refusal := s.template[i].RefusalDelay; refusal > 0 {
				s.state[i] = fails
				return t + refusal.Seconds()
			}
			return s.backOff(i, t)
		}
		s.token[r] = start + s.interval
	}
	start += s.observed[r].admitted.Nearest(time.Duration(start * float64(time.Second))).FirstResponseDelay.Seconds()
	s.starts[i] = start
	if gone.refuses(start) { // the replica closes the connection during the wait
		return s.fail(i, gone.cut)
	}
	// The age runs from the acceptance of the connection, not from the admission of the
	// stream.
	s.ends[i] = never
	if !s.life.endless {
		s.ends[i] = t - s.template[i].LimiterDelay.Seconds() + s.life.life(s.uniform())
	}
	if start > t {
		s.state[i] = admitted
		return start
	}
	return s.establish(i, t, path)
}

func (s *Simulator) backOff(i int32, t float64) float64 {
	maximum := min(s.cap, math.Ldexp(s.base, int(s.attempt[i])))
	if s.attempt[i] < math.MaxUint8 {
		s.attempt[i]++
	}
	return t + s.uniform()*maximum
}

// establish marks a waiting stream as connected and returns when its lifetime ends.
func (s *Simulator) establish(i int32, t float64, path *SimulatedRun) float64 {
	s.waiting--
	s.connects++
	if since := s.orphaned[i]; since >= 0 {
		path.OutageSeconds = append(path.OutageSeconds, t-since)
		s.orphaned[i] = -1
		s.lastOrphan = t
	}
	if gone := s.gone[s.where[i]]; gone.left { // the stream ends together with the departed replica's other connections
		s.state[i] = hangs
		s.hanging++
		return max(t, s.between(gone.cut, gone.over))
	}
	s.serve(i)
	return max(t, s.ends[i])
}

func (s *Simulator) serve(i int32) {
	r := s.where[i]
	s.state[i] = served
	s.squares += 2*int64(s.count[r]) + 1
	s.count[r]++
	s.connected++
}

func (s *Simulator) reading(i int) Reading {
	out := Reading{
		At: s.plan.ReadingTimes[i], ReadyReplicas: len(s.ready), Connected: int(s.connected),
		OnDepartedReplicas: s.hanging, WaitingToReconnect: s.waiting, StreamsOpened: s.connects - s.countedTo,
	}
	s.countedTo = s.connects
	if s.connected == 0 {
		return out
	}
	var largest int32
	for _, r := range s.ready {
		largest = max(largest, s.count[r])
	}
	out.CoV, out.MaxOverMean = unevenness(int64(len(s.ready)), s.connected, s.squares, int64(largest))
	return out
}
