package connections

import (
	"math"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// significance is the accepted probability that the check of unused replicas fails by chance
// although the model is correct.
const significance = 0.001

// unusedProbabilities returns each new replica's probability of getting no connection, with assumed
// startup times.
func (p *AutoscaledParams) unusedProbabilities() []float64 {
	there := p.scaleInTime() - autoscaling.SyncPeriod/2 - AssumedReplicaStartupTime
	return slices.Repeat([]float64{noConnectionProbability(p.MeshParams, there, p.peakReplicas())}, p.peakReplicas()-p.Replicas)
}

// noConnectionProbability returns the probability that one of the replicas gets no connection
// during the given time.
func noConnectionProbability(f MeshParams, there time.Duration, replicas int) float64 {
	rate := float64(f.Connections) / f.ConnectionLifetime().Mean().Seconds()
	return math.Exp(-rate * there.Seconds() / float64(replicas))
}

// noConnectionBetween returns the probability that a replica gets no connection between two times,
// given the replicas that were Ready then.
func noConnectionBetween(f MeshParams, fleet *series.ConnectionHistory, from, to time.Duration) float64 {
	const step = 100 * time.Millisecond
	chance := 1.0
	for t := from; t < to; t += step {
		ready := 0
		for _, r := range fleet.Replicas {
			if slices.ContainsFunc(r.ReadyIntervals, func(in series.Interval) bool { return in.From <= t && t < in.To }) {
				ready++
			}
		}
		chance *= noConnectionProbability(f, min(step, to-t), max(ready, 1))
	}
	return chance
}

// likelyRange returns the range for the number of independent events that occur, given their
// probabilities. It excludes significance/2 in each tail.
func likelyRange(chances []float64) (lower, upper int) {
	exactly := []float64{1} // exactly[n] is the probability that n events occur
	for _, chance := range chances {
		next := make([]float64, len(exactly)+1)
		for n, p := range exactly {
			next[n] += p * (1 - chance)
			next[n+1] += p * chance
		}
		exactly = next
	}
	below, above := 0.0, 0.0
	for below+exactly[lower] < significance/2 {
		below += exactly[lower]
		lower++
	}
	for upper = len(exactly) - 1; above+exactly[upper] < significance/2; upper-- {
		above += exactly[upper]
	}
	return lower, upper
}
