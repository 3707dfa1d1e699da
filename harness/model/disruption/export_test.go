package disruption

import (
	"maps"
	"slices"
)

// AllRules lists the rules.
func AllRules() []Rule { return slices.Sorted(maps.Keys(ruleSources)) }

// DisruptionsAllowedSequence returns the PDB's disruptionsAllowed at the start and after each eviction.
func (t Trace) DisruptionsAllowedSequence() []int {
	out := []int{t.InitialStatus.DisruptionsAllowed}
	for _, r := range t.Rows {
		out = append(out, r.Status.DisruptionsAllowed)
	}
	return out
}
