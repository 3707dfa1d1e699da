package statefulset

import (
	"fmt"
	"maps"
	"slices"
)

// World simulates a StatefulSet, its pods and a controller without cache lag. Pods change state
// only through ApplyPodEvent or RunUntilStable.
type World struct {
	rules   ReleaseRules
	written ReleaseRules // rules of the controller that stored the template's revision
	set     Set
	now     snapshot
	order   []int // pod ordinals, oldest pod first
	history []Event
	trace   Trace
}

// NewWorld returns a simulated StatefulSet that has no pods yet. template is the revision of its
// pod template.
func NewWorld(rules ReleaseRules, spec Spec, template string) *World {
	w := &World{rules: rules, written: rules, now: snapshot{map[int]Pod{}, map[int]int{}}}
	w.setTo(Set{Spec: spec, Template: template})
	return w
}

// StatefulSet returns the current StatefulSet.
func (w *World) StatefulSet() Set { return w.set }

// Pods returns a copy of the current pods.
func (w *World) Pods() map[int]Pod { return maps.Clone(w.now.pods) }

// ResetTrace starts a new trace at the current state.
func (w *World) ResetTrace() {
	w.trace = Trace{Rules: w.rules, InitialRow: w.row(w.history[len(w.history)-1], "")}
}

// Trace returns the events since the last ResetTrace.
func (w *World) Trace() Trace {
	t := w.trace
	t.Rows = slices.Clone(t.Rows)
	t.WaitingFor = w.rules.Reconcile(w.view()).WaitingFor
	t.FinalCurrentRevision = w.set.current()
	return t
}

func (w *World) view() View { return View{Set: w.set, Pods: w.now.pods} }

func (w *World) row(e Event, why ActionReason) Row { return Row{Event: e, Reason: why, Pods: w.Pods()} }

func (w *World) applyEvent(e Event, why ActionReason) error {
	if err := w.now.apply(e); err != nil {
		return fmt.Errorf("%s: %w", e, err)
	}
	w.order = slices.DeleteFunc(w.order, func(o int) bool {
		return o == e.Ordinal && (e.Kind == PodAdded || e.Kind == PodGone)
	})
	if e.Kind == PodAdded {
		w.order = append(w.order, e.Ordinal)
	}
	w.history = append(w.history, e)
	w.trace.Rows = append(w.trace.Rows, w.row(e, why))
	return nil
}

// setTo replaces the StatefulSet. It adds no trace row if only status.currentReplicas changed.
func (w *World) setTo(set Set) {
	e := Event{Kind: StatefulSetChanged, Set: &set}
	if !sameGoal(w.set, set) || w.set.Current != set.Current {
		w.trace.Rows = append(w.trace.Rows, w.row(e, ""))
	}
	w.set = set
	w.history = append(w.history, e)
}

// EditSpec applies edit to the spec of the simulated StatefulSet.
func (w *World) EditSpec(edit func(*Spec)) {
	set := w.set
	edit(&set.Spec)
	w.setTo(set)
}

// Deploy sets the StatefulSet's pod template to the given revision.
func (w *World) Deploy(revision string) {
	set := w.set
	set.Template = revision
	w.written = w.rules
	w.setTo(set)
}

// ApplyPodEvent changes a pod's state to PodReady, PodUnready, PodFailed, PodTerminating (a manual
// delete) or PodGone.
func (w *World) ApplyPodEvent(kind EventKind, ordinal int) error {
	e := Event{Kind: kind, Ordinal: ordinal}
	if kind == PodTerminating {
		e.By = "hand"
	}
	return w.applyEvent(e, "")
}

// Reconcile runs the controller once and reports whether it changed anything.
func (w *World) Reconcile() bool {
	pass := w.rules.Reconcile(w.view())
	for _, a := range pass.Actions {
		e := Event{Kind: PodAdded, Ordinal: a.Ordinal, Revision: a.Revision}
		if a.Verb == Delete {
			e = Event{Kind: PodTerminating, Ordinal: a.Ordinal}
		}
		if err := w.applyEvent(e, a.Reason); err != nil {
			panic("bug: reconciling with an up-to-date view failed: " + err.Error())
		}
	}
	set := w.set
	set.Current, set.CurrentReplicas = pass.CurrentRevision, pass.CurrentReplicas
	if set != w.set {
		w.setTo(set)
		return true
	}
	return len(pass.Actions) > 0
}

// RunUntilStable runs until nothing changes: the controller reconciles, terminating pods disappear, and
// pods become ready in creation order. Pods for which stuck returns true never become ready.
func (w *World) RunUntilStable(stuck func(ordinal int, revision string) bool) {
	for w.Reconcile() || w.step(stuck) {
	}
}

// step applies the next pod state change and reports whether there was one.
func (w *World) step(stuck func(int, string) bool) bool {
	for _, ordinal := range w.order {
		if w.now.pods[ordinal].Terminating {
			return w.ApplyPodEvent(PodGone, ordinal) == nil
		}
	}
	for _, ordinal := range w.order {
		pod := w.now.pods[ordinal]
		if !pod.Ready && !pod.Failed && !stuck(ordinal, pod.Revision) {
			return w.ApplyPodEvent(PodReady, ordinal) == nil
		}
	}
	return false
}

func sameGoal(a, b Set) bool { return a.Spec == b.Spec && a.Template == b.Template }
