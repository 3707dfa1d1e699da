package toolchain

import (
	"context"
	"encoding/json"
	"fmt"
	"go/version"
	"slices"

	"golang.org/x/mod/semver"
	"golang.org/x/sync/errgroup"

	"reckon.dev/reckon/harness/util/lists"
)

// ComponentVersions lists the cached and available versions of one component.
type ComponentVersions struct {
	Component      string
	DefaultVersion string
	Cached         []Artifact

	// Available lists the releases that can be downloaded or compiled here, oldest first. If the
	// registry query failed, RegistryErr is set and Available has only the known releases.
	Available   []string
	RegistryErr error
}

// ListComponents returns the cached and available versions of every component, in catalogue order. It queries
// the module registry once per component.
func (b *Builder) ListComponents(ctx context.Context) ([]ComponentVersions, error) {
	s, err := b.newSession()
	if err != nil {
		return nil, err
	}
	out := make([]ComponentVersions, len(s.components))
	g, ctx := errgroup.WithContext(ctx)
	for i, c := range s.components {
		g.Go(func() error {
			e := ComponentVersions{Component: c.Name, DefaultVersion: c.Default}
			var err error
			if e.Cached, err = s.cache.entries(c.Name); err != nil {
				return err
			}
			e.Available, e.RegistryErr = s.available(ctx, c)
			out[i] = e
			return ctx.Err()
		})
	}
	return out, g.Wait()
}

// AvailableVersions returns the releases of a component that can be built here, oldest first. If the
// registry query fails, it returns the known releases together with the error.
func (b *Builder) AvailableVersions(ctx context.Context, component string) ([]string, error) {
	s, err := b.newSession()
	if err != nil {
		return nil, err
	}
	c, err := find(s.components, component)
	if err != nil {
		return nil, err
	}
	return s.available(ctx, c)
}

// available merges the registry's version list with c.Known, because a registry may serve versions
// that it does not list. Without Go it returns only c.Known.
func (s *session) available(ctx context.Context, c Component) ([]string, error) {
	if c.Recipe == recipeEmbedded || c.Recipe == recipeDebian { // no registry has them
		return c.Known, nil
	}
	g, err := s.findGo(ctx)
	if err != nil {
		return c.Known, err
	}
	listed, err := listVersions(ctx, g, c.Module)
	if c.ModuleVersions != nil {
		listed = lists.Map(listed, c.ModuleVersions.toRelease)
	}
	if c.Release != nil && s.allows(FromRelease) || len(c.NeedsGo) > 0 && allowsSwitch(g.toolchainSetting(ctx)) {
		c.NeedsGo = nil // the installed Go version does not matter
	}
	return buildable(c, listed, g.release), err
}

func listVersions(ctx context.Context, g *goCommand, module string) ([]string, error) {
	out, err := g.run(ctx, goRun{args: []string{"list", "-m", "-versions", "-json", module},
		env: []string{"GOFLAGS=-mod=mod"}, dir: "/"}) // outside of any module
	var m struct{ Versions []string }
	if err == nil {
		err = json.Unmarshal(out, &m)
	} else if failed, ok := err.(*goError); ok && classify(failed.tail) != nil {
		err = fmt.Errorf("%w: %w", classify(failed.tail), failed)
	}
	if err != nil {
		return nil, fmt.Errorf("listing the versions of %s: %w", module, err)
	}
	return m.Versions, nil
}

// buildable returns the sorted versions of a component that can be compiled, from the registry's
// list and c.Known. It leaves out unknown pre-releases, releases older than c.Oldest, and releases
// that need a newer Go than goVer.
func buildable(c Component, listed []string, goVer string) []string {
	all := slices.Concat(listed, c.Known)
	all = slices.DeleteFunc(all, func(v string) bool {
		needs := c.NeedsGo[v]
		return !semver.IsValid(v) || semver.Prerelease(v) != "" && !slices.Contains(c.Known, v) || semver.Compare(v, c.Oldest) < 0 ||
			needs != "" && version.Compare("go"+needs, goVer) > 0
	})
	slices.SortFunc(all, semver.Compare)
	return slices.Compact(all)
}
