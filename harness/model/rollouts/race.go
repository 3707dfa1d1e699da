package rollouts

import (
	"math"
	"slices"
	"sync"
)

// Limits of the exploration of one Race. Orders beyond them are not predicted, so a run that takes one fails.
const (
	// maxPodByPodLag limits the states of a Race. If a ReplicaSet loses up to this many available pods,
	// its status may drop one pod at a time. If it loses more, the status drops in one update.
	maxPodByPodLag = 6
	maxRaceStates  = 2000
	maxSequences   = 32
)

// A Race starts when the controller resizes a ReplicaSet. Kubernetes then updates that ReplicaSet's
// status, and the controller's next reconciles can run before or after the update reaches its cache.
// A Trace shows the order in which the status always comes first. The Race holds all orders.
//
// Decisions that read the outdated status include whether the canary has exactly its desired pods
// (utils/replicaset/canary.go:23) and how far old ReplicaSets may shrink (rollout/canary.go:177,
// rollout/replicaset.go:250, all v1.8.2).
type Race struct {
	start raceState
	// conflicted is the other state in which the Race can start, if its reconcile resizes a ReplicaSet that it
	// has just created. If Kubernetes writes the first status in between, the resize and the reconcile fail.
	conflicted *raceState
	// nodes and roots are filled on first use. roots holds the indexes of start and conflicted in nodes.
	nodes    []raceNode
	roots    []int
	explored sync.Once
}

// podStatus is a ReplicaSet's status as the controller's cache has it.
type podStatus struct{ replicas, available int }

// raceState is the actual state, together with the cached status of each ReplicaSet.
type raceState struct {
	machine *Machine
	cached  []podStatus
}

// raceNode is one state that some order reaches.
type raceNode struct {
	raceState
	row Row
	// next holds the indexes of the states that can follow. reconciled is the row of a reconcile in this
	// state, or nil if that changes nothing.
	next       []int
	reconciled *Row
}

// startRace returns the Race that the reconcile p started, or nil if the order makes no difference.
// before holds the ReplicaSets at the start of that reconcile.
func (m *Machine) startRace(p *reconciler, before []ReplicaSet) *Race {
	last := len(m.world.ReplicaSets) - 1
	mayConflict := p.hasCreated && m.world.ReplicaSets[last].SpecReplicas > 0
	if m.spec.BlueGreen != nil || m.spec.PingPong || !mayConflict && !m.outdatesStatus(before) {
		return nil
	}
	cached := make([]podStatus, len(before))
	for i, rs := range before {
		cached[i] = podStatus{rs.StatusReplicas, rs.Available}
	}
	out := &Race{start: raceState{m.withoutTrace(), cached}}
	if mayConflict {
		failed := m.withoutTrace()
		failed.world.Status, failed.world.ReplicaSets[last].SpecReplicas = p.start.Status, 0
		failed.syncPods()
		out.conflicted = &raceState{failed, cached}
	}
	return out
}

// isRacing reports whether the Race of an earlier row covers the last one.
func (t *Trace) isRacing() bool {
	for i := len(t.Rows) - 1; i > 0 && t.Rows[i].Trigger == TriggerOwnWrite; i-- {
		if t.Rows[i-1].Race != nil {
			return true
		}
	}
	return false
}

// outdatesStatus reports whether available pods were removed or the stable ReplicaSet was resized.
func (m *Machine) outdatesStatus(before []ReplicaSet) bool {
	for i := range before {
		was, now := &before[i], &m.world.ReplicaSets[i]
		if now.Available < was.Available || now.StatusReplicas != was.StatusReplicas && now.Version == m.world.Status.StableVersion {
			return true
		}
	}
	return false
}

func (m *Machine) withoutTrace() *Machine {
	c := *m
	c.world, c.trace, c.before, c.start, c.others = m.World(), nil, nil, nil, nil
	return &c
}

// explore finds all states that follow from start.
func (r *Race) explore() {
	indexes := map[raceKey]int{}
	add := func(s raceState, row *Row) int {
		key := s.key()
		if _, known := indexes[key]; !known {
			indexes[key] = len(r.nodes)
			r.nodes = append(r.nodes, raceNode{raceState: s, row: *row})
		}
		return indexes[key]
	}
	for _, start := range []*raceState{&r.start, r.conflicted} {
		if start != nil {
			var row Row
			start.machine.describe(&row, &Row{})
			r.roots = append(r.roots, add(*start, &row))
		}
	}
	for i := 0; i < len(r.nodes) && i < maxRaceStates; i++ {
		n := r.nodes[i]
		after, row := n.reconcile(&n.row)
		if next := add(after, row); next != i {
			n.next, n.reconciled = append(n.next, next), row
		}
		for _, cached := range n.statusUpdates() {
			n.next = append(n.next, add(raceState{n.machine, cached}, &n.row))
		}
		r.nodes[i] = n
	}
}

