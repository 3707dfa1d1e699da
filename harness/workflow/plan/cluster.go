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
		c.Nodes != other.Nodes || c.RunsRealImages != other.RunsRealImages {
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
	var groups [][]Cell
	var shared []int // the groups that other cells can join
	for _, c := range cells {
		if i := slices.IndexFunc(shared, func(g int) bool { return groups[g][0].CanShareClusterWith(c) }); i >= 0 {
			groups[shared[i]] = append(groups[shared[i]], c)
			continue
		}
		if c.SharesCluster {
			shared = append(shared, len(groups))
		}
		groups = append(groups, []Cell{c})
	}
	return slices.Concat(groups...)
}
