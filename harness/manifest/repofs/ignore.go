package repofs

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/bounded"
)

// IsIgnoredBy reports whether the repository's files with a name such as ".gitignore" exclude name or
// a directory above it (https://git-scm.com/docs/gitignore).
// A pattern for directories also matches a link.
func (f *FS) IsIgnoredBy(listFile, name string) bool {
	top, ok := f.GitRoot(filepath.Dir(f.AbsPath(name)))
	if !ok {
		top = f.base
	}
	rel, inside := below(top, f.AbsPath(name))
	if !inside {
		return false
	}
	elements := strings.Split(filepath.ToSlash(rel), "/")
	ignored := false
	for i := range elements {
		dir := filepath.Join(top, filepath.Join(elements[:i]...))
		text, _ := f.ReadFile(filepath.Join(dir, listFile), bounded.MiB) // most directories have none
		for line := range strings.Lines(string(text)) {
			pattern, negated := strings.CutPrefix(strings.TrimSpace(line), "!")
			if pattern != "" && pattern[0] != '#' && ignorePatternMatches(pattern, elements[i:]) {
				ignored = !negated
			}
		}
	}
	return ignored
}

// ignorePatternMatches reports whether a pattern matches the path or one of its leading directories.
func ignorePatternMatches(pattern string, elements []string) bool {
	pattern = strings.TrimSuffix(pattern, "/")
	if !strings.Contains(pattern, "/") {
		pattern = "**/" + pattern
	}
	// reached[i] reports whether the pattern so far matches the first i elements.
	reached := make([]bool, len(elements)+1)
	reached[0] = true
	for part := range strings.SplitSeq(strings.TrimPrefix(pattern, "/"), "/") {
		next := make([]bool, len(reached))
		for i := range reached {
			if part == "**" {
				next[i] = reached[i] || i > 0 && next[i-1]
			} else if i > 0 && reached[i-1] {
				next[i], _ = path.Match(part, elements[i-1]) // a malformed pattern matches nothing
			}
		}
		reached = next
	}
	return slices.Contains(reached[1:], true)
}
