package image

import (
	"archive/tar"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// epoch is the fixed timestamp of all files and images.
var epoch = time.Unix(0, 0).UTC()

// FileTree holds the files of a layer, by path without a leading slash. Adding a path again replaces
// the earlier entry.
type FileTree struct{ entries map[string]entry }

// entry is a file of a tree: its header, and where its bytes come from.
type entry struct {
	header tar.Header
	source string // local path; if empty, data holds the content
	data   []byte
}

// NewFileTree returns an empty FileTree.
func NewFileTree() *FileTree { return &FileTree{entries: map[string]entry{}} }

func (t *FileTree) put(name string, e entry) {
	name = strings.Trim(path.Clean("/"+name), "/")
	if name == "" {
		return
	}
	e.header.Name, e.header.ModTime, e.header.Format = name, epoch, tar.FormatPAX
	t.entries[name] = e
}

// AddData adds a file with the given content.
func (t *FileTree) AddData(name string, mode fs.FileMode, data []byte) {
	t.put(name, entry{header: tar.Header{Typeflag: tar.TypeReg, Mode: int64(mode.Perm()), Size: int64(len(data))}, data: data})
}

// AddSymlink adds a symbolic link.
func (t *FileTree) AddSymlink(name, to string) {
	t.put(name, entry{header: tar.Header{Typeflag: tar.TypeSymlink, Mode: 0o777, Linkname: to}})
}

// AddDir adds a directory. Parent directories are added automatically.
func (t *FileTree) AddDir(name string, mode fs.FileMode) {
	t.put(name, entry{header: tar.Header{Typeflag: tar.TypeDir, Mode: int64(mode.Perm())}})
}

// AddFile adds the local file source under name, following symlinks.
func (t *FileTree) AddFile(name string, mode fs.FileMode, source string) error {
	info, err := os.Stat(source)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", source)
	}
	t.put(name, entry{header: tar.Header{Typeflag: tar.TypeReg, Mode: int64(mode.Perm()), Size: info.Size()}, source: source})
	return nil
}

// AddRootFS adds all files under dir, preserving owners, modes, symlinks and hard links. It omits
// sockets, pipes, and files or directories for which skip returns true.
func (t *FileTree) AddRootFS(dir string, skip func(name string) bool) error {
	first := map[uint64]string{} // first path of each hard-linked inode
	return filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, err := filepath.Rel(dir, file)
		if err != nil || name == "." {
			return err
		}
		if skip != nil && skip(filepath.ToSlash(name)) {
			if d.IsDir() {
				return filepath.SkipDir
			}
			return nil
		}
		return t.rootEntry(file, filepath.ToSlash(name), first)
	})
}

func (t *FileTree) rootEntry(file, name string, first map[uint64]string) error {
	info, err := os.Lstat(file)
	if err != nil {
		return err
	}
	if info.Mode()&(fs.ModeSocket|fs.ModeNamedPipe) != 0 {
		return nil
	}
	target := ""
	if info.Mode()&fs.ModeSymlink != 0 {
		if target, err = os.Readlink(file); err != nil {
			return err
		}
	}
	h, err := tar.FileInfoHeader(info, target)
	if err != nil {
		return err
	}
	stat := info.Sys().(*syscall.Stat_t)
	kept := tar.Header{Typeflag: h.Typeflag, Linkname: h.Linkname, Mode: h.Mode, Uid: int(stat.Uid), Gid: int(stat.Gid), Size: h.Size}
	kept.Devmajor, kept.Devminor = h.Devmajor, h.Devminor // zero except for devices
	if h.Typeflag == tar.TypeReg && stat.Nlink > 1 {
		if other, ok := first[stat.Ino]; ok {
			kept.Typeflag, kept.Linkname, kept.Size = tar.TypeLink, other, 0
		} else {
			first[stat.Ino] = name
		}
	}
	t.put(name, entry{header: kept, source: file})
	return nil
}

// write writes the tree as a sorted tar archive, including parent directories.
func (t *FileTree) write(w io.Writer) error {
	all := maps.Clone(t.entries)
	for name := range t.entries {
		for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
			if _, ok := all[dir]; !ok {
				all[dir] = entry{header: tar.Header{Typeflag: tar.TypeDir, Name: dir, Mode: 0o755, ModTime: epoch, Format: tar.FormatPAX}}
			}
		}
	}
	tw := tar.NewWriter(w)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if err := all[name].write(tw); err != nil {
			return fmt.Errorf("layer: %s: %w", name, err)
		}
	}
	return tw.Close()
}

func (e entry) write(tw *tar.Writer) error {
	h := e.header
	if h.Typeflag == tar.TypeDir {
		h.Name += "/"
	}
	if err := tw.WriteHeader(&h); err != nil {
		return err
	}
	if h.Typeflag != tar.TypeReg {
		return nil
	}
	if e.source == "" {
		_, err := tw.Write(e.data)
		return err
	}
	f, err := os.Open(e.source)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(tw, f)
	return err
}
