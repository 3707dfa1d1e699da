package statefulset

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A Row holds one event and the state of all pods after it.
type Row struct {
	Event Event
	// Reason is the controller's reason, if the controller caused the event.
	Reason ActionReason
	Pods   map[int]Pod
}

// A Trace holds the initial pods of a simulated StatefulSet and the events that followed.
type Trace struct {
	Rules      ReleaseRules
	InitialRow Row
	Rows       []Row
	// WaitingFor describes what blocks the controller at the end, if anything.
	WaitingFor string
	// FinalCurrentRevision is status.currentRevision at the end.
	FinalCurrentRevision string
}

func (t Trace) all() []Row { return append([]Row{t.InitialRow}, t.Rows...) }

// RevisionSequence returns the revision of each successive pod at the given ordinal.
func (t Trace) RevisionSequence(ordinal int) []string {
	var out []string
	if pod, ok := t.InitialRow.Pods[ordinal]; ok {
		out = append(out, pod.Revision)
	}
	for _, r := range t.Rows {
		if r.Event.Kind == PodAdded && r.Event.Ordinal == ordinal {
			out = append(out, r.Event.Revision)
		}
	}
	return out
}

// MinReady returns the lowest number of ready, non-terminating pods.
func (t Trace) MinReady() int {
	minimum := t.InitialRow.ReadyPods()
	for _, r := range t.Rows {
		minimum = min(minimum, r.ReadyPods())
	}
	return minimum
}

// ReadyPods counts pods that are ready and not terminating.
func (r Row) ReadyPods() int { return readyPods(r.Pods) }

func readyPods(pods map[int]Pod) int {
	n := 0
	for _, pod := range pods {
		if pod.Ready && !pod.Terminating {
			n++
		}
	}
	return n
}

// PodsString formats the pods as "0:v1 1:v1? 2:v2-" (see Pod.String), or returns "none".
func (r Row) PodsString() string {
	var parts []string
	for _, ordinal := range slices.Sorted(maps.Keys(r.Pods)) {
		parts = append(parts, fmt.Sprintf("%d:%s", ordinal, r.Pods[ordinal]))
	}
	return cmp.Or(strings.Join(parts, " "), "none")
}

// String formats the row as one line.
func (r Row) String() string {
	line := fmt.Sprintf("%-16s %s", r.Event, r.PodsString())
	if r.Reason != "" {
		line += "  (" + string(r.Reason) + ")"
	}
	return line
}

// String formats the trace with one line per event.
func (t Trace) String() string {
	var b strings.Builder
	for _, r := range t.all() {
		b.WriteString(r.String())
		b.WriteByte('\n')
	}
	if t.WaitingFor != "" {
		b.WriteString("waits for " + t.WaitingFor + "\n")
	}
	return b.String()
}
