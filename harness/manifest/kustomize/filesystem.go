package kustomize

import (
	"io/fs"
	"path"

	"sigs.k8s.io/kustomize/kyaml/filesys"
)

// fileSystem serves the files of a job. The embedded file system is empty; it cannot hold them,
// because it rejects many valid file names.
type fileSystem struct {
	filesys.FileSystem
	files map[string][]byte
	dirs  map[string]bool
}

func newFileSystem(files map[string][]byte) fileSystem {
	f := fileSystem{filesys.MakeFsInMemory(), files, map[string]bool{}}
	for name := range files {
		for dir := path.Dir(name); !f.dirs[dir]; dir = path.Dir(dir) {
			f.dirs[dir] = true
		}
	}
	return f
}

func (f fileSystem) IsDir(name string) bool { return f.dirs[path.Clean(name)] }

func (f fileSystem) Exists(name string) bool {
	_, isFile := f.files[path.Clean(name)]
	return isFile || f.IsDir(name)
}

func (f fileSystem) CleanedAbs(name string) (filesys.ConfirmedDir, string, error) {
	name = path.Clean(name)
	switch {
	case f.IsDir(name):
		return filesys.ConfirmedDir(name), "", nil
	case f.Exists(name):
		return filesys.ConfirmedDir(path.Dir(name)), path.Base(name), nil
	}
	return "", "", &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
}

func (f fileSystem) ReadFile(name string) ([]byte, error) {
	if text, ok := f.files[path.Clean(name)]; ok {
		return text, nil
	}
	return nil, &fs.PathError{Op: "read", Path: name, Err: fs.ErrNotExist}
}
