// Package toolchain builds the components that drills need (the Kubernetes
// control plane, etcd, kwok, Argo Rollouts) from their Go modules, or from a
// directory with patched sources, and keeps the binaries in a cache keyed by
// everything that decides their content.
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

// Builder gets components into a cache. The zero value works: every field
// has a default. A Builder may be used by several goroutines, and several
// processes may use one cache.
type Builder struct {
	Cache      string           // directory; default: reckon below the user's cache directory
	Components []Component      // default: Catalogue()
	Progress   Progress         // default: none
	Now        func() time.Time // default: time.Now
	Go         string           // go command, a name or a path; default: go
	Env        []string         // of the programs that are called; default: os.Environ()

	// From are the sources that may serve, in the order in which they are tried.
	// Default: those of RECKON_FROM in Env, else Choices().
	From []string
	// Mirrors serve what other hosts have. Default: those of RECKON_MIRRORS in Env.
	Mirrors []Mirror
	// Patience is how long a host may say nothing before the next source is tried.
	// Default: 20 s.
	Patience time.Duration
	// Backoff is the wait before the first retry of a failed download. Default: 1 s.
	Backoff time.Duration

	hasIPv6Loopback func() bool // replaces the probe in tests
}

// DefaultCache is the cache that a Builder uses if it is not told another.
func DefaultCache() (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("no place for the build cache: %w", err)
	}
	return filepath.Join(dir, "reckon"), nil
}

// keyFormat changes when the meaning of an entry's content does.
const keyFormat = 2

// Build returns the component from the cache, else from the first of its sources
// that can serve it. One builder at a time works on one version; others wait for it
// and take its result.
//
// Errors match ErrUnknownComponent, ErrVersionUnavailable, ErrGoTooOld (both
// as *VersionError, with the versions that can be had), ErrNoNetwork,
// ErrChecksum, ErrNoSpace, ErrNoGo or ErrDirectory, or are a *CompileError: of the
// last source, with what the others said. A cancelled ctx ends the compilers and
// returns its cause.
func (b *Builder) Build(ctx context.Context, req Request) (Artifact, error) {
	s, err := b.workshop()
	if err != nil {
		return Artifact{}, err
	}
	o, err := s.order(req)
	if err != nil {
		return Artifact{}, err
	}
	return s.obtain(ctx, o)
}

// Cached says whether Build would take the component from the cache.
func (b *Builder) Cached(req Request) bool {
	s, err := b.workshop()
	if err != nil {
		return false
	}
	o, err := s.order(req)
	if err != nil {
		return false
	}
	_, ok := s.hit(o.offers)
	return ok
}

// order is a request with those who can serve it.
type order struct {
	component Component
	offers    []offer // at least one
	meter     *meter
	skipped   []string // why sources that the user allows are not among the offers
}

func (s *workshop) order(req Request) (order, error) {
	c, err := find(s.components, req.Component)
	if err != nil {
		return order{}, err
	}
	if req.Version == "" && req.Dir == "" {
		req.Version = c.Default
	}
	if req.Unedited {
		c.Edits = nil
	}
	var skipped []string
	if req.Dir == "" && c.releaseNeedsIPv6() && c.Release.serves(req.Version) && s.allows(FromRelease) && !s.hasIPv6Loopback() {
		req.ipv4Only, skipped = true, []string{FromRelease + ": " + noIPv6Loopback}
	}
	m := newMeter(s.builder.Progress, c.Name, req.Version)
	sources, err := s.sources(c, req, m)
	if err != nil {
		return order{}, err
	}
	offers, err := s.offers(c, sources)
	return order{c, offers, m, skipped}, err
}

// offer is what one source would make.
type offer struct {
	source Source
	made   Artifact // as far as it is known before
}

func (s *workshop) offers(c Component, sources []Source) ([]offer, error) {
	var out []offer
	for _, src := range sources {
		id, err := src.Identify()
		if err != nil {
			return nil, err
		}
		a := Artifact{Component: c.Name, Version: id.Version, Origin: Origin{Kind: id.Kind}, Platform: runtime.GOOS + "/" + runtime.GOARCH}
		a.Key = s.key(c, a, id)
		out = append(out, offer{src, a})
	}
	return out, nil
}

// workshop is a builder with its defaults filled in.
type workshop struct {
	components []Component
	cache      cache
	env        []string
	from       []string
	mirrors    []Mirror
	now        func() time.Time
	builder    *Builder
}

