package manifest

import (
	"path"
	"path/filepath"
	"regexp"
	"slices"

	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/wildcard"
)

// SettingsFileName is the name of the file with a repository's settings.
const SettingsFileName = ".reckon.yaml"

var settingsFileNames = regexp.MustCompile(`(?i)^\.reckon\.(ya?ml|json)(\.txt)?$`)

// ResemblesSettingsFile reports whether a file's name is SettingsFileName, or a common mistake for it.
func ResemblesSettingsFile(name string) bool { return settingsFileNames.MatchString(path.Base(name)) }

var patternSyntax = regexp.MustCompile(`[][*?{},\\]`)

// QuotePattern returns the pattern that matches only the given path.
func QuotePattern(name string) string { return patternSyntax.ReplaceAllString(name, `\$0`) }

// CompilePaths returns a function that reports whether a pattern matches a path or a directory above it.
func CompilePaths(patterns []string) func(name string) bool {
	all := lists.Map(patterns, func(pattern string) func(string) bool {
		pattern = path.Clean(pattern)
		if pattern == "." {
			pattern = "**"
		}
		return wildcard.Compile(pattern+"{,/**}", wildcard.Braces)
	})
	return func(name string) bool {
		return slices.ContainsFunc(all, func(matches func(string) bool) bool { return matches(name) })
	}
}

// An Exclusion reports whether the user has excluded a file or directory. Nil excludes nothing.
type Exclusion func(name string) bool

// NewExclusion compiles patterns that start at the base directory of repo. It drops those that match one of
// the named paths, because the user has asked for that path.
func NewExclusion(repo *repofs.FS, patterns, named []string) Exclusion {
	var kept []string
	for _, pattern := range patterns {
		if !filepath.IsAbs(pattern) {
			pattern = path.Join(QuotePattern(repo.AbsPath(".")), pattern)
		}
		if !slices.ContainsFunc(lists.Map(named, repo.AbsPath), CompilePaths([]string{pattern})) {
			kept = append(kept, pattern)
		}
	}
	if len(kept) == 0 {
		return nil
	}
	matches := CompilePaths(kept)
	return func(name string) bool { return matches(repo.AbsPath(name)) }
}
