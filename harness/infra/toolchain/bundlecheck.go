package toolchain

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// Limits of a bundle. The default bundle unpacks to about 0.5 GiB and has fewer than 100 files.
const (
	maxBundleSize   = 16 << 30 // bytes, packed and unpacked
	maxBundleFiles  = 100_000
	maxBundleWindow = 128 << 20 // bytes of memory for decompression
	maxManifestSize = 1 << 20
	maxBundleName   = 1024 // bytes of a file's path
)

// walkBundle calls visit for each regular file of a bundle. entry is the directory of the file's
// component, and name the path below it. It rejects other file types, paths outside of an entry
// and bundles over the limits.
func walkBundle(ctx context.Context, r io.Reader, visit func(entry, name string, h *tar.Header, content io.Reader) error) error {
	z, err := zstd.NewReader(r, zstd.WithDecoderMaxWindow(maxBundleWindow))
	if err != nil {
		return fmt.Errorf("%w: %w", ErrInvalidBundle, err)
	}
	defer z.Close()
	t := tar.NewReader(cancelableReader{ctx, z})
	var size int64
	for files := 1; ; files++ {
		h, err := t.Next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("%w: %w", ErrInvalidBundle, err)
		case files > maxBundleFiles:
			return fmt.Errorf("%w: it has more than the limit of %d files", ErrInvalidBundle, maxBundleFiles)
		case h.Size > maxBundleSize-size:
			return fmt.Errorf("%w: it unpacks to more than the limit of %d GiB", ErrInvalidBundle, maxBundleSize>>30)
		case h.Typeflag == tar.TypeDir: // tar adds these when a user repacks a bundle
			continue
		}
		size += h.Size
		parts := strings.SplitN(path.Clean(h.Name), "/", 4)
		if h.Typeflag != tar.TypeReg || !filepath.IsLocal(h.Name) || len(h.Name) > maxBundleName || len(parts) < 4 || parts[0] != "bin" {
			return fmt.Errorf("%w: unexpected file %.200q", ErrInvalidBundle, h.Name)
		}
		if err := visit(path.Join(parts[:3]...), parts[3], h, t); err != nil {
			return err
		}
	}
}

// cancelableReader fails once its context is done.
type cancelableReader struct {
	ctx context.Context
	r   io.Reader
}

func (c cancelableReader) Read(p []byte) (int, error) {
	if c.ctx.Err() != nil {
		return 0, context.Cause(c.ctx)
	}
	return c.r.Read(p)
}

// bundleEntry holds the file sizes and the manifest.json of one component in a bundle archive.
type bundleEntry struct {
	sizes    map[string]int64 // by path below the entry, without the manifest
	manifest *Artifact
}

// checkBundle verifies that each component of a bundle has a valid manifest and exactly the files
// that it lists. It writes nothing.
func checkBundle(ctx context.Context, r io.Reader) error {
	entries := map[string]*bundleEntry{}
	var manifestBytes int64
	err := walkBundle(ctx, r, func(dir, name string, h *tar.Header, content io.Reader) error {
		if entries[dir] == nil {
			entries[dir] = &bundleEntry{sizes: map[string]int64{}}
		}
		e := entries[dir]
		if _, seen := e.sizes[name]; seen || name == manifest && e.manifest != nil {
			return fmt.Errorf("%w: it contains %q twice", ErrInvalidBundle, h.Name)
		}
		if name != manifest {
			e.sizes[name] = h.Size
			return nil
		}
		manifestBytes += h.Size
		if manifestBytes > maxManifestSize {
			return fmt.Errorf("%w: its manifests exceed the limit of %d MiB", ErrInvalidBundle, maxManifestSize>>20)
		}
		raw, err := io.ReadAll(content)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrInvalidBundle, err)
		}
		a, err := parseManifest(raw)
		if err != nil {
			return fmt.Errorf("%w: %s: %w", ErrInvalidBundle, h.Name, err)
		}
		e.manifest = &a
		return nil
	})
	if err != nil {
		return err
	}
	if len(entries) == 0 {
		return fmt.Errorf("%w: it contains no component", ErrInvalidBundle)
	}
	for _, dir := range slices.Sorted(maps.Keys(entries)) {
		if err := entries[dir].check(dir); err != nil {
			return fmt.Errorf("%w: %s: %w", ErrInvalidBundle, dir, err)
		}
	}
	return nil
}

// check compares the entry's files with its manifest. A manifest lists programs and images one by
// one. Assets are covered by their directory and the total size.
func (e *bundleEntry) check(dir string) error {
	a := e.manifest
	if a == nil {
		return fmt.Errorf("%s is missing", manifest)
	}
	if want := (cache{}).entryDir(a.Component, a.Version, a.CacheKey); dir != want {
		return fmt.Errorf("%s describes %s", manifest, want)
	}
	listed := map[string]bool{imageList: len(a.Images) > 0}
	for _, b := range a.Binaries {
		listed[b.Path] = true
	}
	for _, img := range a.Images {
		listed[img.Path] = true
	}
	var total int64
	for _, name := range slices.Sorted(maps.Keys(e.sizes)) {
		if isAsset := a.AssetsDir != "" && strings.HasPrefix(name, a.AssetsDir+"/"); !listed[name] && !isAsset {
			return fmt.Errorf("%s does not list %q", manifest, name)
		}
		total += e.sizes[name]
	}
	if total != a.SizeBytes {
		return fmt.Errorf("its files have %d bytes, but %s lists %d; a file was added, removed or edited", total, manifest, a.SizeBytes)
	}
	return nil
}
