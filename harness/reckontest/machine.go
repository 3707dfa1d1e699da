package reckontest

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/resolve"
)

// machine holds the cache and the cluster directory that tests share with the reckon command.
type machine struct {
	builder     *toolchain.Builder
	clustersDir string
	printer     *progress.Printer
}

// newMachine returns a machine that prints its progress to log.
func newMachine(log io.Writer) (*machine, error) {
	cache, err := toolchain.DefaultCacheDir()
	if err != nil {
		return nil, err
	}
	printer := progress.NewPrinter(log, clock.RealClock{}, false)
	return &machine{
		builder:     &toolchain.Builder{CacheDir: cache, Progress: printer, Now: clock.RealClock{}.Now},
		clustersDir: filepath.Join(cache, "clusters"), printer: printer,
	}, nil
}

// build returns a component at a version, which has the same form as in a drill file.
func (m *machine) build(ctx context.Context, component, version string, forPods bool) (toolchain.Artifact, error) {
	if err := drills.CheckVersion(version); err != nil {
		return toolchain.Artifact{}, err
	}
	dir, release := scenario.SplitVersion(version)
	return m.builder.Build(ctx, toolchain.Request{Component: component, Version: release, SourceDir: dir, SkipEdits: forPods})
}

// resolved holds the releases of the version queries so far, so that all tests of a process use the same.
var resolved struct {
	sync.Mutex
	all []plan.Resolution
}

// newResolver returns a resolver of version queries such as "latest".
func newResolver(ctx context.Context) plan.Resolver {
	return func(component, query string) (string, error) {
		given, err := resolve.ParseResolved(os.Getenv(resolve.ResolvedEnvVar))
		if err != nil {
			return "", err
		}
		resolved.Lock()
		defer resolved.Unlock()
		release, err := resolve.NewResolver(ctx, &toolchain.Builder{}).Prefer(append(given, resolved.all...))(component, query)
		if r := (plan.Resolution{Component: component, Query: query, Version: release}); err == nil && !slices.Contains(resolved.all, r) {
			resolved.all = append(resolved.all, r)
		}
		return release, err
	}
}

func defaultVersion(component string) string { return toolchain.ComponentByName(component).Default }
