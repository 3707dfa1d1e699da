package toolchain

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/suggest"
)

// Source is one place that a component comes from: files of its makers, a
// package, or sources to be compiled.
type Source interface {
	// Identify says what Make would make. Every cache hit calls it, so it asks
	// neither the network nor a program: a machine that has everything needs no Go.
	Identify() (Identity, error)

	// Make puts bin/<program> for each program, and assets/ if the component has
	// any, into the empty directory dir, and says where they came from. work is a
	// scratch directory on the same file system. Both are removed if Make fails.
	Make(ctx context.Context, dir, work string) (Origin, error)

	// compiler is the release of Go that compiled what Make made, "" if nobody did.
	compiler() string
}

// Identity is what a source is going to make.
type Identity struct {
	Version string   // as recorded: v1.8.2, or dir:<short hash of the content>
	Kind    string   // of its origin
	Inputs  []string // everything that decides the content; hashed into the key
}

// Origin says where a binary comes from, and is recorded with its digest.
type Origin struct {
	Kind   string   `json:"kind"`              // one of the kinds below
	Module string   `json:"module,omitempty"`  // module path
	Sum    string   `json:"sum,omitempty"`     // go.sum's checksum of the module
	Files  []string `json:"files,omitempty"`   // what was fetched: addresses or packages, each with its digest
	Dir    string   `json:"dir,omitempty"`     // absolute path at the time of the build
	Hash   string   `json:"hash,omitempty"`    // of the directory's content, hex
	Base   string   `json:"base,omitempty"`    // release that the directory is based on, if stated
	LDFlag string   `json:"ldflags,omitempty"` // value of -ldflags
	Edits  []Edit   `json:"edits,omitempty"`   // changes that we made, to the sources or to the program
}

// Kinds of origin.
const (
	FromRelease   = "release"     // files or images that the component's makers publish
	FromConda     = "conda-forge" // a package of that channel
	FromModule    = "module"      // compiled from its Go module
	FromDirectory = "directory"   // compiled from a directory of the user's
	FromReckon    = "reckon"      // sources and recipes that this program carries
	FromDebian    = "debian"      // Debian packages
)

// Choices are the kinds that a user can choose between, in the order in which they
// are tried.
func Choices() []string { return []string{FromRelease, FromConda, FromModule} }

// ParseFrom reads a list of choices, separated by commas; empty means all.
func ParseFrom(s string) ([]string, error) {
	if strings.TrimSpace(s) == "" {
		return nil, nil
	}
	var out []string
	for kind := range strings.SplitSeq(s, ",") {
		kind = strings.TrimSpace(kind)
		if !slices.Contains(Choices(), kind) {
			return nil, fmt.Errorf("%q is no source of components%s: expected a list of %s",
				kind, suggest.Hint(kind, Choices()), strings.Join(Choices(), ", "))
		}
		out = append(out, kind)
	}
	return out, nil
}

// sources are the places that a request can be served from, in the order in which
// they are tried. From chooses among them and gives the order; what comes from one
// place only is not chosen.
func (s *workshop) sources(c Component, req Request, m *meter) ([]Source, error) {
	job := compilation{component: c, version: req.Version, shop: s, meter: m}
	if req.Dir != "" && c.Recipe != "" {
		return nil, fmt.Errorf("%w: %s is not compiled from sources of its own", ErrDirectory, c.Name)
	}
	switch c.Recipe {
	case RecipeOwn:
		if req.Version != c.Default {
			return nil, &VersionError{Kind: ErrVersionUnavailable, Component: c.Name, Version: req.Version,
				Reason: "reckon carries one version of it", Available: c.Known}
		}
		return []Source{&ownSource{job}}, nil
	case RecipeDebian:
		return []Source{&debianSource{job}}, nil
	case RecipeNode:
		return []Source{&nodeSource{compilation: job}}, nil
	}
	if req.Dir != "" {
		return s.directory(job, req)
	}
	if err := checkVersion(c, req.Version); err != nil {
		return nil, err
	}
	return s.published(job, req.ipv4Only), nil
}

// allows reports whether the user permits a kind of source.
func (s *workshop) allows(kind string) bool { return len(s.from) == 0 || slices.Contains(s.from, kind) }

// published are the sources of a released version.
func (s *workshop) published(job compilation, ipv4Only bool) []Source {
	order := s.from
	if len(order) == 0 {
		order = Choices()
	}
	var out []Source
	for _, kind := range order {
		switch c := job.component; {
		case kind == FromRelease && c.Release.serves(job.version) && !(ipv4Only && c.releaseNeedsIPv6()):
			out = append(out, &releaseSource{job})
		case kind == FromConda && len(c.Conda) > 0:
			out = append(out, &condaSource{job})
		case kind == FromModule:
			out = append(out, &moduleSource{job})
		}
	}
	if len(out) == 0 { // nobody else has it
		out = append(out, &moduleSource{job})
	}
	return out
}
