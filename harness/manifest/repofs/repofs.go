// Package repofs reads users' repositories without leaving them.
//
// A repository may come from a pull request, so its symbolic links and relative paths are not
// trusted. An FS reads only the paths that the user named, the repositories that contain them and
// the directories that the user allowed. It never reads Git's own directory, which can hold
// credentials.
package repofs

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"reckon.dev/reckon/harness/util/bounded"
)

// AllowedDirsEnvVar is the environment variable that lists further readable directories, separated
// as in PATH.
const AllowedDirsEnvVar = "RECKON_ALLOW_DIRS"

// gitDir is a directory in a clone, and a file in a linked worktree or a submodule.
const gitDir = ".git"

// FS is a confined view of the file system. Names are absolute or relative to its base directory.
// Reads may run concurrently once all paths have been trusted.
type FS struct {
	base  string // absolute, without symbolic links
	roots []*os.Root
	named map[string]bool // the absolute paths of single files that the user named
	// replaced holds texts that are read in place of files, by real path.
	replaced map[string][]byte
}

// New returns an FS that can read the allowed directories and those in AllowedDirsEnvVar. Relative
// names start at base; an empty base is the working directory. The caller must close the FS.
func New(base string, allowed ...string) (*FS, error) {
	abs, err := absolute(base)
	if err != nil {
		return nil, err
	}
	f := &FS{base: abs, named: map[string]bool{}}
	for _, dir := range slices.Concat(allowed, filepath.SplitList(os.Getenv(AllowedDirsEnvVar))) {
		if dir == "" { // as an unset shell variable leaves it
			continue
		}
		if abs, err = absolute(dir); err == nil {
			err = f.addRoot(abs)
		}
		if err != nil {
			f.Close()
			return nil, fmt.Errorf("allowed directory %s: %w", dir, UnwrapPathError(err))
		}
	}
	return f, nil
}

// SetBase changes the directory that relative names start at.
func (f *FS) SetBase(dir string) { f.base = f.RealPath(dir) }

// Close releases the open directories.
func (f *FS) Close() {
	for _, root := range f.roots {
		_ = root.Close() // only read from
	}
}

// AllowPath allows reading a file or directory that the user named. If the path does not exist, the
// error is reported when it is read.
func (f *FS) AllowPath(name string) {
	if f.addRoot(f.RealPath(name)) != nil {
		f.named[f.AbsPath(name)] = true
	}
}

// AllowRepository makes a path that the user named readable, and the repository that contains it.
//
// Outside a Git repository the base directory counts as the repository, except for a directory
// that lies elsewhere. The root and home directories never count.
func (f *FS) AllowRepository(name string) {
	defer f.AllowPath(name) // last, because the repository usually covers it
	if top, ok := f.GitRoot(name); ok {
		f.AllowPath(top)
		return
	}
	info, err := os.Stat(f.AbsPath(name))
	if _, inside := below(f.base, f.RealPath(name)); !inside && err == nil && info.IsDir() {
		return
	}
	if top, ok := f.GitRoot("."); ok {
		f.AllowPath(top)
	} else if f.baseMayBeRepository() {
		f.AllowPath(".")
	}
}

func (f *FS) baseMayBeRepository() bool {
	return f.base != filepath.Dir(f.base) && f.base != f.RealPath(cmp.Or(os.Getenv("HOME"), "/"))
}

// RepositoryOf returns the real path of the repository that contains a path that the user named.
// Without Git, that is the base directory or, if the path lies elsewhere, the path itself.
func (f *FS) RepositoryOf(name string) string {
	if top, ok := f.GitRoot(name); ok {
		return f.RealPath(top)
	}
	if _, inside := below(f.base, f.AbsPath(name)); inside && f.baseMayBeRepository() {
		return f.base
	}
	return f.RealPath(name)
}

// Replace makes the FS read texts in place of existing files. The keys are real paths.
func (f *FS) Replace(texts map[string][]byte) { f.replaced = texts }

// Replacement returns the text that replaces a file, if there is one.
func (f *FS) Replacement(name string) (text []byte, ok bool) {
	if len(f.replaced) > 0 { // resolving links takes time
		text, ok = f.replaced[f.RealPath(name)]
	}
	return slices.Clone(text), ok
}

