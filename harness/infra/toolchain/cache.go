package toolchain

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"reckon.dev/reckon/harness/util/filelock"
)

// cache is the directory that holds all build results:
//
//	bin/<component>/<version>-<short key>/   manifest.json, bin/, assets/
//	images/<component>/<tag>/                image.json, image.tar of a component's programs
//	pins/<component>@<version>-<programs>/   go.mod, go.sum of versions without a committed pin
//	locks/<component>@<version>.lock         held while one of the above is built
//	tmp/<component>@<version>/<random>/      build in progress; garbage unless its lock is held
//
// Entries are created by an atomic rename, so they are never partial.
type cache struct{ dir string }

// Artifact is a built component in the cache.
type Artifact struct {
	Component    string    `json:"component"`
	Version      string    `json:"version"`
	CacheKey     string    `json:"key"` // hex SHA-256 of all build inputs
	Origin       Origin    `json:"origin"`
	Binaries     []Binary  `json:"binaries"`
	Images       []Image   `json:"images,omitempty"`
	AssetsDir    string    `json:"assets,omitempty"` // directory of the component's manifests, or empty
	GoVersion    string    `json:"go"`               // e.g. go1.26.8; empty if not compiled locally
	Platform     string    `json:"platform"`         // e.g. linux/amd64
	BuiltAt      time.Time `json:"built"`            // when the artifact was built, in UTC
	BuildSeconds float64   `json:"tookSeconds"`      // wall time of the build, in seconds
	SizeBytes    int64     `json:"size"`             // total size of the artifact's files, in bytes
	Dir          string    `json:"-"`                // the artifact's directory in the cache
}

// Binary is one executable of an artifact.
type Binary struct {
	Name   string `json:"name"`
	Path   string `json:"path"` // absolute path; the cache's metadata file stores it relative to the artifact's directory
	SHA256 string `json:"sha256"`
	Size   int64  `json:"size"` // bytes
}

// Image is one container image of an artifact, as an archive for docker load.
type Image struct {
	Ref    string `json:"ref"`    // name and tag; the tag includes a content hash
	Path   string `json:"path"`   // absolute path; the cache's metadata file stores it relative to the artifact's directory
	Digest string `json:"digest"` // digest of the image manifest
	ID     string `json:"id"`     // digest of the image configuration
	Size   int64  `json:"size"`   // size of the image archive, in bytes
}

// locate resolves the image's path against its cache directory and checks the archive's size.
func (img *Image) locate(dir string) error {
	img.Path = filepath.Join(dir, img.Path)
	if info, err := os.Stat(img.Path); err != nil || info.Size() != img.Size {
		return fmt.Errorf("%w: %s has changed since it was built", ErrCachedBinaryDamaged, img.Path)
	}
	return nil
}

// BinaryPath returns the path of the named binary, or an error that lists the available ones.
func (a Artifact) BinaryPath(program string) (string, error) {
	names := make([]string, len(a.Binaries))
	for i, b := range a.Binaries {
		if b.Name == program {
			return b.Path, nil
		}
		names[i] = b.Name
	}
	return "", fmt.Errorf("%s %s has no program %q (available: %s)", a.Component, a.Version, program, strings.Join(names, ", "))
}

// Verify checks the SHA-256 of every binary and returns ErrCachedBinaryDamaged on a mismatch.
func (a Artifact) Verify(ctx context.Context) error {
	for _, b := range a.Binaries {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		got, _, err := digestFile(b.Path)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrCachedBinaryDamaged, err)
		}
		if got != b.SHA256 {
			return fmt.Errorf("%w: %s has SHA-256 %s, but had %s when it was built", ErrCachedBinaryDamaged, b.Path, got, b.SHA256)
		}
	}
	return nil
}

const manifest = "manifest.json"

// imageList is the file in a cache entry that lists the component's container images.
const imageList = "images.json"

func fileName(version string) string { return strings.ReplaceAll(version, ":", "-") }

func targetName(component, version string) string { return component + "@" + fileName(version) }

func (c cache) entryDir(component, version, key string) string {
	return filepath.Join(c.dir, "bin", component, fileName(version)+"-"+key[:12])
}

func (c cache) pinDir(component, version, programs string) string {
	return filepath.Join(c.dir, "pins", targetName(component, version)+"-"+programs)
}

func (c cache) lockPath(target string) string { return filepath.Join(c.dir, "locks", target+".lock") }

// lock acquires the lock for a component version and reports progress if it must wait. It also
// removes temporary files left by a killed holder.
func (c cache) lock(ctx context.Context, component, version string, m *progressReporter) (*filelock.Lock, error) {
	target := targetName(component, version)
	l, err := filelock.Acquire(ctx, c.lockPath(target), func() { m.phase(PhaseWait) })
	if err != nil {
		return nil, explainDiskError(c.dir, err)
	}
	// Removal can fail while orphaned compilers still write there. That is harmless, because the
	// next temporary directory has another name.
	_ = os.RemoveAll(filepath.Join(c.dir, "tmp", target))
	return l, nil
}

// inTemp calls do with two temporary directories on the cache's file system: dir to be renamed into
// the cache, and work for scratch files. It removes both afterwards. The caller must hold the lock
// for the component version.
func (c cache) inTemp(component, version string, do func(dir, work string) error) error {
	parent := filepath.Join(c.dir, "tmp", targetName(component, version))
	defer os.RemoveAll(parent)
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return explainDiskError(c.dir, err)
	}
	temp, err := os.MkdirTemp(parent, "")
	if err != nil {
		return explainDiskError(c.dir, err)
	}
	dir, work := filepath.Join(temp, "entry"), filepath.Join(temp, "work")
	for _, d := range []string{dir, work} {
		if err := os.Mkdir(d, 0o755); err != nil {
			return explainDiskError(c.dir, err)
		}
	}
	return explainDiskError(c.dir, do(dir, work))
}

