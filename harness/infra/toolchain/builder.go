// Package toolchain provides the binaries and images that drills need, such as the Kubernetes
// control plane, etcd, kwok, Argo Rollouts and istiod. It downloads releases, or compiles Go
// modules or a local directory. Results are cached under a hash of all build inputs.
package toolchain

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"
)

// Builder downloads or compiles components into a cache. The zero value is ready to use. A Builder
// is safe for concurrent use, and several processes can share one cache.
type Builder struct {
	CacheDir   string           // directory; default: reckon below the user's cache directory
	Components []Component      // default: Catalogue()
	Progress   ProgressListener // default: none
	Now        func() time.Time // default: time.Now
	GoCommand  string           // go command, a name or a path; default: go
	Env        []string         // environment for subprocesses; default: os.Environ()

	// AllowedSources lists the allowed sources in the order they are tried. Default: RECKON_SOURCE or
	// its alias RECKON_FROM in Env, otherwise SelectableSources().
	AllowedSources []string
	// Mirrors redirect downloads to other hosts. Default: RECKON_MIRRORS in Env.
	Mirrors []Mirror
	// IdleTimeout is how long a host may send no data before the download fails. Default: 20 s.
	IdleTimeout time.Duration
	// InitialRetryDelay is the wait before the first retry of a failed download. Default: 1 s.
	InitialRetryDelay time.Duration

	hasIPv6Loopback func() bool // replaces the probe in tests
}

// DefaultCacheDir returns the cache directory used when Builder.CacheDir is empty.
func DefaultCacheDir() (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("cannot find a directory for the build cache: %w", err)
	}
	return filepath.Join(dir, "reckon"), nil
}

// keyFormat must be incremented when the meaning of a cache entry changes.
const keyFormat = 2

// Build returns a component from the cache, or from the first source that can provide it.
// Concurrent builds of the same version wait for the first and share its result. An error comes
// from the last source, or from the download if nothing was compiled, and mentions the other failures. It is a *CompileError, a *VersionError
// (ErrVersionUnavailable or ErrGoTooOld), or matches ErrUnknownComponent, ErrNoNetwork,
// ErrChecksumMismatch, ErrNoSpace, ErrNoGo or ErrUnbuildableDirectory. If ctx is canceled, Build
// kills the compilers and returns the cause.
func (b *Builder) Build(ctx context.Context, req Request) (Artifact, error) {
	p, err := b.plan(req)
	if err != nil {
		return Artifact{}, err
	}
	return p.obtain(ctx)
}

// IsCached reports whether Build would find the component in the cache.
func (b *Builder) IsCached(req Request) bool {
	p, err := b.plan(req)
	if err != nil {
		return false
	}
	_, ok := p.findCached()
	return ok
}

// A Forecast describes how Build would obtain a component that is not cached.
type Forecast struct {
	// TriesRelease is true if Build first tries to download the official release.
	TriesRelease bool
	// CompileTime is the CPU time that Build needs without that download. It is 0 for a conda-forge package.
	CompileTime time.Duration
}

// Forecast predicts the sources of a request, without using the network.
func (b *Builder) Forecast(req Request) Forecast {
	p, err := b.plan(req)
	if err != nil {
		return Forecast{} // Build reports it
	}
	out := Forecast{TriesRelease: p.candidates[0].artifact.Origin.Kind == FromRelease}
	_, noClient := findConda(p.env)
	for _, c := range p.candidates {
		switch a := c.artifact; {
		case a.Origin.Kind == FromConda && noClient == nil && a.Version == p.component.CondaVersion:
			return out
		case isCompiled(a.Origin.Kind):
			out.CompileTime = p.component.CompileTime
			return out
		}
	}
	return out
}

// buildPlan is a request for a component, resolved to the sources that can provide it.
type buildPlan struct {
	*session
	component  Component
	candidates []candidate // at least one
	meter      *progressReporter
	skipped    []string // why allowed sources are not candidates
}

