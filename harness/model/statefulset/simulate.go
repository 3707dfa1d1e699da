package statefulset

import (
	"fmt"
	"slices"
)

// UpdateScript describes an update from v1 to v2, followed by further moves. All pods start ready,
// new pods become ready in creation order, and the set settles after each move.
type UpdateScript struct {
	Spec Spec
	// Stuck lists the ordinals whose updated (v2) pods never become ready.
	Stuck []int
	Then  []SetMove
}

// The revisions of an UpdateScript.
const (
	OldRevision = "v1"
	NewRevision = "v2"
)

// SetMove is a user action on a StatefulSet or its pods.
type SetMove struct {
	Text string
	Do   func(*World) error
}

// SetPartition returns a move that changes the partition.
func SetPartition(n int) SetMove {
	return change(fmt.Sprintf("partition %d", n), func(s *Spec) { s.Partition = n })
}

// SetReplicas returns a move that changes spec.replicas.
func SetReplicas(n int) SetMove {
	return change(fmt.Sprintf("replicas %d", n), func(s *Spec) { s.Replicas = n })
}

func change(text string, edit func(*Spec)) SetMove {
	return SetMove{text, func(w *World) error { w.Change(edit); return nil }}
}

// SetTemplate returns a move that changes the pod template. Passing OldRevision rolls back.
func SetTemplate(revision string) SetMove {
	return SetMove{"template " + revision, func(w *World) error { w.Deploy(revision); return nil }}
}

// SetControllerVersion returns a move that upgrades or downgrades the controller manager.
func SetControllerVersion(version string) SetMove {
	return SetMove{"release " + version, func(w *World) error {
		rules, _ := RulesFor(version)
		w.Upgrade(rules)
		return nil
	}}
}

// DeletePod returns a move that deletes a pod manually.
func DeletePod(ordinal int) SetMove {
	return SetMove{fmt.Sprintf("delete %d by hand", ordinal), func(w *World) error { return w.ApplyPodEvent(Terminating, ordinal) }}
}

// FailPod returns a move that makes a pod fail.
func FailPod(ordinal int) SetMove {
	return SetMove{fmt.Sprintf("fail %d", ordinal), func(w *World) error { return w.ApplyPodEvent(Failed, ordinal) }}
}

// UnreadyPod returns a move that makes a pod unready long enough for one reconcile.
func UnreadyPod(ordinal int) SetMove {
	return SetMove{fmt.Sprintf("unready %d", ordinal), func(w *World) error { return w.ApplyPodEvent(Unready, ordinal) }}
}

// Simulate runs the script. It returns an error if a move cannot be applied.
func Simulate(rules Rules, d UpdateScript) (Trace, error) {
	w := NewWorld(rules, d.Spec, OldRevision)
	w.Settle(never)
	w.ResetTrace()
	stuck := func(ordinal int, revision string) bool {
		return revision == NewRevision && slices.Contains(d.Stuck, ordinal)
	}
	for _, m := range append([]SetMove{SetTemplate(NewRevision)}, d.Then...) {
		if err := m.Do(w); err != nil {
			return w.Trace(), fmt.Errorf("%s: %w", m.Text, err)
		}
		w.Settle(stuck)
	}
	return w.Trace(), nil
}

func never(int, string) bool { return false }
