package toolchain

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/zstd"

	"reckon.dev/reckon/harness/filelock"
)

// A bundle is a tar of cache entries, compressed with zstd, under their paths in the
// cache: what a machine without Go, a registry or a network needs of another's.

// ErrBundle: a file is no bundle, or not a whole one.
var ErrBundle = errors.New("no whole bundle of components")

// Export writes components as a bundle.
func Export(w io.Writer, artifacts []Artifact) error {
	z, err := zstd.NewWriter(w)
	if err != nil {
		return err
	}
	t := tar.NewWriter(z)
	for _, a := range artifacts {
		if err := exportEntry(t, a); err != nil {
			return fmt.Errorf("%s %s: %w", a.Component, a.Version, err)
		}
	}
	return errors.Join(t.Close(), z.Close())
}

// files yields those of a component, each with its name below a cache.
func (a Artifact) files(yield func(name, file string, info fs.FileInfo) error) error {
	root := path.Join("bin", a.Component, filepath.Base(a.Dir))
	return filepath.WalkDir(a.Dir, func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(a.Dir, file)
		if err != nil {
			return err
		}
		return yield(path.Join(root, filepath.ToSlash(rel)), file, info)
	})
}

func exportEntry(t *tar.Writer, a Artifact) error {
	return a.files(func(name, file string, info fs.FileInfo) error {
		h := &tar.Header{Name: name, Mode: int64(info.Mode().Perm()), Size: info.Size(), ModTime: a.Built}
		if err := t.WriteHeader(h); err != nil {
			return err
		}
		f, err := os.Open(file)
		if err != nil {
			return err
		}
		defer f.Close()
		_, err = io.Copy(t, f)
		return err
	})
}

// Import adds a bundle's components to the cache and returns them. A bundle that is cut,
// or that holds anything else, adds nothing.
func (b *Builder) Import(ctx context.Context, r io.Reader) ([]Artifact, error) {
	s, err := b.workshop()
	if err != nil {
		return nil, err
	}
	l, err := filelock.Acquire(ctx, s.cache.lockPath("import"), func() {})
	if err != nil {
		return nil, onDisk(s.cache.dir, err)
	}
	defer l.Release()
	var out []Artifact
	err = s.cache.inTemp("import", "bundle", func(dir, _ string) error {
		if err := unpackBundle(r, dir); err != nil {
			return err
		}
		out, err = s.adopt(ctx, dir)
		return err
	})
	return out, err
}

// unpackBundle writes a bundle's files below dir.
func unpackBundle(r io.Reader, dir string) error {
	z, err := zstd.NewReader(r)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrBundle, err)
	}
	defer z.Close()
	for t := tar.NewReader(z); ; {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%w: %w", ErrBundle, err)
		}
		if h.Typeflag == tar.TypeDir { // of one that was packed again
			continue
		}
		name := filepath.FromSlash(h.Name)
		if h.Typeflag != tar.TypeReg || !filepath.IsLocal(name) || len(strings.Split(h.Name, "/")) < 4 || !strings.HasPrefix(h.Name, "bin/") {
			return fmt.Errorf("%w: it holds %q", ErrBundle, h.Name)
		}
		if err := writeFile(t, filepath.Join(dir, name), fs.FileMode(h.Mode).Perm()); errors.Is(err, io.ErrUnexpectedEOF) {
			return fmt.Errorf("%w: it is cut", ErrBundle)
		} else if err != nil {
			return err
		}
	}
}

// adopt checks all entries below dir, then moves them into the cache.
func (s *workshop) adopt(ctx context.Context, dir string) ([]Artifact, error) {
	dirs, err := filepath.Glob(filepath.Join(dir, "bin", "*", "*"))
	if err != nil {
		return nil, err
	}
	if len(dirs) == 0 {
		return nil, fmt.Errorf("%w: it holds no component", ErrBundle)
	}
	for _, d := range dirs {
		a, err := load(d)
		if err == nil {
			err = a.Verify(ctx)
		}
		if err == nil && s.cache.entryDir(a.Component, a.Version, a.Key) != filepath.Join(s.cache.dir, strings.TrimPrefix(d, dir)) {
			err = fmt.Errorf("it is not %s %s", a.Component, a.Version)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrBundle, filepath.Base(d), err)
		}
	}
	var out []Artifact
	for _, d := range dirs {
		to := filepath.Join(s.cache.dir, strings.TrimPrefix(d, dir))
		if err := replaceDir(d, to); err != nil {
			return out, onDisk(s.cache.dir, err)
		}
		a, err := load(to)
		if err != nil {
			return out, err
		}
		out = append(out, a)
	}
	return out, nil
}
