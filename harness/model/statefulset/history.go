package statefulset

import (
	"fmt"
	"maps"
)

// EventKind is the type of an Event.
type EventKind string

// The kinds of change to a StatefulSet or one of its pods.
const (
	StatefulSetChanged EventKind = "set"
	PodAdded           EventKind = "add"
	PodReady           EventKind = "ready"
	PodUnready         EventKind = "unready"
	PodFailed          EventKind = "failed"
	PodTerminating     EventKind = "terminating"
	PodGone            EventKind = "gone"
)

// An Event is one change to the StatefulSet or to one of its pods. Events are ordered by
// resourceVersion. The model assumes that minReadySeconds is 0, so a ready pod is available.
type Event struct {
	Kind    EventKind
	Ordinal int `json:",omitempty"`
	// Revision is the pod's revision. Only PodAdded events set it.
	Revision string `json:",omitempty"`
	// Set is the new state of the StatefulSet. Only StatefulSetChanged events set it.
	Set *Set `json:",omitempty"`
	// By names the client that created or deleted the pod, if it was not the controller.
	By string `json:",omitempty"`
}

// String formats the event as one line.
func (e Event) String() string {
	text := fmt.Sprintf("%s %d", e.Kind, e.Ordinal)
	switch {
	case e.Kind == StatefulSetChanged && e.Set == nil:
		return "set"
	case e.Kind == StatefulSetChanged:
		return fmt.Sprintf("set replicas=%d partition=%d template=%s current=%s",
			e.Set.Spec.Replicas, e.Set.Spec.Partition, e.Set.Template, e.Set.Current)
	case e.Kind == PodAdded:
		text += " at " + e.Revision
	}
	if e.By != "" {
		text += " by " + e.By
	}
	return text
}

// snapshot holds the pods at one moment. made counts the pods created at each ordinal, which
// distinguishes a pod from an earlier one of the same name.
type snapshot struct {
	pods map[int]Pod
	made map[int]int
}

func (s snapshot) clone() snapshot {
	return snapshot{maps.Clone(s.pods), maps.Clone(s.made)}
}

// apply updates the snapshot with a pod event. It returns an error if the event does not fit the
// pod's state, which means that the recorded history is incomplete.
func (s snapshot) apply(e Event) error {
	pod, ok := s.pods[e.Ordinal]
	if ok == (e.Kind == PodAdded) {
		if ok {
			return fmt.Errorf("the pod already exists")
		}
		return fmt.Errorf("the pod does not exist")
	}
	switch e.Kind {
	case PodAdded:
		pod = Pod{Revision: e.Revision}
		s.made[e.Ordinal]++
	case PodReady, PodUnready:
		pod.Ready, pod.Available = e.Kind == PodReady, e.Kind == PodReady
	case PodFailed:
		pod.Ready, pod.Available, pod.Failed = false, false, true
	case PodTerminating:
		pod.Terminating = true
	case PodGone:
		delete(s.pods, e.Ordinal)
		return nil
	default:
		return fmt.Errorf("unknown event kind")
	}
	s.pods[e.Ordinal] = pod
	return nil
}

// call returns the controller's API call that caused an event, if any. A pod that was never
// scheduled disappears without a PodTerminating event.
func (s snapshot) call(e Event) (PodVerb, bool) {
	terminating := s.pods[e.Ordinal].Terminating
	switch {
	case e.By != "":
		return "", false
	case e.Kind == PodAdded:
		return Create, true
	case e.Kind == PodTerminating && !terminating, e.Kind == PodGone && !terminating:
		return Delete, true
	}
	return "", false
}