// replaceDir moves the directory from to the path to, first removing anything that is already
// there.
func replaceDir(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	return os.Rename(from, to)
}

// pathElement matches the component names and versions that are safe as part of a file name.
var pathElement = regexp.MustCompile(`^\w[\w.+:-]*$`)

// parseManifest decodes a manifest and validates the fields that become paths.
func parseManifest(raw []byte) (Artifact, error) {
	var a Artifact
	if err := json.Unmarshal(raw, &a); err != nil {
		return Artifact{}, err
	}
	switch {
	case !pathElement.MatchString(a.Component):
		return Artifact{}, fmt.Errorf("invalid component %.80q", a.Component)
	case !pathElement.MatchString(a.Version):
		return Artifact{}, fmt.Errorf("invalid version %.80q", a.Version)
	case !sha256sum.MatchString(a.CacheKey):
		return Artifact{}, fmt.Errorf("invalid key %.80q, expected 64 hexadecimal digits", a.CacheKey)
	}
	paths := []string{cmp.Or(a.AssetsDir, "assets")}
	for _, b := range a.Binaries {
		paths = append(paths, b.Path)
	}
	for _, img := range a.Images {
		paths = append(paths, img.Path)
	}
	for _, path := range paths {
		if !filepath.IsLocal(path) {
			return Artifact{}, fmt.Errorf("the path %.80q is not inside the component's directory", path)
		}
	}
	return a, nil
}

// load reads a cache entry. It checks file sizes but not digests, because hashing takes as long as
// starting the binaries. It returns ErrCachedBinaryDamaged for an invalid entry and fs.ErrNotExist
// for a missing one.
func load(dir string) (Artifact, error) {
	raw, err := os.ReadFile(filepath.Join(dir, manifest))
	if err != nil {
		return Artifact{}, err
	}
	a, err := parseManifest(raw)
	if err != nil {
		return Artifact{}, fmt.Errorf("%w: %s: %w", ErrCachedBinaryDamaged, filepath.Join(dir, manifest), err)
	}
	a.Dir = dir
	for i := range a.Binaries {
		b := &a.Binaries[i]
		b.Path = filepath.Join(dir, b.Path)
		info, err := os.Stat(b.Path)
		if err != nil || info.Size() != b.Size || info.Mode()&0o100 == 0 {
			return Artifact{}, fmt.Errorf("%w: %s has changed since it was built", ErrCachedBinaryDamaged, b.Path)
		}
	}
	for i := range a.Images {
		if err := a.Images[i].locate(dir); err != nil {
			return Artifact{}, err
		}
	}
	if a.AssetsDir != "" {
		a.AssetsDir = filepath.Join(dir, a.AssetsDir)
		if _, err := os.Stat(a.AssetsDir); err != nil {
			return Artifact{}, fmt.Errorf("%w: %w", ErrCachedBinaryDamaged, err)
		}
	}
	return a, nil
}

// writeManifest writes manifest.json for the cache entry in dir, with its files' sizes and digests.
func writeManifest(dir string, a Artifact, programs []Program) error {
	for _, p := range programs {
		rel := filepath.Join("bin", p.Name)
		digest, size, err := digestFile(filepath.Join(dir, rel))
		if err != nil {
			return fmt.Errorf("%s %s: the build did not produce %s: %w", a.Component, a.Version, p.Name, err)
		}
		a.Binaries = append(a.Binaries, Binary{Name: p.Name, Path: rel, SHA256: digest, Size: size})
	}
	if _, err := os.Stat(filepath.Join(dir, "assets")); err == nil {
		a.AssetsDir = "assets"
	}
	raw, err := os.ReadFile(filepath.Join(dir, imageList))
	if err == nil {
		err = json.Unmarshal(raw, &a.Images)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	err = walkFiles(dir, func(_, _ string, info fs.FileInfo) error {
		a.SizeBytes += info.Size()
		return nil
	})
	if err != nil {
		return err
	}
	raw, err = json.MarshalIndent(a, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, manifest), append(raw, '\n'), 0o644)
}

// entries returns a component's valid cache entries, sorted by directory name.
func (c cache) entries(component string) ([]Artifact, error) {
	parent := filepath.Join(c.dir, "bin", component)
	dirs, err := os.ReadDir(parent)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var out []Artifact
	for _, d := range dirs {
		if a, err := load(filepath.Join(parent, d.Name())); err == nil {
			out = append(out, a)
		}
	}
	return out, nil
}

// sweep removes temporary directories older than before and returns their paths. It skips those
// whose lock is held by a running builder.
func (c cache) sweep(before time.Time) (removed []string, err error) {
	parent := filepath.Join(c.dir, "tmp")
	targets, err := os.ReadDir(parent)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, t := range targets {
		dir := filepath.Join(parent, t.Name())
		info, statErr := t.Info()
		if statErr != nil || info.ModTime().After(before) {
			continue
		}
		l, lockErr := filelock.TryLock(c.lockPath(t.Name()))
		if lockErr != nil {
			return removed, lockErr
		}
		if l == nil {
			continue
		}
		err := os.RemoveAll(dir)
		l.Release()
		if err != nil {
			return removed, err
		}
		removed = append(removed, dir)
	}
	return removed, nil
}
