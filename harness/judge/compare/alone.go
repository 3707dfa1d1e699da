package compare

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// unlike says in what a cell differs from the one of the other side that is most like it:
// "replicas 3, and 5 in B". Nothing where that has no cell of the scenario.
func unlike(c cells, side string, others []cells) []string {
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

// mostShown bytes of two values are told. Of longer ones, such as a whole manifest, the name is.
const mostShown = 160

func differing(own, other Name, side string) []string {
	a, b := members(own), members(other)
	names := maps.Clone(a)
	maps.Copy(names, b)
	var out []string
	for _, name := range slices.Sorted(maps.Keys(names)) {
		switch {
		case a[name] == b[name]:
		case len(a[name])+len(b[name]) > mostShown:
			out = append(out, name)
		default:
			out = append(out, fmt.Sprintf("%s %s, and %s in %s", name, orUnset(a[name]), orUnset(b[name]), side))
		}
	}
	return out
}

// members are the parameters and the provider, each as it is written in JSON.
func members(n Name) map[string]string {
	raw := map[string]json.RawMessage{}
	_ = json.Unmarshal(n.Params, &raw) // an old recording may have none
	out := map[string]string{"provider": n.Provider}
	for name, value := range raw {
		out[name] = strings.Trim(string(value), `"`)
	}
	return out
}

func orUnset(value string) string {
	if value == "" {
		return "unset"
	}
	return value
}
