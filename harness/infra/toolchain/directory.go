package toolchain

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
)

// directorySource builds a component from a local source directory, such as a patched controller.
// It uses the directory's go.mod without changing it.
type directorySource struct {
	compilation
	dir  string // absolute
	base string // release it is based on, or empty

	hash string // set by Identify
}

// directory returns the source that compiles the local directory in req.SourceDir.
func (s *session) directory(job compilation, req Request) ([]source, error) {
	if req.Version != "" {
		if err := checkVersion(job.component, req.Version); err != nil {
			return nil, err
		}
	}
	dir, err := filepath.Abs(req.SourceDir)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnbuildableDirectory, err)
	}
	return []source{&directorySource{compilation: job, dir: dir, base: req.Version}}, nil
}

// Identify returns a cache identity that is based on a hash of the source directory's content.
func (s *directorySource) Identify() (sourceIdentity, error) {
	var err error
	if s.hash, err = s.content(); err != nil {
		return sourceIdentity{}, err
	}
	s.version = "dir:" + s.hash[:12]
	s.meter.event.Version = s.version
	inputs := slices.Concat([]string{s.hash, s.ldflags()}, s.packages(), s.userFlags())
	return sourceIdentity{Version: s.version, Kind: FromDirectory, Inputs: inputs}, nil
}

// userFlags returns the flags of the user's GOFLAGS that apply to a directory.
func (s *directorySource) userFlags() []string {
	given := strings.Fields(lookup(s.session.env, "GOFLAGS"))
	return slices.DeleteFunc([]string{"-cover", "-race"}, func(flag string) bool {
		return !slices.Contains(given, flag)
	})
}

// coverFlag selects the packages of the module that Reckon does not patch. The cover tool ignores an
// overlay, and the patches keep the program on loopback.
func (s *directorySource) coverFlag(ctx context.Context) (string, error) {
	args := []string{"list", "-deps", "-f", "{{with .Module}}{{if .Main}}{{$.ImportPath}}{{end}}{{end}}"}
	out, err := s.runOnline(ctx, goRun{dir: s.dir, args: append(args, s.packages()...)})
	covered := slices.DeleteFunc(strings.Fields(string(out)), func(name string) bool {
		return slices.ContainsFunc(s.component.Edits, func(e SourcePatch) bool {
			return name == path.Join(s.component.Module, path.Dir(e.File))
		})
	})
	return "-coverpkg=" + strings.Join(covered, ","), s.explain(err)
}

// ldflags returns linker flags that make the binary report the release that the directory is based
// on, with the content hash as semver build metadata.
func (s *directorySource) ldflags() string {
	return s.component.ldflags(cmp.Or(s.base, "v0.0.0")+"+dir."+s.hash[:12], s.hash)
}

func (s *directorySource) packages() []string {
	out := make([]string, len(s.component.Programs))
	for i, p := range s.component.Programs {
		out[i] = "./" + strings.TrimPrefix(p.Package, ".")
	}
	return out
}

// Make compiles the directory. It fails if the directory changes during the build, because the
// binary would be cached under the wrong key.
func (s *directorySource) Make(ctx context.Context, dir, work string) (Origin, error) {
	if err := s.findGo(ctx); err != nil {
		return Origin{}, err
	}
	gomod, err := os.ReadFile(filepath.Join(s.dir, "go.mod"))
	if err != nil {
		return Origin{}, fmt.Errorf("%w: %w", ErrUnbuildableDirectory, err)
	}
	if err := s.requireGo(ctx, gomod); err != nil {
		return Origin{}, err
	}
	s.meter.phase(PhaseResolve)
	flags, err := s.overlayFlags(s.dir, work)
	if err != nil {
		return Origin{}, err
	}
	flags = slices.Concat(flags, s.userFlags(), []string{"-ldflags=" + s.ldflags()})
	s.component.CGO = s.component.CGO || slices.Contains(flags, "-race")
	if slices.Contains(flags, "-cover") {
		covered, err := s.coverFlag(ctx)
		if err != nil {
			return Origin{}, err
		}
		flags = append(flags, covered)
	}
	if err := s.compile(ctx, s.dir, s.packages(), flags, dir, work); err != nil {
		return Origin{}, err
	}
	if err := copyAssets(s.component, os.DirFS(s.dir), dir); err != nil {
		return Origin{}, err
	}
	after, err := s.content()
	if err != nil {
		return Origin{}, err
	}
	if after != s.hash {
		return Origin{}, fmt.Errorf("%w: %s changed during the build; run the build again", ErrUnbuildableDirectory, s.dir)
	}
	return Origin{Kind: FromDirectory, Module: s.component.Module, Dir: s.dir, DirContentHash: s.hash, BaseRelease: s.base,
		LinkerFlags: s.ldflags(), Edits: s.component.Edits}, nil
}

// content hashes the directory and any local directories in its go.mod replace directives.
func (s *directorySource) content() (string, error) {
	mod, err := os.ReadFile(filepath.Join(s.dir, "go.mod"))
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrUnbuildableDirectory, err)
	}
	f, err := modfile.Parse(filepath.Join(s.dir, "go.mod"), mod, nil)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrUnbuildableDirectory, err)
	}
	if f.Module == nil || f.Module.Mod.Path != s.component.Module {
		return "", fmt.Errorf("%w: %s is not the root of module %s (see its go.mod)", ErrUnbuildableDirectory, s.dir, s.component.Module)
	}
	h := sha256.New()
	if err := hashTree(h, s.dir); err != nil {
		return "", fmt.Errorf("%w: %w", ErrUnbuildableDirectory, err)
	}
	for _, r := range f.Replace {
		if r.New.Version != "" || filepath.IsLocal(r.New.Path) {
			continue // a module version, or a subdirectory that is already hashed
		}
		other := r.New.Path
		if !filepath.IsAbs(other) {
			other = filepath.Join(s.dir, other)
		}
		fmt.Fprintf(h, "replace %s %s\n", r.Old.Path, r.Old.Version)
		if err := hashTree(h, other); err != nil {
			return "", fmt.Errorf("%w: %w", ErrUnbuildableDirectory, err)
		}
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// hashTree hashes every file that go build may read. Any file can be embedded, so it skips only
// tests, hidden directories and node_modules.
func hashTree(h hash.Hash, root string) error {
	return filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := d.Name()
		if d.IsDir() {
			if path != root && (strings.HasPrefix(name, ".") || name == "node_modules") {
				return filepath.SkipDir
			}
			return nil
		}
		if strings.HasSuffix(name, "_test.go") {
			return nil
		}
		rel, err := filepath.Rel(root, path)
		if err != nil {
			return err
		}
		return hashFile(h, filepath.ToSlash(rel), path)
	})
}

// hashFile adds a file's name and digest to h. It follows symlinks, as the compiler does. For
// dangling links and special files it adds only the name.
func hashFile(h hash.Hash, name, path string) error {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		fmt.Fprintf(h, "%q other\n", name)
		return nil
	}
	digest, _, err := digestFile(path)
	if err != nil {
		return err
	}
	fmt.Fprintf(h, "%q %s\n", name, digest)
	return nil
}

// digestFile returns the SHA-256 of a file in hex, and its size in bytes.
func digestFile(path string) (string, int64, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", 0, err
	}
	defer f.Close()
	h := sha256.New()
	n, err := io.Copy(h, f)
	if err != nil {
		return "", 0, err
	}
	return hex.EncodeToString(h.Sum(nil)), n, nil
}
