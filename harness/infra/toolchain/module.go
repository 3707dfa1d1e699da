package toolchain

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"
)

// moduleSource compiles a component from its published Go module, with all dependency versions
// pinned.
type moduleSource struct{ compilation }

// Identify returns the cache identity of a build from a Go module. For the default version it
// includes the committed go.mod and go.sum. Dependencies of other versions are resolved at build
// time.
func (s *moduleSource) Identify() (sourceIdentity, error) {
	id := sourceIdentity{Version: s.version, Kind: FromModule, Inputs: s.component.packages()}
	if s.pinName() == "" {
		return id, nil
	}
	p, err := committedPin(s.pinName())
	id.Inputs = append(id.Inputs, string(p.mod), string(p.sum))
	return id, err
}

// pinName returns the directory of the version's committed pin, or "" if it has none.
func (s *moduleSource) pinName() string {
	if s.version == s.component.Default {
		return s.component.Pin
	}
	return s.component.FormerPins[s.version]
}

// Make compiles the component's Go module with pinned dependencies. It then copies assets such as
// CRDs from the module cache, which the build has just filled.
func (s *moduleSource) Make(ctx context.Context, dir, work string) (Origin, error) {
	if err := s.findGo(ctx); err != nil {
		return Origin{}, err
	}
	p, err := s.findPin(ctx, filepath.Join(work, "pin"))
	if err == nil {
		err = s.requireGo(ctx, p.mod)
	}
	if err != nil {
		return Origin{}, s.withVersions(ctx, err)
	}
	build := filepath.Join(work, "module")
	if err := p.write(build); err != nil {
		return Origin{}, err
	}
	s.meter.phase(PhaseResolve)
	root, err := s.root(ctx, build)
	if err != nil {
		return Origin{}, s.withVersions(ctx, err)
	}
	if len(s.component.Edits) > 0 {
		if err := s.replaceByCopy(build, root, filepath.Join(work, "source")); err != nil {
			return Origin{}, err
		}
	}
	sum := p.moduleSum(s.component.Module, p.requiredVersion(s.component.Module))
	ldflags := s.component.ldflags(s.version, cmp.Or(sum, "module"))
	if err := s.compile(ctx, build, s.component.packages(), []string{"-ldflags=" + ldflags}, dir, work); err != nil {
		return Origin{}, s.withVersions(ctx, err)
	}
	return Origin{Kind: FromModule, Module: s.component.Module, ModuleChecksum: sum, LinkerFlags: ldflags, Edits: s.component.Edits},
		copyAssets(s.component, os.DirFS(root), dir)
}

// replaceByCopy makes a patched copy of the component's module in dir, and adds a replace directive
// for it to the go.mod in build. The copy has the same requirements, so go.sum remains valid.
func (s *moduleSource) replaceByCopy(build, root, dir string) error {
	if err := s.copyEdited(root, dir); err != nil {
		return err
	}
	file := filepath.Join(build, "go.mod")
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	mod, err := modfile.Parse(file, text, nil)
	if err != nil {
		return err
	}
	if err := mod.AddReplace(s.component.Module, "", dir, ""); err != nil {
		return err
	}
	if text, err = mod.Format(); err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o644)
}

// root downloads the component's module and returns its source directory.
func (s *moduleSource) root(ctx context.Context, build string) (string, error) {
	m, err := s.fetch(ctx, build, s.component.Module)
	if err == nil && m.Error != "" {
		err = fmt.Errorf("fetching %s %s: %s", s.component.Name, s.version, oneLine(m.Error))
	}
	return m.Dir, err
}

