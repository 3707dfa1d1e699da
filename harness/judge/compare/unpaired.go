package compare

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/recording"
)

// nearestDifferences lists the parameters in which c differs from the most similar entry of others,
// such as "replicas (3 here, 5 in B)". It returns nil if others has no runs of the same scenario.
func nearestDifferences(c cellRuns, side string, others []cellRuns) []string {
	var least []string
	for _, other := range others {
		if other.name.Scenario != c.name.Scenario {
			continue
		}
		if differ := differing(c.name, other.name, side); least == nil || len(differ) < len(least) {
			least = differ
		}
	}
	return least
}

// maxValueBytes limits the combined length of two printed values. For longer ones, such as whole
// manifests, only the parameter name is printed.
const maxValueBytes = 160

func differing(own, other CellID, side string) []string {
	a, b := members(own), members(other)
	names := maps.Clone(a)
	maps.Copy(names, b)
	var out []string
	for _, name := range slices.Sorted(maps.Keys(names)) {
		switch {
		case a[name] == b[name]:
		case len(a[name])+len(b[name]) > maxValueBytes:
			out = append(out, name)
		default:
			out = append(out, fmt.Sprintf("%s (%s here, %s in %s)", name, cmp.Or(a[name], "unset"), cmp.Or(b[name], "unset"), side))
		}
	}
	return out
}

// members returns the cell's parameters and provider as JSON text, by name.
func members(n CellID) map[string]string {
	raw := map[string]json.RawMessage{}
	_ = json.Unmarshal(recording.ParamsWithoutNotes(n.Params), &raw) // an old recording may have none
	out := map[string]string{"provider": n.Provider}
	for name, value := range raw {
		out[name] = strings.Trim(string(value), `"`)
	}
	return out
}
