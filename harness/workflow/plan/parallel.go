package plan

import (
	"cmp"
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

// A Batch is cells that run side by side, in the order in which they start.
type Batch struct {
	Cells          []Cell
	ConcurrentRuns int
}

// Batches returns the plan's cells in batches that run one after another. Unless Parallel is set, the cells
// that need an idle machine run last and alone, and the others as many at a time as this machine can hold.
func (p *Plan) Batches() []Batch { return p.batchesOn(thisMachine()) }

func (p *Plan) batchesOn(m machine.Resources) []Batch {
	if p.Parallel > 0 {
		return []Batch{{GroupByCluster(p.Cells), p.Parallel}}
	}
	var together, alone []Cell
	for _, c := range p.Cells {
		if c.needsIdleMachine() {
			alone = append(alone, c)
		} else {
			together = append(together, c)
		}
	}
	// Long runs start first, so that the last ones end at about the same time.
	slices.SortStableFunc(together, func(a, b Cell) int { return cmp.Compare(b.ExpectedDurationSec, a.ExpectedDurationSec) })
	return []Batch{{GroupByCluster(together), runsThatFit(together, m)}, {GroupByCluster(alone), 1}}
}

// ConcurrentRuns returns the largest number of runs that execute at once.
func (p *Plan) ConcurrentRuns() int { return p.Batches()[0].ConcurrentRuns }

// runsThatFit returns the largest number of concurrent runs that fit on m, in whichever order they start.
func runsThatFit(cells []Cell, m machine.Resources) int {
	var runs, clusters int
	var shared []Cell
	for _, c := range cells {
		runs += c.Repetitions
		switch {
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
	return err != nil || s.IsHeavy(params) || cluster.CapabilitiesOf(c.Provider).Has(cluster.CapabilityKubelet) ||
		c.Versions[scenario.Istiod] != "" || c.Versions[scenario.Prometheus] != "" || c.Versions[scenario.Traefik] != ""
}
