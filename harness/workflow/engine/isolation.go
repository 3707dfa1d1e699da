package engine

import (
	"context"
	"fmt"

	"reckon.dev/reckon/harness/infra/cluster"
)

func applicationHost(c cluster.Cluster) (cluster.ApplicationHost, error) {
	host, ok := c.(cluster.ApplicationHost)
	if !ok {
		return nil, fmt.Errorf("provider %s cannot run your images", c.Provider())
	}
	return host, nil
}

// proveIsolation returns an error unless attempts to leave the cluster fail. Call it after the traffic
// image is loaded, and before any of the user's containers exists.
func (s *podRuntime) proveIsolation(ctx context.Context, c cluster.Cluster) error {
	host, err := applicationHost(c)
	if err != nil {
		return err
	}
	s.run.progressf("checking that the cluster is isolated")
	return host.ProveIsolation(ctx, s.images[trafficProgram].Ref)
}
