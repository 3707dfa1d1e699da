package routing

import (
	"container/heap"
	"math/rand/v2"
	"slices"

	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/util/lists"
)

// pool is a destination as the proxy sees it, with the true state of the pods that it lists.
type pool struct {
	percent float64
	// refusing pods reject connections, which a proxy can retry. Failing pods accept them, and then return
	// an error or nothing.
	serving, refusing, failing int
}

func (p pool) size() int { return p.serving + p.refusing + p.failing }

// balancer computes which share of the requests fails in one state of the proxy and the pods.
type balancer struct {
	router routers.Router
	// concurrency is how many requests a pod serves at once, or 0 for no limit. inFlight is how many
	// all pods together would serve at once without that limit.
	concurrency int
	inFlight    float64
}

// Retries and overload are simulated, for several orders of the pods and with a fixed seed.
const (
	sampledOrders      = 32
	minSampledRequests = 240
)

// failedPercent returns the expected percentage of requests that fail. Whether retries find a serving pod
// depends on the order of the pods, which the proxy shuffles. lowest is the result for the best order.
func (b balancer) failedPercent(pools []pool) (expected, lowest float64) {
	pools = lists.Filter(pools, func(p pool) bool { return p.percent > 0 })
	retries := b.router.Attempts > 1 && slices.ContainsFunc(pools, func(p pool) bool { return p.refusing > 0 })
	if !retries && b.concurrency == 0 || len(pools) == 0 {
		for _, p := range pools {
			expected += p.percent * (1 - float64(p.serving)/float64(max(p.size(), 1)))
		}
		return expected, expected
	}
	orders := 1
	if slices.ContainsFunc(pools, func(p pool) bool { return p.serving < p.size() }) {
		orders = sampledOrders
	}
	random := rand.New(rand.NewPCG(1, 1))
	lowest = 100
	for range orders {
		percent := b.simulate(pools, random)
		expected, lowest = expected+percent/float64(orders), min(lowest, percent)
	}
	return expected, lowest
}

// simulatedPool is a pool during a simulation. Its pods are numbered in the order serving, refusing, failing.
type simulatedPool struct {
	turns *roundRobin
	order []int
	// busyUntil holds, for each pod, the numbers of the requests at which its slots become free.
	busyUntil map[int][]int
}

// simulate sends requests at even intervals, and returns the percentage that fail.
func (b balancer) simulate(pools []pool, random *rand.Rand) float64 {
	turns := newRoundRobin(lists.Map(pools, func(p pool) float64 { return p.percent }))
	states := lists.Map(pools, func(p pool) simulatedPool {
		size := max(p.size(), 1) // an empty pool acts like a failing pod
		return simulatedPool{newRoundRobin(slices.Repeat([]float64{1}, size)), random.Perm(size), map[int][]int{}}
	})
	// A request takes a little longer than its work. The first round only fills the slots.
	round := int(b.inFlight*1.001) + 1
	counted, failed := (minSampledRequests/round+1)*round, 0
	for request := range round + counted {
		at := turns.next()
		pod := states[at].nextPod()
		for attempt := 1; attempt < b.router.Attempts && pools[at].refuses(pod); attempt++ {
			if b.router.RetriesAcrossServices {
				at = turns.next()
			}
			pod = states[at].nextPod()
		}
		busy := slices.DeleteFunc(states[at].busyUntil[pod], func(until int) bool { return until <= request })
		if pod < pools[at].serving && (b.concurrency == 0 || len(busy) < b.concurrency) {
			busy = append(busy, request+round)
		} else if request >= round {
			failed++
		}
		states[at].busyUntil[pod] = busy
	}
	return 100 * float64(failed) / float64(counted)
}

func (p simulatedPool) nextPod() int { return p.order[p.turns.next()] }

func (p pool) refuses(pod int) bool { return p.serving <= pod && pod < p.serving+p.refusing }

// roundRobin schedules by earliest deadline in a heap, as Traefik does (pkg/server/service/loadbalancer/wrr,
// v3.7.1). Ties make the order differ between rounds, so a pod can get two requests in quick succession.
type roundRobin []turn

type turn struct {
	index              int
	deadline, interval float64
}

func newRoundRobin(weights []float64) *roundRobin {
	out := &roundRobin{}
	for i, weight := range weights {
		heap.Push(out, turn{i, 1 / weight, 1 / weight})
	}
	return out
}

// next returns the index of the weight whose turn it is.
func (r *roundRobin) next() int {
	t := heap.Pop(r).(turn)
	t.deadline += t.interval
	heap.Push(r, t)
	return t.index
}

// Len, Less, Swap, Push and Pop implement heap.Interface.
func (r *roundRobin) Len() int           { return len(*r) }
func (r *roundRobin) Less(i, j int) bool { return (*r)[i].deadline < (*r)[j].deadline }
func (r *roundRobin) Swap(i, j int)      { (*r)[i], (*r)[j] = (*r)[j], (*r)[i] }
func (r *roundRobin) Push(t any)         { *r = append(*r, t.(turn)) }

func (r *roundRobin) Pop() any {
	last := (*r)[len(*r)-1]
	*r = (*r)[:len(*r)-1]
	return last
}
