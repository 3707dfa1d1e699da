package connmodel

import (
	"math"
	"time"
)

// ScaleOut describes new replicas that become Ready at time 0 in a pool in equilibrium. Connections
// that join at the same time choose among all replicas.
type ScaleOut struct {
	Connections                   int // before the scale-out
	JoiningConnections            int
	ReplicasBefore, ReplicasAfter int // Ready replicas before and after
	Lifetime                      ConnectionLifetime
}

// FinalPool returns the pool after the scale-out.
func (s ScaleOut) FinalPool() ProxyPool {
	return ProxyPool{s.Connections + s.JoiningConnections, s.ReplicasAfter, s.Lifetime}
}

// FractionNotRebalanced returns the fraction of connections that, at time t, still date from before the
// scale-out.
func (s ScaleOut) FractionNotRebalanced(t time.Duration) float64 {
	all := s.Connections + s.JoiningConnections
	if all <= 0 {
		return 0
	}
	return s.Lifetime.FractionNotReconnected(t) * float64(s.Connections) / float64(all)
}

// CoV returns the expected coefficient of variation of connections per replica at time t. It is the
// root mean square over runs, which is exact for clients that reconnect at once:
// sqrt(FractionNotRebalanced^2 * (ReplicasAfter-ReplicasBefore)/ReplicasBefore * (1-1/connections)
// + BaselineCoV^2).
func (s ScaleOut) CoV(t time.Duration) float64 {
	return excess(s.FractionNotRebalanced(t), float64(s.ReplicasBefore), s.FinalPool())
}

// excess returns the coefficient of variation of connections per replica when a share of the
// connections (unmoved) stays on a few replicas (carriers), and the rest is spread over all replicas.
// The counts are multinomial. It is 0 without connections.
func excess(unmoved, carriers float64, f ProxyPool) float64 {
	if f.Connections <= 0 {
		return 0
	}
	between := unmoved * concentration(f.Replicas, carriers)
	return math.Sqrt(between*between*(1-1/float64(f.Connections)) + f.BaselineCoV()*f.BaselineCoV())
}

// concentration returns the coefficient of variation if all connections are spread evenly over only
// some (carriers) of the k replicas.
func concentration(k int, carriers float64) float64 {
	if carriers <= 0 || float64(k) <= carriers {
		return 0
	}
	return math.Sqrt((float64(k) - carriers) / carriers)
}

// RebalanceTime returns when the last original connection has ended. It returns false for an
// unlimited lifetime, with which the pool never rebalances.
func (s ScaleOut) RebalanceTime() (time.Duration, bool) {
	return s.Lifetime.Longest(), !s.Lifetime.IsUnlimited()
}
