package render

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"helm.sh/helm/v4/pkg/chart/v2/loader"

	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/yamlpos"
)

// values are what one file says, or one part of an Application.
type values struct {
	from    *file
	content map[string]any
	// set, if there is one, changes what those before it say.
	set func(into map[string]any) error
	// find says on which line a path stands.
	find func(path ...string) yamlpos.Place
}

// readValues reads values as Helm does, a text that begins on a line of a file.
func readValues(from *file, text []byte, line int) (*values, error) {
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	content, err := loader.LoadValues(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", from.name, err)
	}
	parsed := sync.OnceValue(func() *yamlpos.Text {
		out, _ := yamlpos.Parse(text, line) // Helm has read it
		return out
	})
	return &values{from: from, content: content, find: func(path ...string) yamlpos.Place { return parsed().Find(path...) }}, nil
}

// merged are values as Helm takes several: of mappings all fields, of anything else the last.
func merged(all []*values) (map[string]any, error) {
	out := map[string]any{}
	for _, v := range all {
		out = loader.MergeMaps(out, v.content)
		if v.set == nil {
			continue
		}
		out = cloned(out).(map[string]any)
		if err := v.set(out); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// A set is the values files of one rendering, in order, and what the wildcards of their patterns
// stand for.
type set struct {
	names map[string]string
	files []string
	// matched are the files that a wildcard found.
	matched []string
}

// wildcard finds **, *, ? and {name} in a pattern.
var wildcard = regexp.MustCompile(`\*\*/?|\*|\?|\{[A-Za-z][\w-]*\}`)

// anything is what a wildcard fits, but for * and names: they fit what is between two slashes.
var anything = map[string]string{"**/": `((?:[^/]+/)*)`, "**": `(.+)`, "?": `([^/])`}

// pattern is what --values names: a file, or as many as fit.
type pattern struct {
	text   string
	fits   *regexp.Regexp
	groups []string // names of what the wildcards stand for: those without one are counted
}

func compile(text string) pattern {
	text = filepath.ToSlash(filepath.Clean(text))
	p := pattern{text: text}
	var out strings.Builder
	from, stars := 0, 0
	for _, at := range wildcard.FindAllStringIndex(text, -1) {
		out.WriteString(regexp.QuoteMeta(text[from:at[0]]))
		found := text[at[0]:at[1]]
		from = at[1]
		name := strings.Trim(found, "{}")
		if name == found {
			stars++
			name = fmt.Sprint(stars)
		}
		p.groups = append(p.groups, name)
		out.WriteString(cmp.Or(anything[found], `([^/]+)`))
	}
	out.WriteString(regexp.QuoteMeta(text[from:]))
	p.fits = regexp.MustCompile("^" + out.String() + "$")
	return p
}

// fixedPart returns the file that a pattern without wildcards names, or else the directory before
// the first wildcard.
func (p pattern) fixedPart() string {
	if at := wildcard.FindStringIndex(p.text); at != nil {
		return path.Dir(p.text[:at[0]] + "x")
	}
	return p.text
}

// files are those that fit a pattern, by name, each with what the wildcards stand for.
func (p pattern) files(repo *repofs.FS) ([]set, error) {
	if len(p.groups) == 0 {
		return []set{{files: []string{p.text}}}, nil
	}
	out, err := p.search(repo, p.fixedPart())
	if err == nil && len(out) == 0 {
		err = fmt.Errorf("no file fits")
	}
	return out, err
}

// search returns the matches below a directory. It skips hidden and linked directories.
func (p pattern) search(repo *repofs.FS, dir string) ([]set, error) {
	entries, err := repo.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var out []set
	for _, entry := range entries {
		name := path.Join(dir, entry.Name())
		if !entry.IsDir() {
			if names, ok := p.match(name); ok {
				out = append(out, set{names: names, files: []string{name}, matched: []string{name}})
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

// sets are what the values files of a command make: one set, or one for each thing that the
// wildcards stand for. Files of patterns belong together where they stand for the same.
func sets(repo *repofs.FS, given []string) ([]set, error) {
	all := []set{{}}
	for _, text := range given {
		p := compile(text)
		found, err := p.files(repo)
		if err != nil {
			return nil, fmt.Errorf("values file %s: %w", text, err)
		}
		all = joined(all, found)
	}
	return all, nil
}

// joined adds files to the sets that they belong to. None is lost: a file that belongs to none
// makes one, with what all have.
func joined(all, more []set) []set {
	standing := map[string][]int{} // for a text, by name and text
	every := make([]int, len(more))
	for i, m := range more {
		every[i] = i
		for name, text := range m.names {
			standing[name+"="+text] = append(standing[name+"="+text], i)
		}
	}
	var out []set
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

func (s set) agrees(other set) bool {
	for name, text := range other.names {
		if there, ok := s.names[name]; ok && there != text {
			return false
		}
	}
	return true
}

func (s set) with(other set) set {
	names := map[string]string{}
	maps.Copy(names, other.names)
	maps.Copy(names, s.names)
	return set{names: names, files: slices.Concat(s.files, other.files), matched: slices.Concat(s.matched, other.matched)}
}

// common are the files that are in every set.
func (s set) common() set {
	return set{files: slices.DeleteFunc(slices.Clone(s.files), func(f string) bool { return slices.Contains(s.matched, f) })}
}

// name is what the wildcards stand for: "cart", "prod-cart".
func (s set) name() string {
	var out []string
	for _, group := range slices.Sorted(maps.Keys(s.names)) {
		if text := strings.Trim(strings.ReplaceAll(s.names[group], "/", "-"), "-"); text != "" {
			out = append(out, text)
		}
	}
	return strings.Join(out, "-")
}
