package series

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// InjectedFault is the history of one fault that the script injected.
type InjectedFault struct {
	Name  string
	Begin time.Duration
	// End is 0 if the fault lasted until the end of the recording.
	End time.Duration
	// Effects holds the evidence that the fault acted, as texts.
	Effects []Point
	// Outages lists the nodes that the fault switched off.
	Outages []NodeOutage
	id      int
}

// NodeOutage is a period in which a node was switched off.
type NodeOutage struct {
	Node  string
	Begin time.Duration
	// End is 0 if the node stayed off until the end of the recording.
	End time.Duration
}

// Contains reports whether the node was off at a time.
func (o NodeOutage) Contains(at time.Duration) bool {
	return o.Begin <= at && (o.End == 0 || at < o.End)
}

// NodeOutages returns the outages of all faults.
func (s *Set) NodeOutages() (out []NodeOutage) {
	for _, f := range s.InjectedFaults {
		out = append(out, f.Outages...)
	}
	return out
}

// storedNodeLossEffect is the only trace of a lost node in recordings without recording.InjectionNodeOff.
const storedNodeLossEffect = "node %s is unreachable,"

// addStoredOutage adds the outage that an effect implies, unless it was recorded.
func (f *InjectedFault) addStoredOutage(effect string) {
	var node string
	_, err := fmt.Sscanf(effect, storedNodeLossEffect, &node)
	if err == nil && !slices.ContainsFunc(f.Outages, func(o NodeOutage) bool { return o.Node == node }) {
		f.Outages = append(f.Outages, NodeOutage{Node: node, Begin: f.Begin})
	}
}

// endOutages ends the outage of a node, or of all nodes if node is "".
func (f *InjectedFault) endOutages(node string, at time.Duration) {
	for i, o := range f.Outages {
		if o.End == 0 && (node == "" || node == o.Node) {
			f.Outages[i].End = at
		}
	}
}

// ControllerWrite is a write of the controller, with the time of its response.
type ControllerWrite struct {
	At time.Duration
	recording.ControllerWrite
}

func (b *builder) injection(t time.Duration, in *recording.Injection) {
	if in.Event == recording.InjectionArmed {
		b.set.InjectedFaults = append(b.set.InjectedFaults, InjectedFault{Name: in.Text, Begin: t, id: in.ID})
		return
	}
	for i := range b.set.InjectedFaults {
		switch f := &b.set.InjectedFaults[i]; {
		case f.id != in.ID:
		case in.Event == recording.InjectionEffect:
			f.Effects = append(f.Effects, Point{Time: t, Value: Text(in.Text)})
			f.addStoredOutage(in.Text)
		case in.Event == recording.InjectionNodeOff:
			f.Outages = append(f.Outages, NodeOutage{Node: in.Node, Begin: t})
		case in.Event == recording.InjectionNodeOn:
			f.endOutages(in.Node, t)
		case in.Event == recording.InjectionEnded:
			f.End = t
			f.endOutages("", t)
		}
	}
}
