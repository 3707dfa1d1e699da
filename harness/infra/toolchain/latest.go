package toolchain

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os/exec"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/util/lists"
)

// A releaseLister is a source that can report which releases it has.
type releaseLister interface {
	// releases returns the source's versions in any order. It may omit those that are not the newest
	// of line.
	releases(ctx context.Context, line string) ([]string, error)
}

// LatestRelease returns the newest release of a component that any allowed source has. If line is set,
// such as "v1.9", it returns the newest patch of that minor version. It ignores pre-releases. A source
// that cannot be queried is an error, because the other sources may have only older releases.
func (b *Builder) LatestRelease(ctx context.Context, component, line string) (string, error) {
	p, err := b.plan(Request{Component: component, Version: "v0.0.0"}) // all releases have the same sources
	unlisted := fmt.Errorf("%w: the releases of %s cannot be listed; specify one", ErrVersionUnavailable, component)
	if errors.Is(err, ErrVersionUnavailable) {
		return "", unlisted
	} else if err != nil {
		return "", err
	}
	p.meter.to = nil // nothing is built
	var all, kinds []string
	for _, c := range p.candidates {
		lister, ok := c.source.(releaseLister)
		if !ok {
			return "", unlisted
		}
		kind := c.artifact.Origin.Kind
		listed, err := lister.releases(ctx, line)
		switch {
		case ctx.Err() != nil:
			return "", context.Cause(ctx)
		case len(p.candidates) > 1 && (errors.Is(err, ErrNoConda) || errors.Is(err, errNoModuleReleases)):
			continue // Build cannot get a release from this source either
		case err != nil:
			return "", fmt.Errorf("cannot list the releases of source %s: %w; specify a release, or select other sources with RECKON_SOURCE",
				kind, err)
		}
		all, kinds = append(all, lists.Filter(listed, isRelease)...), append(kinds, kind)
	}
	matching := lists.Filter(all, func(v string) bool { return line == "" || semver.MajorMinor(v) == line })
	if len(matching) > 0 {
		return slices.MaxFunc(matching, semver.Compare), nil
	}
	err = fmt.Errorf("%w: no matching release in source %s", ErrVersionUnavailable, strings.Join(kinds, " or "))
	if len(all) > 0 {
		err = fmt.Errorf("%w; the newest release is %s", err, slices.MaxFunc(all, semver.Compare))
	}
	return "", err
}

func isRelease(v string) bool {
	return v != "" && semver.Canonical(v) == v && semver.Prerelease(v) == ""
}

func withV(version string) string { return "v" + strings.TrimPrefix(version, "v") }

// releases returns the image's tags, or the release that the download host names as the newest. Other
// hosts publish no list, so it returns the module's tags, from which their releases are made.
func (s *releaseSource) releases(ctx context.Context, line string) ([]string, error) {
	f := s.session.fetcher(s.meter)
	switch r := s.component.Release; {
	case r != nil && r.Image != "":
		tags, err := f.imageTags(ctx, s.fill(f.imageOf(r), ""))
		return lists.Map(tags, withV), err
	case r != nil && r.LatestURL != "":
		listed, err := f.versionList(ctx, strings.ReplaceAll(r.LatestURL, "{-line}", strings.Replace(line, "v", "-", 1)))
		if line != "" && isNotFound(err) {
			return nil, nil
		}
		return listed, err
	}
	return s.moduleReleases(ctx)
}

func (s *moduleSource) releases(ctx context.Context, _ string) ([]string, error) {
	return s.moduleReleases(ctx)
}

var errNoModuleReleases = errors.New("the component's release tags are not Go module versions")

// moduleReleases returns the releases that are tagged in the component's Go module.
func (c *compilation) moduleReleases(ctx context.Context) ([]string, error) {
	if r := c.component.Release; r != nil && r.ModuleVersionQuery != "" {
		return nil, errNoModuleReleases
	}
	listed, err := c.moduleTags(ctx)
	if mapping := c.component.ModuleVersions; mapping != nil {
		listed = lists.Map(listed, mapping.toRelease)
	}
	return listed, err
}

