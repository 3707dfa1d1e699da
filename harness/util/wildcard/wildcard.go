// Package wildcard matches paths against shell patterns in linear time, so that a pattern may come
// from untrusted input.
package wildcard

import (
	"regexp"
	"strings"
)

// Mode selects a dialect. All dialects have *, ?, [a-z], [!a-z] and escapes with a backslash.
type Mode int

const (
	// CrossSlashes lets * and ? match a slash. Without it, only ** does.
	CrossSlashes Mode = 1 << iota
	// Braces enables alternatives such as {a,b}.
	Braces
)

// Compile returns a function that reports whether a whole path matches the pattern. A malformed
// pattern matches only itself.
func Compile(pattern string, mode Mode) func(name string) bool {
	re, err := toRegexp(pattern, mode)
	if err != nil {
		return func(name string) bool { return name == pattern }
	}
	return re.MatchString
}

// IsValid reports whether a pattern is well formed.
func IsValid(pattern string, mode Mode) bool {
	_, err := toRegexp(pattern, mode)
	return err == nil
}

func toRegexp(pattern string, mode Mode) (*regexp.Regexp, error) {
	return regexp.Compile(`(?s)^(?:` + translate(pattern, mode) + `)$`)
}

func translate(pattern string, mode Mode) string {
	anyChar := `[^/]`
	if mode&CrossSlashes != 0 {
		anyChar = `.`
	}
	var out strings.Builder
	for depth, inClass := 0, false; pattern != ""; {
		c, size := pattern[0], 1
		text := regexp.QuoteMeta(pattern[:1])
		switch {
		case c == '\\' && len(pattern) > 1:
			text, size = regexp.QuoteMeta(pattern[1:2]), 2
		case inClass:
			inClass = c != ']'
			if !inClass {
				text = `]`
			}
		case strings.HasPrefix(pattern, "[!") || strings.HasPrefix(pattern, "[^"):
			text, size, inClass = `[^`, 2, true
		case c == '[':
			text, inClass = `[`, true
		case strings.HasPrefix(pattern, "**/") && mode&CrossSlashes == 0:
			text, size = `(?:.*/)?`, 3
		case strings.HasPrefix(pattern, "**"):
			text, size = `.*`, 2
		case c == '*':
			text = anyChar + `*`
		case c == '?':
			text = anyChar
		case c == '{' && mode&Braces != 0:
			text, depth = `(?:`, depth+1
		case c == ',' && depth > 0:
			text = `|`
		case c == '}' && depth > 0:
			text, depth = `)`, depth-1
		}
		out.WriteString(text)
		pattern = pattern[size:]
	}
	return out.String()
}
