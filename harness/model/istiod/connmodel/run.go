package connmodel

import "time"

// SimulatedRun is the result of one simulation.
type SimulatedRun struct {
	Readings []Reading
	Connects int // streams opened after time 0, including those of new proxies
	Refusals int // streams rejected by the request limit
	// Outages holds how many seconds each orphan was disconnected, in order of reconnection. An
	// orphan is a connection whose replica left.
	Outages []float64
	// Unserved is how many orphans were still disconnected at the last reading.
	Unserved int

	lastOrphan float64
	even       int // index of the reading, -1 for none
}

// Reading is the state of the pool at one time. Connected, Hanging and Waiting add up to all
// connections.
type Reading struct {
	At          time.Duration
	CoV         float64 // over the Ready replicas; 0 without connections
	MaxOverMean float64 // 0 without connections
	Ready       int     // replicas
	Connected   int     // connections on Ready replicas
	Hanging     int     // connections on replicas that left, not yet noticed
	Waiting     int     // disconnected and not yet admitted again
	Connects    int     // streams opened since the previous reading, or since time 0
}

// Even returns when the pool is balanced again: the first of EvenReadings consecutive readings
// after the last event that are within the final pool's EvenThreshold. ok is false if that never
// happens. Readings should be about a second apart.
func (p *SimulatedRun) Even() (at time.Duration, ok bool) {
	if p.even < 0 {
		return 0, false
	}
	return p.Readings[p.even].At, true
}

// LastOrphan returns when the last orphan reconnected. ok is false if there were no orphans or some
// never reconnected.
func (p *SimulatedRun) LastOrphan() (at time.Duration, ok bool) {
	return duration(p.lastOrphan), len(p.Outages) > 0 && p.Unserved == 0
}

func (p *SimulatedRun) findEven(settled time.Duration, limit float64) {
	p.even = FirstEven(len(p.Readings), func(i int) bool {
		r := &p.Readings[i]
		return r.At >= settled && r.Connected > 0 && r.CoV <= limit
	})
}

// FirstEven returns the index of the first of EvenReadings consecutive even readings among n, or
// -1.
func FirstEven(n int, even func(i int) bool) int {
	row := 0
	for i := range n {
		if !even(i) {
			row = 0
			continue
		}
		if row++; row == EvenReadings {
			return i - EvenReadings + 1
		}
	}
	return -1
}
