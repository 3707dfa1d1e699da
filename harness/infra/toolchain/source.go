package toolchain

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/suggest"
)

// source is one way to obtain a component: an upstream release, a package, or compiling it.
type source interface {
	// Identify returns the cache identity of what Make would produce. It runs on every cache hit,
	// so it must not use the network or run programs such as go.
	Identify() (sourceIdentity, error)

	// Make writes bin/<program> for each program, and any assets/, into the empty directory dir and
	// returns their origin. work is a scratch directory on the same file system. Both are removed
	// if Make fails.
	Make(ctx context.Context, dir, work string) (Origin, error)

	// compiler returns the Go version that Make used, or "" if it compiled nothing.
	compiler() string
}

// sourceIdentity identifies the output of a source. The cache key is derived from it.
type sourceIdentity struct {
	Version string   // as recorded: v1.8.2, or dir:<short hash of the content>
	Kind    string   // same as Origin.Kind
	Inputs  []string // all inputs that determine the output
}

// Origin records where a binary came from.
type Origin struct {
	Kind           string        `json:"kind"`              // the kind of source, such as FromRelease or FromModule
	Module         string        `json:"module,omitempty"`  // module path
	ModuleChecksum string        `json:"sum,omitempty"`     // go.sum's checksum of the module
	Downloads      []string      `json:"files,omitempty"`   // downloaded URLs or packages, each with its digest
	Dir            string        `json:"dir,omitempty"`     // absolute path at the time of the build
	DirContentHash string        `json:"hash,omitempty"`    // hex SHA-256 of the source directory's content
	BaseRelease    string        `json:"base,omitempty"`    // release that the directory is based on, if stated
	LinkerFlags    string        `json:"ldflags,omitempty"` // value of -ldflags
	Edits          []SourcePatch `json:"edits,omitempty"`   // patches applied to the sources or the binary
}

// Values of Origin.Kind, which records where a component's binaries came from.
const (
	FromRelease   = "release"     // files or images published upstream
	FromConda     = "conda-forge" // a conda-forge package
	FromModule    = "module"      // compiled from its Go module
	FromDirectory = "directory"   // compiled from a local directory
	FromReckon    = "reckon"      // sources and recipes embedded in Reckon
	FromDebian    = "debian"      // Debian packages
)

// SelectableSources returns the source kinds that a user can select, in their default order.
func SelectableSources() []string { return []string{FromRelease, FromConda, FromModule} }

// ParseSources parses a comma-separated list of source kinds. Empty input returns nil, which allows
// all.
func ParseSources(s string) ([]string, error) {
	if strings.TrimSpace(s) == "" {
		return nil, nil
	}
	var out []string
	for kind := range strings.SplitSeq(s, ",") {
		kind = strings.TrimSpace(kind)
		if !slices.Contains(SelectableSources(), kind) {
			return nil, fmt.Errorf("unknown download source %q%s; --source takes a comma-separated list of %s",
				kind, suggest.DidYouMean(kind, SelectableSources()), strings.Join(SelectableSources(), ", "))
		}
		out = append(out, kind)
	}
	return out, nil
}

// sources returns the sources to try for a request, in order. Builder.AllowedSources filters and
// orders them, unless the component has only one source.
func (s *session) sources(c Component, req Request, m *progressReporter) ([]source, error) {
	job := compilation{component: c, version: req.Version, session: s, meter: m}
	if req.SourceDir != "" && c.Recipe != "" {
		return nil, fmt.Errorf("%w: %s cannot be built from a local checkout", ErrUnbuildableDirectory, c.Name)
	}
	switch c.Recipe {
	case recipeEmbedded:
		if req.Version != c.Default {
			return nil, &VersionError{Kind: ErrVersionUnavailable, Component: c.Name, Version: req.Version,
				Reason: "Reckon includes only one version of this component", Available: c.Known}
		}
		return []source{&embeddedSource{job}}, nil
	case recipeDebian:
		return []source{&debianSource{job}}, nil
	case recipeAssets:
		return []source{&assetSource{releaseSource{job}}}, checkVersion(c, req.Version)
	case recipeNode:
		return []source{&nodeSource{compilation: job}}, nil
	}
	if req.SourceDir != "" {
		return s.directory(job, req)
	}
	if err := checkVersion(c, req.Version); err != nil {
		return nil, err
	}
	published := s.published(job, req.ipv4Only)
	if len(published) == 0 {
		return nil, fmt.Errorf("%w: %s %s cannot be compiled, because %s; choose a release, and allow the source %s or %s in RECKON_SOURCE",
			ErrVersionUnavailable, c.Name, req.Version, c.ModuleRefusal, FromRelease, FromConda)
	}
	return published, nil
}

// allows reports whether the user permits a kind of source.
func (s *session) allows(kind string) bool { return len(s.from) == 0 || slices.Contains(s.from, kind) }

// published returns the allowed ways to obtain a published version of a component, in the order to
// try them.
func (s *session) published(job compilation, ipv4Only bool) []source {
	order := s.from
	if len(order) == 0 {
		order = SelectableSources()
	}
	var out []source
	for _, kind := range order {
		switch c := job.component; {
		case kind == FromRelease && c.Release.hasVersion(job.version) && !(ipv4Only && c.releaseNeedsIPv6()):
			out = append(out, &releaseSource{job})
		case kind == FromConda && len(c.CondaPackages) > 0:
			out = append(out, &condaSource{job})
		case kind == FromModule && c.ModuleRefusal == "":
			out = append(out, &moduleSource{job})
		}
	}
	if len(out) == 0 && job.component.ModuleRefusal == "" { // no allowed source has it, so compile it
		out = append(out, &moduleSource{job})
	}
	return out
}