// moduleTags reads the list of the first module proxy that has the module. It uses the go command only
// where that is required, because the go command ignores a garbled list and never times out.
func (c *compilation) moduleTags(ctx context.Context) ([]string, error) {
	path, err := module.EscapePath(c.component.Module)
	if err != nil {
		return nil, err
	}
	goproxy := lookup(c.session.env, "GOPROXY")
	g, noGo := c.session.findGo(ctx)
	if goproxy == "" && noGo == nil { // it may be set in Go's configuration file
		out, err := g.run(ctx, goRun{dir: "/", args: []string{"env", "GOPROXY"}})
		if err != nil {
			return nil, err
		}
		goproxy = strings.TrimSpace(string(out))
	}
	var listed []string
	proxies := lists.Filter(moduleProxies(goproxy), func(proxy string) bool { return strings.HasPrefix(proxy, "http") })
	err = fmt.Errorf("%w, and GOPROXY=%s lists no module proxy", ErrNoGo, redactLogin(goproxy))
	for _, proxy := range proxies {
		listed, err = c.session.fetcher(c.meter).versionList(ctx, proxy+"/"+path+"/@v/list")
		if err == nil || !isNotFound(err) && !strings.Contains(goproxy, "|") { // as in Go, only "|" skips a failing proxy
			break
		}
	}
	if noGo == nil && (len(proxies) == 0 || isDenied(err)) { // Go also reads repositories, directories and .netrc
		return listVersions(ctx, g, c.component.Module)
	}
	return listed, err
}

func isNotFound(err error) bool {
	status, ok := errors.AsType[*statusError](err)
	return ok && (status.code == http.StatusNotFound || status.code == http.StatusGone)
}

// versionList downloads a text file in which every line starts with a version.
func (f *fetcher) versionList(ctx context.Context, url string) ([]string, error) {
	text, err := f.read(ctx, url)
	if err != nil {
		return nil, err
	}
	var out []string
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 0 {
			out = append(out, fields[0])
		}
	}
	if len(out) == 0 || slices.ContainsFunc(out, func(v string) bool { return module.CanonicalVersion(v) != v }) {
		return nil, fmt.Errorf("%s is not a list of versions: %.60q", redactLogin(f.mirrored(url)), text)
	}
	return out, nil
}

// imageTags returns the tags of the repository that ref is in.
func (f *fetcher) imageTags(ctx context.Context, ref string) (tags []string, err error) {
	at := redactLogin(f.mirrored(ref))
	parsed, err := reference(at)
	if err != nil {
		return nil, err
	}
	list := func(auth authn.Authenticator) error {
		return f.retry(ctx, func() (err error) {
			tags, err = remote.List(parsed.Context(), f.registryOptions(ctx, auth)...)
			return registryError(parsed.Context().String(), err)
		})
	}
	auth, _ := credentials(ctx, f.mirrored(ref), parsed) // anonymous after an error
	if err = list(auth); isDenied(err) && auth != authn.Anonymous && list(authn.Anonymous) == nil {
		err = nil // the login has expired, but the image is public
	}
	return tags, err
}

// releases returns the versions of the component's first package. Its packages are published together.
func (s *condaSource) releases(ctx context.Context, _ string) ([]string, error) {
	client, err := findConda(s.session.env)
	if err != nil {
		return nil, err
	}
	name := slices.Min(slices.Collect(maps.Keys(s.component.CondaPackages)))
	var stdout bytes.Buffer
	stderr := &lineWriter{}
	cmd := exec.CommandContext(ctx, client, "search", "--json", "--override-channels", "--channel", "conda-forge", name)
	cmd.Env, cmd.Stdout, cmd.Stderr = s.session.env, &stdout, stderr
	err = runProcessGroup(cmd)
	// mamba lists the packages under "result", and conda under their name.
	type packages []struct{ Version string }
	var mamba struct{ Result struct{ Pkgs packages } }
	var conda map[string]packages
	_, _ = json.Unmarshal(stdout.Bytes(), &mamba), json.Unmarshal(stdout.Bytes(), &conda)
	var out []string
	for _, p := range append(mamba.Result.Pkgs, conda[name]...) {
		out = append(out, withV(p.Version))
	}
	if err != nil || len(out) == 0 {
		return nil, fmt.Errorf("%s found no package %s: %.300s", client, name, oneLine(cmp.Or(stderr.tail(), stdout.String())))
	}
	return out, nil
}
