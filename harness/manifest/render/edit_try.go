package render

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamledit"
)

// A Patch is a change of the repository's files.
type Patch struct {
	// Diff is a unified diff. Its paths are relative to Options.BaseDir or, for files outside of it, to
	// the top of their repository. It may hold values, so reports use ReportedDiff.
	Diff string
	// SharedFiles are the changed files that other releases or overlays also use.
	SharedFiles []string
	// Objects are rendered from the changed files.
	Objects EditedObjects
	changes []fileChange
	// reported and showsValue are for ReportedDiff.
	reported   string
	showsValue bool
}

// maxRendersPerPatch limits how many changes of existing lines TryEdits renders.
const maxRendersPerPatch = 12

var errNoPatch = errors.New("no change of the files gives exactly this edit")

// TryEdits finds a change of the files that has the effect of the edits. It tries the places that may
// decide each field, and renders the changed files in memory. It may be called concurrently.
func (s *Result) TryEdits(edits []Edit) (Patch, error) {
	return (&patchSearch{Result: s}).find(edits, lists.Map(edits, s.placements))
}

// TryConfinedEdits is like TryEdits, but leaves other releases and overlays as they are. It changes the release's
// values or the overlay, and gives a shared template only conditions.
func (s *Result) TryConfinedEdits(edits []Edit) (Patch, error) {
	return (&patchSearch{Result: s, isConfined: true}).find(edits, lists.Map(edits, s.confinedPlacements))
}

func (t *patchSearch) find(edits []Edit, candidates [][]placement) (Patch, error) {
	if len(edits) == 0 {
		return Patch{}, errNoPatch
	}
	if patch, err := t.editInPlace(candidates); err == nil {
		return patch, nil
	}
	added, ok := t.overlayPatch(edits)
	if !ok || t.isConfined && added.shared {
		return Patch{}, t.explainFailure(edits[0])
	}
	t.renders = 0
	patch, err := t.try([]fileChange{added}, edits)
	if err != nil && len(edits) == 1 && len(candidates[0]) > 0 { // an entry of "replicas" overrides patches
		return t.try([]fileChange{added, candidates[0][0].fileChange}, edits)
	}
	return patch, err
}

// explainFailure returns why no patch was found for an edit.
func (t *patchSearch) explainFailure(e Edit) error {
	o := e.Object
	switch kind := yamledit.ValueAt(t.editableText(o.File), o.Line, []string{"kind"}); {
	case o.ExportedFromCluster:
		return fmt.Errorf("%s was exported from a cluster; change its source", o.File)
	case isPacked(t.templateOf(o)):
		return fmt.Errorf("%s is in a packed chart, and no value sets the field", t.templateOf(o))
	case kind == "ApplicationSet" && kind != o.GetKind():
		return fmt.Errorf("the ApplicationSet at %s generates %s; change its template", o.Location(), o)
	case t.isPlain(o) && t.editErr != nil:
		return t.editErr
	}
	at := t.FieldOrigin(o, e.Field)
	return fmt.Errorf("%w; see %s:%d", errNoPatch, at.File, at.Line)
}

// RenderedWith returns the number of objects that TryEdits renders for an edit of o.
func (s *Result) RenderedWith(o manifest.Object) int {
	if s.isPlain(o) {
		return 0
	}
	return len(s.index().byUnit[o.RenderingID])
}

// patchSearch is the state of one call of TryEdits.
type patchSearch struct {
	*Result
	isConfined bool
	renders    int
	// editErr is why a file could not be changed, if that happened.
	editErr error
}

// editInPlace chooses one of the candidates of each edit. It tries the likeliest ones together, and if
// that fails, it tries each edit's candidates on their own.
func (t *patchSearch) editInPlace(candidates [][]placement) (Patch, error) {
	if slices.ContainsFunc(candidates, func(of []placement) bool { return len(of) == 0 }) {
		return Patch{}, errNoPatch
	}
	chosen := lists.Map(candidates, func(of []placement) placement { return of[0] })
	patch, err := t.tryPlacements(chosen...)
	if err == nil {
		return patch, nil
	}
	for i, of := range candidates {
		if len(candidates) == 1 {
			of = of[1:]
		}
		at := slices.IndexFunc(of, func(p placement) bool {
			patch, err = t.tryPlacements(p)
			return err == nil
		})
		if at < 0 {
			return Patch{}, errNoPatch
		}
		chosen[i] = of[at]
	}
	if len(candidates) == 1 {
		return patch, nil
	}
	return t.tryPlacements(chosen...)
}

func (t *patchSearch) tryPlacements(chosen ...placement) (Patch, error) {
	var changes []fileChange
	for _, p := range chosen {
		changes = append(changes, p.fileChange)
		for _, c := range p.also {
			if !slices.ContainsFunc(changes, c.equals) {
				changes = append(changes, c)
			}
		}
	}
	return t.try(changes, lists.Map(chosen, func(p placement) Edit { return p.effect }))
}