// findPin returns the go.mod and go.sum to build with: the committed ones for the default version,
// or else cached ones, or else new ones that it resolves in temp. The caller must hold the
// version's cache lock.
func (s *moduleSource) findPin(ctx context.Context, temp string) (pin, error) {
	if name := s.pinName(); name != "" {
		return committedPin(name)
	}
	if old := s.component.Oldest; old != "" && semver.Compare(s.version, old) < 0 {
		return pin{}, s.versionError(ErrVersionUnavailable, "releases before "+old+" do not compile with current Go versions")
	}
	// The set of programs determines which modules go.sum must list.
	programs := sha256.Sum256([]byte(strings.Join(s.component.packages(), " ")))
	dir := s.session.cache.pinDir(s.component.Name, s.version, fmt.Sprintf("%x", programs[:4]))
	if p, err := readPin(os.DirFS(dir), "go.mod", "go.sum"); !errors.Is(err, fs.ErrNotExist) {
		return p, err
	}
	if err := s.resolve(ctx, temp); err != nil {
		return pin{}, err
	}
	if err := replaceDir(temp, dir); err != nil {
		return pin{}, err
	}
	return readPin(os.DirFS(dir), "go.mod", "go.sum")
}

// resolve writes a go.mod and go.sum to dir that pin all dependencies of the component. Go's
// checksum database verifies all downloads.
func (s *moduleSource) resolve(ctx context.Context, dir string) error {
	s.meter.phase(PhaseResolve)
	// An empty go.mod stops the go command from using one in a parent directory.
	if err := (pin{mod: []byte("module reckon.build/resolve\n")}).write(dir); err != nil {
		return err
	}
	version, own, err := s.fetchModFile(ctx, dir)
	if err != nil {
		return err
	}
	mod, err := buildModule(s.component.Name, s.component.Module, version, own)
	if err != nil {
		return err
	}
	if err := (pin{mod: mod}).write(dir); err != nil {
		return err
	}
	for _, p := range s.component.packages() {
		// Add one program at a time. A tool directive keeps only that package's dependencies in
		// go.mod and go.sum.
		args := []string{"get", "-tool", p + "@" + version}
		env := []string{"GOFLAGS=" + strings.Replace(lookup(s.gocmd.env, "GOFLAGS"), "-mod=readonly", "-mod=mod", 1)}
		if _, err := s.runOnline(ctx, goRun{dir: dir, env: env, args: args}); err != nil {
			return s.explain(err)
		}
	}
	return nil
}

// fetchModFile downloads the module and returns its module version and its go.mod. It returns a
// *VersionError if the version is unavailable or needs a newer Go.
func (s *moduleSource) fetchModFile(ctx context.Context, dir string) (version string, mod []byte, err error) {
	at := s.component.Module + "@" + s.component.moduleQuery(s.version)
	s.meter.send(PhaseDownload, 0, 0, at)
	m, err := s.fetch(ctx, dir, at)
	if err != nil {
		return "", nil, err
	}
	own, readErr := os.ReadFile(m.GoMod)
	if readErr == nil {
		if err := s.requireGo(ctx, own); err != nil {
			return "", nil, err
		}
	}
	if m.Error == "" || readErr == nil && classify(m.Error) == ErrGoTooOld { // requireGo has fixed that
		return m.Version, own, readErr
	}
	switch kind := classify(m.Error); kind {
	case nil:
		return "", nil, s.versionError(ErrVersionUnavailable, "the Go module proxy returned: "+oneLine(m.Error))
	case ErrGoTooOld:
		return "", nil, s.versionError(kind, oneLine(m.Error))
	default:
		return "", nil, fmt.Errorf("fetching %s %s: %w: %s", s.component.Name, s.version, kind, oneLine(m.Error))
	}
}

func (s *moduleSource) versionError(kind error, reason string) *VersionError {
	return &VersionError{Kind: kind, Component: s.component.Name, Version: s.version, Reason: reason}
}

// withVersions adds the list of available versions to a VersionError.
func (s *moduleSource) withVersions(ctx context.Context, err error) error {
	if e, ok := errors.AsType[*VersionError](err); ok {
		e.Available, _ = s.session.available(ctx, s.component)
	}
	return err
}
