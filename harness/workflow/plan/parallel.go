package plan

import (
	"cmp"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/machine"
)

// What runs and embedded clusters need. A run mostly waits, and a cluster needs most of its CPU time
// while it starts.
const (
	runMilliCPU, runMemory         = 125, 150 << 20
	clusterMilliCPU, clusterMemory = 250, 1 << 30
	// serverMemory is what a run's Traefik or Prometheus adds.
	serverMemory = 100 << 20
)

// thisMachine is read once, so that the memory of running clusters does not change the answer.
var thisMachine = sync.OnceValue(machine.Current)

// A Queue is cells that run side by side, in the order in which they start.
type Queue struct {
	Cells          []Cell
	ConcurrentRuns int
}

// A Batch is queues that are worked off at the same time.
type Batch struct {
	Queues []Queue
	// IsPaced is set if runs wait for idle CPU time before they start, because some are sensitive to load.
	IsPaced bool
	// BacksOff is set if fewer runs execute at once while the machine is under CPU pressure.
	BacksOff bool
}

// ConcurrentRuns returns the largest number of the batch's runs that execute at once.
func (b Batch) ConcurrentRuns() (n int) {
	for _, q := range b.Queues {
		n += q.ConcurrentRuns
	}
	return n
}

// HasOverlap reports whether two runs of the batch can execute at the same time.
func (b Batch) HasOverlap() bool {
	runs := 0
	for _, q := range b.Queues {
		for _, c := range q.Cells {
			runs += c.Repetitions
		}
	}
	return min(runs, b.ConcurrentRuns()) > 1
}

// Batches returns the plan's cells in batches that run one after another. Unless Parallel is set, the cells
// that need an idle machine run last and alone, and the others as many at a time as this machine can hold.
func (p *Plan) Batches() []Batch { return p.batchesOn(thisMachine()) }

func (p *Plan) batchesOn(m machine.Resources) []Batch {
	if p.Parallel > 0 {
		return []Batch{batchOf(p.Cells, p.Parallel)}
	}
	var together, alone, real []Cell
	for _, c := range p.Cells {
		switch {
		case c.RunsRealImages && c.SharesCluster:
			real = append(real, c)
		case c.needsIdleMachine():
			alone = append(alone, c)
		default:
			together = append(together, c)
		}
	}
	last := append([]Batch{batchOf(alone, 1)}, realImageBatches(real, m.CPUs)...)
	// Long runs start first, so that the last ones end at about the same time.
	slices.SortStableFunc(together, func(a, b Cell) int { return cmp.Compare(b.ExpectedDurationSec, a.ExpectedDurationSec) })
	if slices.ContainsFunc(together, Cell.IsSensitiveToLoad) {
		return append([]Batch{{Queues: pacedQueues(together, m), IsPaced: true, BacksOff: true}}, last...)
	}
	first := batchOf(together, runsThatFit(together, m))
	if slices.ContainsFunc(together, Cell.IsRepeatable) {
		first.Queues = repeatableQueues(together, m)
	}
	first.BacksOff = true
	return append([]Batch{first}, last...)
}

func batchOf(cells []Cell, concurrentRuns int) Batch {
	return Batch{Queues: []Queue{{GroupByCluster(cells), concurrentRuns}}}
}

// pacedQueues gives the runs that need their own cluster a short queue of their own. In one queue, the limit
// would have to allow for a cluster for every run.
func pacedQueues(cells []Cell, m machine.Resources) []Queue {
	shared := lists.Filter(cells, func(c Cell) bool { return c.SharesCluster })
	dedicated := lists.Filter(cells, func(c Cell) bool { return !c.SharesCluster })
	half := machine.Resources{CPUs: m.CPUs, MemoryBytes: m.MemoryBytes / 2}
	if len(shared) == 0 || len(dedicated) == 0 || m.MemoryBytes > 0 && half.MemoryBytes < clusterMemory+runMemory+serverMemory {
		return batchOf(cells, runsThatFit(cells, m)).Queues
	}
	const maxEach = drills.MaxParallel / 2
	return []Queue{
		{GroupByCluster(shared), min(runsThatFit(shared, half), maxEach)},
		{dedicated, min(runsThatFit(dedicated, half), int(m.CPUs)+1, maxEach)},
	}
}

