package repofs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// AbsPath returns the absolute path of name.
func (f *FS) AbsPath(name string) string {
	if filepath.IsAbs(name) {
		return filepath.Clean(name)
	}
	return filepath.Join(f.base, name)
}

// Rel returns name relative to the base directory, with forward slashes.
func (f *FS) Rel(name string) string {
	rel, _ := filepath.Rel(f.base, f.AbsPath(name)) // both are absolute
	return filepath.ToSlash(rel)
}

// RealPath returns the absolute path of name without symbolic links. It is equal for all names of
// one file.
func (f *FS) RealPath(name string) string {
	real, _ := resolve(f.AbsPath(name)) // reading the file reports the error
	return real
}

// absolute returns the real path of a path that may be relative to the working directory.
func absolute(path string) (string, error) {
	if !filepath.IsAbs(path) {
		wd, err := os.Getwd()
		if err == nil {
			wd, err = resolve(wd) // $PWD may hold links, which ".." does not lead back through
		}
		if err != nil {
			return "", err
		}
		path = filepath.Join(wd, path)
	}
	return resolve(path)
}

// maxLinks is how many links Linux follows in one path.
const maxLinks = 40

// resolve follows the symbolic links in an absolute path. If that fails, it returns the error
// together with the path that the links point to, so that a link counts as outside whether or not
// its target exists.
func resolve(path string) (string, error) {
	real, err := filepath.EvalSymlinks(path)
	if err == nil {
		return real, nil
	}
	links := 0
	var follow func(path string) string
	follow = func(path string) string {
		if path == filepath.Dir(path) {
			return path
		}
		dir := follow(filepath.Dir(path))
		path = filepath.Join(dir, filepath.Base(path))
		target, err := os.Readlink(path)
		if err != nil || links == maxLinks {
			return path
		}
		links++
		if !filepath.IsAbs(target) {
			target = filepath.Join(dir, target)
		}
		return follow(filepath.Clean(target))
	}
	return follow(path), err
}

// below returns path relative to dir, and reports whether path is dir itself or inside it.
func below(dir, path string) (rel string, inside bool) {
	rel, err := filepath.Rel(dir, path)
	return rel, err == nil && filepath.IsLocal(rel)
}

// UnwrapPathError returns err without the operation and path that package os adds. Callers name the file as
// the user knows it.
func UnwrapPathError(err error) error {
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return failed.Err
	}
	return err
}
