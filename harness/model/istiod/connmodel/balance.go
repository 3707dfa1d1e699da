package connmodel

import "math"

// BalancedReadingsRequired is how many consecutive readings, one second apart, must be within
// BalancedCoVThreshold before the connections count as balanced. One reading is not enough, because
// readings within one connection age are correlated.
const BalancedReadingsRequired = 5

// ProxyPool is a set of proxy connections, each to an istiod replica chosen uniformly at random.
type ProxyPool struct {
	Connections int
	Replicas    int // Ready replicas
	Lifetime    ConnectionLifetime
}

// ReconnectRate returns the reconnects per second in equilibrium, or 0 for an unlimited lifetime.
func (f ProxyPool) ReconnectRate() float64 {
	if f.Lifetime.IsUnlimited() || f.Connections <= 0 {
		return 0
	}
	return float64(f.Connections) / f.Lifetime.Mean().Seconds()
}

// BaselineCoV returns the coefficient of variation (CoV) of connections per replica that random
// choice alone causes: sqrt((replicas-1)/connections). It is 0 for at most one replica or no
// connections.
func (f ProxyPool) BaselineCoV() float64 {
	if f.Replicas <= 1 || f.Connections <= 0 {
		return 0
	}
	return math.Sqrt(float64(f.Replicas-1) / float64(f.Connections))
}

// BaselineCoVStdDev returns the standard deviation of one CoV reading of a balanced pool.
func (f ProxyPool) BaselineCoVStdDev() float64 {
	if f.Replicas <= 1 {
		return 0
	}
	return f.BaselineCoV() / math.Sqrt(2*float64(f.Replicas-1))
}

// BalancedCoVThreshold returns the highest coefficient of variation (CoV) that counts as balanced:
// BaselineCoV plus two standard deviations. A multiple of the baseline would be too strict for few
// replicas.
func (f ProxyPool) BalancedCoVThreshold() float64 { return f.BaselineCoV() + 2*f.BaselineCoVStdDev() }

// EffectiveReplicas returns how many of k replicas effectively carry the load if their connection
// counts have the coefficient of variation cov.
func EffectiveReplicas(k int, cov float64) float64 { return float64(max(k, 0)) / (1 + cov*cov) }

// MeasureImbalance returns the coefficient of variation and the max-to-mean ratio of the connection
// counts per replica. ok is false if there are no replicas or no connections.
func MeasureImbalance(counts []int) (cov, maxOverMean float64, ok bool) {
	var n, squares, largest int64
	for _, c := range counts {
		n += int64(c)
		squares += int64(c) * int64(c)
		largest = max(largest, int64(c))
	}
	if n <= 0 {
		return 0, 0, false
	}
	cov, maxOverMean = unevenness(int64(len(counts)), n, squares, largest)
	return cov, maxOverMean, true
}

// unevenness returns the coefficient of variation and the max-to-mean ratio of n connections on k
// replicas, given the sum of the squared counts and the largest count.
func unevenness(k, n, squares, largest int64) (cov, maxOverMean float64) {
	return math.Sqrt(float64(k*squares-n*n)) / float64(n), float64(k*largest) / float64(n)
}