// Contains reports whether name itself lies in a readable directory, without regard to where a
// symbolic link points.
func (f *FS) Contains(name string) bool {
	return slices.ContainsFunc(f.roots, func(root *os.Root) bool {
		_, inside := below(root.Name(), f.AbsPath(name))
		return inside
	})
}

// GitRoot returns the top directory of the Git working tree that contains name.
func (f *FS) GitRoot(name string) (dir string, ok bool) {
	for dir = f.AbsPath(name); ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, gitDir)); err == nil {
			return dir, true
		}
		if dir == filepath.Dir(dir) {
			return "", false
		}
	}
}

// addRoot makes the directory at a real path readable.
func (f *FS) addRoot(real string) error {
	// Opening a named pipe would block.
	if info, err := os.Stat(real); err != nil {
		return err
	} else if !info.IsDir() {
		return syscall.ENOTDIR
	}
	if _, _, err := f.locate(real); err == nil {
		return nil
	}
	root, err := os.OpenRoot(real)
	if err == nil {
		f.roots = append(f.roots, root)
	}
	return err
}

// locate returns the root that contains the target of name, and the target's path in it. Reading
// through the root keeps a link from escaping even if it changes after it was resolved.
func (f *FS) locate(name string) (*os.Root, string, error) {
	real, unresolved := resolve(f.AbsPath(name))
	refused := &OutsideAllowedDirsError{}
	for _, root := range f.roots {
		rel, inside := below(root.Name(), real)
		switch {
		case !inside:
		case slices.ContainsFunc(strings.Split(rel, string(filepath.Separator)), isGitDir):
			refused.inGitDir = true
		default:
			// A path that was resolved only in part may still hold a link into .git.
			return root, rel, UnwrapPathError(unresolved)
		}
	}
	info, err := os.Stat(real)
	refused.IsFile = err == nil && info.Mode().IsRegular()
	return nil, "", refused
}

// isGitDir reports whether a file name is ".git". It ignores case, as the file systems of macOS do.
func isGitDir(name string) bool { return strings.EqualFold(name, gitDir) }

// OutsideAllowedDirsError is the error for a name that leads to something the FS must not read. It does not
// reveal the target.
type OutsideAllowedDirsError struct {
	// IsFile is true if the target is a regular file rather than a directory.
	IsFile   bool
	inGitDir bool
}

func (e *OutsideAllowedDirsError) Error() string {
	if e.inGitDir {
		return "leads into .git, which Reckon never reads"
	}
	return "leads out of the repository; if you trust the target, allow its directory with check --allow-dir or " + AllowedDirsEnvVar
}

// IsOutsideAllowedDirs reports whether err is an OutsideAllowedDirsError.
func IsOutsideAllowedDirs(err error) bool {
	_, ok := errors.AsType[*OutsideAllowedDirsError](err)
	return ok
}

// Stat describes the file that name refers to, following symbolic links. Like all errors of an FS,
// its error does not repeat the name.
func (f *FS) Stat(name string) (fs.FileInfo, error) {
	if path := f.AbsPath(name); f.named[path] {
		info, err := os.Stat(path)
		return info, UnwrapPathError(err)
	}
	root, rel, err := f.locate(name)
	if err != nil {
		return nil, err
	}
	info, err := root.Stat(rel)
	return info, UnwrapPathError(err)
}

// ReadDir lists a directory, sorted by name and without Git's own entry.
func (f *FS) ReadDir(name string) ([]fs.DirEntry, error) {
	root, rel, err := f.locate(name)
	if err != nil {
		return nil, err
	}
	dir, err := root.OpenFile(rel, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil, UnwrapPathError(err)
	}
	defer dir.Close()
	entries, err := dir.ReadDir(-1)
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return isGitDir(e.Name()) })
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries, UnwrapPathError(err)
}

// ReadFile returns the content of a regular file of at most limit bytes.
func (f *FS) ReadFile(name string, limit bounded.Size) ([]byte, error) {
	path, open := f.AbsPath(name), os.OpenFile
	if !f.named[path] {
		root, rel, err := f.locate(name)
		if err != nil {
			return nil, err
		}
		path, open = rel, root.OpenFile
	}
	file, err := open(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // does not wait for a pipe's writer
	if err != nil {
		return nil, UnwrapPathError(err)
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, errors.New("not a regular file")
	}
	if text, ok := f.Replacement(name); ok {
		return text, nil
	}
	content, err := bounded.ReadAll(file, "the file", limit)
	return content, UnwrapPathError(err)
}
