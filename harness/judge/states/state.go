// Package states turns a recording into the state of its objects after each move, and compares the
// states of runs. It compares every field that ignored.go does not list. It does no I/O.
package states

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Fields holds the values of one object by path, such as "status.conditions[Available].status". A
// field that is null or empty is left out.
type Fields map[string]string

// A State holds the fields of a run's objects. Its keys do not depend on the run: "ReplicaSet v2".
type State map[string]Fields

// Values that stand for a missing field, and for the existence of an object.
const (
	Unset   = "unset"
	Present = "present"
	Absent  = "absent"
)

// FieldCount holds the number of objects that share a name.
const FieldCount = "count"

// A Change is a field that has different values in two states.
type Change struct {
	Object string `json:"object"`
	// Field is empty if the object exists in only one state. The values are then Present and Absent.
	Field string `json:"field,omitempty"`
	Old   string `json:"old"`
	New   string `json:"new"`
}

// Kind returns the kind of the object, or the name of a pseudo-object such as ControllerObject.
func (c Change) Kind() string {
	if c.Object == RequestsObject || c.Object == EndpointObject {
		return c.Object
	}
	kind, _, _ := strings.Cut(c.Object, " ")
	return kind
}

// IsWording reports whether only the text of a message differs.
func (c Change) IsWording() bool {
	return strings.HasSuffix(c.Field, ".message") && c.Old != Unset && c.New != Unset
}

func (c Change) hasUnknownVersion() bool { return c.Old == unknownVersion || c.New == unknownVersion }

// ChangesFrom returns the fields in which s differs from old, sorted by object and field.
func (s State) ChangesFrom(old State) (out []Change) {
	for _, name := range KeysOf(s, old) {
		before, after := old[name], s[name]
		switch {
		case after == nil:
			out = append(out, Change{Object: name, Old: Present, New: Absent})
		case before == nil:
			out = append(out, Change{Object: name, Old: Absent, New: Present})
		case !maps.Equal(before, after):
			for _, field := range KeysOf(before, after) {
				if before[field] != after[field] {
					out = append(out, Change{name, field, cmp.Or(before[field], Unset), cmp.Or(after[field], Unset)})
				}
			}
		}
	}
	return out
}

// valueOf returns the value of the field that c names, or Absent if its object is missing.
func (s State) valueOf(c Change) string {
	switch fields := s[c.Object]; {
	case fields == nil:
		return Absent
	case c.Field != "":
		return cmp.Or(fields[c.Field], Unset)
	}
	return Present
}

// mergeGroup returns the fields of objects that share a name, such as the pods of a ReplicaSet. It
// counts them, and where they differ also by value: "False, 2 x True".
func mergeGroup(group []Fields) Fields {
	out := Fields{FieldCount: strconv.Itoa(len(group))}
	for _, field := range KeysOf(group...) {
		counts := map[string]int{}
		for _, f := range group {
			counts[cmp.Or(f[field], Unset)]++
		}
		var values []string
		for _, value := range KeysOf(counts) {
			if n := counts[value]; n > 1 && n < len(group) {
				value = fmt.Sprintf("%d x %s", n, value)
			}
			values = append(values, value)
		}
		out[field] = strings.Join(values, ", ")
	}
	return out
}

// KeysOf returns the sorted keys that occur in any of the maps.
func KeysOf[M ~map[string]V, V any](all ...M) (out []string) {
	for _, m := range all {
		out = slices.AppendSeq(out, maps.Keys(m))
	}
	slices.Sort(out)
	return slices.Compact(out)
}
