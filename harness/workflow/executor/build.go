package executor

import (
	"context"
	"errors"

	"reckon.dev/reckon/harness/infra/cluster/kind"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/suite"
)

// NewBuildAndRunFunc returns a function that builds a cell's components and then runs the cell.
func NewBuildAndRunFunc(e *engine.Engine) suite.RunFunc {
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
