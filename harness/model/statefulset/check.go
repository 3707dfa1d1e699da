package statefulset

import (
	"fmt"
	"slices"
	"strings"
)

// Checker verifies a recorded history against the model, event by event. Every pod creation or
// deletion by the controller must follow from a reconcile of some view that it can have had.
//
// Views can be stale: the controller reads the StatefulSet and its pods through separate informers,
// and deletes carry no precondition. A view therefore pairs any earlier version of the set with any
// earlier snapshot of the pods, under two constraints:
//
//   - Neither goes back in time between reconciles. A restarted controller lists again, which is
//     newer still.
//   - All actions of a reconcile come from one view, and a batch starts only after the previous
//     batches succeeded, so their effects are already in the history.
//
// Since 1.36 a reconcile also waits until it sees the pods that it created (stateful_set.go:540).
// That makes no difference here: a reconcile that misses them tries to create them again, fails and
// ends.
type Checker struct {
	rules      ReleaseRules
	sets       []Set
	moments    []snapshot
	now        snapshot
	added      map[int][]Event // pod creations by ordinal
	eventCount int
	// frontier holds the oldest cache states that can explain the controller's last pod creation or
	// deletion. For each version of the StatefulSet, it has the oldest matching pod snapshot.
	frontier   []view
	reconciles map[view]ReconcileResult
}

type view struct{ set, moment int }

// NewChecker returns a Checker for a StatefulSet that has no pods yet.
func NewChecker(rules ReleaseRules) *Checker {
	now := snapshot{map[int]Pod{}, map[int]int{}}
	return &Checker{
		rules: rules, now: now, moments: []snapshot{now.clone()}, added: map[int][]Event{},
		frontier: []view{{0, 0}}, reconciles: map[view]ReconcileResult{},
	}
}

// Observe checks the next event. An error describes the violation and what the model allows in the
// newest view.
func (c *Checker) Observe(e Event) error {
	c.eventCount++
	if e.Kind == StatefulSetChanged {
		if e.Set == nil {
			return fmt.Errorf("event %d: the StatefulSet change has no new state", c.eventCount)
		}
		c.sets = append(c.sets, *e.Set)
		return nil
	}
	if verb, ok := c.now.call(e); ok {
		if err := c.explain(verb, e); err != nil {
			return fmt.Errorf("event %d: %s: %w", c.eventCount, e, err)
		}
	}
	if err := c.now.apply(e); err != nil {
		return fmt.Errorf("event %d: %s: %w: the recorded history is incomplete", c.eventCount, e, err)
	}
	if e.Kind == PodAdded {
		c.added[e.Ordinal] = append(c.added[e.Ordinal], e)
	}
	c.moments = append(c.moments, c.now.clone())
	return nil
}

// explain finds the informer cache states from which the controller can have made this pod creation
// or deletion, and stores them in c.frontier. Keeping the oldest pod snapshot per set version is
// enough, because it allows every continuation that a newer one allows.
func (c *Checker) explain(verb PodVerb, e Event) error {
	var next []view
	for set := range c.sets {
		oldest := c.oldest(set)
		for moment := oldest; moment >= 0 && moment < len(c.moments); moment++ {
			if c.issues(view{set, moment}, verb, e) {
				next = append(next, view{set, moment})
				break
			}
		}
	}
	if len(next) == 0 {
		return c.rejectionError()
	}
	c.frontier = next
	for v := range c.reconciles {
		if v.moment < c.oldest(v.set) {
			delete(c.reconciles, v)
		}
	}
	return nil
}

// oldest returns the index of the oldest pod snapshot that the controller can still see together
// with the given version of the StatefulSet, or -1 if that version is too old.
func (c *Checker) oldest(set int) int {
	oldest := -1
	for _, v := range c.frontier {
		if v.set <= set && (oldest < 0 || v.moment < oldest) {
			oldest = v.moment
		}
	}
	return oldest
}

func (c *Checker) reconcile(v view) ReconcileResult {
	p, ok := c.reconciles[v]
	if !ok {
		p = c.rules.Reconcile(View{Set: c.sets[v.set], Pods: c.moments[v.moment].pods})
		c.reconciles[v] = p
	}
	return p
}

// issues reports whether the controller, reconciling the cache state v, would make the event's API
// call, and whether the calls that must precede it have succeeded.
func (c *Checker) issues(v view, verb PodVerb, e Event) bool {
	actions := c.reconcile(v).Actions
	for _, a := range actions {
		if a.Verb != verb || a.Ordinal != e.Ordinal || verb == Create && a.Revision != e.Revision {
			continue
		}
		for _, before := range actions {
			if before.Batch < a.Batch && !c.done(before, c.moments[v.moment]) {
				return false
			}
		}
		return true
	}
	return false
}

// done reports whether an API call, made after the given pod snapshot was taken, can have succeeded
// by now.
func (c *Checker) done(a PodAction, then snapshot) bool {
	since := c.added[a.Ordinal][then.made[a.Ordinal]:]
	if a.Verb == Create {
		return slices.ContainsFunc(since, func(e Event) bool { return e.By == "" && e.Revision == a.Revision })
	}
	pod, ok := c.now.pods[a.Ordinal]
	return !ok || pod.Terminating || len(since) > 0
}

// rejectionError returns an error that lists what the model allows instead.
func (c *Checker) rejectionError() error {
	if len(c.sets) == 0 {
		return fmt.Errorf("not predicted: the StatefulSet does not exist yet")
	}
	newest := c.reconcile(view{len(c.sets) - 1, len(c.moments) - 1})
	allowed := make([]string, 0, len(newest.Actions))
	for _, a := range newest.Actions {
		allowed = append(allowed, a.String())
	}
	switch {
	case len(allowed) > 0:
		return fmt.Errorf("not predicted; in the latest state the controller would: %s", strings.Join(allowed, ", "))
	case newest.WaitingFor != "":
		return fmt.Errorf("not predicted; in the latest state the controller waits for %s", newest.WaitingFor)
	}
	return fmt.Errorf("not predicted; in the latest state the controller is idle")
}
