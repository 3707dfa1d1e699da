package toolchain

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// copyAssets copies the component's assets from root to <out>/assets, keeping their relative paths.
// A pattern without matches is an error, because missing CRDs would cause a confusing failure
// later.
func copyAssets(c Component, root, out string) error {
	for _, pattern := range c.Assets {
		files, err := filepath.Glob(filepath.Join(root, filepath.FromSlash(pattern)))
		if err != nil {
			return err
		}
		if len(files) == 0 {
			return fmt.Errorf("%s: no file matches %s in its sources", c.Name, pattern)
		}
		for _, f := range files {
			if info, err := os.Stat(f); err == nil && info.IsDir() {
				continue
			}
			rel, err := filepath.Rel(root, f)
			if err != nil {
				return err
			}
			if err := copyFile(f, filepath.Join(out, "assets", rel), 0o644); err != nil {
				return err
			}
		}
	}
	return nil
}

func copyFile(from, to string, mode fs.FileMode) error {
	f, err := os.Open(from)
	if err != nil {
		return err
	}
	defer f.Close()
	return writeFile(f, to, mode)
}

// writeFile creates a new file and its parent directories. It fails if the file exists.
func writeFile(from io.Reader, to string, mode fs.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, from)
	return errors.Join(err, f.Close())
}

// moduleAssets extracts the assets for downloaded binaries from the Go module of the same version,
// and returns the module's checksum. It does nothing if the component has no assets.
func (s *releaseSource) moduleAssets(ctx context.Context, f *fetcher, dir, work string) (sum string, err error) {
	if len(s.component.Assets) == 0 {
		return "", nil
	}
	query := s.version
	if q := s.component.Release.Query; q != "" {
		query = s.fill(q, "")
	}
	archive, sum, err := s.moduleByGo(ctx, query, work)
	if errors.Is(err, ErrNoGo) {
		archive, sum, err = s.moduleByProxy(ctx, f, query, work)
	}
	root := filepath.Join(work, "assets")
	if err == nil {
		err = unzipAssets(archive, s.component, root)
	}
	if err != nil {
		return "", fmt.Errorf("the manifests of %s %s: %w", s.component.Name, s.version, err)
	}
	return sum, copyAssets(s.component, root, dir)
}

// moduleByGo lets the go command download and verify the module with the user's settings. It
// returns the archive's path and checksum.
func (s *releaseSource) moduleByGo(ctx context.Context, query, work string) (archive, sum string, err error) {
	if err := s.findGo(ctx); err != nil {
		return "", "", err
	}
	// An empty module hides any go.mod above the cache, which might require a newer Go.
	dir := filepath.Join(work, "download")
	if err := (pin{mod: []byte("module reckon.build/download\n")}).write(dir); err != nil {
		return "", "", err
	}
	m, err := s.fetch(ctx, dir, s.component.Module+"@"+query)
	// Go reports an error for a module that requires a newer Go, but only after it has downloaded
	// and verified the archive. Nothing is compiled here, so that is enough.
	if err == nil && m.Error != "" && (m.Zip == "" || classify(m.Error) != ErrGoTooOld) {
		err = errors.New(oneLine(m.Error))
	}
	return m.Zip, m.Sum, err
}

// unzipAssets extracts the component's assets from a module archive into root.
func unzipAssets(archive string, c Component, root string) error {
	z, err := zip.OpenReader(archive)
	if err != nil {
		return err
	}
	defer z.Close()
	for _, entry := range z.File {
		_, name, _ := strings.Cut(entry.Name, "@") // module@version/path
		_, name, _ = strings.Cut(name, "/")
		if !c.isAsset(name) || entry.FileInfo().IsDir() || !filepath.IsLocal(name) {
			continue
		}
		if err := unzip(entry, filepath.Join(root, filepath.FromSlash(name))); err != nil {
			return err
		}
	}
	return nil
}

func (c Component) isAsset(name string) bool {
	for _, pattern := range c.Assets {
		if ok, _ := path.Match(pattern, name); ok {
			return true
		}
	}
	return false
}

func unzip(entry *zip.File, to string) error {
	r, err := entry.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	return writeFile(r, to, 0o644)
}