// reconcile returns the state and the row after a reconcile that reads the cached status.
func (s raceState) reconcile(last *Row) (raceState, *Row) {
	m := s.machine.withoutTrace()
	for i, status := range s.cached {
		m.world.ReplicaSets[i].StatusReplicas, m.world.ReplicaSets[i].Available = status.replicas, status.available
	}
	p := &reconciler{m: m, rules: m.rules, start: m.World()}
	p.reconcile()
	for i, rs := range s.machine.world.ReplicaSets {
		m.world.ReplicaSets[i].Available = rs.Available
	}
	m.syncPods()
	row := &Row{Trigger: TriggerOwnWrite, WeightWrittenBeforeSubsets: p.weightFirst, SizesAfterCleanup: p.sizesAfterCleanup, Events: p.events}
	m.describe(row, last)
	return raceState{m, s.cached}, row
}

// statusUpdates returns the contents of the cache after each update that can arrive next.
func (s raceState) statusUpdates() (out [][]podStatus) {
	update := func(i int, status podStatus) {
		cached := slices.Clone(s.cached)
		cached[i] = status
		out = append(out, cached)
	}
	for i, was := range s.cached {
		rs := &s.machine.world.ReplicaSets[i]
		if actual := (podStatus{rs.StatusReplicas, rs.Available}); actual != was {
			update(i, actual)
		}
		if lag := was.available - rs.Available; 1 < lag && lag <= maxPodByPodLag {
			update(i, podStatus{max(rs.StatusReplicas, was.available-1), was.available - 1})
		}
	}
	return out
}

// raceKey identifies a raceState.
type raceKey struct {
	state State
	sets  string
}

// key omits the fields that only report progress, because every status update changes them.
func (s raceState) key() raceKey {
	w := &s.machine.world
	f := fingerprint{bytes: make([]byte, 0, 8*len(w.ReplicaSets))}
	for _, rs := range w.ReplicaSets {
		f.number(rs.SpecReplicas, rs.Available)
		f.until(rs.ScaleDownDeadline, 0)
		f.until(rs.DesiredReplicasAnnotation, 0)
	}
	for _, status := range s.cached {
		f.number(status.replicas, status.available)
	}
	key := raceKey{w.State, string(f.bytes)}
	status := &key.state.Status
	status.PodCounts, status.Progress, status.Healthy = StatusPodCounts{}, ProgressingCondition{}, false
	return key
}

// Reconciles yields the rows before and after each reconcile of every order. The rows count the pods
// that are actually available.
func (r *Race) Reconciles(yield func(before, after *Row) bool) {
	r.explored.Do(r.explore)
	for i := range r.nodes {
		if n := &r.nodes[i]; n.reconciled != nil && !yield(&n.row, n.reconciled) {
			return
		}
	}
}

// sequences returns the distinct sequences of one number of the rows, over all orders. Each starts with
// first, the value at the start of the Race.
func (r *Race) sequences(of func(Row) int, first int) [][]int {
	r.explored.Do(r.explore)
	known, visited := make([][][]int, len(r.nodes)), make([]bool, len(r.nodes))
	var from func(i int) [][]int
	from = func(i int) [][]int {
		if visited[i] {
			return known[i]
		}
		visited[i] = true
		n := &r.nodes[i]
		var out [][]int
		head := []int{of(n.row)}
		if n.next == nil && i < maxRaceStates {
			out = [][]int{head}
		}
		for k, next := range n.next {
			start := head
			if k == 0 && n.reconciled != nil {
				start = appendValues(slices.Clip(head), n.reconciled, of)
			}
			out = addSequences(out, start, from(next))
		}
		known[i] = out
		return out
	}
	var out [][]int
	for _, root := range r.roots {
		out = addSequences(out, []int{first}, from(root))
	}
	return out
}

// addSequences adds start followed by each of rests to a set of sequences.
func addSequences(set [][]int, start []int, rests [][]int) [][]int {
	for _, rest := range rests {
		whole := slices.Compact(slices.Concat(start, rest))
		if len(set) < maxSequences && !slices.ContainsFunc(set, func(s []int) bool { return slices.Equal(s, whole) }) {
			set = append(set, whole)
		}
	}
	return set
}

