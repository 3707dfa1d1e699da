package connmodel

import (
	"fmt"
	"time"
)

// MassLoss describes several istiod replicas leaving at time 0, with replacements that become Ready
// later. Their proxies reconnect to the surviving replicas within seconds. Those connections are
// all new, so the imbalance lasts until they reach their maximum age.
type MassLoss struct {
	Connections  int
	Replicas     int // Ready replicas before the loss
	LostReplicas int
	Replacements int
	ReadyAfter   time.Duration // time from the loss until the replacements are Ready
	// ReplicasTakingReconnects is the number of replicas that the displaced proxies can reconnect to. 0 means the
	// surviving replicas; set it higher if some replacements were Ready in time.
	ReplicasTakingReconnects float64
	Lifetime                 Lifetime
}

// Validate rejects impossible counts and a loss that leaves no replica.
func (m MassLoss) Validate() error {
	switch {
	case m.Connections < 0 || m.Replacements < 0 || m.ReadyAfter < 0 || m.ReplicasTakingReconnects < 0:
		return fmt.Errorf("%d connections, %d replacements after %v, %g carriers: all must be 0 or more",
			m.Connections, m.Replacements, m.ReadyAfter, m.ReplicasTakingReconnects)
	case m.LostReplicas < 0 || m.LostReplicas > m.Replicas:
		return fmt.Errorf("%d of %d replicas lost: there are not so many", m.LostReplicas, m.Replicas)
	case m.Survivors()+m.Replacements == 0:
		return fmt.Errorf("%d of %d replicas lost and none back: nobody is left to connect to", m.LostReplicas, m.Replicas)
	case m.ReplicasTakingReconnects > float64(m.Survivors()+m.Replacements):
		return fmt.Errorf("%g carriers of %d replicas: there are not so many", m.ReplicasTakingReconnects, m.Survivors()+m.Replacements)
	}
	return m.Lifetime.Validate()
}

// Survivors returns the number of replicas that are not lost.
func (m MassLoss) Survivors() int { return max(0, m.Replicas-m.LostReplicas) }

// FinalPool returns the pool after the replacements are Ready.
func (m MassLoss) FinalPool() ProxyPool {
	return ProxyPool{m.Connections, m.Survivors() + m.Replacements, m.Lifetime}
}

// SurvivingFraction returns the fraction of connections that keep their replica.
func (m MassLoss) SurvivingFraction() float64 {
	if m.Replicas <= 0 {
		return 0
	}
	return float64(m.Survivors()) / float64(m.Replicas)
}

// DisplacedConnections returns the expected number of connections that lose their replica.
func (m MassLoss) DisplacedConnections() float64 {
	return (1 - m.SurvivingFraction()) * float64(m.Connections)
}

// Reconnects returns how many reconnects the loss of replicas causes. If all replicas leave at
// once, each displaced proxy reconnects once. If they leave one by one, a proxy can lose its new
// replica too.
func (m MassLoss) Reconnects() (atOnce, oneByOne float64) {
	for left := m.Survivors() + 1; left <= m.Replicas; left++ {
		oneByOne += float64(m.Connections) / float64(left)
	}
	return m.DisplacedConnections(), oneByOne
}

// carriers returns how many replicas the displaced proxies reconnect to. If no replica survives,
// these are the replacements, which are assumed to become Ready together.
func (m MassLoss) carriers() float64 {
	switch {
	case m.ReplicasTakingReconnects > 0:
		return m.ReplicasTakingReconnects
	case m.Survivors() > 0:
		return float64(m.Survivors())
	}
	return float64(m.Replacements)
}

// PeakCoV returns the CoV when the empty replacements become Ready, excluding the baseline.
func (m MassLoss) PeakCoV() float64 { return concentration(m.FinalPool().Replicas, m.carriers()) }

