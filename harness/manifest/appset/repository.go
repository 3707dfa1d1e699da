package appset

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/wildcard"
)

// Limits of Git generators. docs/limits.md lists them.
const (
	maxGitFileSize  = 8 * bounded.MiB
	maxGitFilesSize = 64 * bounded.MiB // for one ApplicationSet
	maxGitEntries   = 1_000_000
)

// A Repository is a checkout that Git generators search. It is listed once, on first use.
type Repository struct {
	fs   *repofs.FS
	root string

	listed      sync.Once
	dirs, files []string // relative to root, sorted
	err         error
}

// NewRepository returns the checkout whose top directory is root.
func NewRepository(fs *repofs.FS, root string) *Repository { return &Repository{fs: fs, root: root} }

// list adds the entries below dir. Like Git, it takes a symbolic link for a file.
func (r *Repository) list(dir string) error {
	entries, err := r.fs.ReadDir(path.Join(r.root, dir))
	if err != nil {
		return fmt.Errorf("%s: %w", path.Join(r.root, dir), err)
	}
	for _, entry := range entries {
		if len(r.dirs)+len(r.files) >= maxGitEntries {
			return fmt.Errorf("the repository has more than the limit of %d files and directories", maxGitEntries)
		}
		name := path.Join(dir, entry.Name())
		if !entry.IsDir() {
			r.files = append(r.files, name)
			continue
		}
		if !strings.Contains("/"+name, "/.") { // the directory generator skips hidden ones
			r.dirs = append(r.dirs, name)
		}
		if err := r.list(name); err != nil {
			return err
		}
	}
	return nil
}

// run answers the query, and subtracts the size of the files that it reads from budget.
func (q gitQuery) run(r *Repository, budget *bounded.Size) gitResult {
	if r == nil {
		return gitResult{Failure: &Failure{Reason: NeedsRepository, Detail: q.RepoURL}}
	}
	r.listed.Do(func() {
		r.err = r.list(".")
		slices.Sort(r.files)
	})
	if r.err != nil {
		return gitResult{Failure: &Failure{Detail: r.err.Error()}}
	}
	if len(q.Directories) > 0 {
		return gitResult{Paths: selectPaths(r.dirs, q.Directories, directoryMatcher)}
	}
	out := gitResult{Paths: selectPaths(r.files, q.Files, fileMatcher)}
	for _, name := range out.Paths {
		name = path.Join(r.root, name)
		text, err := r.fs.ReadFile(name, maxGitFileSize)
		*budget -= bounded.Size(len(text))
		if *budget < 0 {
			err = fmt.Errorf("the files of its Git generators are larger than the limit of %s", maxGitFilesSize)
		}
		if err != nil {
			return gitResult{Failure: &Failure{Detail: fmt.Sprintf("%s: %v", name, err)}}
		}
		out.Contents = append(out.Contents, text)
	}
	return out
}

// selectPaths returns the paths that a pattern includes and none excludes, in any order of patterns.
func selectPaths(all []string, patterns []pathPattern, matcher func(pattern string) func(string) bool) []string {
	included, excluded := make([]bool, len(all)), make([]bool, len(all))
	for _, p := range patterns {
		matches, marks := matcher(p.Path), included
		if p.Exclude {
			marks = excluded
		}
		for i, name := range all {
			marks[i] = marks[i] || matches(name)
		}
	}
	var out []string
	for i, name := range all {
		if included[i] && !excluded[i] {
			out = append(out, name)
		}
	}
	return out
}

func directoryMatcher(pattern string) func(string) bool {
	return func(name string) bool {
		ok, _ := path.Match(pattern, name) // Argo CD skips a malformed pattern
		return ok
	}
}

// fileMatcher matches as git ls-files does, which is Argo CD's default: * also matches a slash, and
// a directory stands for the files below it.
func fileMatcher(pattern string) func(string) bool {
	pattern = path.Clean(pattern)
	matches := wildcard.Compile(pattern, wildcard.CrossSlashes)
	return func(name string) bool { return strings.HasPrefix(name, pattern+"/") || matches(name) }
}
