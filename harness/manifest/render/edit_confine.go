package render

import (
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamledit"
)

// This file writes edits so that they affect only one release or overlay.

// ManifestOf returns a key that is equal for the objects that are rendered from one manifest, or from one
// document of a template.
func (s *Result) ManifestOf(o manifest.Object) string {
	if ref, isRelease := s.origins[o.Unstructured]; isRelease {
		return fmt.Sprint(s.templateOf(o), "#", ref.item)
	}
	return o.Location()
}

// templateOf returns the file of the template that writes an object, or "".
func (s *Result) templateOf(o manifest.Object) string {
	if ref, isRelease := s.origins[o.Unstructured]; isRelease {
		return ref.source(ref.chart.chart, ref.template).name
	}
	return ""
}

// AlsoMakes reports whether a patch that makes one edit in a shared file is likely to make another one too.
func (p Patch) AlsoMakes(made, other Edit) bool {
	followsValues := slices.ContainsFunc(p.changes, func(c fileChange) bool { return c.form.leaf != "" })
	return made.Op == other.Op && made.Field == other.Field &&
		(followsValues && made.SameAs == other.SameAs || reflect.DeepEqual(made.Value, other.Value))
}

// confinedPlacements returns the placements of an edit that leave other releases and overlays as they are.
func (s *Result) confinedPlacements(e Edit) (out []placement) {
	for _, p := range s.placements(e) {
		if s.isConfined(e.Object, p.fileChange) {
			out = append(out, p)
		} else if ref, isRelease := s.origins[e.Object.Unstructured]; isRelease {
			t := s.trace(ref, e.Object.Object)
			t.once.Do(t.begin)
			if moved, ok := t.moveToValues(p); ok && s.isConfined(e.Object, moved.fileChange) {
				out = append(out, moved)
			}
		}
	}
	return out
}

// isConfined reports whether a change can affect only the release or overlay of o. The checked paths may not
// show all users of a file, so a base and the files of a chart always count as shared.
func (s *Result) isConfined(o manifest.Object, c fileChange) bool {
	if c.inTemplate {
		return c.form.unless != ""
	}
	switch u := s.units[o.RenderingID].(type) {
	case *overlay:
		return !c.shared && strings.HasPrefix("./"+c.file, strings.TrimSuffix("./"+path.Dir(u.root.file), "/.")+"/")
	case *rendering:
		return !c.shared && !s.charts.isChartDefaults(c.file)
	}
	return true
}

func (c *chartCache) isChartDefaults(file string) bool {
	return path.Base(file) == valuesFile && c.isChart(path.Dir(file))
}

// moveToValues turns a change of a shared file into a value of the release. If the change adds a field to a
// template, the template gets a block that writes the field from a new value.
func (t *trace) moveToValues(p placement) (placement, bool) {
	seen := cloneValue(t.seen)
	if p.inTemplate {
		want := p.effect.change()
		depth := tree.ExistingDepth(t.object, want.Path)
		if p.Op != yamledit.Set || depth == len(want.Path) {
			return p, false
		}
		at := slices.Concat(t.subchartPath, want.Path[depth:depth+1])
		_, isTaken := tree.At(seen, at)
		block := p.fileChange
		block.Path, block.Value = p.Path[:len(p.Path)-len(want.Path)+depth+1], true
		block.form, block.shared = templateForm{valueName: want.Path[depth]}, false
		value := t.newValue(slices.Concat(at, want.Path[depth+1:]), want.Value)
		return placement{fileChange: value, effect: p.effect, also: []fileChange{block}}, !isTaken
	}
	change := p.Change
	if _, exists := tree.At(seen, change.Path[:1]); !exists { // the file holds the defaults of a subchart
		change.Path = slices.Concat(t.subchartPath, change.Path)
	}
	at := change.Path
	for depth := len(at); depth > 0; depth-- { // Helm replaces a list as a whole
		if endsWithIndex(change.Path[:depth]) {
			at = change.Path[:depth-1]
		}
	}
	edited, err := change.ApplyToValue(seen)
	value, _ := tree.At(edited, at) // null removes a value
	return placement{fileChange: t.newValue(at, value), effect: p.effect}, err == nil && len(at) > 0
}

// changesOtherWorkload reports whether a patch changes a workload that is rendered with the edited objects.
func changesOtherWorkload(p Patch, edits []Edit) bool {
	for was, now := range p.Objects {
		isEdited := slices.ContainsFunc(edits, func(e Edit) bool {
			return e.Object.Unstructured == was || !isWorkloadKind(e.Object) // a checksum may follow another kind
		})
		if isWorkloadKind(now) && !isEdited && !reflect.DeepEqual(was.Object["spec"], now.Object["spec"]) {
			return true
		}
	}
	return false
}
