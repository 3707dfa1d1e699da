package plan

import (
	"slices"

	"reckon.dev/reckon/harness/infra/cluster"
)

// CanShareClusterWith reports whether other can run on the cluster that was started for c. The
// cluster settings and other's component versions must match. Extra components are allowed if they
// run as pods.
func (c Cell) CanShareClusterWith(other Cell) bool {
	if !c.SharesCluster || !other.SharesCluster || c.Provider != other.Provider || c.NodeImage != other.NodeImage ||
		c.Nodes != other.Nodes {
		return false
	}
	for component, version := range other.Versions {
		if c.Versions[component] != version {
			return false
		}
	}
	return len(c.Versions) == len(other.Versions) || cluster.CapabilitiesOf(c.Provider).Has(cluster.CapabilityKubelet)
}

// GroupByCluster reorders cells so that those that can share a cluster are adjacent, and only one
// cluster is needed at a time. The order within a group is preserved.
func GroupByCluster(cells []Cell) []Cell {
	rest := slices.Clone(cells)
	out := make([]Cell, 0, len(cells))
	for len(rest) > 0 {
		first := rest[0]
		out, rest = append(out, first), rest[1:]
		rest = slices.DeleteFunc(rest, func(c Cell) bool {
			served := first.CanShareClusterWith(c)
			if served {
				out = append(out, c)
			}
			return served
		})
	}
	return out
}
