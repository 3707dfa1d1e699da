package connmodel

import "time"

// MassReplicaLoss describes several istiod replicas leaving at time 0, with replacements that become Ready
// later. Their proxies reconnect to the surviving replicas within seconds. Those connections are
// all new, so the imbalance lasts until they reach their maximum age.
type MassReplicaLoss struct {
	Connections  int
	Replicas     int // Ready replicas before the loss
	LostReplicas int
	Replacements int
	ReadyAfter   time.Duration // time from the loss until the replacements are Ready
	// ReplicasTakingReconnects is the number of replicas that the displaced proxies can reconnect to. 0 means the
	// surviving replicas; set it higher if some replacements were Ready in time.
	ReplicasTakingReconnects float64
	Lifetime                 ConnectionLifetime
}

// Survivors returns the number of replicas that are not lost.
func (m MassReplicaLoss) Survivors() int { return max(0, m.Replicas-m.LostReplicas) }

// FinalPool returns the pool after the replacements are Ready.
func (m MassReplicaLoss) FinalPool() ProxyPool {
	return ProxyPool{m.Connections, m.Survivors() + m.Replacements, m.Lifetime}
}

// SurvivingFraction returns the fraction of connections that keep their replica.
func (m MassReplicaLoss) SurvivingFraction() float64 {
	if m.Replicas <= 0 {
		return 0
	}
	return float64(m.Survivors()) / float64(m.Replicas)
}

// DisplacedConnections returns the expected number of connections that lose their replica.
func (m MassReplicaLoss) DisplacedConnections() float64 {
	return (1 - m.SurvivingFraction()) * float64(m.Connections)
}

// Reconnects returns how many reconnects the loss of replicas causes. If all replicas leave at
// once, each displaced proxy reconnects once. If they leave one by one, a proxy can lose its new
// replica too.
func (m MassReplicaLoss) Reconnects() (atOnce, oneByOne float64) {
	for left := m.Survivors() + 1; left <= m.Replicas; left++ {
		oneByOne += float64(m.Connections) / float64(left)
	}
	return m.DisplacedConnections(), oneByOne
}

// carriers returns how many replicas the displaced proxies reconnect to. If no replica survives,
// these are the replacements, which are assumed to become Ready together.
func (m MassReplicaLoss) carriers() float64 {
	switch {
	case m.ReplicasTakingReconnects > 0:
		return m.ReplicasTakingReconnects
	case m.Survivors() > 0:
		return float64(m.Survivors())
	}
	return float64(m.Replacements)
}

// PeakCoV returns the coefficient of variation of connections per replica when the empty
// replacement replicas become Ready, without the part that random choice causes.
func (m MassReplicaLoss) PeakCoV() float64 {
	return concentration(m.FinalPool().Replicas, m.carriers())
}

// TimeBeforeRebalancing returns the minimum time that a displaced proxy stays on the replica it reconnected to.
// It returns false if connections never expire.
func (m MassReplicaLoss) TimeBeforeRebalancing() (time.Duration, bool) {
	return m.Lifetime.Shortest(), !m.Lifetime.IsUnlimited()
}

// RebalanceTime returns how long it takes, after the last displaced proxy reconnects, until every
// connection has been replaced. It returns false if connections never expire.
func (m MassReplicaLoss) RebalanceTime() (time.Duration, bool) {
	return m.Lifetime.Longest(), !m.Lifetime.IsUnlimited()
}

// FirstWaveReconnectRate returns the additional reconnects per second when the displaced proxies' new connections
// first expire. It is 0 if connections never expire. See ConnectionLifetime.ReconnectWaveInterval for the
// timing and ConnectionLifetime.WaveDampingFactor for the damping.
func (m MassReplicaLoss) FirstWaveReconnectRate() float64 {
	if m.Lifetime.IsUnlimited() {
		return 0
	}
	return m.DisplacedConnections() / (2 * jitter * m.Lifetime.MaxConnectionAge.Seconds())
}

// AdmissionTime returns how long the surviving replicas need to admit all displaced proxies,
// ignoring back-off. limit is in new streams per second per replica; 0 means unlimited and returns
// 0. ok is false if there is a limit but no surviving replica.
func (m MassReplicaLoss) AdmissionTime(limit float64) (d time.Duration, ok bool) {
	rate, limited := AdmissionRate(m.Survivors(), limit)
	switch {
	case !limited || m.DisplacedConnections() == 0:
		return 0, true
	case rate == 0:
		return 0, false
	}
	return duration(m.DisplacedConnections() / rate), true
}