// try returns the patch that consists of the changes, or an error if it does not have the effects.
func (t *patchSearch) try(changes []fileChange, effects []Edit) (Patch, error) {
	files, err := t.changeFiles(changes)
	if err != nil {
		t.editErr = err
		return Patch{}, err
	}
	want, err := ApplyEdits(effects)
	t.renders++
	if err != nil || t.renders > maxRendersPerPatch {
		return Patch{}, errNoPatch
	}
	out := Patch{Objects: EditedObjects{}, changes: changes}
	for _, e := range effects {
		if _, done := out.Objects[e.Object.Unstructured]; !done {
			if err := t.readAgain(e.Object, files, out.Objects); err != nil {
				return Patch{}, err
			}
		}
		if !hasEffect(e, want.Of(e.Object).Object, out.Objects.Of(e.Object).Object) {
			return Patch{}, errNoPatch
		}
	}
	if t.isConfined && changesOtherWorkload(out, effects) || t.breaksSibling(effects[0].Object, changes, files) {
		return Patch{}, errNoPatch
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		t.addDiff(&out, name, files[name])
		if slices.ContainsFunc(changes, func(c fileChange) bool { return c.file == name && c.shared }) {
			out.SharedFiles = append(out.SharedFiles, name)
		}
	}
	return out, nil
}

// changeFiles returns the new texts of the changed files.
func (s *Result) changeFiles(changes []fileChange) (replacedFiles, error) {
	files := replacedFiles{}
	for _, c := range inApplyOrder(changes, func(c fileChange) yamledit.Change { return c.Change }) {
		text, changed := files[c.file]
		if !changed {
			text = s.editableText(c.file)
		}
		var err error
		if c.inTemplate {
			files[c.file], err = c.applyToTemplate(text)
		} else {
			files[c.file], err = yamledit.Apply(text, c.Change)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.file, err)
		}
	}
	return files, nil
}

// editableText returns the content of a file, or nil for a pipe or a file in an archive.
func (s *Result) editableText(file string) []byte {
	cached, ok := s.editable.Load(file)
	if !ok {
		text, _ := s.charts.repo.ReadFile(file, maxValuesSize)
		cached, _ = s.editable.LoadOrStore(file, text)
	}
	return cached.([]byte)
}

// diffName returns the name of a file in a diff. Git patches no symbolic links, and no paths that
// are absolute or start with "..".
func (s *Result) diffName(file string) string {
	repo := s.charts.repo
	real := repo.RealPath(file)
	if name := repo.Rel(real); filepath.IsLocal(name) {
		return name
	}
	top, _ := repo.GitRoot(real)
	return filepath.ToSlash(strings.TrimPrefix(real, top+string(filepath.Separator)))
}

// readAgain adds the versions of o and of the objects that are rendered with it, as the replaced
// files give them. It fails if one of these objects is gone.
func (s *Result) readAgain(o manifest.Object, files replacedFiles, to EditedObjects) (err error) {
	before, after := []manifest.Object{o}, []manifest.Object(nil)
	if s.isPlain(o) {
		after = s.parseAgain(o, files[o.File])
	} else if after, err = s.renderAgain(o, files); err != nil {
		return err
	} else {
		before = append(before, s.index().byUnit[o.RenderingID]...)
	}
	for _, old := range before {
		i := slices.IndexFunc(after, func(n manifest.Object) bool {
			return n.GetKind() == old.GetKind() && n.GetName() == old.GetName() &&
				(n.GetNamespace() == old.GetNamespace() || n.GetNamespace() == "" || old.GetNamespace() == "")
		})
		if i < 0 {
			return fmt.Errorf("the change removes %s", old)
		}
		if old.Object["spec"] != nil { // as for a monitor, of which a rule has read more than the metadata
			after[i], _ = after[i].Whole() // without a spec, the edit has no effect
		}
		edited := old
		edited.Unstructured, edited.DroppedByPatch = after[i].Unstructured, after[i].DroppedByPatch
		edited.SetNamespace(old.GetNamespace())
		to[old.Unstructured] = edited
	}
	return nil
}

// parseAgain returns the objects in the new text of o's document. It leaves out the other documents
// of the file, which may be thousands.
func (s *Result) parseAgain(o manifest.Object, text []byte) []manifest.Object {
	old := s.editableText(o.File)
	start, _, _ := yamledit.DocumentBounds(old, o.Line)
	if !bytes.HasPrefix(text, old[:start]) { // an earlier document changed too
		return manifest.Parse(o.File, text).Objects
	}
	from, to, _ := yamledit.DocumentBounds(text, o.Line)
	return manifest.Parse(o.File, text[from:to]).Objects
}

// hasEffect reports whether a rendered object has the desired spec, or else the desired field if the
// edit is outside of the spec. Pod annotations may differ, because they often hold checksums.
func hasEffect(e Edit, want, got map[string]any) bool {
	path := e.change().Path
	if path[0] == "spec" {
		path = path[:1]
	}
	compared := func(object map[string]any) any {
		if !strings.HasPrefix(e.Field, "spec.template.metadata") {
			trimmed, _ := yamledit.Change{Path: []string{"spec", "template", "metadata", "annotations"}, Op: yamledit.Delete}.ApplyToValue(object)
			object, _ = trimmed.(map[string]any)
		}
		value, _ := tree.At(object, path)
		return value
	}
	return matches(compared(want), compared(got))
}

// matches reports whether a rendered value is the desired one. Unlike equal, it tells a number from
// its text, and accepts a missing list in place of an empty one.
func matches(want, got any) bool {
	switch want := want.(type) {
	case map[string]any:
		got, ok := got.(map[string]any)
		for name := range got {
			if _, wanted := want[name]; !wanted {
				return false
			}
		}
		for name, below := range want {
			ok = ok && matches(below, got[name])
		}
		return ok
	case []any:
		items, ok := got.([]any)
		return (ok || got == nil) && slices.EqualFunc(want, items, matches)
	case string:
		return got == want
	}
	_, isText := got.(string)
	return !isText && equal(want, got)
}
