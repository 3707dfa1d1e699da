package connmodel

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// MaxOverMean returns the expected ratio of the busiest replica's connections to the mean in a
// balanced pool. It is 1 if imbalance is impossible.
func (f ProxyPool) MaxOverMean() float64 { return 1 + largestOf(f.Replicas)*f.BaselineCoV() }

// largestOf returns the expected maximum of k standard normal variables, or 0 for k <= 1. It
// integrates x*k*phi(x)*Phi(x)^(k-1) from -9 to 9 with Simpson's rule.
func largestOf(k int) float64 {
	if k <= 1 {
		return 0
	}
	const steps, end = 1800, 9.0
	sum := 0.0
	for i := 0; i <= steps; i++ {
		x := -end + 2*end*float64(i)/steps
		weight := 2.0 + 2*float64(i%2)
		if i == 0 || i == steps {
			weight = 1
		}
		below := 0.5 * math.Erfc(-x/math.Sqrt2)
		density := math.Exp(-x*x/2) / math.Sqrt(2*math.Pi)
		sum += weight * x * float64(k) * density * math.Pow(below, float64(k-1))
	}
	return sum * 2 * end / steps / 3
}

// Validate rejects impossible counts and a loss that leaves no replica.
func (m MassReplicaLoss) Validate() error {
	switch {
	case m.Connections < 0 || m.Replacements < 0 || m.ReadyAfter < 0 || m.ReplicasTakingReconnects < 0:
		return fmt.Errorf("%d connections, %d replacements after %v, %g carriers: all must be 0 or more",
			m.Connections, m.Replacements, m.ReadyAfter, m.ReplicasTakingReconnects)
	case m.LostReplicas < 0 || m.LostReplicas > m.Replicas:
		return fmt.Errorf("%d of %d replicas lost: there are not so many", m.LostReplicas, m.Replicas)
	case m.Survivors()+m.Replacements == 0:
		return fmt.Errorf("%d of %d replicas lost and none back: no replica is left", m.LostReplicas, m.Replicas)
	case m.ReplicasTakingReconnects > float64(m.Survivors()+m.Replacements):
		return fmt.Errorf("%g carriers of %d replicas: there are not so many", m.ReplicasTakingReconnects, m.Survivors()+m.Replacements)
	}
	return m.Lifetime.Validate()
}

// stayed returns the fraction of the survivors' original connections that have not reconnected
// since the replacements became Ready.
func (m MassReplicaLoss) stayed(t time.Duration) float64 {
	return m.Lifetime.FractionNotReconnected(t - m.ReadyAfter)
}

// FractionNotRebalanced returns the fraction of connections that, at time t, have not reconnected since all
// replicas became Ready. It assumes that the displaced proxies reconnected at time 0.
func (m MassReplicaLoss) FractionNotRebalanced(t time.Duration) float64 {
	return (1-m.SurvivingFraction())*m.Lifetime.FractionStillOpen(t) + m.SurvivingFraction()*m.stayed(t)
}

// CoV returns the expected CoV at t over the Ready replicas. Before ReadyAfter these are only the
// survivors, which look even. Without Ready replicas it returns a meaningless 0.
func (m MassReplicaLoss) CoV(t time.Duration) float64 {
	if t < m.ReadyAfter {
		return ProxyPool{m.Connections, m.Survivors(), m.Lifetime}.BaselineCoV()
	}
	return excess(m.FractionNotRebalanced(t), m.carriers(), m.FinalPool())
}

// BackgroundReconnectRate returns the reconnects per second before the displaced proxies' new connections start to
// expire. They all come from the surviving replicas' original connections.
func (m MassReplicaLoss) BackgroundReconnectRate() float64 {
	return m.SurvivingFraction() * m.FinalPool().ReconnectRate()
}

