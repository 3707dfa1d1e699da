package deployment

import (
	"fmt"
	"strings"
)

// IllegalWriteError reports a ReplicaSet size change that the modelled controller would not make in
// any state that it could have observed. Its message describes the latest such state.
type IllegalWriteError struct {
	Set       string
	From, To  int
	Created   bool
	View      View    // stored state just before the write
	Allowed   []Scale // writes that the model makes in that state
	Tried     int     // number of combinations of ReplicaSet history and Deployment spec tried
	Truncated bool    // older history was dropped
}

// Error returns a one-line description.
func (e *IllegalWriteError) Error() string {
	var b strings.Builder
	if e.Created {
		fmt.Fprintf(&b, "%s created with %d", e.Set, e.To)
	} else {
		fmt.Fprintf(&b, "%s %d → %d", e.Set, e.From, e.To)
	}
	fmt.Fprintf(&b, ": with %s the model allows %s", e.View, e.View.Describe(e.Allowed))
	if e.Tried > 1 {
		fmt.Fprintf(&b, ", and it is none of the writes in %d earlier states", e.Tried-1)
	}
	if e.Truncated {
		b.WriteString(" (older history was dropped)")
	}
	return b.String()
}

// String summarizes the spec and each ReplicaSet's desired and available pods.
func (v View) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d wanted", v.Spec.Replicas)
	if v.Spec.Recreate {
		b.WriteString(", Recreate")
	} else {
		fmt.Fprintf(&b, ", %d surge, %d unavailable", v.Spec.MaxSurge(), v.Spec.MaxUnavailable())
	}
	if v.Spec.Paused {
		b.WriteString(", paused")
	}
	for i, r := range v.Sets {
		if i != v.New {
			fmt.Fprintf(&b, ", old %s %d (%d available)", r.Name, r.Replicas, r.Available)
		}
	}
	if v.New != NoSet {
		r := v.Sets[v.New]
		fmt.Fprintf(&b, ", new %s %d (%d available)", r.Name, r.Replicas, r.Available)
	} else {
		fmt.Fprintf(&b, ", no %s yet", v.Spec.Template)
	}
	return b.String()
}

// Describe formats writes as "v2 → 5, v1 → 3", or returns "nothing".
func (v View) Describe(scales []Scale) string {
	var parts []string
	for _, s := range scales {
		if s.From == s.To && s.Set != NoSet {
			continue
		}
		parts = append(parts, fmt.Sprintf("%s → %d", v.name(s.Set), s.To))
	}
	if len(parts) == 0 {
		return "nothing"
	}
	return strings.Join(parts, ", ")
}

func (v View) name(set int) string {
	if set == NoSet {
		return v.Spec.Template
	}
	return v.Sets[set].Name
}

// illegal builds the error for the last event, which no reconcile explains.
func (c *Checker) illegal(from int, created bool) *IllegalWriteError {
	e := c.log[len(c.log)-1]
	err := &IllegalWriteError{Set: e.Name, From: from, To: e.Replicas, Created: created, Truncated: c.cut}
	err.Tried = (len(c.log) - min(c.low, len(c.log))) * (len(c.specs) - c.specLow)
	err.View = NewView(c.specs[len(c.specs)-1], c.now...)
	err.Allowed = Reconcile(err.View)
	return err
}
