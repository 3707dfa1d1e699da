package render

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"reckon.dev/reckon/harness/util/yamlpos"
)

// A finder returns the position of a path in a YAML text.
type finder func(path ...string) yamlpos.Position

// lazyFinder defers the parsing of a text until a position in it is needed.
func lazyFinder(parse func() func(...string) yamlpos.Position) finder {
	find := sync.OnceValue(parse)
	return func(path ...string) yamlpos.Position { return find()(path...) }
}

// textFinder returns a finder for a text that starts at the given line of its file.
func textFinder(text []byte, firstLine int) finder {
	return lazyFinder(func() func(...string) yamlpos.Position {
		parsed, _ := yamlpos.Parse(text, firstLine) // on an error, it has the documents before it
		return parsed.Find
	})
}

// below returns a finder for the paths below a field.
func (find finder) below(field ...string) finder {
	return func(path ...string) yamlpos.Position {
		found := find(slices.Concat(field, path)...)
		found.MatchedDepth = max(0, found.MatchedDepth-len(field))
		return found
	}
}

// onLine returns a finder that locates every path on one line.
func (find finder) onLine(line int) finder {
	return func(path ...string) yamlpos.Position {
		found := find(path...)
		found.Line = line
		return found
	}
}

// parameterFinder returns a function that maps every path that a parameter sets, wholly or in part,
// to the parameter's line.
func parameterFinder(name string, line int) finder {
	set := yamlpos.SplitPath(strings.ReplaceAll(name, `\.`, "\x00"))
	for i := range set {
		set[i] = strings.ReplaceAll(set[i], "\x00", ".")
	}
	return func(path ...string) yamlpos.Position {
		n := min(len(set), len(path))
		if !slices.Equal(set[:n], path[:n]) {
			return yamlpos.Position{}
		}
		return yamlpos.Position{Line: line, MatchedDepth: len(path), IsLeaf: true}
	}
}

// sourcePosition is the position of a field in a file.
type sourcePosition struct {
	file string
	yamlpos.Position
}

func (p sourcePosition) String() string { return fmt.Sprintf("%s:%d", p.file, max(p.Line, 1)) }
