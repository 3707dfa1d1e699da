package render

import (
	"slices"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamledit"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// placement is one guess at how to write an edit into a file. Rendering shows whether it is right.
type placement struct {
	fileChange
	// effect is the edit, or an equivalent one.
	effect Edit
	// also lists further changes that the first one needs.
	also []fileChange
}

// fileChange is a change of one field in a file.
type fileChange struct {
	yamledit.Change
	file string
	// inTemplate is set for a Helm template. The path then starts at the block on the change's line.
	inTemplate bool
	form       templateForm
	shared     bool
}

// placements returns the ways to write an edit, least invasive first: the line that decides the
// field, then the template that writes it.
func (s *Result) placements(e Edit) []placement {
	if e.Object.ExportedFromCluster || len(e.change().Path) == 0 {
		return nil
	}
	var out []placement
	add := func(effect Edit, changes []fileChange) {
		for _, c := range changes {
			out = append(out, placement{fileChange: c, effect: effect})
		}
	}
	at := s.FieldOrigin(e.Object, e.Field)
	add(e, s.changesAt(at, e))
	if s.isPlain(e.Object) {
		return out
	}
	if e.Op == yamledit.Delete && !endsWithIndex(e.change().Path) {
		// Deleting a line may bring back a default. False turns a switch off instead, and null removes
		// a Helm value or a field that a patch merges.
		off := Edit{Object: e.Object, Field: e.Field, Value: false}
		null := Edit{Object: e.Object, Field: e.Field}
		if now, _ := tree.At(e.Object.Object, e.change().Path); now == true {
			add(off, first(s.changesAt(at, off)))
		}
		add(e, first(s.changesAt(at, null)))
	}
	add(e, s.templateChanges(e))
	return out
}

func first(changes []fileChange) []fileChange { return changes[:min(1, len(changes))] }

// isPlain reports whether an object is deployed as it is written in its file.
func (s *Result) isPlain(o manifest.Object) bool {
	return o.IsPlainManifest || s.units[o.RenderingID] == nil
}

// changesAt returns the changes of a YAML file that may have the effect of an edit, likeliest first.
// It aligns each field on the origin's line with the edited field or one of its ancestors.
func (s *Result) changesAt(at Origin, e Edit) []fileChange {
	content, want := s.editableText(at.File), e.change()
	_, _, want.Line = yamledit.DocumentBounds(content, at.Line)
	// The kinds of evidence that a field of the file corresponds to a field of the object.
	const isOrigin, sameValue, sameName, decides = 0, 1, 2, 3
	var ranked [decides + 1][]fileChange
	add := func(rank int, value any, path ...[]string) {
		c := fileChange{Change: want, file: at.File, shared: at.SharedByReleases}
		c.Path, c.Value = slices.Concat(path...), value
		ranked[rank] = append(ranked[rank], c)
	}
	originPath := yamlpos.SplitPath(at.Field)
	for _, f := range yamledit.FieldsAt(content, at.Line) {
		switch item, name, ok := valueHolder(f); {
		case !ok:
		case e.Op == yamledit.Delete && name != want.Path[len(want.Path)-1]:
			add(sameValue, nil, item)
			if tree.LeafCount(f.Value) == 1 {
				continue // the item is not valid without its value
			}
		case e.Op == yamledit.Delete:
		case slices.Contains(item, "parameters"): // Argo CD accepts only text
			add(isOrigin, scalarText(e.Value), item, []string{name})
		default:
			add(sameValue, e.Value, item, []string{name})
		}
		onPath := len(originPath) > 0 && commonSuffixLength(f.Path, originPath) == len(originPath)
		for depth := len(want.Path); depth > 0; depth-- {
			value, exists := tree.At(e.Object.Object, want.Path[:depth])
			named, same := f.Path[len(f.Path)-1] == want.Path[depth-1], exists && equal(value, f.Value)
			switch {
			case onPath && (same || named):
				add(isOrigin, e.Value, f.Path, want.Path[depth:])
			case same:
				add(sameValue, e.Value, f.Path, want.Path[depth:])
			case named && !endsWithIndex(f.Path):
				add(sameName, e.Value, f.Path, want.Path[depth:])
			}
		}
		if onPath {
			add(decides, e.Value, f.Path)
		}
	}
	var out []fileChange
	for _, c := range slices.Concat(ranked[:]...) {
		if !slices.ContainsFunc(out, func(other fileChange) bool { return slices.Equal(c.Path, other.Path) }) {
			out = append(out, c)
		}
	}
	return out
}

// valueHolder recognizes a list item that names a field and holds its value: a Helm parameter of an
// Application, an operation of a JSON patch, or an entry of Kustomize's replicas. It returns the
// item's path and the name of the field with the value.
func valueHolder(f yamledit.Field) (item []string, name string, ok bool) {
	fields, _ := f.Value.(map[string]any)
	for _, name := range []string{"value", "count"} {
		if _, has := fields[name]; has && endsWithIndex(f.Path) {
			return f.Path, name, true
		}
		if last := len(f.Path) - 1; f.Path[last] == name && endsWithIndex(f.Path[:last]) {
			return f.Path[:last], name, true
		}
	}
	return nil, "", false
}
