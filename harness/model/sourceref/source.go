// Package sourceref says where in a component's code a model's rule was read. It is pure.
package sourceref

import "fmt"

// A Basis is where a rule was read.
type Basis struct {
	Source string // path in the component's repository
	Line   int    // 0 where the version has no such rule
	Tag    string
	Note   string
}

// A Place is where a rule is written in several releases.
type Place struct {
	file, note string
	lines      []int
}

// PlaceOf has one line for each release, 0 where it has no such rule.
func PlaceOf(file, note string, lines ...int) Place { return Place{file, note, lines} }

// At is the basis in one of the releases, whose tag is given too.
func (p Place) At(release int, tag string) Basis {
	return Basis{Source: p.file, Line: p.lines[release], Tag: tag, Note: p.note}
}

// String is such as "pkg/controller/deployment/rolling.go:68 (v1.37.2)", "" for
// a rule that the version does not have.
func (b Basis) String() string {
	if b.Source == "" || b.Line == 0 {
		return ""
	}
	return fmt.Sprintf("%s:%d (%s)", b.Source, b.Line, b.Tag)
}
