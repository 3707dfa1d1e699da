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

	"reckon.dev/reckon/harness/util/filelock"
)

// A bundle is a zstd-compressed tar archive of cache entries. It provides components to machines
// that have no Go, registry or network.

// ErrInvalidBundle means that a file is not a valid, complete bundle.
var ErrInvalidBundle = errors.New("invalid or incomplete component bundle")

// ExportBundle writes cached components to w as a compressed archive, for import on an offline
// machine.
func ExportBundle(w io.Writer, artifacts []Artifact) error {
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

// files calls yield for each file of the artifact, with its path relative to the cache.
func (a Artifact) files(yield func(name, file string, info fs.FileInfo) error) error {
	return walkFiles(a.Dir, func(name, file string, info fs.FileInfo) error {
		return yield(path.Join("bin", a.Component, filepath.Base(a.Dir), name), file, info)
	})
}

func exportEntry(t *tar.Writer, a Artifact) error {
	return a.files(func(name, file string, info fs.FileInfo) error {
		h := &tar.Header{Name: name, Mode: int64(info.Mode().Perm()), Size: info.Size(), ModTime: a.BuiltAt}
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

// ImportBundle adds a bundle's components to the cache and returns them. It adds nothing if the bundle is
// truncated or contains unexpected files.
func (b *Builder) ImportBundle(ctx context.Context, r io.Reader) ([]Artifact, error) {
	s, err := b.newSession()
	if err != nil {
		return nil, err
	}
	l, err := filelock.Acquire(ctx, s.cache.lockPath("import"), func() {})
	if err != nil {
		return nil, explainDiskError(s.cache.dir, err)
	}
	defer l.Release()
	var out []Artifact
	err = s.cache.inTemp("import", "bundle", func(dir, work string) error {
		if err := unpackBundle(ctx, r, dir, work); err != nil {
			return err
		}
		out, err = s.installEntries(ctx, dir)
		return err
	})
	return out, err
}

// unpackBundle writes a bundle's files below dir, after checking them against each component's
// manifest.json. That file comes last in the archive, so this takes two passes. r may be a pipe, so
// the first pass keeps a copy in work.
func unpackBundle(ctx context.Context, r io.Reader, dir, work string) error {
	packed, err := os.Create(filepath.Join(work, "bundle"))
	if err != nil {
		return err
	}
	defer packed.Close()
	if err := checkBundle(ctx, io.TeeReader(io.LimitReader(r, maxBundleSize), packed)); err != nil {
		return err
	}
	if _, err := packed.Seek(0, io.SeekStart); err != nil {
		return err
	}
	return walkBundle(ctx, packed, func(entry, name string, h *tar.Header, content io.Reader) error {
		return writeFile(content, filepath.Join(dir, entry, name), fs.FileMode(h.Mode)&0o755|0o600)
	})
}

// installEntries verifies all entries under dir, then moves them into the cache.
func (s *session) installEntries(ctx context.Context, dir string) ([]Artifact, error) {
	dirs, err := filepath.Glob(filepath.Join(dir, "bin", "*", "*"))
	if err != nil {
		return nil, err
	}
	for _, d := range dirs {
		a, err := load(d)
		if err == nil {
			err = a.Verify(ctx)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrInvalidBundle, filepath.Base(d), err)
		}
	}
	var out []Artifact
	for _, d := range dirs {
		to := filepath.Join(s.cache.dir, strings.TrimPrefix(d, dir))
		if err := replaceDir(d, to); err != nil {
			return out, explainDiskError(s.cache.dir, err)
		}
		a, err := load(to)
		if err != nil {
			return out, err
		}
		out = append(out, a)
	}
	return out, nil
}
