package deployment

import "slices"

// PodFailureLimits limits the pod failures that ExploreAllRollouts simulates.
type PodFailureLimits struct {
	// MaxAvailableNewPods limits how many pods of the new version are available at once. 0 means no limit, and
	// NoneReady means that no pod becomes available.
	MaxAvailableNewPods int
	// MaxAvailabilityLosses is the total number of times that an available pod may become unavailable during the
	// rollout.
	MaxAvailabilityLosses int
}

// NoneReady is the value of PodFailureLimits.MaxAvailableNewPods for a version whose pods never
// become available.
const NoneReady = -1

// RolloutBounds holds the pod count bounds that apply to every possible rollout of a Deployment.
type RolloutBounds struct {
	// AllStatesExplored is false if there were too many states to visit. The bounds then follow from
	// maxUnavailable and maxSurge alone.
	AllStatesExplored bool
	StateCount        int
	// MinAvailable is the lowest number of available pods, summed over all versions.
	MinAvailable int
	// MaxTotalReplicas is the highest sum of spec.replicas, and MaxPods is the highest number of
	// non-terminating pods. MaxPods can be higher, because a scaled-down ReplicaSet may not have
	// deleted its pods yet.
	MaxTotalReplicas, MaxPods int
	// FinalStates lists the distinct states in which nothing can change any more.
	FinalStates []FinalState
	// HasUniqueScalingOrder is true if spec.replicas changes in the same order in all rollouts.
	// SizeSequenceByVersion then holds the successive sizes of each version.
	HasUniqueScalingOrder bool
	SizeSequenceByVersion map[string][]int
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

// ExploreAllRollouts enumerates all rollouts to spec.Template. It starts from the given ReplicaSets, or from a
// fully available InitialVersion. It interleaves reconciles with single pods that become available,
// are deleted or fail. Pods are created immediately, because a missing pod counts the same as an
// unavailable one.
//
// Every reconcile sees the current state. With one old ReplicaSet the bounds also hold for a
// lagging controller. With several, a reconcile that misses its own last write can briefly exceed
// both bounds.
func ExploreAllRollouts(spec Spec, chaos PodFailureLimits, sets ...ReplicaSet) RolloutBounds {
	if len(sets) == 0 {
		sets = []ReplicaSet{{
			Name: InitialVersion, Replicas: spec.Replicas, StatusReplicas: spec.Replicas, Available: spec.Replicas,
			DesiredReplicasAnnotation: spec.Replicas, MaxReplicasAnnotation: spec.MaxTotalReplicas(),
		}}
	}
	x := newExplorer(spec, chaos, sets)
	if x == nil || !x.run() {
		return RolloutBounds{MinAvailable: spec.MinAvailable(), MaxTotalReplicas: spec.MaxTotalReplicas(), MaxPods: spec.MaxTotalReplicas()}
	}
	return x.envelope()
}

// state encodes one moment of a rollout in 64 bits: the pod counts of all ReplicaSets, the number
// of pod failures so far, and whether the new ReplicaSet is still to be created.
type state uint64

const missing state = 1 << 62

type explorer struct {
	view    View // scratch: a decoded state
	sets    []ReplicaSet
	latest  int // index of the new ReplicaSet in sets
	chaos   PodFailureLimits
	limit   int // maximum available pods of the new version
	visited stateSet
	queue   []state
	out     []ScaleWrite
	result  RolloutBounds
	// next maps each combination of ReplicaSet sizes to the writes that the controller makes next.
	next map[state]step
	many bool // true if some combination of sizes has several successors
	from state
}

// step holds the writes of one reconcile and the resulting sizes.
type step struct {
	to     state
	scales []ScaleWrite
}

// newExplorer returns nil if the initial ReplicaSets are too many or too large to pack into a
// state.
func newExplorer(spec Spec, chaos PodFailureLimits, sets []ReplicaSet) *explorer {
	v := NewView(spec, sets...)
	first := state(0)
	if v.NewReplicaSetIndex == NoReplicaSetIndex {
		youngest := v.ReplicaSets[len(v.ReplicaSets)-1].CreationTime
		v.ReplicaSets = append(v.ReplicaSets, ReplicaSet{Name: spec.TemplateVersion, CreationTime: youngest + 1})
		v.NewReplicaSetIndex, first = len(v.ReplicaSets)-1, missing
	}
	biggest := spec.MaxTotalReplicas()
	for i := range v.ReplicaSets {
		r := &v.ReplicaSets[i]
		biggest = max(biggest, r.Replicas, r.StatusReplicas, r.Available)
		r.DesiredReplicasAnnotation, r.MaxReplicasAnnotation = spec.Replicas, spec.MaxTotalReplicas()
	}
	if len(v.ReplicaSets) > maxSets || biggest > maxCount || chaos.MaxAvailabilityLosses < 0 || chaos.MaxAvailabilityLosses > maxLosses {
		return nil
	}
	x := &explorer{view: v, sets: v.ReplicaSets, latest: v.NewReplicaSetIndex, chaos: chaos, limit: maxCount,
		next: map[state]step{}, visited: newStateSet()}
	switch {
	case chaos.MaxAvailableNewPods == NoneReady:
		x.limit = 0
	case chaos.MaxAvailableNewPods > 0:
		x.limit = chaos.MaxAvailableNewPods
	}
	x.from = x.encode(0) | first
	x.result = RolloutBounds{AllStatesExplored: true, MinAvailable: maxCount * maxSets}
	return x
}

func (x *explorer) encode(losses int) state {
	s := state(losses)
	for i := range x.sets {
		r := &x.sets[i]
		s = s<<18 | state(r.Replicas)<<12 | state(r.StatusReplicas)<<6 | state(r.Available)
	}
	return s
}

// absent returns the state bit that marks the new ReplicaSet as not yet created, or 0 once it
// exists.
func (x *explorer) absent() state {
	if x.view.NewReplicaSetIndex == NoReplicaSetIndex {
		return missing
	}
	return 0
}

func (x *explorer) decode(s state) (losses int) {
	x.view.ReplicaSets, x.view.NewReplicaSetIndex = x.sets, x.latest
	if s&missing != 0 { // a missing ReplicaSet is always the last
		x.view.ReplicaSets, x.view.NewReplicaSetIndex = x.sets[:x.latest], NoReplicaSetIndex
	}
	s &^= missing
	for i := len(x.sets) - 1; i >= 0; i-- {
		r := &x.sets[i]
		r.Replicas, r.StatusReplicas, r.Available = int(s>>12&maxCount), int(s>>6&maxCount), int(s&maxCount)
		r.ExistingPods = r.StatusReplicas
		s >>= 18
	}
	return int(s)
}

// sizes returns s with only the spec.replicas of each ReplicaSet and the bit for a missing new
// ReplicaSet.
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

// expand queues every state that one reconcile or one pod change can produce from s.
func (x *explorer) expand(s state) {
	losses := x.decode(s)
	x.measure()
	moved := x.reconcile(s, losses)
	for i := range x.view.ReplicaSets {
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
		if w.ReplicaSetIndex == NoReplicaSetIndex {
			w.ReplicaSetIndex, changed = x.latest, true
		}
		r := &x.sets[w.ReplicaSetIndex]
		changed = changed || r.Replicas != w.ToReplicas
		r.Replicas, r.StatusReplicas = w.ToReplicas, max(r.StatusReplicas, w.ToReplicas)
	}
	to := x.encode(losses)
	x.follow(s, to)
	x.visit(to)
	x.decode(s)
	return changed
}

// follow records how a reconcile changed the ReplicaSet sizes, to detect whether all rollouts scale
// in the same order.
func (x *explorer) follow(from, to state) {
	a, b := x.sizes(from), x.sizes(to)
	known, ok := x.next[a]
	if !ok {
		x.next[a] = step{b, slices.Clone(x.out)}
		return
	}
	if known.to != b || !slices.EqualFunc(known.scales, x.out, func(p, q ScaleWrite) bool {
		return p.ReplicaSetIndex == q.ReplicaSetIndex && p.ToReplicas == q.ToReplicas
	}) {
		x.many = true
	}
}

// podMoves visits the states in which one surplus pod is deleted, one pod becomes available, or one
// pod fails.
func (x *explorer) podMoves(i int, s state, losses int) (moved bool) {
	r := &x.view.ReplicaSets[i]
	was := *r
	try := func(pods, available, losses int) {
		r.StatusReplicas, r.Available = pods, available
		x.visit(x.encode(losses) | x.absent())
		*r = was
		moved = true
	}
	limit := was.StatusReplicas
	if i == x.view.NewReplicaSetIndex {
		limit = min(limit, x.limit)
	}
	if was.StatusReplicas > was.Replicas {
		try(was.StatusReplicas-1, min(was.Available, was.StatusReplicas-1), losses)
	}
	if was.Available < limit {
		try(was.StatusReplicas, was.Available+1, losses)
	}
	if was.Available > 0 && losses < x.chaos.MaxAvailabilityLosses {
		try(was.StatusReplicas, was.Available-1, losses+1)
	}
	return moved
}

func (x *explorer) measure() {
	available, total, pods := 0, 0, 0
	for i := range x.view.ReplicaSets {
		r := &x.view.ReplicaSets[i]
		available, total, pods = available+r.Available, total+r.Replicas, pods+r.StatusReplicas
	}
	x.result.MinAvailable = min(x.result.MinAvailable, available)
	x.result.MaxTotalReplicas = max(x.result.MaxTotalReplicas, total)
	x.result.MaxPods = max(x.result.MaxPods, pods)
}

func (x *explorer) end() {
	var e FinalState
	for _, r := range x.view.ReplicaSets {
		e.Replicas, e.Available = append(e.Replicas, r.Replicas), append(e.Available, r.Available)
	}
	same := func(o FinalState) bool {
		return slices.Equal(o.Replicas, e.Replicas) && slices.Equal(o.Available, e.Available)
	}
	if !slices.ContainsFunc(x.result.FinalStates, same) {
		x.result.FinalStates = append(x.result.FinalStates, e)
	}
}

func (x *explorer) envelope() RolloutBounds {
	e := x.result
	e.StateCount = x.visited.count
	e.HasUniqueScalingOrder = !x.many
	if e.HasUniqueScalingOrder {
		e.SizeSequenceByVersion = x.orders()
	}
	return e
}

// orders returns the successive values of spec.replicas for each version's ReplicaSet. The order
// must be unique.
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
			if w.ReplicaSetIndex != NoReplicaSetIndex {
				name = x.sets[w.ReplicaSetIndex].Name
			}
			if order := orders[name]; order[len(order)-1] != w.ToReplicas {
				orders[name] = append(order, w.ToReplicas)
			}
		}
		at = s.to
	}
	return orders
}
