package catalogue

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// rowResults holds a row's results in version order.
type rowResults []cellResult

// ids returns first, followed by the IDs of all other claims and guards.
func (l rowResults) ids(first []string) []string {
	return lists.Unique(slices.Concat(first, slices.Concat(lists.Map(l, cellResult.ids)...)))
}

// partition returns a key that describes which versions have the same prediction for id. For each
// version it lists the index of the first version with an equal prediction.
func (l rowResults) partition(id string) string {
	var out strings.Builder
	for _, s := range l {
		text := s.predicted(id)
		fmt.Fprint(&out, slices.IndexFunc(l, func(other cellResult) bool { return other.predicted(id) == text }), " ")
	}
	return out.String()
}

// trivialPartition returns the partition in which all versions agree.
func (l rowResults) trivialPartition() string { return strings.Repeat("0 ", len(l)) }

// distinguishingIDs returns a small set of claim and guard IDs that is enough to show every
// difference between the versions in a table row. It prefers IDs that every version has. For an ID
// that only some versions have, it adds the equivalent IDs of the others.
func (l rowResults) distinguishingIDs(keyClaims []string) []string {
	all := l.ids(keyClaims)
	made := func(id string) bool {
		return !slices.ContainsFunc(l, func(s cellResult) bool { return s.predicted(id) == "" })
	}
	var out []string
	known := map[string]bool{l.trivialPartition(): true}
	classes := make([]string, len(l))
	for _, everywhere := range []bool{true, false} {
		for _, id := range all {
			kind := l.partition(id)
			if made(id) != everywhere {
				continue
			}
			if refined := refine(classes, kind); count(refined) > count(classes) {
				classes = refined
				known[kind] = true
				out = append(out, id)
			} else if !everywhere && kind != l.trivialPartition() && known[kind] && l.fills(out, id, kind) {
				out = append(out, id)
			}
		}
	}
	return out
}

// fills reports whether showing id adds information: it has a prediction for a version for which
// the chosen IDs with the same partition key have none.
func (l rowResults) fills(chosen []string, id, kind string) bool {
	for _, s := range l {
		has := slices.ContainsFunc(chosen, func(c string) bool { return l.partition(c) == kind && s.predicted(c) != "" })
		if !has && s.predicted(id) != "" {
			return true
		}
	}
	return false
}

// refine splits groups of equivalent versions further. classes holds each version's group, and kind
// is a key from partition.
func refine(classes []string, kind string) []string {
	out := make([]string, len(classes))
	for i, k := range strings.Fields(kind) {
		out[i] = classes[i] + k + " "
	}
	return out
}

func count(classes []string) int { return len(slices.Compact(slices.Sorted(slices.Values(classes)))) }
