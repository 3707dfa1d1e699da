package plan

import (
	"slices"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
)

// perRunServers are the components that each run starts for itself, and that leave nothing in the cluster.
var perRunServers = []string{scenario.Traefik, scenario.Prometheus}

// CanShareClusterWith reports whether other can run on the cluster that was started for c. The
// cluster settings and other's component versions must match. Extra components are allowed if they
// run as pods.
func (c Cell) CanShareClusterWith(other Cell) bool {
	if !c.SharesCluster || !other.SharesCluster || c.Provider != other.Provider || c.NodeImage != other.NodeImage ||
		c.Nodes != other.Nodes {
		return false
	}
	if cluster.CapabilitiesOf(c.Provider).Has(cluster.CapabilityKubelet) {
		return c.hasVersionsOf(other)
	}
	return c.hasVersionsOf(other, perRunServers...) && other.hasVersionsOf(c, perRunServers...)
}

// hasVersionsOf reports whether c has each component of other, apart from the ignored ones, in the same version.
func (c Cell) hasVersionsOf(other Cell, ignored ...string) bool {
	for component, version := range other.Versions {
		if c.Versions[component] != version && !slices.Contains(ignored, component) {
			return false
		}
	}
	return true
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
