package deployment

import (
	"fmt"
	"strings"
)

// TracedScaleWrite is one change to a ReplicaSet's spec.replicas. It identifies the ReplicaSet by version
// name.
type TracedScaleWrite struct {
	Version                  string
	FromReplicas, ToReplicas int
	DecidingRule             Rule
}

// A ReplicaSetPodCounts holds the pod counts of one ReplicaSet at one point in a trace.
type ReplicaSetPodCounts struct {
	Name                      string
	Replicas, Pods, Available int
}

// Row is the state after one event: a move, a reconcile that wrote, or a pod that became available.
type Row struct {
	// Event describes the move or pod change that produced this row. It is empty for a reconcile,
	// which sets Writes instead.
	Event         string
	Writes        []TracedScaleWrite
	Versions      []ReplicaSetPodCounts // oldest first
	AvailablePods int                   // summed over all versions
	TotalReplicas int                   // spec.replicas, summed over all versions
}

// Version returns the row of a version; it is zero before its ReplicaSet exists.
func (r Row) Version(name string) ReplicaSetPodCounts {
	for _, v := range r.Versions {
		if v.Name == name {
			return v
		}
	}
	return ReplicaSetPodCounts{Name: name}
}

// Trace holds the initial state of a simulated Deployment and its state after each event. Spec is
// the final spec.
type Trace struct {
	Spec       Spec
	InitialRow Row
	Rows       []Row
}

func (t Trace) all() []Row { return append([]Row{t.InitialRow}, t.Rows...) }

// Writes returns all ReplicaSet creations and size changes, in order.
func (t Trace) Writes() []TracedScaleWrite {
	var out []TracedScaleWrite
	for _, r := range t.Rows {
		for _, w := range r.Writes {
			if w.FromReplicas != w.ToReplicas || w.DecidingRule == RuleCreateReplicaSet {
				out = append(out, w)
			}
		}
	}
	return out
}

// FinalRow returns the last row, or the initial row if nothing happened.
func (t Trace) FinalRow() Row {
	if len(t.Rows) == 0 {
		return t.InitialRow
	}
	return t.Rows[len(t.Rows)-1]
}

// String formats the row as one line, with available/desired pods for each version.
func (r Row) String() string {
	var b strings.Builder
	event := r.Event
	if event == "" {
		var writes []string
		for _, w := range r.Writes {
			writes = append(writes, fmt.Sprintf("%s %d → %d", w.Version, w.FromReplicas, w.ToReplicas))
		}
		event = strings.Join(writes, ", ")
	}
	fmt.Fprintf(&b, "%-28s", event)
	for _, v := range r.Versions {
		fmt.Fprintf(&b, " %s=%d/%d", v.Name, v.Available, v.Replicas)
	}
	fmt.Fprintf(&b, " available=%d total=%d", r.AvailablePods, r.TotalReplicas)
	return b.String()
}

// String formats the trace with one line per row.
func (t Trace) String() string {
	var b strings.Builder
	for _, r := range t.all() {
		b.WriteString(r.String())
		b.WriteByte('\n')
	}
	return b.String()
}
