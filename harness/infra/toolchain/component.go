package toolchain

import (
	"fmt"
	"path/filepath"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/util/suggest"
)

// Request specifies a component to build.
type Request struct {
	Component string // name in the catalogue

	// Version is a module version, such as v1.8.2 or a pseudo-version. Empty means the component's
	// default. With SourceDir, it is the base release that the binary reports, and empty means
	// v0.0.0.
	Version string

	// SourceDir, if set, is a directory with the component's own sources and
	// go.mod. It is read, never written.
	SourceDir string

	// SkipEdits builds the component without Component.Edits. Use it for pods, which must listen on
	// all addresses as upstream does.
	SkipEdits bool

	// ipv4Only excludes programs that listen on the IPv6 loopback address.
	ipv4Only bool
}

// ParseRequest parses NAME, NAME@VERSION, NAME=VERSION or NAME=DIRECTORY[@RELEASE]. The value is a
// directory if it contains a path separator or starts with a dot.
func ParseRequest(s string) (Request, error) {
	i := strings.IndexAny(s, "@=")
	if i < 0 {
		i = len(s)
	}
	r := Request{Component: s[:i]}
	if r.Component == "" {
		return Request{}, fmt.Errorf("invalid component %q, expected NAME, NAME@VERSION or NAME=DIRECTORY", s)
	}
	if i == len(s) {
		return r, nil
	}
	switch value := s[i+1:]; {
	case value == "":
		return Request{}, fmt.Errorf("invalid component %q: expected a value after %q", s, s[i:i+1])
	case strings.HasPrefix(value, ".") || strings.ContainsRune(value, filepath.Separator):
		r.SourceDir = value
		if dir, release, _ := strings.Cut(value, "@"); semver.IsValid(release) {
			r.SourceDir, r.Version = dir, release
		}
	default:
		r.Version = value
	}
	return r, nil
}

// find returns the named component, or ErrUnknownComponent with the closest match.
func find(components []Component, name string) (Component, error) {
	names := make([]string, len(components))
	for i, c := range components {
		if c.Name == name {
			return c, nil
		}
		names[i] = c.Name
	}
	return Component{}, fmt.Errorf("%w %q%s; available components: %s",
		ErrUnknownComponent, name, suggest.DidYouMean(name, names), strings.Join(names, ", "))
}

// checkVersion requires a full semantic version. It runs before the version is used in a network
// request or a path.
func checkVersion(c Component, version string) error {
	if semver.IsValid(version) && semver.Canonical(version)+semver.Build(version) == version {
		return nil
	}
	hint := "expected a full version such as " + c.Default
	if v := "v" + version; semver.IsValid(v) && semver.Canonical(v) == v {
		hint = "did you mean " + v + "?"
	}
	return fmt.Errorf("%w: %s %q is not a valid version: %s", ErrVersionUnavailable, c.Name, version, hint)
}

// versionMapping converts between a component's release numbers and the versions of its Go module.
type versionMapping struct {
	toModule func(release string) string
	// toRelease returns "" if the module version is not a release.
	toRelease func(moduleVersion string) string
}

// ModuleVersion returns the version of the component's Go module that holds a release.
func (c Component) ModuleVersion(release string) string {
	if c.ModuleVersions == nil {
		return release
	}
	return c.ModuleVersions.toModule(release)
}

// moduleQuery returns the name by which a module proxy knows a version. For a tag that is not a valid
// module version, such as Istio's 1.30.2, the proxy answers with a pseudo-version.
func (c Component) moduleQuery(version string) string {
	if c.Release.hasVersion(version) && c.Release.ModuleVersionQuery != "" {
		return strings.ReplaceAll(c.Release.ModuleVersionQuery, "{number}", strings.TrimPrefix(version, "v"))
	}
	return c.ModuleVersion(version)
}

// packages returns the import paths of the component's main packages.
func (c Component) packages() []string {
	if c.Recipe == recipeEmbedded && c.Sources == nil {
		return []string{"reckon.build/" + c.Name}
	}
	out := make([]string, len(c.Programs))
	for i, p := range c.Programs {
		out[i] = c.Module
		if p.Package != "." {
			out[i] += "/" + p.Package
		}
	}
	return out
}

// ldflags returns the value for go build's -ldflags. It strips symbol tables, which makes the
// binaries a third smaller.
func (c Component) ldflags(version, sum string) string {
	major, rest, _ := strings.Cut(strings.TrimPrefix(version, "v"), ".")
	minor, _, _ := strings.Cut(rest, ".")
	fill := strings.NewReplacer("{version}", version, "{major}", major, "{minor}", minor, "{sum}", sum)
	flags := "-s -w"
	if c.CGO {
		flags += " -linkmode=external -extldflags=-static"
	}
	if c.UsesLinknames {
		flags += " -checklinkname=0"
	}
	for _, x := range c.LDFlags {
		flags += " -X " + fill.Replace(x)
	}
	return flags
}