func (b *Builder) plan(req Request) (buildPlan, error) {
	s, err := b.newSession()
	if err != nil {
		return buildPlan{}, err
	}
	c, err := find(s.components, req.Component)
	if err != nil {
		return buildPlan{}, err
	}
	if req.Version == "" && req.SourceDir == "" {
		req.Version = c.Default
	}
	if req.SkipEdits {
		c.Edits = nil
	}
	var skipped []string
	if req.SourceDir == "" && c.releaseNeedsIPv6() && c.Release.hasVersion(req.Version) && s.allows(FromRelease) && !s.hasIPv6Loopback() {
		req.ipv4Only, skipped = true, []string{FromRelease + ": " + noIPv6Loopback}
	}
	if req.SourceDir == "" && c.ReleaseRefusal != "" && s.allows(FromRelease) {
		skipped = []string{FromRelease + ": " + c.ReleaseRefusal}
	}
	m := newProgressReporter(s.builder.Progress, c.Name, req.Version)
	sources, err := s.sources(c, req, m)
	if err != nil {
		return buildPlan{}, err
	}
	offers, err := s.candidates(c, sources)
	return buildPlan{s, c, offers, m, skipped}, err
}

// candidate is one way to obtain a component, together with the cache entry that it would produce.
type candidate struct {
	source   source
	artifact Artifact // only the fields known before building
}

func (s *session) candidates(c Component, sources []source) ([]candidate, error) {
	var out []candidate
	for _, src := range sources {
		id, err := src.Identify()
		if err != nil {
			return nil, err
		}
		a := Artifact{Component: c.Name, Version: id.Version, Origin: Origin{Kind: id.Kind}, Platform: runtime.GOOS + "/" + runtime.GOARCH}
		a.CacheKey = s.key(c, a, id)
		out = append(out, candidate{src, a})
	}
	return out, nil
}

// session holds a Builder's settings, with defaults applied, for the duration of one call.
type session struct {
	components []Component
	cache      cache
	env        []string
	from       []string
	mirrors    []Mirror
	now        func() time.Time
	builder    *Builder
}

func (b *Builder) newSession() (*session, error) {
	s := &session{components: b.Components, cache: cache{b.CacheDir}, env: b.Env, from: b.AllowedSources,
		mirrors: b.Mirrors, now: b.Now, builder: b}
	if s.components == nil {
		s.components = Catalogue()
	}
	if s.now == nil {
		s.now = time.Now
	}
	if s.env == nil {
		s.env = os.Environ()
	}
	var err error
	if s.cache.dir == "" {
		if s.cache.dir, err = DefaultCacheDir(); err != nil {
			return nil, err
		}
	}
	if s.from == nil {
		name := "RECKON_SOURCE"
		if lookup(s.env, name) == "" {
			name = "RECKON_FROM"
		}
		if s.from, err = ParseSources(lookup(s.env, name)); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	if s.mirrors == nil {
		if s.mirrors, err = ParseMirrors(lookup(s.env, "RECKON_MIRRORS")); err != nil {
			return nil, fmt.Errorf("RECKON_MIRRORS: %w", err)
		}
	}
	// Use an absolute path, because subprocesses run in other directories.
	s.cache.dir, err = filepath.Abs(s.cache.dir)
	return s, err
}

// findGo locates the go command and reads its version.
func (s *session) findGo(ctx context.Context) (*goCommand, error) {
	g, err := newGoCommand(cmp.Or(s.builder.GoCommand, "go"), s.env)
	if err != nil {
		return nil, err
	}
	g.release, err = g.version(ctx)
	return g, err
}

// key returns the cache key of a build: a hash of all inputs that determine its output. It omits
// the Go version, because binaries from an older Go behave the same; manifest.json records it.
func (s *session) key(c Component, a Artifact, id sourceIdentity) string {
	content := Component{Name: c.Name, Programs: c.Programs, Assets: c.Assets, Recipe: c.Recipe, Packages: c.Packages}
	var env []string
	if isCompiled(id.Kind) {
		env = outputEnv(s.env)
		content.Module, content.LDFlags, content.Edits, content.Tags, content.CGO = c.Module, c.LDFlags, c.Edits, c.Tags, c.CGO
	}
	raw, err := json.Marshal(struct {
		Format    int
		Component Component
		Version   string
		Platform  string
		Kind      string
		Env       []string `json:",omitempty"`
		Inputs    []string
	}{keyFormat, content, a.Version, a.Platform, id.Kind, env, id.Inputs})
	if err != nil {
		panic(err) // strings and numbers always marshal
	}
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:])
}

