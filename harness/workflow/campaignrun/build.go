package campaignrun

import (
	"context"
	"errors"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/cluster/kind"
	"reckon.dev/reckon/harness/infra/cluster/providers"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// NewEngine returns an engine that starts its clusters in clustersDir and prints its progress.
func NewEngine(results, clustersDir string, builder *toolchain.Builder, clock clock.WithTicker, printer *progress.Printer) *engine.Engine {
	return &engine.Engine{
		ResultsDir: results, Builder: builder, Clock: clock, OnProgress: printer.PrintRunStep,
		ProviderFor: func(cell plan.Cell, parts engine.Artifacts) (cluster.Provider, error) {
			m := providers.Config{ClustersDir: clustersDir, Artifacts: parts, Builder: builder,
				KubernetesVersion: cell.Versions[scenario.Kubernetes], NodeImage: cell.NodeImage}
			if cluster.CapabilitiesOf(cell.Provider).Has(cluster.CapabilityKubelet) { // real nodes start slowly, so report each step
				m.OnProgress = func(step string) { printer.Printf("%s", step) }
			}
			return providers.New(cell.Provider, m)
		},
	}
}

// NewBuildAndRunFunc returns a function that builds a cell's components and then runs the cell.
func NewBuildAndRunFunc(e *engine.Engine) scheduler.RunFunc {
	return func(ctx context.Context, c plan.Cell, repetition int) (*engine.RunResult, error) {
		parts, err := e.BuildComponents(ctx, c)
		if err != nil {
			return nil, err
		}
		return e.Run(ctx, c, parts, repetition)
	}
}

// prepareNodeImages prepares each distinct node image once. It returns only a missing image or an
// interruption. Other failures make the runs invalid, and their verdicts report the cause.
func prepareNodeImages(ctx context.Context, e *engine.Engine, cells []plan.Cell) error {
	type image struct{ provider, kubernetes, want string }
	seen := map[image]bool{}
	for _, c := range cells {
		of := image{c.Provider, c.Versions[scenario.Kubernetes], c.NodeImage}
		if seen[of] {
			continue
		}
		seen[of] = true
		if err := e.PrepareClusterProvider(ctx, c); errors.Is(err, kind.ErrNoNodeImage) || err != nil && ctx.Err() != nil {
			return err
		}
	}
	return nil
}
