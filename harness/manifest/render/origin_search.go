package render

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// maxTests limits how often one search renders a chart.
const maxTests = 300

// inputSearch finds Helm values whose change alters one field. A field can depend on every value of a
// chart, as with "toYaml $", so the search never lists them all: it bisects for the first one of a list.
type inputSearch struct {
	*trace
	want []string
	// keyPrefix identifies the field and its template line in chartCache.affects, which all releases share.
	keyPrefix string
	tests     int
}

func (t *trace) newInputSearch(want []string) *inputSearch {
	line := t.lines.of(want)
	return &inputSearch{trace: t, want: want, keyPrefix: fmt.Sprintf("%s:%d %q ", line.File, line.Line, want)}
}

func (s *inputSearch) key(path []string) string {
	return s.keyPrefix + strings.Join(path[len(s.subchartPath):], "\x00")
}

// enclosingPath returns the common prefix of those paths that affect the field, are set by the source
// with the highest precedence, and lie below the same top-level value. It returns nil if none affects
// the field. The paths are in the order of eachValue, so the first and the last of them decide the prefix.
func (s *inputSearch) enclosingPath(paths [][]string) []string {
	type input struct {
		path  []string
		layer int
	}
	var inputs []input
	for _, path := range s.withoutIrrelevant(paths) {
		found, layer := s.lastWriter(path, len(path))
		if found.File == "" {
			layer = -1
		}
		inputs = append(inputs, input{path, layer})
	}
	slices.SortStableFunc(inputs, func(a, b input) int { return cmp.Compare(b.layer, a.layer) })
	ordered := make([][]string, len(inputs))
	for i, one := range inputs {
		ordered[i] = one.path
	}
	first := s.first(ordered)
	if first == nil {
		return nil
	}
	at := slices.IndexFunc(ordered, func(path []string) bool { return slices.Equal(path, first) })
	var siblings [][]string
	for _, one := range slices.Backward(inputs[at+1:]) {
		if one.layer == inputs[at].layer && lists.CommonPrefixLength(one.path, first) > len(s.subchartPath) {
			siblings = append(siblings, one.path)
		}
	}
	if last := s.first(siblings); last != nil {
		return first[:lists.CommonPrefixLength(first, last)]
	}
	return first
}

// withoutIrrelevant returns the paths that are not known to leave the field unchanged.
func (s *inputSearch) withoutIrrelevant(paths [][]string) [][]string {
	return slices.DeleteFunc(slices.Clone(paths), func(path []string) bool {
		affects, _ := s.charts.affects.Load(s.key(path))
		return affects == false
	})
}

// first returns the first of the paths that affects the field, or nil.
func (s *inputSearch) first(paths [][]string) []string {
	paths = s.withoutIrrelevant(paths)
	known := slices.IndexFunc(paths, func(path []string) bool {
		affects, _ := s.charts.affects.Load(s.key(path))
		return affects == true
	})
	if known < 0 {
		return s.bisect(paths)
	}
	if earlier := s.bisect(paths[:known]); earlier != nil {
		return earlier
	}
	return paths[known]
}

func (s *inputSearch) bisect(paths [][]string) []string {
	if len(paths) == 0 || s.tests == maxTests {
		return nil
	}
	s.tests++
	result := s.test(s.want, paths)
	if result != unchanged && len(paths) > 1 {
		if found := s.bisect(paths[:len(paths)/2]); found != nil {
			return found
		}
		return s.bisect(paths[len(paths)/2:])
	}
	for _, path := range paths {
		s.charts.affects.Store(s.key(path), result == changed)
	}
	if result == changed {
		return paths[0]
	}
	return nil
}