// findCached returns the cache entry of the first candidate that has one. A damaged entry counts as
// missing.
func (p buildPlan) findCached() (Artifact, bool) {
	for _, o := range p.candidates {
		got, err := load(p.cache.entryDir(o.artifact.Component, o.artifact.Version, o.artifact.CacheKey))
		if err == nil && got.CacheKey == o.artifact.CacheKey {
			return got, true
		}
	}
	return Artifact{}, false
}

// obtain returns the component from the cache, or else builds it from the first source that
// succeeds.
func (p buildPlan) obtain(ctx context.Context) (Artifact, error) {
	c, offers, m := p.component, p.candidates, p.meter
	if got, ok := p.findCached(); ok {
		m.phase(PhaseReady)
		return got, nil
	}
	l, err := p.cache.lock(ctx, c.Name, offers[0].artifact.Version, m)
	if err != nil {
		return Artifact{}, err
	}
	defer l.Release()
	if got, ok := p.findCached(); ok { // another builder finished it meanwhile
		m.phase(PhaseReady)
		return got, nil
	}
	refused := p.skipped
	for _, reason := range refused {
		m.message(PhaseFallback, reason)
	}
	var download error
	for i, o := range offers {
		got, err := p.make(ctx, c, o)
		if err == nil {
			m.message(PhaseReady, "from "+o.artifact.Origin.Kind)
			return got, nil
		}
		if ctx.Err() != nil || errors.Is(err, ErrNoSpace) {
			return Artifact{}, err
		}
		reason := o.artifact.Origin.Kind + ": " + oneLine(err.Error())
		switch isLast := i == len(offers)-1; {
		case isLast && o.artifact.Origin.Kind == FromConda && download != nil:
			return Artifact{}, fmt.Errorf("%s %s: %w; if you have a mirror, set RECKON_MIRRORS (also tried %s)",
				c.Name, offers[0].artifact.Version, download, reason)
		case isLast:
			return Artifact{}, withEarlierErrors(refused, err)
		case o.artifact.Origin.Kind == FromRelease:
			download = err
		}
		refused = append(refused, reason)
		m.message(PhaseFallback, reason)
	}
	panic("a component without a source") // sources returns at least one
}

// withEarlierErrors appends the failures of earlier sources to err.
func withEarlierErrors(refused []string, err error) error {
	if len(refused) == 0 {
		return err
	}
	return fmt.Errorf("%w (sources tried earlier: %s)", err, strings.Join(refused, "; "))
}

// make downloads or compiles a component from one source and adds it to the cache atomically.
func (s *session) make(ctx context.Context, c Component, o candidate) (Artifact, error) {
	a, began := o.artifact, s.now()
	entry := s.cache.entryDir(a.Component, a.Version, a.CacheKey)
	err := s.cache.inTemp(a.Component, a.Version, func(dir, work string) error {
		var err error
		if a.Origin, err = o.source.Make(ctx, dir, work); err != nil {
			return err
		}
		a.GoVersion, a.BuiltAt = o.source.compiler(), s.now().UTC()
		a.BuildSeconds = a.BuiltAt.Sub(began).Seconds()
		if err := writeManifest(dir, a, c.Programs); err != nil {
			return err
		}
		return replaceDir(dir, entry)
	})
	if err != nil {
		return Artifact{}, err
	}
	return load(entry)
}

// RemoveAbandonedBuilds removes temporary directories that killed builders left more than olderThan ago, and
// returns their paths. It does not affect running builds.
func (b *Builder) RemoveAbandonedBuilds(_ context.Context, olderThan time.Duration) ([]string, error) {
	dir, now := b.CacheDir, time.Now
	if b.Now != nil {
		now = b.Now
	}
	if dir == "" {
		var err error
		if dir, err = DefaultCacheDir(); err != nil {
			return nil, err
		}
	}
	return cache{dir}.sweep(now().Add(-olderThan))
}
