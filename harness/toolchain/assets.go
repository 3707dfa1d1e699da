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

	"golang.org/x/mod/module"
	"golang.org/x/mod/sumdb/dirhash"
)

// copyAssets copies the component's assets from root to <out>/assets, under
// their paths in the module. A pattern without files is an error: a component
// without its CRDs would fail much later and less clearly.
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

// writeFile makes a file that is not there yet, and the directories above it.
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

// moduleAssets brings the assets of programs that were not compiled here: out of
// the module of the same version, whose checksum it returns. Without assets it
// does nothing.
func (s *releaseSource) moduleAssets(ctx context.Context, f *fetcher, dir, work string) (sum string, err error) {
	if len(s.component.Assets) == 0 {
		return "", nil
	}
	query := s.version
	if q := s.component.Release.Query; q != "" {
		query = s.fill(q, "")
	}
	root, sum, err := s.moduleByGo(ctx, query, work)
	if errors.Is(err, ErrNoGo) {
		root, sum, err = s.moduleByProxy(ctx, f, query, work)
	}
	if err != nil {
		return "", fmt.Errorf("the manifests of %s %s: %w", s.component.Name, s.version, err)
	}
	return sum, copyAssets(s.component, root, dir)
}

// moduleByGo lets the go command fetch and check the module, with all that the user
// has set for it.
func (s *releaseSource) moduleByGo(ctx context.Context, query, work string) (root, sum string, err error) {
	if err := s.begin(ctx); err != nil {
		return "", "", err
	}
	m, err := s.fetch(ctx, work, s.component.Module+"@"+query)
	if err == nil && m.Error != "" {
		err = errors.New(oneLine(m.Error))
	}
	return m.Dir, m.Sum, err
}

// moduleByProxy fetches the module's archive itself, for machines without Go.
func (s *releaseSource) moduleByProxy(ctx context.Context, f *fetcher, query, work string) (root, sum string, err error) {
	proxy, _, _ := strings.Cut(lookup(s.shop.env, "GOPROXY"), ",")
	if !strings.Contains(proxy, "://") {
		return "", "", fmt.Errorf("%w, nor a module proxy in GOPROXY that has them", ErrNoGo)
	}
	proxy = strings.TrimSuffix(proxy, "/")
	escaped, err := module.EscapePath(s.component.Module)
	if err != nil {
		return "", "", err
	}
	archive := filepath.Join(work, "module.zip")
	_, err = f.file(ctx, proxy+"/"+escaped+"/@v/"+query+".zip", "", archive, func(archive string) (err error) {
		sum, err = s.moduleSum(archive, query)
		return err
	})
	if err != nil {
		return "", "", err
	}
	root = filepath.Join(work, "module")
	return root, sum, unzipAssets(archive, s.component, root)
}

// moduleSum is the checksum of a module's archive: of the default version, that of its pin.
func (s *releaseSource) moduleSum(archive, query string) (string, error) {
	sum, err := dirhash.HashZip(archive, dirhash.Hash1)
	if err != nil || s.component.Pin == "" || query != s.component.Default {
		return sum, err
	}
	p, err := committedPin(s.component.Pin)
	if err != nil {
		return "", err
	}
	if want := p.moduleSum(s.component.Module, query); sum != want {
		return "", fmt.Errorf("%w: it is %s, expected %s", ErrChecksum, sum, want)
	}
	return sum, nil
}

// unzipAssets writes the files of a module's archive that the component's patterns
// name, under their paths in the module.
func unzipAssets(archive string, c Component, root string) error {
	z, err := zip.OpenReader(archive)
	if err != nil {
		return err
	}
	defer z.Close()
	for _, entry := range z.File {
		_, name, _ := strings.Cut(entry.Name, "@") // module@version/path
		_, name, _ = strings.Cut(name, "/")
		if !c.isAsset(name) || !filepath.IsLocal(name) {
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
