package check

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
)

// isManifestFile reports whether the value of --against names a file, and not a Git revision.
func isManifestFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular() && manifest.HasManifestExtension(name)
}

// oldPaths returns what to read of the older state at old. That is usually a copy of the working directory,
// in which some of the requested paths exist. In "check after --against before", it is the older state of
// the one requested path.
func (q Request) oldPaths(old string) ([]string, render.Options) {
	o := q.Render
	paths := slices.DeleteFunc(slices.Clone(q.Paths), func(path string) bool {
		_, err := os.Lstat(filepath.Join(old, path))
		return errors.Is(err, fs.ErrNotExist)
	})
	if !isManifestFile(old) && (len(paths) > 0 || !q.isOlderStateOfPath(old)) {
		o.BaseDir = old
		return paths, o
	}
	dir := q.checkedDir()
	if o.BaseDir != "" {
		old, _ = filepath.Abs(old) // the working directory exists, since old was found in it
	}
	if isManifestFile(old) {
		return []string{old}, o
	}
	o.ValuesFiles = lists.Map(o.ValuesFiles, func(file string) string {
		if below, err := filepath.Rel(dir, file); err == nil && filepath.IsLocal(below) && dir != "." {
			return filepath.Join(old, below)
		}
		return file
	})
	if file := filepath.Join(old, filepath.Base(q.Paths[0])); isManifestFile(file) {
		return []string{file}, o
	}
	return []string{old}, o
}

// isOlderStateOfPath reports whether a directory resembles the only requested path more than it
// resembles the working directory.
func (q Request) isOlderStateOfPath(old string) bool {
	if old != q.Against || len(q.Paths) != 1 { // a Git revision always holds the working directory
		return false
	}
	base := cmp.Or(q.Render.BaseDir, ".")
	withBase := sharedEntries(old, base)
	return withBase == 0 || sharedEntries(old, filepath.Join(base, q.checkedDir())) > withBase
}

// checkedDir returns the first requested path, or its directory if it is a file.
func (q Request) checkedDir() string {
	if info, err := os.Stat(filepath.Join(q.Render.BaseDir, q.Paths[0])); err == nil && !info.IsDir() {
		return filepath.Dir(q.Paths[0])
	}
	return filepath.Clean(q.Paths[0])
}

// sharedEntries counts the names that two directories have in common.
func sharedEntries(a, b string) int {
	entries, _ := os.ReadDir(a) // reading the state reports the error
	return lists.Count(entries, func(e fs.DirEntry) bool {
		_, err := os.Lstat(filepath.Join(b, e.Name()))
		return err == nil
	})
}

// nestedStateCaveats returns a caveat if the older state is a directory inside a requested path.
func (q Request) nestedStateCaveats(old string) []string {
	old, _ = filepath.Abs(old) // a failure gives no caveat
	for _, path := range q.Paths {
		dir, _ := filepath.Abs(filepath.Join(q.Render.BaseDir, path))
		if below, err := filepath.Rel(dir, old); err == nil && below != "." && filepath.IsLocal(below) {
			return []string{q.Against + " is inside " + path + ", so its workloads are compared with themselves and their newer " +
				"versions count as added; move it, or check only the newer files"}
		}
	}
	return nil
}
