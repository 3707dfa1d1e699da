package xdsfleet

import (
	"cmp"
	"slices"
	"strings"
)

// resourceSet holds a proxy's resources of one type, sorted by name.
type resourceSet []resource

// apply returns the set after a response's additions and removals.
func (h resourceSet) apply(a *response) resourceSet {
	if len(a.resources) == 0 && len(a.removed) == 0 {
		return h
	}
	gone := map[string]bool{}
	for _, name := range a.removed {
		gone[name] = true
	}
	for _, r := range a.resources { // new versions replace old ones
		gone[r.name.Value()] = true
	}
	out := make(resourceSet, 0, len(h)+len(a.resources))
	for _, r := range h {
		if !gone[r.name.Value()] {
			out = append(out, r)
		}
	}
	out = append(out, a.resources...)
	slices.SortFunc(out, func(a, b resource) int { return cmp.Compare(a.name.Value(), b.name.Value()) })
	return slices.Clip(slices.CompactFunc(out, func(a, b resource) bool { return a.name == b.name }))
}

// versions returns the initial_resource_versions for a new stream.
func (h resourceSet) versions() map[string]string {
	if len(h) == 0 {
		return nil
	}
	out := make(map[string]string, len(h))
	for _, r := range h {
		out[r.name.Value()] = r.version.Value()
	}
	return out
}

// refs returns the sorted names of the xDS resources that these refer to: the endpoints of
// clusters, or the routes of listeners.
func (h resourceSet) refs() []string {
	var out []string
	for _, r := range h {
		if text := r.refs.Value(); text != "" {
			out = append(out, strings.Split(text, "\n")...)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// difference returns the elements of a that are not in b. Both must be sorted.
func difference(a, b []string) []string {
	var out []string
	for _, x := range a {
		if _, ok := slices.BinarySearch(b, x); !ok {
			out = append(out, x)
		}
	}
	return out
}
