package kind

import (
	"context"
	"fmt"

	"reckon.dev/reckon/harness/infra/cluster"
)

const (
	providerName = cluster.ProviderKind
	fidelity     = "real control plane, kubelets, pods and networking (all nodes are containers on one machine)"
	defaultNodes = 1
	maxNodes     = cluster.MaxWorkers + 1
)

// Config specifies the cluster to create.
type Config struct {
	cluster.Options

	// ClustersDir is the directory that holds all kind clusters of a user. Required.
	ClustersDir string
	// NodeImage selects the node image.
	NodeImage NodeImage
	// OnProgress, if set, is called with a description of each step.
	OnProgress func(step string)
}

// NodeImage specifies how to obtain the node image.
type NodeImage struct {
	// Source is "auto" (or empty), "build", or an image reference that the engine has or can pull.
	Source string
	// KubernetesVersion is the version to use with "auto" and "build". Empty means Reckon's pinned
	// version.
	KubernetesVersion string
	// Build builds the image or returns it from the cache.
	Build func(ctx context.Context) (ImageArchive, error)
	// IsCached reports whether Build would find the image in the cache. Nil means false.
	IsCached func(ctx context.Context) bool
}

// ImageArchive is an image file that the container engine can load.
type ImageArchive struct{ Ref, ID, Path string }

// reach returns what the pods can connect to. Only a user's own cluster outlives the program.
func (c Config) reach() reach {
	if c.IsIsolated {
		return reachIsolated
	}
	if c.Detached {
		return reachOutside
	}
	return reachCluster
}

// complete applies defaults and validates the configuration.
func (c Config) complete() (Config, error) {
	var err error
	if c.ClustersDir, c.Name, err = cluster.ResolveRootAndName(c.ClustersDir, c.Name); err != nil {
		return c, fmt.Errorf("kind cluster: %w", err)
	}
	if err := cluster.CheckNodeImage(c.NodeImage.Source); err != nil {
		return c, fmt.Errorf("kind cluster: %w", err)
	}
	switch {
	case c.Nodes == 0:
		c.Nodes = defaultNodes
	case c.Nodes < 0 || c.Nodes > maxNodes:
		return c, fmt.Errorf("kind cluster: invalid node count %d, expected 1 to %d", c.Nodes, maxNodes)
	}
	if c.OnProgress == nil {
		c.OnProgress = func(string) {}
	}
	return c, nil
}
