package plan

import (
	"slices"
	"sync"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/machine"
)

// What runs and embedded clusters need. A run mostly waits, and a cluster needs most of its CPU time
// while it starts.
const (
	runMilliCPU, runMemory         = 125, 150 << 20
	clusterMilliCPU, clusterMemory = 250, 1 << 30
)

// thisMachine is read once, so that the memory of running clusters does not change the answer.
var thisMachine = sync.OnceValue(machine.Current)

// ConcurrentRuns returns how many runs execute at once: Parallel, or else as many as this machine can
// hold.
func (p *Plan) ConcurrentRuns() int {
	if p.Parallel > 0 {
		return p.Parallel
	}
	return runsThatFit(p.Cells, thisMachine())
}

// runsThatFit returns the largest number of concurrent runs that fit on m, in whichever order they start.
func runsThatFit(cells []Cell, m machine.Resources) int {
	var runs, clusters int
	var shared []Cell
	for _, c := range cells {
		if c.needsIdleMachine() {
			return 1
		}
		switch runs += c.Repetitions; {
		case !c.SharesCluster:
			clusters += c.Repetitions
		case !slices.ContainsFunc(shared, func(first Cell) bool { return first.CanShareClusterWith(c) }):
			shared, clusters = append(shared, c), clusters+1
		}
	}
	fits := func(n int) bool {
		up := min(n, clusters)
		return n*runMilliCPU+up*clusterMilliCPU <= 1000*m.CPUs &&
			(m.MemoryBytes == 0 || int64(n)*runMemory+int64(up)*clusterMemory <= m.MemoryBytes)
	}
	n := 1
	for n < min(runs, drills.MaxParallel) && fits(n+1) {
		n++
	}
	return n
}

// needsIdleMachine reports whether a run measures what other load would change, such as latencies and
// istiod's CPU time, or is itself heavy enough to disturb other runs.
func (c Cell) needsIdleMachine() bool {
	s, params, err := c.LoadScenario()
	return err != nil || s.NeedsDedicatedCluster(params) || cluster.CapabilitiesOf(c.Provider).Has(cluster.CapabilityKubelet) ||
		c.Versions[scenario.Istiod] != "" || c.Versions[scenario.Prometheus] != ""
}
