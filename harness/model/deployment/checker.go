package deployment

import "slices"

// Checker verifies a recorded history of a Deployment's ReplicaSets against the model, with no
// tolerance. It relies on three properties:
//
//   - All ReplicaSets reach the controller through one watch, so a reconcile sees a prefix of their
//     stored history.
//   - Every write carries a resourceVersion. So between the prefix that a reconcile saw and its
//     write, only that reconcile changed the ReplicaSet.
//   - Reconciles of one Deployment are sequential, and their prefixes only grow.
//
// A change of spec.replicas is legal if Reconcile writes it for some prefix and some version of the
// Deployment. The Deployment arrives through another watch and may be older or newer than the
// prefix. The checker tries every version, starting from the newest one that an earlier write
// proves the controller saw.
//
// Feed all events in resourceVersion order, which is global to the store. Only creations and
// changes of spec.replicas are checked, but every version matters because each ends a prefix.
//
// Two cases are not covered and can cause false alarms. A reconcile whose create fails with
// "already exists" may use a ReplicaSet newer than its prefix (sync.go:234, v1.37.2). While the
// controller relists after a broken watch, its cached ReplicaSets may have different ages.
type Checker struct {
	base    []ReplicaSet // ReplicaSets before the first logged event, oldest first
	now     []ReplicaSet // ReplicaSets after the last logged event
	log     []ReplicaSetEvent
	low     int  // minimum number of logged events that the next reconcile has seen
	cut     bool // the next reconcile may have seen dropped history
	dropped bool // some history was dropped

	specs   []Spec
	specLow int

	running map[string]*pods

	sets []ReplicaSet // reusable buffer
	out  []ScaleWrite // reusable buffer
}

// ReplicaSetEvent is one stored version of a ReplicaSet. Its ExistingPods field is ignored; report pod counts
// with Checker.ObservePods.
type ReplicaSetEvent struct {
	ReplicaSet
	Deleted bool
}

// Limits on the history that a Checker keeps. If the controller lags further behind,
// IllegalWriteError.HistoryTruncated reports that the history was too short.
const (
	keepEvents = 4096
	keepSpecs  = 256
)

// pods counts the existing pods of one ReplicaSet, including terminating ones.
type pods struct{ now, minimum int }

// NewChecker returns a Checker that starts from existing ReplicaSets. Their initial sizes are not
// checked.
func NewChecker(spec Spec, sets ...ReplicaSet) *Checker {
	c := &Checker{specs: []Spec{spec}, running: map[string]*pods{}}
	c.base = slices.Clone(sets)
	slices.SortFunc(c.base, ReplicaSet.CompareAge)
	for i := range c.base {
		c.base[i].ExistingPods = 0
	}
	c.now = slices.Clone(c.base)
	return c
}

// ObserveSpecChange records the next version of the Deployment's spec. It returns an error if the API
// server would reject the spec.
func (c *Checker) ObserveSpecChange(spec Spec) error {
	if err := spec.Validate(); err != nil {
		return err
	}
	if c.specs[len(c.specs)-1] == spec {
		return nil
	}
	c.specs = append(c.specs, spec)
	if drop := len(c.specs) - keepSpecs; drop > 0 {
		c.specs = slices.Delete(c.specs, 0, drop)
		c.cut, c.dropped = c.cut || c.specLow < drop, true
		c.specLow = max(0, c.specLow-drop)
	}
	return nil
}

// ObservePods tells the checker that the named ReplicaSet now has n pods, counting terminating pods
// but not failed or succeeded ones. Without it, a Recreate rollout is checked against
// status.replicas alone. Pods arrive through a third watch, so the checker uses the minimum since
// the ReplicaSet was scaled to 0.
func (c *Checker) ObservePods(set string, n int) {
	p := c.running[set]
	if p == nil {
		p = &pods{minimum: n}
		c.running[set] = p
	}
	p.now, p.minimum = n, min(p.minimum, n)
}

// Observe records the next stored version of a ReplicaSet. It returns an *IllegalWriteError if the
// model cannot explain a change of spec.replicas. After an error, checking continues from the
// stored state.
func (c *Checker) Observe(e ReplicaSetEvent) error {
	e.ReplicaSet.ExistingPods = 0
	old := find(c.now, e.Name)
	changed := !e.Deleted && (old == nil || old.Replicas != e.Replicas)
	from := 0
	if old != nil {
		from = old.Replicas
	}
	c.log = append(c.log, e)
	var err error
	if changed {
		err = c.judge(from, old == nil)
	}
	c.now = apply(c.now, e)
	if p := c.running[e.Name]; p != nil && changed && e.Replicas == 0 {
		p.minimum = p.now
	}
	c.trimHistory()
	return err
}

