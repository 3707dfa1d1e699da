package deployment

import (
	"cmp"
	"fmt"
	"strings"
)

// IllegalWriteError reports a ReplicaSet size change that the modelled controller would not make in
// any state that it could have observed. Its message describes the latest such state.
type IllegalWriteError struct {
	ReplicaSetName           string
	FromReplicas, ToReplicas int
	Created                  bool
	ViewBeforeWrite          View         // stored state just before the write
	AllowedWrites            []ScaleWrite // writes that the model makes in that state
	ViewsTried               int          // number of combinations of ReplicaSet history and Deployment spec tried
	HistoryTruncated         bool         // older history was dropped
}

// Error returns a one-line description.
func (e *IllegalWriteError) Error() string {
	var b strings.Builder
	if e.Created {
		fmt.Fprintf(&b, "%s created with %d", e.ReplicaSetName, e.ToReplicas)
	} else {
		fmt.Fprintf(&b, "%s %d → %d", e.ReplicaSetName, e.FromReplicas, e.ToReplicas)
	}
	fmt.Fprintf(&b, ": with %s the model allows %s", e.ViewBeforeWrite, e.ViewBeforeWrite.DescribeWrites(e.AllowedWrites))
	if e.ViewsTried > 1 {
		fmt.Fprintf(&b, "; none of %d earlier states allows this change either", e.ViewsTried-1)
	}
	if e.HistoryTruncated {
		b.WriteString(" (older history was dropped)")
	}
	return b.String()
}

// String summarizes the spec and each ReplicaSet's desired and available pods.
func (v View) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d desired", v.Spec.Replicas)
	if v.Spec.UsesRecreateStrategy {
		b.WriteString(", Recreate")
	} else {
		fmt.Fprintf(&b, ", %d surge, %d unavailable", v.Spec.MaxSurge(), v.Spec.MaxUnavailable())
	}
	if v.Spec.Paused {
		b.WriteString(", paused")
	}
	for i, r := range v.ReplicaSets {
		if i != v.NewReplicaSetIndex {
			fmt.Fprintf(&b, ", old %s %d (%d available)", r.Name, r.Replicas, r.Available)
		}
	}
	if v.NewReplicaSetIndex != NoReplicaSetIndex {
		r := v.ReplicaSets[v.NewReplicaSetIndex]
		fmt.Fprintf(&b, ", new %s %d (%d available)", r.Name, r.Replicas, r.Available)
	} else {
		fmt.Fprintf(&b, ", no %s yet", v.Spec.TemplateVersion)
	}
	return b.String()
}

// DescribeWrites formats writes as "v2 → 5, v1 → 3", or returns "nothing".
func (v View) DescribeWrites(scales []ScaleWrite) string {
	var parts []string
	for _, s := range scales {
		if s.FromReplicas == s.ToReplicas && s.ReplicaSetIndex != NoReplicaSetIndex {
			continue
		}
		parts = append(parts, fmt.Sprintf("%s → %d", v.name(s.ReplicaSetIndex), s.ToReplicas))
	}
	return cmp.Or(strings.Join(parts, ", "), "nothing")
}

func (v View) name(set int) string {
	if set == NoReplicaSetIndex {
		return v.Spec.TemplateVersion
	}
	return v.ReplicaSets[set].Name
}

// illegal builds the error for a ReplicaSet size change that no reconcile of the model would write.
func (c *Checker) illegal(from int, created bool) *IllegalWriteError {
	e := c.log[len(c.log)-1]
	err := &IllegalWriteError{ReplicaSetName: e.Name, FromReplicas: from, ToReplicas: e.Replicas, Created: created, HistoryTruncated: c.cut}
	err.ViewsTried = (len(c.log) - min(c.low, len(c.log))) * (len(c.specs) - c.specLow)
	err.ViewBeforeWrite = NewView(c.specs[len(c.specs)-1], c.now...)
	err.AllowedWrites = Reconcile(err.ViewBeforeWrite)
	return err
}
