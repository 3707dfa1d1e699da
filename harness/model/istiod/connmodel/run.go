package connmodel

import "time"

// SimulatedRun is the result of one simulation.
type SimulatedRun struct {
	Readings       []Reading
	StreamsOpened  int // streams opened after time 0, including those of new proxies
	RefusedStreams int // streams rejected by the request limit
	// OutageSeconds holds how many seconds each proxy was disconnected after its replica left, in order
	// of reconnection.
	OutageSeconds []float64
	// StillDisconnected is the number of proxies that lost their replica and were still disconnected at the
	// last reading.
	StillDisconnected int

	lastOrphan float64
	even       int // index of the reading, -1 for none
}

// Reading is the state of the simulated connections at one time. Connected, OnDepartedReplicas and
// WaitingToReconnect add up to all connections.
type Reading struct {
	At                 time.Duration
	CoV                float64 // over the Ready replicas; 0 without connections
	MaxOverMean        float64 // 0 without connections
	ReadyReplicas      int
	Connected          int // connections on Ready replicas
	OnDepartedReplicas int // connections on replicas that left, not yet noticed
	WaitingToReconnect int // disconnected and not yet admitted again
	StreamsOpened      int // streams opened since the previous reading, or since time 0
}

// RebalancedAt returns when the connections are balanced again after the last event. That is the first of
// BalancedReadingsRequired consecutive readings within the final pool's BalancedCoVThreshold. ok is
// false if that never happens. Readings should be about a second apart.
func (p *SimulatedRun) RebalancedAt() (at time.Duration, ok bool) {
	if p.even < 0 {
		return 0, false
	}
	return p.Readings[p.even].At, true
}

// LastReconnectAt returns when the last proxy that lost its replica reconnected. ok is false if no proxy
// lost its replica or some never reconnected.
func (p *SimulatedRun) LastReconnectAt() (at time.Duration, ok bool) {
	return duration(p.lastOrphan), len(p.OutageSeconds) > 0 && p.StillDisconnected == 0
}

func (p *SimulatedRun) findEven(settled time.Duration, limit float64) {
	p.even = FirstBalancedIndex(len(p.Readings), func(i int) bool {
		r := &p.Readings[i]
		return r.At >= settled && r.Connected > 0 && r.CoV <= limit
	})
}

// FirstBalancedIndex returns the index at which the first BalancedReadingsRequired consecutive balanced
// readings start, or -1. n is the number of readings, and even reports whether reading i is
// balanced.
func FirstBalancedIndex(n int, even func(i int) bool) int {
	row := 0
	for i := range n {
		if !even(i) {
			row = 0
			continue
		}
		row++
		if row == BalancedReadingsRequired {
			return i - BalancedReadingsRequired + 1
		}
	}
	return -1
}