// A Variation is a part of a Trace.ValueSequence that a Race can change.
type Variation struct {
	// First and Last are the indexes of the values at the start and at the end of the Race.
	First, Last int
	// Others holds the sequences that can replace the values from First to Last. They start and end with
	// the same values.
	Others [][]int
}

// Variations returns the parts of ValueSequence(of) that differ in other orders of the controllers.
// It leaves out orders that end with another value, because the rest of the trace does not follow from them.
func (t Trace) Variations(of func(Row) int) (out []Variation) {
	values := []int{of(t.InitialRow)}
	for i := 0; i < len(t.Rows); i++ {
		v := Variation{First: len(values) - 1}
		values = appendValues(values, &t.Rows[i], of)
		race := t.Rows[i].Race
		if race == nil {
			continue
		}
		if race.conflicted == nil { // all orders begin with this row
			v.First = len(values) - 1
		}
		for ; i+1 < len(t.Rows) && t.Rows[i+1].Trigger == TriggerOwnWrite; i++ {
			values = appendValues(values, &t.Rows[i+1], of)
		}
		v.Last = len(values) - 1
		v.Others = slices.DeleteFunc(race.sequences(of, values[v.First]), func(s []int) bool {
			return s[len(s)-1] != values[v.Last] || slices.Equal(s, values[v.First:])
		})
		if len(v.Others) > 0 {
			slices.SortFunc(v.Others, slices.Compare)
			out = append(out, v)
		}
	}
	return out
}

// PeakRange returns the range in which the maximum of ValueSequence(of) can lie. It is low if every Race
// takes the order with the lowest peak, and high if each takes the order with the highest.
func (t Trace) PeakRange(of func(Row) int) (low, high int) {
	values, done := t.ValueSequence(of), 0
	high = slices.Max(values)
	for _, v := range t.Variations(of) {
		lowest := slices.Max(values[v.First : v.Last+1])
		for _, other := range v.Others {
			lowest, high = min(lowest, slices.Max(other)), max(high, slices.Max(other))
		}
		low = max(low, lowest, slices.Max(values[done:v.First+1]))
		done = v.Last
	}
	return max(low, slices.Max(values[done:])), high
}

// HasDecisiveRace reports whether the orders of a Race in the current phase lead to different ReplicaSet sizes
// or weights. The rest of the trace then holds for only some of them. Orders that differ only until pods become
// ready do not count, unless those pods are still unavailable now.
func (p *Simulator) HasDecisiveRace() bool {
	if p.Machine.trace == nil {
		return false
	}
	first := 0
	for _, stop := range slices.Backward(p.stops) {
		if stop.PhaseTitle != p.PhaseTitle {
			first = stop.TraceLength
			break
		}
	}
	return slices.ContainsFunc(p.Machine.trace.Rows[first:], func(r Row) bool { return r.Race != nil && r.Race.isDecisive(p.Machine) })
}

func (r *Race) isDecisive(later *Machine) bool {
	r.explored.Do(r.explore)
	var ends []*Machine
	for i := range min(len(r.nodes), maxRaceStates) {
		if n := &r.nodes[i]; n.next == nil {
			ends = append(ends, n.machine)
		}
	}
	if len(ends) < 2 {
		return false
	}
	first := ends[0].rowWhenReady(later)
	return slices.ContainsFunc(ends[1:], func(end *Machine) bool {
		row := end.rowWhenReady(later)
		return row.CanaryWeight != first.CanaryWeight || !slices.Equal(row.SizeByVersion, first.SizeByVersion)
	})
}

// rowWhenReady returns the state in which m settles once all pods are ready, except those that later still lacks.
func (m *Machine) rowWhenReady(later *Machine) (row Row) {
	p := Simulator{Machine: m.withoutTrace(), ReadyLimits: map[string]int{}}
	for _, rs := range later.ReplicaSets() {
		p.ReadyLimits[rs.Version] = math.MaxInt
		if rs.Available < rs.SpecReplicas {
			p.ReadyLimits[rs.Version] = rs.Available
		}
	}
	p.Machine.OnStateChange(func(*World) {}) // a machine needs a trace or a callback
	p.ApplyUnrecorded(RolloutMove{})
	p.Machine.describe(&row, &Row{})
	return row
}
