package render

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"

	"reckon.dev/reckon/harness/manifest"
)

// trace finds out where the fields of one object come from. Templates are programs, and so it
// asks them: a value decides a field if the field changes with it.
type trace struct {
	origin
	object map[string]any

	once     sync.Once
	prepared *chart.Chart
	seen     common.Values // the values that templates see
	lines    marks
	// within is the chart below the release's that has the template, by the names of its values.
	within []string
}

func (t *trace) begin() {
	whole, seen, err := t.prepare()
	if err != nil {
		return // it was rendered before
	}
	t.seen = seen
	above, _, _ := strings.Cut(t.template, "/templates/")
	t.within = strings.Split(above, "/charts/")[1:]
	var ok bool
	for _, t.prepared = range []*chart.Chart{only(whole, t.template), whole} {
		if t.lines, ok = t.mark(t.prepared); ok {
			return
		}
	}
}

// decides says where a field comes from.
func (t *trace) decides(want []string) Origin {
	t.once.Do(t.begin)
	there := len(want)
	for ; there > 0; there-- {
		if _, ok := at(t.object, want[:there]); ok {
			break
		}
	}
	if from, depth := t.copied(want[:there]); from != nil {
		found, _ := t.written(slices.Concat(from, want[depth:]), len(from))
		return found
	}
	return t.last(t.made(want), t.lines.of(want[:there]))
}

// last is where the last one of some paths was written, or else something else.
func (t *trace) last(paths [][]string, none Origin) Origin {
	var common []string
	layer := -1
	for _, path := range paths {
		found, i := t.written(path, len(path))
		switch {
		case found.File == "" || i < layer:
		case i > layer:
			common, layer, none = path, i, found
		default:
			same := 0
			for same < min(len(common), len(path)) && common[same] == path[same] {
				same++
			}
			if same > len(t.within) {
				common = path[:same]
				none, _ = t.written(common, same)
			}
		}
	}
	return none
}

// copied finds the values that a field is copied from, or one around it, which is as deep as
// said. Larger ones are asked first: many values are 2, few are the same list.
func (t *trace) copied(want []string) ([]string, int) {
	for depth := len(want); depth > 0; depth-- {
		if v, _ := at(t.object, want[:depth]); size(v) > 1 {
			if from := t.equal(want[:depth], v); from != nil {
				return from, depth
			}
		}
	}
	if v, _ := at(t.object, want); len(want) > 0 && size(v) <= 1 {
		return t.equal(want, v), len(want)
	}
	return nil, 0
}

// equal finds the values that are equal to a field and change it.
func (t *trace) equal(want []string, v any) []string {
	var same [][]string
	t.each(func(path []string, value any) {
		if equal(v, value) {
			same = append(same, path)
		}
	})
	slices.SortStableFunc(same, func(a, b []string) int { return alike(b, want) - alike(a, want) })
	for _, path := range same {
		if len(t.changing(want, [][]string{path})) > 0 {
			return path
		}
	}
	return nil
}

// alike counts the last names that two paths have in common.
func alike(a, b []string) int {
	n := 0
	for n < min(len(a), len(b)) && a[len(a)-1-n] == b[len(b)-1-n] {
		n++
	}
	return n
}

// made finds the values that a field is made of, or that make a template leave it out.
func (t *trace) made(want []string) [][]string {
	_, there := at(t.object, want)
	var plain, switches [][]string
	t.each(func(path []string, value any) {
		_, isSwitch := value.(bool)
		switch {
		case size(value) != 1 || !there && !empty(value): // what is set already leaves nothing out
		case isSwitch:
			switches = append(switches, path)
		default:
			plain = append(plain, path)
		}
	})
	if out := t.changing(want, plain); len(out) > 0 {
		return out
	}
	return t.changing(want, switches)
}

// maxTests bounds how often a chart is rendered for one question.
const maxTests = 300

// changing are the paths of which each changes a field by itself. What is known of a line of a
// template holds for all releases.
func (t *trace) changing(want []string, paths [][]string) [][]string {
	line := t.lines.of(want)
	name := func(path []string) string {
		return fmt.Sprintf("%s:%d %q %q", line.File, line.Line, want, path[len(t.within):])
	}
	var open [][]string
	for _, path := range paths {
		if _, known := t.charts.rule(name(path)); !known {
			open = append(open, path)
		}
	}
	tests := 0
	var halve func(paths [][]string)
	halve = func(paths [][]string) {
		if len(paths) == 0 || tests == maxTests {
			return
		}
		tests++
		result := t.test(want, paths)
		if result == unchanged || len(paths) == 1 {
			for _, path := range paths {
				t.charts.learn(name(path), result == changed)
			}
			return
		}
		halve(paths[:len(paths)/2])
		halve(paths[len(paths)/2:])
	}
	halve(open)
	return slices.DeleteFunc(slices.Clone(paths), func(path []string) bool {
		yes, _ := t.charts.rule(name(path))
		return !yes
	})
}

func (c *charts) rule(name string) (yes, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	yes, known = c.rules[name]
	return yes, known
}

func (c *charts) learn(name string, yes bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rules[name] = yes
}

// What becomes of a field when values change.
const (
	unchanged = iota
	changed
	lost // left out, or nothing is rendered
)

// test renders the object with other values at some paths.
func (t *trace) test(want []string, paths [][]string) int {
	files, err := t.run(t.prepared, t.with(paths), true)
	if err != nil {
		return lost
	}
	before, was := at(t.object, want)
	found := manifest.Parse(t.template, []byte(files[t.template])).Objects
	if len(found) <= t.item {
		return lost
	}
	now, is := at(found[t.item].Object, want)
	switch {
	case is == was && equal(before, now):
		return unchanged
	case is:
		return changed
	}
	return lost
}

// with is what templates see when the values at some paths are others.
func (t *trace) with(paths [][]string) map[string]any {
	values := cloned(t.seen)
	for _, path := range paths {
		values = with(values, path, other)
	}
	return values.(map[string]any)
}

// each visits the values that the template sees, by name.
func (t *trace) each(visit func(path []string, value any)) {
	var below func(path []string, value any)
	below = func(path []string, value any) {
		if len(path) > len(t.within) {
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
	values := cloned(t.seen)
	if value, ok := at(values, t.within); ok {
		below(t.within, value)
	}
}
