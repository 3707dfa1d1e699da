package routing

import (
	"math"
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
	concurrency, inFlight float64
}

// The outcome of retries is sampled, with a fixed seed.
const (
	sampledOrders    = 64
	requestsPerOrder = 200
)

// failedPercent returns the expected percentage of requests that fail. Whether retries find a serving pod
// depends on the order of the pods, which the proxy shuffles. lowest is the result for the best order.
func (b balancer) failedPercent(pools []pool) (expected, lowest float64) {
	if b.router.Attempts <= 1 || !slices.ContainsFunc(pools, func(p pool) bool { return p.percent > 0 && p.refusing > 0 }) {
		expected = b.unserved(pools, firstAttempts(pools))
		return expected, expected
	}
	random := rand.New(rand.NewPCG(1, 1))
	lowest = 100
	for range sampledOrders {
		percent := b.unserved(pools, b.withRetries(pools, random))
		expected, lowest = expected+percent/sampledOrders, min(lowest, percent)
	}
	return expected, lowest
}

// unserved returns the percentage of requests that fail, given the percentage that reaches the serving
// pods of each pool.
func (b balancer) unserved(pools []pool, reached []float64) float64 {
	percent := 100.0
	for i, p := range pools {
		percent -= reached[i] * b.acceptedPart(reached[i]/100/float64(max(p.serving, 1)))
	}
	const precision = 1e6 // rounding errors must not count as loss
	return max(0, math.Round(percent*precision)/precision)
}

// acceptedPart returns the part of its requests that a pod accepts, if it gets a share of all requests.
// They arrive at even intervals, and each keeps its slot until the first arrival after its end.
func (b balancer) acceptedPart(share float64) float64 {
	if b.concurrency == 0 {
		return 1
	}
	const overhead = 1.001 // a request takes a little longer than its work
	return min(1, b.concurrency/math.Ceil(share*b.inFlight*overhead))
}

// firstAttempts returns the percentage of requests that reach the serving pods of each pool without retries.
func firstAttempts(pools []pool) []float64 {
	out := make([]float64, len(pools))
	for i, p := range pools {
		out[i] = p.percent * float64(p.serving) / float64(max(p.size(), 1))
	}
	return out
}

// withRetries is like firstAttempts for a proxy that retries. It simulates a weighted round robin over the
// pools, and a round robin over the pods of each in a random order.
func (b balancer) withRetries(pools []pool, random *rand.Rand) []float64 {
	reached, credit, turns := make([]float64, len(pools)), make([]float64, len(pools)), make([]int, len(pools))
	orders := lists.Map(pools, func(p pool) []int { return random.Perm(max(p.size(), 1)) })
	nextPool := func() int {
		for i, p := range pools {
			credit[i] += p.percent
		}
		next := slices.Index(credit, slices.Max(credit))
		credit[next] -= 100
		return next
	}
	for range requestsPerOrder {
		var at int
		for attempt := range b.router.Attempts {
			if attempt == 0 || b.router.RetriesAcrossServices {
				at = nextPool()
			}
			// Pods are numbered in the order serving, refusing, failing. An empty pool fails without a retry.
			pod := orders[at][turns[at]%len(orders[at])]
			turns[at]++
			if pod < pools[at].serving {
				reached[at] += 100.0 / requestsPerOrder
			}
			if pod < pools[at].serving || pod >= pools[at].serving+pools[at].refusing {
				break
			}
		}
	}
	return reached
}
