package repofs

import (
	"strings"
	"testing"
)

// FuzzIgnorePattern checks that a pattern that excludes a directory also excludes its files.
func FuzzIgnorePattern(f *testing.F) {
	f.Add("/charts/**/tmp[a-c]*/", "charts/web/tmpb")
	f.Fuzz(func(t *testing.T, pattern, name string) {
		elements := strings.Split(name, "/")
		if ignorePatternMatches(pattern, elements) && !ignorePatternMatches(pattern, append(elements, "a.yaml")) {
			t.Errorf("%q excludes %q, but not a file in it", pattern, name)
		}
	})
}
