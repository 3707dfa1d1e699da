package deployment

import "slices"

// Chaos limits the pod failures that ExploreAllRollouts simulates.
type Chaos struct {
	// Ready limits how many pods of the new version are available at once. 0 means no limit, and
	// NoneReady means that no pod becomes available.
	Ready int
	// Losses is the total number of times that an available pod may become unavailable during the
	// rollout.
	Losses int
}

// NoneReady is the value of PodFailureLimits.MaxAvailableNewPods for a version whose pods never
// become available.
const NoneReady = -1

// Envelope holds the pod count bounds that apply to every possible rollout of a Deployment.
type Envelope struct {
	// Enumerated is false if there were too many states to visit. The bounds then follow from
	// maxUnavailable and maxSurge alone.
	Enumerated bool
	States     int
	// MinAvailable is the lowest number of available pods, summed over all versions.
	MinAvailable int
	// MaxTotal is the highest sum of spec.replicas, and MaxPods is the highest number of
	// non-terminating pods. MaxPods can be higher, because a scaled-down ReplicaSet may not have
	// deleted its pods yet.
	MaxTotal, MaxPods int
	// Ends lists the distinct states in which nothing can change any more.
	Ends []FinalState
	// Unique is true if spec.replicas changes in the same order in all rollouts.
	// SizeSequenceByVersion then holds the successive sizes of each version.
	Unique bool
	Orders map[string][]int
}

// FinalState holds the desired and available pods of each version, oldest first, at the end of a
// rollout.
type FinalState struct{ Replicas, Available []int }

// Limits of the exploration. A state uses 6 bits per count and three counts per ReplicaSet.
const (
	maxCount  = 63
	maxSets   = 3
	maxStates = 2_000_000
	maxLosses = 255
)

// Explore enumerates all rollouts to spec.Template. It starts from the given ReplicaSets, or from a
// fully available InitialVersion. It interleaves reconciles with single pods that become available,
// are deleted or fail. Pods are created immediately, because a missing pod counts the same as an
// unavailable one.
//
// Every reconcile sees the current state. With one old ReplicaSet the bounds also hold for a
// lagging controller. With several, a reconcile that misses its own last write can briefly exceed
// both bounds.
func Explore(spec Spec, chaos Chaos, sets ...ReplicaSet) Envelope {
	if len(sets) == 0 {
		sets = []ReplicaSet{{
			Name: InitialVersion, Replicas: spec.Replicas, Pods: spec.Replicas, Available: spec.Replicas,
			Desired: spec.Replicas, Max: spec.MaxTotal(),
		}}
	}
	x := newExplorer(spec, chaos, sets)
	if x == nil || !x.run() {
		return Envelope{MinAvailable: spec.MinAvailable(), MaxTotal: spec.MaxTotal(), MaxPods: spec.MaxTotal()}
	}
	return x.envelope()
}

// state packs the counts of all ReplicaSets, the losses so far, and whether the new
// ReplicaSet is still to be created.
type state uint64

const missing state = 1 << 62

type explorer struct {
	view    View // scratch: a decoded state
	sets    []ReplicaSet
	latest  int // index of the new ReplicaSet in sets
	chaos   Chaos
	limit   int // maximum available pods of the new version
	visited stateSet
	queue   []state
	out     []Scale
	result  Envelope
	// next maps each combination of ReplicaSet sizes to the writes that the controller makes next.
	next map[state]step
	many bool // true if some combination of sizes has several successors
	from state
}

// step holds the writes of one reconcile and the resulting sizes.
type step struct {
	to     state
	scales []Scale
}

// newExplorer returns nil if the initial ReplicaSets are too many or too large to pack into a
// state.
func newExplorer(spec Spec, chaos Chaos, sets []ReplicaSet) *explorer {
	v := NewView(spec, sets...)
	first := state(0)
	if v.New == NoSet {
		youngest := v.Sets[len(v.Sets)-1].Created
		v.Sets = append(v.Sets, ReplicaSet{Name: spec.Template, Created: youngest + 1})
		v.New, first = len(v.Sets)-1, missing
	}
	biggest := spec.MaxTotal()
	for i := range v.Sets {
		r := &v.Sets[i]
		biggest = max(biggest, r.Replicas, r.Pods, r.Available)
		r.Desired, r.Max = spec.Replicas, spec.MaxTotal()
	}
	if len(v.Sets) > maxSets || biggest > maxCount || chaos.Losses < 0 || chaos.Losses > maxLosses {
		return nil
	}
	x := &explorer{view: v, sets: v.Sets, latest: v.New, chaos: chaos, limit: maxCount, next: map[state]step{}, visited: newStateSet()}
	switch {
	case chaos.Ready == NoneReady:
		x.limit = 0
	case chaos.Ready > 0:
		x.limit = chaos.Ready
	}
	x.from = x.encode(0) | first
	x.result = Envelope{Enumerated: true, MinAvailable: maxCount * maxSets}
	return x
}

func (x *explorer) encode(losses int) state {
	s := state(losses)
	for i := range x.sets {
		r := &x.sets[i]
		s = s<<18 | state(r.Replicas)<<12 | state(r.Pods)<<6 | state(r.Available)
	}
	return s
}

// absent returns the missing flag until the new ReplicaSet exists, and 0 afterwards.
func (x *explorer) absent() state {
	if x.view.New == NoSet {
		return missing
	}
	return 0
}

