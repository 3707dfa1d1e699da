package engine

import (
	"context"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/workflow/plan"
)

// Prepare sees to it, before anything is built or started, that there is what a
// cluster of containers for the cell is made of.
func (e *Engine) Prepare(ctx context.Context, cell plan.Cell) error {
	if !cluster.Offered(cell.Provider).Has(cluster.Kubelet) {
		return nil // made of built parts
	}
	provider, err := e.Provider(cell, nil)
	if err != nil {
		return err
	}
	if p, ok := provider.(cluster.Preparer); ok {
		return p.Prepare(ctx)
	}
	return nil
}
