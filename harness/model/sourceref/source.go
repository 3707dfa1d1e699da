// Package sourceref identifies the upstream source lines that a model's rules are based on.
package sourceref

import "fmt"

// Basis is the upstream file, line and tag that a rule is based on.
type Basis struct {
	FilePath   string // path in the component's repository
	Line       int    // 0 if the release does not have the rule
	ReleaseTag string
	Note       string
}

// Locations holds a rule's file and its line number in each of several releases.
type Locations struct {
	file, note string
	lines      []int
}

// NewLocations returns a rule's locations in file, given one line number per release. 0 means that
// the release does not have the rule.
func NewLocations(file, note string, lines ...int) Locations { return Locations{file, note, lines} }

// ForRelease returns the rule's location in the release with the given index and tag. The zero
// Locations, which a map returns for an unknown rule, gives the zero Basis.
func (p Locations) ForRelease(release int, tag string) Basis {
	if p.lines == nil {
		return Basis{}
	}
	return Basis{FilePath: p.file, Line: p.lines[release], ReleaseTag: tag, Note: p.note}
}

// String returns a reference such as "pkg/controller/deployment/rolling.go:68 (v1.37.2)", or "" if
// the version does not have the rule.
func (b Basis) String() string {
	if b.FilePath == "" || b.Line == 0 {
		return ""
	}
	return fmt.Sprintf("%s:%d (%s)", b.FilePath, b.Line, b.ReleaseTag)
}
