package render

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// trace finds the Helm values and template lines that determine the fields of one rendered object.
// Templates are programs, so it experiments: a value determines a field if rendering with a changed
// value changes the field.
type trace struct {
	objectRef
	object map[string]any
	result *Result

	once     sync.Once
	prepared *chart.Chart
	seen     common.Values // the values that templates see
	lines    lineMap
	// subchartPath is the values path of the subchart that contains the template.
	subchartPath []string
}

func (t *trace) begin() {
	whole, seen, err := t.prepare()
	if err != nil {
		return // cannot happen: the release has been rendered
	}
	t.seen = seen
	above, _, _ := strings.Cut(t.template, "/templates/")
	t.subchartPath = strings.Split(above, "/charts/")[1:]
	var ok bool
	for _, t.prepared = range []*chart.Chart{onlyTemplate(whole, t.template), whole} {
		if t.lines, ok = t.mapLines(t.prepared); ok {
			return
		}
	}
}

// originOf returns the line in a values file or template that determines the field at the path
// want.
func (t *trace) originOf(want []string) Origin {
	t.once.Do(t.begin)
	there := tree.ExistingDepth(t.object, want)
	if from, depth := t.findCopySource(want[:there]); from != nil {
		found, _ := t.lastWriter(slices.Concat(from, want[depth:]), len(from))
		return found
	}
	if inputs := t.findInputs(want); inputs != nil {
		if found, _ := t.lastWriter(inputs, len(inputs)); found.File != "" {
			return found
		}
	}
	return t.lines.of(want[:there])
}

// findCopySource returns the path of the Helm value that a field, or one of its ancestors, is
// copied from, and the depth of that ancestor. It tries maps and lists before scalars, because many
// values equal 2 but few equal a whole list.
func (t *trace) findCopySource(want []string) ([]string, int) {
	for depth := len(want); depth > 0; depth-- {
		if v, _ := tree.At(t.object, want[:depth]); tree.LeafCount(v) > 1 {
			if from := t.findEqualValue(want[:depth], v); from != nil {
				return from, depth
			}
		}
	}
	if v, _ := tree.At(t.object, want); len(want) > 0 && tree.LeafCount(v) <= 1 {
		return t.findEqualValue(want, v), len(want)
	}
	return nil, 0
}

// findEqualValue returns the path of a Helm value that equals v and whose change alters the field
// at want, or nil.
func (t *trace) findEqualValue(want []string, v any) []string {
	var same [][]string
	t.eachValue(func(path []string, value any) {
		if equal(v, value) {
			same = append(same, path)
		}
	})
	slices.SortStableFunc(same, func(a, b []string) int { return commonSuffixLength(b, want) - commonSuffixLength(a, want) })
	search := t.newInputSearch(want)
	likeliest := min(1, len(same))
	if path := search.first(same[:likeliest]); path != nil {
		return path
	}
	return search.first(same[likeliest:])
}

// findInputs finds the values that a field is computed from, or that make the template omit it. It
// returns the path that encloses those with the highest precedence, or nil.
func (t *trace) findInputs(want []string) []string {
	_, there := tree.At(t.object, want)
	var plain, switches [][]string
	t.eachValue(func(path []string, value any) {
		_, isSwitch := value.(bool)
		switch {
		case tree.LeafCount(value) != 1 || !there && !isFalsy(value): // a value that is set cannot be why a field is omitted
		case isSwitch:
			switches = append(switches, path)
		default:
			plain = append(plain, path)
		}
	})
	if out := t.newInputSearch(want).enclosingPath(plain); out != nil {
		return out
	}
	return t.newInputSearch(want).enclosingPath(switches)
}

// The effects of changed values on a field.
const (
	unchanged = iota
	changed
	lost // the field is omitted, or rendering fails
)

// test renders the object with changed values at the given paths and returns the effect on a field.
func (t *trace) test(want []string, paths [][]string) int {
	files, err := t.run(t.prepared, t.changedValues(paths), true)
	if err != nil {
		return lost
	}
	before, was := tree.At(t.object, want)
	found := manifest.Parse(t.template, []byte(files[t.template])).Objects
	if len(found) <= t.item {
		return lost
	}
	now, is := tree.At(found[t.item].Object, want)
	switch {
	case is == was && equal(before, now):
		return unchanged
	case is:
		return changed
	}
	return lost
}

// changedValues returns a copy of the values with changes at the given paths.
func (t *trace) changedValues(paths [][]string) map[string]any {
	values := cloneValue(t.seen)
	for _, path := range paths {
		values = tree.ReplaceAt(values, path, perturb)
	}
	return values.(map[string]any)
}

// eachValue visits the values that the template sees, sorted by name.
func (t *trace) eachValue(visit func(path []string, value any)) {
	var below func(path []string, value any)
	below = func(path []string, value any) {
		if len(path) > len(t.subchartPath) {
			visit(path, value)
		}
		switch value := value.(type) {
		case map[string]any:
			for _, name := range slices.Sorted(maps.Keys(value)) {
				below(slices.Concat(path, []string{name}), value[name])
			}
		case []any:
			for i, item := range value {
				below(slices.Concat(path, []string{strconv.Itoa(i)}), item)
			}
		}
	}
	values := cloneValue(t.seen)
	if value, ok := tree.At(values, t.subchartPath); ok {
		below(t.subchartPath, value)
	}
}
