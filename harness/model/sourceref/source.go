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

// String returns a reference such as "pkg/controller/deployment/rolling.go:68 (v1.37.2)", or "" if
// the version does not have the rule.
func (b Basis) String() string {
	if b.FilePath == "" || b.Line == 0 {
		return ""
	}
	return fmt.Sprintf("%s:%d (%s)", b.FilePath, b.Line, b.ReleaseTag)
}
