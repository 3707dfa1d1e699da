package render

import (
	"bytes"
	"regexp"
	"slices"

	"reckon.dev/reckon/harness/util/yamledit"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// templateChange returns the change of the Helm template that writes the edited field.
func (s *Result) templateChange(e Edit) (fileChange, bool) {
	ref, rendered := s.origins[e.Object.Unstructured]
	if !rendered {
		return fileChange{}, false
	}
	t, want := s.trace(ref, e.Object.Object), e.change()
	t.once.Do(t.begin)
	block := want.Path
	if endsWithIndex(block) { // an item is added or removed in its list
		block = block[:len(block)-1]
	}
	at := t.lines.of(block)
	written := yamlpos.SplitPath(at.Field)
	if len(written) == 0 {
		return fileChange{}, false
	}
	for _, f := range yamledit.FieldsAt(maskTemplate(s.editableText(at.File), at.Line), at.Line) {
		if commonSuffixLength(f.Path, written) > 0 || endsWithIndex(written) && endsWithIndex(f.Path) {
			want.Line, want.Path = at.Line, slices.Concat(f.Path, want.Path[len(written):])
			return fileChange{Change: want, file: at.File, inTemplate: true, shared: at.SharedByReleases}, true
		}
	}
	return fileChange{}, false
}

// action matches an action of a Go template.
var action = regexp.MustCompile(`(?s)\{\{.*?\}\}`)

// maskTemplate returns a text of the same length that parses as YAML and has only the block that
// starts on a line. Actions that write lines become comments, and other actions become words.
func maskTemplate(template []byte, line int) []byte {
	out := bytes.Clone(template)
	for _, at := range action.FindAllIndex(out, -1) {
		found, before := out[at[0]:at[1]], out[bytes.LastIndexByte(out[:at[0]], '\n')+1:at[0]]
		if len(bytes.TrimSpace(before)) == 0 || bytes.Contains(found, []byte("nindent")) {
			overwrite(found, ' ')
			found[0] = '#'
		} else {
			overwrite(found, 'x')
		}
	}
	number, indent, inside, isItem := 0, 0, false, false
	for text := range bytes.Lines(out) {
		content := bytes.TrimSpace(text)
		depth, hasDash := len(text)-len(bytes.TrimLeft(text, " ")), bytes.HasPrefix(content, []byte("- "))
		if number++; number == line {
			indent, inside, isItem = depth, true, hasDash
		} else if len(content) > 0 && content[0] != '#' {
			inside = inside && (depth > indent || depth == indent && hasDash && !isItem)
		}
		if !inside {
			overwrite(text, ' ')
		}
	}
	return out
}

// overwrite fills a text with a character, and keeps its line breaks.
func overwrite(text []byte, with byte) {
	for i, c := range text {
		if c != '\n' && c != '\r' {
			text[i] = with
		}
	}
}
