package engine

import (
	"context"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/workflow/plan"
)

// PrepareClusterProvider lets the provider check or fetch the prerequisites of a container cluster, such as its
// node image. Call it before building or starting anything.
func (e *Engine) PrepareClusterProvider(ctx context.Context, cell plan.Cell) error {
	if !cluster.CapabilitiesOf(cell.Provider).Has(cluster.CapabilityKubelet) {
		return nil // other clusters need only built binaries
	}
	provider, err := e.ProviderFor(cell, nil)
	if err != nil {
		return err
	}
	if p, ok := provider.(cluster.Preparer); ok {
		return p.Prepare(ctx)
	}
	return nil
}