// stayed returns the fraction of the survivors' original connections that have not reconnected
// since the replacements became Ready.
func (m MassLoss) stayed(t time.Duration) float64 {
	return m.Lifetime.FractionNotReconnected(t - m.ReadyAfter)
}

// FractionNotRebalanced returns the fraction of connections that, at time t, have not reconnected since all
// replicas became Ready. It assumes that the displaced proxies reconnected at time 0.
func (m MassLoss) FractionNotRebalanced(t time.Duration) float64 {
	return (1-m.SurvivingFraction())*m.Lifetime.FractionStillOpen(t) + m.SurvivingFraction()*m.stayed(t)
}

// CoV returns the expected CoV at t over the Ready replicas. Before ReadyAfter these are only the
// survivors, which look even. Without Ready replicas it returns a meaningless 0.
func (m MassLoss) CoV(t time.Duration) float64 {
	if t < m.ReadyAfter {
		return ProxyPool{m.Connections, m.Survivors(), m.Lifetime}.BaselineCoV()
	}
	return excess(m.FractionNotRebalanced(t), m.carriers(), m.FinalPool())
}

// TimeBeforeRebalancing returns the minimum time that a displaced proxy stays on the replica it reconnected to.
// It returns false if connections never expire.
func (m MassLoss) TimeBeforeRebalancing() (time.Duration, bool) {
	return m.Lifetime.Shortest(), !m.Lifetime.IsUnlimited()
}

// RebalanceTime returns how long it takes, after the last displaced proxy reconnects, until every
// connection has been replaced. It returns false if connections never expire.
func (m MassLoss) RebalanceTime() (time.Duration, bool) {
	return m.Lifetime.Longest(), !m.Lifetime.IsUnlimited()
}

// BackgroundReconnectRate returns the reconnects per second before the displaced proxies' new connections start to
// expire. They all come from the surviving replicas' original connections.
func (m MassLoss) BackgroundReconnectRate() float64 {
	return m.SurvivingFraction() * m.FinalPool().ReconnectRate()
}

// FirstWaveReconnectRate returns the additional reconnects per second when the displaced proxies' new connections
// first expire. It is 0 if connections never expire. See Lifetime.ReconnectWaveInterval for the
// timing and Lifetime.WaveDampingFactor for the damping.
func (m MassLoss) FirstWaveReconnectRate() float64 {
	if m.Lifetime.IsUnlimited() {
		return 0
	}
	return m.DisplacedConnections() / (2 * jitter * m.Lifetime.MaxConnectionAge.Seconds())
}

// Plan returns a simulation of the loss with one reading per second. The lowest-numbered replicas
// leave, and all replacements become Ready together. Callers should set the actual request limit
// and the observed Ready times.
func (m MassLoss) Plan(how Departure) SimulationPlan {
	return SimulationPlan{
		Connections: m.Connections, Replicas: m.Replicas, Lifetime: m.Lifetime, InitialDistribution: AgesInEquilibrium,
		MaxReconnectDelay: EnvoyMaxReconnectDelay,
		Events: append(ReplicaLeaveEvents(0, how, FirstReplicaNumbers(m.LostReplicas)...),
			ReplicaReadyEvents(EvenlySpacedTimes(m.Replacements, m.ReadyAfter, m.ReadyAfter)...)...),
		ReadingTimes: ReadingTimesEvery(time.Second, m.ReadyAfter+horizon(m.Lifetime)),
	}
}

// AdmissionTime returns how long the surviving replicas need to admit all displaced proxies,
// ignoring back-off. limit is in new streams per second per replica; 0 means unlimited and returns
// 0. ok is false if there is a limit but no surviving replica.
func (m MassLoss) AdmissionTime(limit float64) (d time.Duration, ok bool) {
	rate, limited := AdmissionRate(m.Survivors(), limit)
	switch {
	case !limited || m.DisplacedConnections() == 0:
		return 0, true
	case rate == 0:
		return 0, false
	}
	return duration(m.DisplacedConnections() / rate), true
}
