package render

import (
	"maps"
	"reflect"
	"slices"

	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/yamledit"
)

// EditedFiles holds changes of files that are not written yet, by real path.
type EditedFiles map[string]atomicfile.Replacement

func (e EditedFiles) texts() map[string][]byte {
	out := map[string][]byte{}
	for path, f := range e {
		out[path] = f.New
	}
	return out
}

// Files returns the names of the files that the patch changes.
func (p Patch) Files() []string {
	return lists.Unique(lists.Map(p.changes, func(c fileChange) string { return c.file }))
}

// A Batch combines patches of one Result. Patches change fields and not lines, so several may add
// items to one list.
type Batch struct {
	source *Result
	// byFile has the changes by the real path of their file.
	byFile map[string][]fileChange
	diffs  map[string]bool
}

// NewBatch returns an empty batch.
func (s *Result) NewBatch() *Batch {
	return &Batch{source: s, byFile: map[string][]fileChange{}, diffs: map[string]bool{}}
}

// Add adds a patch, unless it conflicts with an earlier one. A change that several patches share, as in
// the base of several overlays, is made once.
func (b *Batch) Add(p Patch) (added bool) {
	if b.diffs[p.Diff] { // the fields may differ, if one is an alias of the other
		return true
	}
	var fresh []fileChange
	for _, c := range p.changes {
		c.file = b.source.charts.repo.RealPath(c.file)
		if !c.inTemplate {
			_, _, c.Line = yamledit.DocumentBounds(b.source.editableText(c.file), c.Line)
		}
		switch earlier := b.byFile[c.file]; {
		case slices.ContainsFunc(earlier, c.equals):
		case slices.ContainsFunc(earlier, c.conflictsWith):
			return false
		default:
			fresh = append(fresh, c)
		}
	}
	for _, c := range fresh {
		b.byFile[c.file] = append(b.byFile[c.file], c)
	}
	b.diffs[p.Diff] = true
	return true
}

func (c fileChange) equals(other fileChange) bool {
	return c.Line == other.Line && c.form == other.form && reflect.DeepEqual(c.Change, other.Change)
}

// conflictsWith reports whether one of two changes of a file replaces or removes the other's field.
func (c fileChange) conflictsWith(other fileChange) bool {
	if c.Line != other.Line || c.Op == yamledit.Insert && other.Op == yamledit.Insert {
		return false
	}
	return lists.CommonPrefixLength(c.Path, other.Path) == min(len(c.Path), len(other.Path))
}

// Apply returns Options.Edited with the changes of the batch added.
func (b *Batch) Apply() (EditedFiles, error) {
	var changes []fileChange
	for _, file := range slices.Sorted(maps.Keys(b.byFile)) { // the order decides which error is returned
		changes = append(changes, b.byFile[file]...)
	}
	texts, err := b.source.changeFiles(changes)
	if err != nil {
		return nil, err
	}
	out := EditedFiles{}
	maps.Copy(out, b.source.input.Options.Edited)
	for path, text := range texts {
		f, wasEdited := out[path]
		if !wasEdited {
			f = atomicfile.Replacement{Path: path, Old: b.source.editableText(path)}
		}
		f.New = text
		out[path] = f
	}
	return out, nil
}
