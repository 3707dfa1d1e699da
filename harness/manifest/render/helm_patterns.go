package render

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest/repofs"
)

// fileSet holds the values files of one release, in order, and the text that each wildcard matched.
type fileSet struct {
	names map[string]string
	files []string
	// matched are the files that a wildcard selected.
	matched []string
}

// wildcardSyntax matches **, *, ? and {name} in a pattern.
var wildcardSyntax = regexp.MustCompile(`\*\*/?|\*|\?|\{[A-Za-z][\w-]*\}`)

// wildcardRegexps translates wildcards. The remaining ones, * and {name}, match one path element.
var wildcardRegexps = map[string]string{"**/": `((?:[^/]+/)*)`, "**": `(.+)`, "?": `([^/])`}

// pattern is an argument of --values: a file name, possibly with wildcards.
type pattern struct {
	text   string
	fits   *regexp.Regexp
	groups []string // the names of the wildcards; unnamed ones are numbered
}

func compilePattern(text string) pattern {
	text = filepath.ToSlash(filepath.Clean(text))
	p := pattern{text: text}
	var out strings.Builder
	from, stars := 0, 0
	for _, at := range wildcardSyntax.FindAllStringIndex(text, -1) {
		out.WriteString(regexp.QuoteMeta(text[from:at[0]]))
		found := text[at[0]:at[1]]
		from = at[1]
		name := strings.Trim(found, "{}")
		if name == found {
			stars++
			name = fmt.Sprint(stars)
		}
		p.groups = append(p.groups, name)
		out.WriteString(cmp.Or(wildcardRegexps[found], `([^/]+)`))
	}
	out.WriteString(regexp.QuoteMeta(text[from:]))
	p.fits = regexp.MustCompile("^" + out.String() + "$")
	return p
}

// fixedPart returns the file that a pattern without wildcards names, or else the directory before
// the first wildcard.
func (p pattern) fixedPart() string {
	if at := wildcardSyntax.FindStringIndex(p.text); at != nil {
		return path.Dir(p.text[:at[0]] + "x")
	}
	return p.text
}

// FixedPartOfValues returns the file or directory that becomes readable through an item of Options.ValuesFiles.
func FixedPartOfValues(pattern string) string { return compilePattern(pattern).fixedPart() }

// files returns the files that match the pattern, sorted, each with its wildcard matches.
func (p pattern) files(repo *repofs.FS) ([]fileSet, error) {
	if len(p.groups) == 0 {
		return []fileSet{{files: []string{p.text}}}, nil
	}
	out, err := p.search(repo, p.fixedPart())
	if err == nil && len(out) == 0 {
		err = errors.New("no file matches")
	}
	return out, err
}

// search returns the matches below a directory. It skips hidden and linked directories.
func (p pattern) search(repo *repofs.FS, dir string) ([]fileSet, error) {
	entries, err := repo.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var out []fileSet
	for _, entry := range entries {
		name := path.Join(dir, entry.Name())
		if !entry.IsDir() {
			if names, ok := p.match(name); ok {
				out = append(out, fileSet{names: names, files: []string{name}, matched: []string{name}})
			}
		} else if !strings.HasPrefix(entry.Name(), ".") {
			below, err := p.search(repo, name)
			if err != nil {
				return nil, err
			}
			out = append(out, below...)
		}
	}
	return out, nil
}

// match returns the text that each wildcard stands for in a file name.
func (p pattern) match(file string) (names map[string]string, ok bool) {
	found := p.fits.FindStringSubmatch(file)
	if found == nil {
		return nil, false
	}
	names = map[string]string{}
	for i, group := range p.groups {
		if there, twice := names[group]; twice && there != found[i+1] {
			return nil, false
		}
		names[group] = found[i+1]
	}
	return names, true
}

// expandPatterns turns the --values arguments into one file set for each release. Files of
// different patterns belong together if their wildcards matched the same text.
func expandPatterns(repo *repofs.FS, given []string) ([]fileSet, error) {
	all := []fileSet{{}}
	for _, text := range given {
		p := compilePattern(text)
		found, err := p.files(repo)
		if err != nil {
			return nil, fmt.Errorf("values file %s: %w", text, err)
		}
		all = joinSets(all, found)
	}
	return all, nil
}

// joinSets adds the values files in more to the releases in all whose wildcards matched the same
// text. A file that fits no release starts a new one, together with the files that all releases
// share.
func joinSets(all, more []fileSet) []fileSet {
	standing := map[string][]int{} // indices of more, by "name=text"
	every := make([]int, len(more))
	for i, m := range more {
		every[i] = i
		for name, text := range m.names {
			standing[name+"="+text] = append(standing[name+"="+text], i)
		}
	}
	var out []fileSet
	used := make([]bool, len(more))
	for _, s := range all {
		near := every
		for name := range more[0].names {
			if text, ok := s.names[name]; ok {
				near = standing[name+"="+text]
				break
			}
		}
		alone := true
		for _, i := range near {
			if s.agrees(more[i]) {
				out, used[i], alone = append(out, s.with(more[i])), true, false
			}
		}
		if alone {
			out = append(out, s)
		}
	}
	for i, m := range more {
		if !used[i] {
			out = append(out, all[0].common().with(m))
		}
	}
	return out
}

func (s fileSet) agrees(other fileSet) bool {
	for name, text := range other.names {
		if there, ok := s.names[name]; ok && there != text {
			return false
		}
	}
	return true
}

func (s fileSet) with(other fileSet) fileSet {
	names := map[string]string{}
	maps.Copy(names, other.names)
	maps.Copy(names, s.names)
	return fileSet{names: names, files: slices.Concat(s.files, other.files), matched: slices.Concat(s.matched, other.matched)}
}

// common returns the set's values files that were named without a wildcard, and so apply to every
// release.
func (s fileSet) common() fileSet {
	return fileSet{files: slices.DeleteFunc(slices.Clone(s.files), func(f string) bool { return slices.Contains(s.matched, f) })}
}

// name returns the release name made of the wildcard matches, such as "cart" or "prod-cart".
func (s fileSet) name() string {
	var out []string
	for _, group := range slices.Sorted(maps.Keys(s.names)) {
		if text := strings.Trim(strings.ReplaceAll(s.names[group], "/", "-"), "-"); text != "" {
			out = append(out, text)
		}
	}
	return strings.Join(out, "-")
}
