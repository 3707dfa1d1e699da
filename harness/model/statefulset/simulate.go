package statefulset

import (
	"fmt"
	"slices"
)

// UpdateScript describes an update from v1 to v2, followed by further moves. All pods start ready,
// new pods become ready in creation order, and the set settles after each move.
type Drill struct {
	Spec Spec
	// Stuck are ordinals whose pods at v2 never become ready.
	Stuck []int
	Then  []Move
}

// The revisions of an UpdateScript.
const (
	Old = "v1"
	New = "v2"
)

// SetMove is a user action on a StatefulSet or its pods.
type Move struct {
	Text string
	Do   func(*World) error
}

// SetPartition returns a move that changes the partition.
func ToPartition(n int) Move {
	return change(fmt.Sprintf("partition %d", n), func(s *Spec) { s.Partition = n })
}

// SetReplicas returns a move that changes spec.replicas.
func ToReplicas(n int) Move {
	return change(fmt.Sprintf("replicas %d", n), func(s *Spec) { s.Replicas = n })
}

func change(text string, edit func(*Spec)) Move {
	return Move{text, func(w *World) error { w.Change(edit); return nil }}
}

// SetTemplate returns a move that changes the pod template. Passing OldRevision rolls back.
func ToTemplate(revision string) Move {
	return Move{"template " + revision, func(w *World) error { w.Deploy(revision); return nil }}
}

// SetControllerVersion returns a move that upgrades or downgrades the controller manager.
func ToRelease(version string) Move {
	return Move{"release " + version, func(w *World) error {
		rules, _ := RulesFor(version)
		w.Upgrade(rules)
		return nil
	}}
}

// DeletePod returns a move that deletes a pod manually.
func DeletePod(ordinal int) Move {
	return Move{fmt.Sprintf("delete %d by hand", ordinal), func(w *World) error { return w.Tell(Terminating, ordinal) }}
}

// FailPod returns a move that makes a pod fail.
func FailPod(ordinal int) Move {
	return Move{fmt.Sprintf("fail %d", ordinal), func(w *World) error { return w.Tell(Failed, ordinal) }}
}

// UnreadyPod returns a move that makes a pod unready long enough for one reconcile.
func UnreadyPod(ordinal int) Move {
	return Move{fmt.Sprintf("unready %d", ordinal), func(w *World) error { return w.Tell(Unready, ordinal) }}
}

// Simulate runs the script. It returns an error if a move cannot be applied.
func Play(rules Rules, d Drill) (Trace, error) {
	w := NewWorld(rules, d.Spec, Old)
	w.Settle(never)
	w.ResetTrace()
	stuck := func(ordinal int, revision string) bool {
		return revision == New && slices.Contains(d.Stuck, ordinal)
	}
	for _, m := range append([]Move{ToTemplate(New)}, d.Then...) {
		if err := m.Do(w); err != nil {
			return w.Trace(), fmt.Errorf("%s: %w", m.Text, err)
		}
		w.Settle(stuck)
	}
	return w.Trace(), nil
}

func never(int, string) bool { return false }