func (x *explorer) decode(s state) (losses int) {
	x.view.Sets, x.view.New = x.sets, x.latest
	if s&missing != 0 { // a missing ReplicaSet is always the last
		x.view.Sets, x.view.New = x.sets[:x.latest], NoSet
	}
	s &^= missing
	for i := len(x.sets) - 1; i >= 0; i-- {
		r := &x.sets[i]
		r.Replicas, r.Pods, r.Available = int(s>>12&maxCount), int(s>>6&maxCount), int(s&maxCount)
		r.Running = r.Pods
		s >>= 18
	}
	return int(s)
}

// sizes masks out everything but the desired sizes.
func (x *explorer) sizes(s state) state {
	mask := state(0)
	for range x.sets {
		mask = mask<<18 | maxCount<<12
	}
	return s & (mask | missing)
}

// run visits all reachable states. It returns false if there are too many.
func (x *explorer) run() bool {
	x.visit(x.from)
	for len(x.queue) > 0 {
		s := x.queue[len(x.queue)-1]
		x.queue = x.queue[:len(x.queue)-1]
		x.expand(s)
		if x.visited.count > maxStates {
			return false
		}
	}
	return true
}

func (x *explorer) visit(s state) {
	if x.visited.add(s) {
		x.queue = append(x.queue, s)
	}
}

// expand visits all successors of s.
func (x *explorer) expand(s state) {
	losses := x.decode(s)
	x.measure()
	moved := x.reconcile(s, losses)
	for i := range x.view.Sets {
		if x.podMoves(i, s, losses) {
			moved = true
		}
	}
	if !moved {
		x.end()
	}
}

// reconcile applies all writes of one reconcile at once. This loses no states, because no pod
// change depends on another ReplicaSet.
func (x *explorer) reconcile(s state, losses int) bool {
	x.out = AppendReconcile(x.out[:0], &x.view)
	if len(x.out) == 0 {
		return false
	}
	changed := false
	for _, w := range x.out {
		if w.Set == NoSet {
			w.Set, changed = x.latest, true
		}
		r := &x.sets[w.Set]
		changed = changed || r.Replicas != w.To
		r.Replicas, r.Pods = w.To, max(r.Pods, w.To)
	}
	to := x.encode(losses)
	x.follow(s, to)
	x.visit(to)
	x.decode(s)
	return changed
}

// follow records a transition between sizes, to detect whether the order is unique.
func (x *explorer) follow(from, to state) {
	a, b := x.sizes(from), x.sizes(to)
	known, ok := x.next[a]
	if !ok {
		x.next[a] = step{b, slices.Clone(x.out)}
		return
	}
	if known.to != b || !slices.EqualFunc(known.scales, x.out, func(p, q Scale) bool { return p.Set == q.Set && p.To == q.To }) {
		x.many = true
	}
}

// podMoves visits the states in which one surplus pod is deleted, one pod becomes available, or one
// pod fails.
func (x *explorer) podMoves(i int, s state, losses int) (moved bool) {
	r := &x.view.Sets[i]
	was := *r
	try := func(pods, available, losses int) {
		r.Pods, r.Available = pods, available
		x.visit(x.encode(losses) | x.absent())
		*r = was
		moved = true
	}
	limit := was.Pods
	if i == x.view.New {
		limit = min(limit, x.limit)
	}
	if was.Pods > was.Replicas {
		try(was.Pods-1, min(was.Available, was.Pods-1), losses)
	}
	if was.Available < limit {
		try(was.Pods, was.Available+1, losses)
	}
	if was.Available > 0 && losses < x.chaos.Losses {
		try(was.Pods, was.Available-1, losses+1)
	}
	return moved
}

func (x *explorer) measure() {
	available, total, pods := 0, 0, 0
	for i := range x.view.Sets {
		r := &x.view.Sets[i]
		available, total, pods = available+r.Available, total+r.Replicas, pods+r.Pods
	}
	x.result.MinAvailable = min(x.result.MinAvailable, available)
	x.result.MaxTotal = max(x.result.MaxTotal, total)
	x.result.MaxPods = max(x.result.MaxPods, pods)
}

func (x *explorer) end() {
	var e FinalState
	for _, r := range x.view.Sets {
		e.Replicas, e.Available = append(e.Replicas, r.Replicas), append(e.Available, r.Available)
	}
	same := func(o FinalState) bool {
		return slices.Equal(o.Replicas, e.Replicas) && slices.Equal(o.Available, e.Available)
	}
	if !slices.ContainsFunc(x.result.Ends, same) {
		x.result.Ends = append(x.result.Ends, e)
	}
}

func (x *explorer) envelope() Envelope {
	e := x.result
	e.States = x.visited.count
	if e.Unique = !x.many; e.Unique {
		e.Orders = x.orders()
	}
	return e
}

// orders returns each version's successive sizes. The order must be unique.
func (x *explorer) orders() map[string][]int {
	x.decode(x.from)
	orders := map[string][]int{}
	for _, r := range x.sets {
		orders[r.Name] = []int{r.Replicas}
	}
	at := x.sizes(x.from)
	for range x.next { // no combination comes twice, or the order would not be unique
		s, ok := x.next[at]
		if !ok {
			break
		}
		for _, w := range s.scales {
			name := x.sets[x.latest].Name
			if w.Set != NoSet {
				name = x.sets[w.Set].Name
			}
			if order := orders[name]; order[len(order)-1] != w.To {
				orders[name] = append(order, w.To)
			}
		}
		at = s.to
	}
	return orders
}