// Plan returns a simulation of the loss with one reading per second. The lowest-numbered replicas
// leave, and all replacements become Ready together. Callers should set the actual request limit
// and the observed Ready times.
func (m MassReplicaLoss) Plan(how ReplicaDeparture) SimulationPlan {
	return SimulationPlan{
		Connections: m.Connections, Replicas: m.Replicas, Lifetime: m.Lifetime, InitialDistribution: AgesInEquilibrium,
		MaxReconnectDelay: EnvoyMaxReconnectDelay,
		Events: append(ReplicaLeaveEvents(0, how, FirstReplicaNumbers(m.LostReplicas)...),
			ReplicaReadyEvents(EvenlySpacedTimes(m.Replacements, m.ReadyAfter, m.ReadyAfter)...)...),
		ReadingTimes: ReadingTimesEvery(time.Second, m.ReadyAfter+horizon(m.Lifetime)),
	}
}

// GracefulDeparture returns a graceful Departure: the server sends GOAWAY and closes connections after
// shutdownDuration.
func GracefulDeparture(shutdownDuration time.Duration) ReplicaDeparture {
	return ReplicaDeparture{MinNoticeDelay: shutdownDuration, MaxNoticeDelay: shutdownDuration, SendsGoAway: true}
}

// FractionAtMost returns the fraction of runs with a value of at most x, or 0 for an empty sample.
func (s Sample) FractionAtMost(x float64) float64 { return s.below(math.Nextafter(x, math.Inf(1))) }

func (s Sample) below(x float64) float64 {
	n, _ := slices.BinarySearch(s.Values, x)
	return float64(n) / float64(max(len(s.Values)+s.RunsWithoutValue, 1))
}

// IsWithinCentral reports whether x lies within the given central fraction of the runs, such as
// 0.99. It is false for an empty sample.
func (s Sample) IsWithinCentral(x, share float64) bool {
	tail := (1 - share) / 2
	return len(s.Values) > 0 && s.FractionAtMost(x) >= tail && 1-s.below(x) >= tail
}

// Mean returns the mean of the values, or 0 if there are none.
func (s Sample) Mean() float64 { return mean(s.Values) }

// StdDev returns the sample standard deviation, or 0 for fewer than two values.
func (s Sample) StdDev() float64 { return deviation(s.Values, mean(s.Values)) }

// Validate rejects values that do not describe a scale-out.
func (s ScaleOut) Validate() error {
	switch {
	case s.ReplicasBefore < 1:
		return fmt.Errorf("a scale-out from %d replicas: at least one must be Ready before", s.ReplicasBefore)
	case s.ReplicasAfter < s.ReplicasBefore:
		return fmt.Errorf("a scale-out from %d to %d replicas: the number must not fall", s.ReplicasBefore, s.ReplicasAfter)
	case s.Connections < 0 || s.JoiningConnections < 0:
		return fmt.Errorf("%d connections and %d joining: both must be 0 or more", s.Connections, s.JoiningConnections)
	}
	return s.Lifetime.Validate()
}

// Plan returns a simulation of the scale-out with Envoy's reconnect delay and no request limit. It
// takes a reading every second for 1.2 times the longest lifetime, or for an hour if that is
// unlimited.
func (s ScaleOut) Plan() SimulationPlan {
	return SimulationPlan{
		Connections: s.Connections, Replicas: s.ReplicasBefore, Lifetime: s.Lifetime, InitialDistribution: AgesInEquilibrium,
		MaxReconnectDelay: EnvoyMaxReconnectDelay,
		Events: append(ReplicaReadyEvents(make([]time.Duration, max(0, s.ReplicasAfter-s.ReplicasBefore))...),
			ConnectionArrivalEvents(s.JoiningConnections, 0, 0)...),
		ReadingTimes: ReadingTimesEvery(time.Second, horizon(s.Lifetime)),
	}
}

// horizon returns a duration that covers the rebalancing, plus a margin.
func horizon(l ConnectionLifetime) time.Duration {
	if l.IsUnlimited() {
		return time.Hour
	}
	return l.Longest() + l.Longest()/5
}

// FractionStillOpen returns the fraction of connections opened at time 0 that are still open at t.
func (l ConnectionLifetime) FractionStillOpen(t time.Duration) float64 {
	if l.IsUnlimited() || t <= l.Shortest() {
		return 1
	}
	if t >= l.Longest() {
		return 0
	}
	return (l.Longest() - t).Seconds() / (2 * jitter * l.MaxConnectionAge.Seconds())
}