// repeatableQueues fills the machine with the runs that share a cluster. The few that need their own
// cluster get a short queue beside them.
func repeatableQueues(cells []Cell, m machine.Resources) []Queue {
	shared := lists.Filter(cells, func(c Cell) bool { return c.SharesCluster })
	dedicated := lists.Filter(cells, func(c Cell) bool { return !c.SharesCluster })
	if len(shared) == 0 || len(dedicated) == 0 {
		return batchOf(cells, runsThatFit(cells, m)).Queues
	}
	half := machine.Resources{CPUs: m.CPUs, MemoryBytes: m.MemoryBytes / 2}
	return []Queue{
		{GroupByCluster(shared), runsThatFit(shared, half)},
		{dedicated, min(runsThatFit(dedicated, half), int(m.CPUs)+1)},
	}
}

// ConcurrentRuns returns the largest number of runs that execute at once.
func (p *Plan) ConcurrentRuns() int { return p.Batches()[0].ConcurrentRuns() }

// busyRunMilliCPU is what a run uses that sends requests or does not wait between its moves. It includes a share
// of the clusters, and what pacing leaves idle.
const busyRunMilliCPU = 300

// cpuBoundOn returns the time that a batch needs for its CPU time alone, or 0 if the user chose its parallelism.
func (b Batch) cpuBoundOn(m machine.Resources) time.Duration {
	if !b.BacksOff {
		return 0
	}
	var busy time.Duration
	for _, q := range b.Queues {
		for _, c := range q.Cells {
			var params struct{ Fast bool }
			_ = json.Unmarshal(c.Params, &params) // LoadScenario reports invalid parameters
			if b.IsPaced || params.Fast {
				busy += c.ExpectedDuration() * time.Duration(c.Repetitions)
			}
		}
	}
	return time.Duration(float64(busy) * busyRunMilliCPU / 1000 / m.CPUs)
}

// Pace returns the total time of the runs divided by ExpectedDuration: how many execute at once on average.
func (p *Plan) Pace() float64 {
	var total float64
	for _, c := range p.Cells {
		total += c.ExpectedDurationSec * float64(c.Repetitions)
	}
	return max(total, 1) / max(p.ExpectedDuration().Seconds(), 1)
}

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
	memory := int64(runMemory)
	if slices.ContainsFunc(cells, Cell.IsSensitiveToLoad) {
		memory += serverMemory
	}
	fits := func(n int) bool {
		up := min(n, clusters)
		return n*runMilliCPU+up*clusterMilliCPU <= int(1000*m.CPUs) &&
			(m.MemoryBytes == 0 || int64(n)*memory+int64(up)*clusterMemory <= m.MemoryBytes)
	}
	n := 1
	for n < min(runs, drills.MaxParallel) && fits(n+1) {
		n++
	}
	return n
}

// needsIdleMachine reports whether a run measures what any other load would change, such as the latency of
// real pods and istiod's CPU time, or is itself heavy enough to disturb other runs.
func (c Cell) needsIdleMachine() bool {
	s, params, err := c.LoadScenario()
	return err != nil || s.IsHeavy(params) || cluster.CapabilitiesOf(c.Provider).Has(cluster.CapabilityKubelet) ||
		c.Versions[scenario.Istiod] != ""
}

// IsSensitiveToLoad reports whether a stall of the machine could change a run's result, because requests or
// a simulated clock do not wait for it. Such a run may overlap with others while the machine keeps up.
func (c Cell) IsSensitiveToLoad() bool {
	return slices.ContainsFunc(perRunServers, func(server string) bool { return c.Versions[server] != "" })
}
