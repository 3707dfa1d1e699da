package render

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/yamledit"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// An Edit is a wanted change to one field of a rendered object.
type Edit struct {
	Object manifest.Object
	Op     yamledit.Op
	// Field is a path such as "spec.strategy.canary.steps[2]". Its list indexes refer to the object
	// before any edit.
	Field string
	// Value is the new value, in the types of an unstructured object. EditDelete does not use it.
	Value any
	// SameAs, if set, is the field that the only scalar in Value repeats. A template writes both with one action.
	SameAs string
	// Because, if set, is the object that makes a deletion necessary. A template then leaves the field out only
	// under the condition with which it writes that object.
	Because *manifest.Object
}

// HaveEffect reports whether the later versions of the edited objects are what the edits ask for. later returns
// the zero value for an object that is gone.
func HaveEffect(edits []Edit, later func(manifest.Object) manifest.Object) bool {
	want, err := ApplyEdits(edits)
	return err == nil && !slices.ContainsFunc(edits, func(e Edit) bool {
		got, err := later(e.Object).Whole()
		return err != nil || got.Unstructured == nil || !hasEffect(e, want.Of(e.Object).Object, got.Object)
	})
}

func (e Edit) change() yamledit.Change {
	return yamledit.Change{Path: yamlpos.SplitPath(e.Field), Op: e.Op, Value: e.Value}
}

// EditedObjects maps objects to their edited versions, which may share unchanged parts with them.
type EditedObjects map[*unstructured.Unstructured]manifest.Object

// Of returns the edited version of an object, or the object itself if it is unchanged.
func (m EditedObjects) Of(o manifest.Object) manifest.Object {
	if edited, ok := m[o.Unstructured]; ok {
		o = edited
	}
	if o.Application != nil {
		if edited, ok := m[o.Application.Unstructured]; ok {
			o.Application = &edited
		}
	}
	if o.Flux != nil {
		if edited, ok := m[o.Flux.Unstructured]; ok {
			o.Flux = &edited
		}
	}
	return o
}

// ApplyEdits applies edits to their objects in memory, without regard to files.
func ApplyEdits(edits []Edit) (EditedObjects, error) {
	out := EditedObjects{}
	for _, e := range inApplyOrder(edits, Edit.change) {
		o := out.Of(e.Object)
		edited, err := e.change().ApplyToValue(o.Object)
		content, ok := edited.(map[string]any)
		if err != nil || !ok {
			return nil, fmt.Errorf("%s has no field %q to edit", o, e.Field)
		}
		o.Unstructured = &unstructured.Unstructured{Object: content}
		out[e.Object.Unstructured] = o
	}
	return out, nil
}

// inApplyOrder sorts changes from the end of a file to its start, so that none of them moves the
// lines or list indexes of those that follow.
func inApplyOrder[T any](all []T, change func(T) yamledit.Change) []T {
	out := slices.Clone(all)
	slices.Reverse(out) // items that are inserted at one index end up in the given order
	slices.SortStableFunc(out, func(x, y T) int {
		a, b := change(x), change(y)
		return cmp.Or(cmp.Compare(b.Line, a.Line), slices.CompareFunc(b.Path, a.Path, comparePathElements), cmp.Compare(a.Op, b.Op))
	})
	return out
}

func comparePathElements(a, b string) int {
	i, _ := strconv.Atoi(a) // a name counts as 0
	j, _ := strconv.Atoi(b)
	return cmp.Or(cmp.Compare(i, j), cmp.Compare(a, b))
}

// CloneObject returns a copy of an object that shares no content with it. Unlike DeepCopy, it accepts
// values of any type.
func CloneObject(o manifest.Object) manifest.Object {
	o.Unstructured = &unstructured.Unstructured{Object: cloneValue(o.Object).(map[string]any)}
	return o
}
