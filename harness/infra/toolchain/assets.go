package toolchain

import (
	"archive/zip"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
)

// copyAssets copies the component's assets from root to <out>/assets, keeping their relative paths.
// A pattern without matches is an error, because missing CRDs would cause a confusing failure
// later.
func copyAssets(c Component, root fs.FS, out string) error {
	for _, pattern := range c.Assets {
		files, err := fs.Glob(root, pattern)
		if err != nil {
			return err
		}
		if len(files) == 0 {
			return fmt.Errorf("%s: no source file matches %s", c.Name, pattern)
		}
		for _, name := range files {
			if info, err := fs.Stat(root, name); err == nil && info.IsDir() {
				continue
			}
			if err := copyFile(root, name, filepath.Join(out, "assets", name), 0o644); err != nil {
				return err
			}
		}
	}
	return nil
}

// assetSource provides a component without programs. It needs no compiler.
type assetSource struct{ releaseSource }

func (s *assetSource) Identify() (sourceIdentity, error) {
	return sourceIdentity{Version: s.version, Kind: FromRelease}, nil
}

func (s *assetSource) Make(ctx context.Context, dir, work string) (Origin, error) {
	sum, err := s.moduleAssets(ctx, s.session.fetcher(s.meter), dir, work)
	return Origin{Kind: FromRelease, Module: s.component.Module, ModuleChecksum: sum}, err
}

// moduleAssets extracts the assets for downloaded binaries from the Go module of the same version,
// and returns the module's checksum. It does nothing if the component has no assets.
func (s *releaseSource) moduleAssets(ctx context.Context, f *fetcher, dir, work string) (sum string, err error) {
	if len(s.component.Assets) == 0 {
		return "", nil
	}
	query := s.component.moduleQuery(s.version)
	archive, sum, err := s.moduleByGo(ctx, query, work)
	if errors.Is(err, ErrNoGo) {
		archive, sum, err = s.moduleByProxy(ctx, f, query, work)
	}
	var z *zip.ReadCloser
	if err == nil {
		z, err = zip.OpenReader(archive)
	}
	if err != nil {
		return "", fmt.Errorf("collecting the manifests of %s %s: %w", s.component.Name, s.version, err)
	}
	defer z.Close()
	return sum, copyAssets(s.component, moduleRoot(z, s.component.Module), dir)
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

// moduleRoot returns the directory module@version of a module's archive, or the whole archive if it
// has no such directory.
func moduleRoot(archive fs.FS, module string) fs.FS {
	dirs, _ := fs.Glob(archive, module+"@*") // a module path has no wildcards
	if root, err := fs.Sub(archive, cmp.Or(dirs...)); err == nil {
		return root
	}
	return archive
}
