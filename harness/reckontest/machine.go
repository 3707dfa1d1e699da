package reckontest

import (
	"context"
	"io"
	"path/filepath"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/progress"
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

func defaultVersion(component string) string { return toolchain.ComponentByName(component).Default }
