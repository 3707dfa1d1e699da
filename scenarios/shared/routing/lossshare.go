package routing

import (
	"math"
	"slices"

	"reckon.dev/reckon/harness/model/routers"
)

// pool is a destination as the proxy sees it, with the true state of the pods that it lists.
type pool struct {
	percent float64
	// refusing pods reject connections, which a proxy can retry. Failing pods accept them, and then return
	// an error or nothing.
	serving, refusing, failing int
	// isForeign is set if the pods are not in the recording. They are assumed to serve.
	isForeign bool
}

func (p pool) size() int { return p.serving + p.refusing + p.failing }

// balancer computes which share of the requests fails in one state of the proxy and the pods.
type balancer struct {
	router routers.Router
	// concurrency is how many requests a pod serves at once, or 0 for no limit. inFlight is how many
	// all pods together would serve at once without that limit.
	concurrency, inFlight float64
}

// failedPercent returns the expected percentage of requests that fail.
//
// Whether retries find a serving pod depends on the order in which the proxy tries the pods, which is
// random. If isLucky is set, it assumes the best order.
func (b balancer) failedPercent(pools []pool, isLucky bool) float64 {
	if b.concurrency == 0 && !slices.ContainsFunc(pools, func(p pool) bool { return p.percent > 0 && (p.serving == 0 || p.serving < p.size()) }) {
		return 0
	}
	turns := weightedTurns(pools)
	if len(turns) == 0 {
		return 0
	}
	// starts[i] is the probability that a request has its first attempt at turn i. Retries use up turns,
	// so it takes a round until that no longer depends on the first request.
	attempts := max(b.router.Attempts, 1)
	starts := make([]float64, 2*len(turns)+attempts)
	starts[0] = 1
	served, tried := make([]float64, len(pools)), make([]int, len(pools))
	requests, failed := 0.0, 0.0
	for i := range 2 * len(turns) {
		if i == len(turns) {
			requests, failed = 0, 0
			clear(served)
		}
		clear(tried)
		pending, turn := starts[i], i
		requests += pending
		for attempt := 1; attempt <= attempts; attempt++ {
			at := turns[turn%len(turns)]
			succeeds, isRefused := pools[at].odds(tried[at], isLucky)
			if attempt == attempts {
				isRefused = 0
			}
			served[at] += pending * succeeds
			failed += pending * (1 - succeeds - isRefused)
			starts[turn+1] += pending * (1 - isRefused)
			pending *= isRefused
			tried[at]++
			if b.router.RetriesAcrossServices {
				turn++
			}
		}
	}
	percent := 100 * failed / requests
	for i, p := range pools {
		if share := served[i] / requests; b.concurrency > 0 && p.serving > 0 {
			percent += 100 * share * b.rejectedPart(share/float64(p.serving))
		}
	}
	const precision = 1e6 // rounding errors must not count as loss
	return math.Round(percent*precision) / precision
}

// rejectedPart returns the part of its requests that a pod rejects, if it gets a share of all requests.
// They arrive at even intervals, and each keeps its slot until the first arrival after its end.
func (b balancer) rejectedPart(share float64) float64 {
	const overhead = 1.001 // a request takes a little longer than its work
	return max(0, 1-b.concurrency/math.Ceil(share*b.inFlight*overhead))
}

// odds returns the probabilities that an attempt succeeds and that it is refused, after tried pods of
// the pool have refused the same request. The proxy takes the pods in turn, so it repeats none of them.
func (p pool) odds(tried int, isLucky bool) (succeeds, isRefused float64) {
	switch {
	case p.isForeign:
		return 1, 0
	case p.size() == 0: // the proxy answers by itself
		return 0, 0
	case p.refusing == p.size():
		return 0, 1
	}
	refusing := max(0, p.refusing-tried)
	if isLucky && tried*(p.serving+p.failing) >= p.refusing { // the other pods separate the refusing ones evenly
		refusing = 0
	}
	left := float64(p.serving + p.failing + refusing)
	return float64(p.serving) / left, float64(refusing) / left
}

// weightedTurns returns the indices of the pools that 100 successive attempts go to. Like a weighted
// round robin, it spreads the turns of each pool evenly.
func weightedTurns(pools []pool) (turns []int) {
	if !slices.ContainsFunc(pools, func(p pool) bool { return p.percent > 0 }) {
		return nil
	}
	credit := make([]float64, len(pools))
	for range 100 {
		for i, p := range pools {
			credit[i] += p.percent
		}
		next := slices.Index(credit, slices.Max(credit))
		credit[next] -= 100
		turns = append(turns, next)
	}
	return turns
}
