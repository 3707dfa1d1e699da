package image

import (
	"debug/elf"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// AddPrograms adds programs from the file system at root, with their symlink targets, dynamic
// loader and shared libraries. patterns selects additional files, such as plugins.
func (t *FileTree) AddPrograms(root string, programs []string, patterns ...string) error {
	c := t.closure(root)
	for _, p := range programs {
		if err := c.add(p); err != nil {
			return err
		}
	}
	for _, pattern := range patterns {
		files, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil {
			return err
		}
		for _, f := range files {
			name, err := filepath.Rel(root, f)
			if err != nil {
				return err
			}
			if err := c.add(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

// AddLibraries adds the dynamic loader and shared libraries that programs need, from the file
// system at root. It does not add the programs.
func (t *FileTree) AddLibraries(root string, programs []string) error {
	c := t.closure(root)
	for _, p := range programs {
		if err := c.libraries(filepath.Base(p), p); err != nil {
			return err
		}
	}
	return nil
}

func (t *FileTree) closure(root string) closure {
	// With a merged /usr, the loader's path starts with a symlink.
	for _, dir := range []string{"lib", "lib64", "bin", "sbin"} {
		if to, err := os.Readlink(filepath.Join(root, dir)); err == nil {
			t.AddSymlink(dir, to)
		}
	}
	return closure{tree: t, root: root, done: map[string]bool{}}
}

// closure copies programs from a root file system into an image layer, together with the symlink
// targets and shared libraries that they need.
type closure struct {
	tree *FileTree
	root string
	done map[string]bool
}

// add adds a file to the layer with everything that it needs. name is relative to the root file
// system.
func (c *closure) add(name string) error {
	name = c.resolveDir(name)
	if c.done[name] {
		return nil
	}
	c.done[name] = true
	file := filepath.Join(c.root, name)
	info, err := os.Lstat(file)
	if err != nil {
		return err
	}
	if info.Mode()&fs.ModeSymlink != 0 {
		to, err := os.Readlink(file)
		if err != nil {
			return err
		}
		c.tree.AddSymlink(name, to)
		return c.add(join(path.Dir(name), to))
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is neither a file nor a link", name)
	}
	if err := c.tree.AddFile(name, info.Mode(), file); err != nil {
		return err
	}
	return c.libraries(name, file)
}

// join returns the path, relative to the root file system, of the target of a symlink in dir.
func join(dir, to string) string {
	if path.IsAbs(to) {
		return strings.TrimPrefix(path.Clean(to), "/")
	}
	return path.Join(dir, to)
}

// resolveDir cleans a path and resolves its first directory if that is a symlink, as lib often is
// to usr/lib.
func (c *closure) resolveDir(name string) string {
	name = strings.TrimPrefix(path.Clean("/"+name), "/")
	first, rest, nested := strings.Cut(name, "/")
	if to, err := os.Readlink(filepath.Join(c.root, first)); nested && err == nil {
		return path.Join(join("", to), rest)
	}
	return name
}

// libraries adds the loader and shared libraries that an ELF file needs.
func (c *closure) libraries(name, file string) error {
	f, err := elf.Open(file)
	if err != nil {
		return nil // not an ELF file
	}
	defer f.Close()
	if loader := DynamicLoader(f); loader != "" {
		if err := c.add(loader); err != nil {
			return fmt.Errorf("%s: reading its dynamic loader: %w", name, err)
		}
	}
	// Section 0 must be SHT_NULL. In conda-forge's binaries, patchelf overwrites it with a segment
	// header that parses as a dynamic section.
	if len(f.Sections) > 0 {
		f.Sections[0].Type = elf.SHT_NULL
	}
	libs, err := f.ImportedLibraries()
	if err != nil {
		return fmt.Errorf("%s: reading its shared libraries: %w", name, err)
	}
	for _, lib := range libs {
		if err := c.sharedObject(lib); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func (c *closure) sharedObject(lib string) error {
	for _, pattern := range []string{"usr/lib/*/" + lib, "usr/lib/" + lib, "usr/lib64/" + lib} {
		found, err := filepath.Glob(filepath.Join(c.root, pattern))
		if err != nil {
			return err
		}
		if len(found) > 0 {
			name, err := filepath.Rel(c.root, found[0])
			if err != nil {
				return err
			}
			return c.add(name)
		}
	}
	return fmt.Errorf("shared library %s not found under %s", lib, c.root)
}

// DynamicLoader returns the path of the loader that an ELF program requires, or "" if it has none.
func DynamicLoader(f *elf.File) string {
	for _, p := range f.Progs {
		if p.Type != elf.PT_INTERP {
			continue
		}
		raw := make([]byte, p.Filesz)
		if _, err := p.ReadAt(raw, 0); err != nil {
			return ""
		}
		return strings.TrimRight(string(raw), "\x00")
	}
	return ""
}