func (b *Builder) workshop() (*workshop, error) {
	s := &workshop{components: b.Components, cache: cache{b.Cache}, env: b.Env, from: b.From, mirrors: b.Mirrors, now: b.Now, builder: b}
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
		if s.cache.dir, err = DefaultCache(); err != nil {
			return nil, err
		}
	}
	if s.from == nil {
		if s.from, err = ParseFrom(lookup(s.env, "RECKON_FROM")); err != nil {
			return nil, fmt.Errorf("RECKON_FROM: %w", err)
		}
	}
	if s.mirrors == nil {
		if s.mirrors, err = ParseMirrors(lookup(s.env, "RECKON_MIRRORS")); err != nil {
			return nil, fmt.Errorf("RECKON_MIRRORS: %w", err)
		}
	}
	// The programs that are called run in other directories than ours.
	s.cache.dir, err = filepath.Abs(s.cache.dir)
	return s, err
}

// golang finds the go command and its release.
func (s *workshop) golang(ctx context.Context) (*goCommand, error) {
	g, err := newGoCommand(cmp.Or(s.builder.Go, "go"), s.env)
	if err != nil {
		return nil, err
	}
	g.release, err = g.version(ctx)
	return g, err
}

// key hashes everything that decides an entry's content, but for the Go that
// compiles it: what an older one made does the same, and its manifest names it.
func (s *workshop) key(c Component, a Artifact, id Identity) string {
	content := Component{Name: c.Name, Programs: c.Programs, Assets: c.Assets, Recipe: c.Recipe, Packages: c.Packages}
	var env []string
	if compiled(id.Kind) {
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

// hit looks for an entry of any of the offers, the first first. A damaged one is
// made again.
func (s *workshop) hit(offers []offer) (Artifact, bool) {
	for _, o := range offers {
		got, err := load(s.cache.entryDir(o.made.Component, o.made.Version, o.made.Key))
		if err == nil && got.Key == o.made.Key {
			return got, true
		}
	}
	return Artifact{}, false
}

// obtain returns an entry of one of the offers, making it if need be.
func (s *workshop) obtain(ctx context.Context, o order) (Artifact, error) {
	c, offers, m := o.component, o.offers, o.meter
	if got, ok := s.hit(offers); ok {
		m.phase(PhaseReady)
		return got, nil
	}
	l, err := s.cache.lock(ctx, c.Name, offers[0].made.Version, m)
	if err != nil {
		return Artifact{}, err
	}
	defer l.Release()
	if got, ok := s.hit(offers); ok { // made while this builder waited
		m.phase(PhaseReady)
		return got, nil
	}
	refused := o.skipped
	for i, o := range offers {
		got, err := s.make(ctx, c, o)
		if err == nil {
			m.say(PhaseReady, "from "+o.made.Origin.Kind)
			return got, nil
		}
		if ctx.Err() != nil || errors.Is(err, ErrNoSpace) {
			return Artifact{}, err
		}
		if i == len(offers)-1 {
			return Artifact{}, after(refused, err)
		}
		refused = append(refused, o.made.Origin.Kind+": "+oneLine(err.Error()))
		m.say(PhasePassed, refused[len(refused)-1])
	}
	panic("a component without a source") // sources gives at least one
}

// after adds to the last source's error what the others said.
func after(refused []string, err error) error {
	if len(refused) == 0 {
		return err
	}
	return fmt.Errorf("%w (before that, %s)", err, strings.Join(refused, "; "))
}

// make lets a source make an entry, which is in the cache as a whole or not at all.
func (s *workshop) make(ctx context.Context, c Component, o offer) (Artifact, error) {
	a, began := o.made, s.now()
	entry := s.cache.entryDir(a.Component, a.Version, a.Key)
	err := s.cache.inTemp(a.Component, a.Version, func(dir, work string) error {
		var err error
		if a.Origin, err = o.source.Make(ctx, dir, work); err != nil {
			return err
		}
		a.Go, a.Built = o.source.compiler(), s.now().UTC()
		a.Took = a.Built.Sub(began).Seconds()
		if err := seal(dir, a, c.Programs); err != nil {
			return err
		}
		return replaceDir(dir, entry)
	})
	if err != nil {
		return Artifact{}, err
	}
	return load(entry)
}

// Clean removes what killed builders left in the cache and is older than the
// given age, and returns the removed paths. Builders at work are left alone.
func (b *Builder) Clean(_ context.Context, olderThan time.Duration) ([]string, error) {
	dir, now := b.Cache, time.Now
	if b.Now != nil {
		now = b.Now
	}
	if dir == "" {
		var err error
		if dir, err = DefaultCache(); err != nil {
			return nil, err
		}
	}
	return cache{dir}.sweep(now().Add(-olderThan))
}
