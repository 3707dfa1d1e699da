package progress

import (
	"math"
	"time"
)

// A pace measures how many runs overlap if idle CPU time limits them rather than a fixed number.
type pace struct {
	// expected is the number to assume at first.
	expected int
	// since is the start of the first run, and ended the total duration of the runs that have ended.
	since time.Time
	ended time.Duration
}

// rampUp is how long it takes until the runs that have started show the pace.
const rampUp = time.Minute

// FollowPace makes the estimate assume the expected number of concurrent runs at first, and then the number
// that it observes. Call it before any run starts.
func (p *Tracker) FollowPace(expected int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pace = &pace{expected: expected}
}

// concurrentRuns returns the number of runs that will execute at once.
func (p *Tracker) concurrentRuns(now time.Time) int {
	switch {
	case p.pace == nil || len(p.waiting) == 0:
		return p.parallel
	case p.pace.since.IsZero() || now.Sub(p.pace.since) < rampUp:
		return p.pace.expected
	}
	total := p.pace.ended
	for _, u := range p.active {
		total += now.Sub(u.since)
	}
	return int(math.Round(float64(total) / float64(now.Sub(p.pace.since))))
}
