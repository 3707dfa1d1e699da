package render

import (
	"bytes"
	"math"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamledit"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// templateChanges returns the changes that follow from the Helm template that writes the edited field:
// new values that the template refers to, and then a change of the template itself.
func (s *Result) templateChanges(e Edit) []fileChange {
	ref, rendered := s.origins[e.Object.Unstructured]
	if !rendered {
		return nil
	}
	t, want := s.trace(ref, e.Object.Object), e.change()
	t.once.Do(t.begin)
	if e.Op == yamledit.Set && isPacked(t.originOf(want.Path).File) { // only a value of the release can override it
		if from, depth := t.findCopySource(want.Path[:tree.ExistingDepth(t.object, want.Path)]); from != nil {
			return []fileChange{t.newValue(slices.Concat(from, want.Path[depth:]), e.Value)}
		}
	}
	block := want.Path
	if endsWithIndex(block) { // an item is added or removed in its list
		block = block[:len(block)-1]
	}
	at := t.lines.of(block)
	template, written := s.editableText(at.File), yamlpos.SplitPath(at.Field)
	if len(written) == 0 {
		return nil
	}
	var out []fileChange
	if e.Op == yamledit.Set {
		// A value may hold the field, or one of its missing parents.
		line := at.Line
		for depth := len(want.Path); depth >= min(len(want.Path), len(written)+1); depth-- {
			for _, path := range referredValues(template, line, want.Path[depth-1]) {
				out = append(out, t.newValue(slices.Concat(t.subchartPath, path, want.Path[depth:]), e.Value))
			}
			line = 0
		}
	}
	for _, f := range yamledit.FieldsAt(maskTemplate(template, at.Line), at.Line) {
		if commonSuffixLength(f.Path, written) > 0 || endsWithIndex(written) && endsWithIndex(f.Path) {
			want.Line, want.Path = at.Line, slices.Concat(f.Path, want.Path[len(written):])
			literal := fileChange{Change: want, file: at.File, inTemplate: true, shared: at.SharedByReleases}
			if form := t.formOf(e); form != (templateForm{}) {
				computed := literal
				computed.form, computed.shared = form, literal.shared && form.unless == ""
				out = append(out, computed)
			}
			return append(out, literal)
		}
	}
	return out
}

var (
	// computedScalar captures the value of a field that actions write.
	computedScalar = regexp.MustCompile(`^[\s-]*\w+: +(\{\{.*\}\})\s*$`)
	// firstCondition captures the condition of a template that starts with one.
	firstCondition = regexp.MustCompile(`^(?:\s|#.*|---)*\{\{-?\s*if\s+(.*?)\s*-?\}\}`)
)

// formOf returns the actions with which a template keeps an edit right for other values.
func (t *trace) formOf(e Edit) (form templateForm) {
	if at := t.lines.of(yamlpos.SplitPath(e.SameAs)); e.SameAs != "" && at.Field == e.SameAs {
		lines := bytes.Split(t.result.editableText(at.File), []byte("\n"))
		if m := computedScalar.FindSubmatch(lines[min(at.Line, len(lines))-1]); m != nil {
			form.leaf = string(m[1])
		}
	}
	if e.Because != nil && e.Because.RenderingID == e.Object.RenderingID {
		if m := firstCondition.FindSubmatch(t.result.editableText(t.result.templateOf(*e.Because))); m != nil {
			form.unless = string(m[1])
		}
	}
	if strings.Contains(form.unless, " ") {
		form.unless = "(" + form.unless + ")"
	}
	return form
}

// referredValues returns up to two Helm values that a template uses on a line or that are named like a
// field. Tracing does not find a value that no file sets.
func referredValues(template []byte, line int, field string) [][]string {
	var found []string
	for i, text := range bytes.Split(template, []byte("\n")) {
		for _, m := range valueReference.FindAllSubmatch(text, -1) {
			if i+1 == line || bytes.HasSuffix(m[0], []byte("."+field)) {
				found = append(found, strings.ReplaceAll(string(m[1]), ")", ""))
			}
		}
	}
	found = lists.Unique(found)
	return lists.Map(found[:min(2, len(found))], yamlpos.SplitPath)
}

// newValue returns the change that sets a Helm value in lastValuesFile.
func (r *rendering) newValue(path []string, value any) fileChange {
	to := r.lastValuesFile()
	return fileChange{file: to.name, shared: to.readers > 1, Change: yamledit.Change{Line: math.MaxInt, Path: path, Value: value}}
}

// lastValuesFile returns the release's values file with the highest precedence, or else the chart's own.
func (r *rendering) lastValuesFile() *file {
	for _, v := range slices.Backward(r.values) {
		if v.isWholeFile {
			return v.from
		}
	}
	if f := rawFile(r.chart.chart, valuesFile); f != nil {
		return r.charts.files[f]
	}
	return &file{}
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
		number++
		if number == line {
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