// judge searches for a reconcile that could have written the ReplicaSet size in the last logged
// event, and returns an error if there is none.
func (c *Checker) judge(from int, created bool) error {
	last := len(c.log) - 1
	lowest, lowestSpec := -1, -1
	c.eachPrefix(func(prefix int) {
		for k := c.specLow; k < len(c.specs); k++ {
			v := c.view(k)
			c.out = AppendReconcile(c.out[:0], &v)
			if !c.explains(&v, prefix, last) {
				continue
			}
			if lowest < 0 {
				lowest = prefix // later reconciles never see less history
			}
			if lowestSpec < 0 || k < lowestSpec {
				lowestSpec = k
			}
		}
	})
	if lowest < 0 {
		return c.illegal(from, created)
	}
	c.low, c.specLow = max(c.low, lowest), max(c.specLow, lowestSpec)
	return nil
}

// eachPrefix calls f for each length of the event log that the controller can have seen when it
// wrote the last event. During each call, c.sets holds the state at that prefix.
func (c *Checker) eachPrefix(f func(prefix int)) {
	c.sets = append(c.sets[:0], c.base...)
	for prefix := range c.log {
		if prefix >= c.low {
			f(prefix)
		}
		c.sets = apply(c.sets, c.log[prefix])
	}
}

// view returns what the controller would see: the ReplicaSets in c.sets with the given version of
// the Deployment's spec.
func (c *Checker) view(spec int) View {
	v := View{Spec: c.specs[spec], ReplicaSets: c.sets, NewReplicaSetIndex: NoReplicaSetIndex}
	for i := range v.ReplicaSets {
		r := &v.ReplicaSets[i]
		v.StatusReplicas += r.StatusReplicas
		if r.Name == v.Spec.TemplateVersion {
			v.NewReplicaSetIndex = i
		}
		if p := c.running[r.Name]; p != nil {
			r.ExistingPods = p.minimum
		}
	}
	return v
}

// explains reports whether the writes in c.out, computed from the first prefix log events, produced
// the event at index last. Its writes up to that one must match, in order, the next stored versions
// of their ReplicaSets.
func (c *Checker) explains(v *View, prefix, last int) bool {
	after := prefix
	for i, w := range c.out {
		nth := 0 // earlier writes of this reconcile to the same ReplicaSet
		for _, earlier := range c.out[:i] {
			if earlier.ReplicaSetIndex == w.ReplicaSetIndex {
				nth++
			}
		}
		at, ok := c.findStoredWrite(v, prefix, nth, w)
		if !ok || at < after {
			return false
		}
		if at == last {
			return true
		}
		after = at + 1
	}
	return false
}

// findStoredWrite returns the log index of the ReplicaSet version that the controller's write w
// produced, if any.
func (c *Checker) findStoredWrite(v *View, prefix, nth int, w ScaleWrite) (at int, ok bool) {
	name := v.Spec.TemplateVersion
	var before ReplicaSet
	if w.ReplicaSetIndex != NoReplicaSetIndex {
		before = v.ReplicaSets[w.ReplicaSetIndex]
		name = before.Name
	}
	// While paused, a reconcile may first update the new ReplicaSet's annotations and continue with
	// the response. Otherwise such an update ends in a conflict, because the controller sends it
	// twice from the same version. sync.go:167, deployment_controller.go:635 (v1.37.2)
	renewed := !v.Spec.Paused || w.ReplicaSetIndex != v.NewReplicaSetIndex
	for at = prefix; at < len(c.log); at++ {
		e := &c.log[at]
		if e.Name != name {
			continue
		}
		if e.Deleted || w.ReplicaSetIndex != NoReplicaSetIndex && !sameStatus(e.ReplicaSet, before) {
			return 0, false
		}
		if !renewed && e.Replicas == before.Replicas && w.FromReplicas != w.ToReplicas {
			renewed = true
			continue
		}
		nth--
		if nth < 0 {
			return at, e.Replicas == w.ToReplicas
		}
	}
	return 0, false
}

// sameStatus reports whether two versions have the same status. The Deployment controller never
// changes a ReplicaSet's status.
func sameStatus(a, b ReplicaSet) bool {
	return a.StatusReplicas == b.StatusReplicas && a.Available == b.Available
}

// trimHistory drops the oldest ReplicaSet events once the log reaches keepEvents entries. It drops
// half at a time to keep the cost low.
func (c *Checker) trimHistory() {
	if len(c.log) < keepEvents {
		return
	}
	drop := keepEvents / 2
	for _, e := range c.log[:drop] {
		c.base = apply(c.base, e)
	}
	c.log = slices.Delete(c.log, 0, drop)
	c.cut, c.dropped = c.cut || c.low < drop, true
	c.low = max(0, c.low-drop)
}

// apply adds, updates or deletes the event's ReplicaSet in sets, which stays sorted by age.
func apply(sets []ReplicaSet, e ReplicaSetEvent) []ReplicaSet {
	for i := range sets {
		if sets[i].Name != e.Name {
			continue
		}
		if e.Deleted {
			return slices.Delete(sets, i, i+1)
		}
		sets[i] = e.ReplicaSet
		return sets
	}
	if e.Deleted {
		return sets
	}
	at, _ := slices.BinarySearchFunc(sets, e.ReplicaSet, ReplicaSet.CompareAge)
	return slices.Insert(sets, at, e.ReplicaSet)
}

func find(sets []ReplicaSet, name string) *ReplicaSet {
	for i := range sets {
		if sets[i].Name == name {
			return &sets[i]
		}
	}
	return nil
}
