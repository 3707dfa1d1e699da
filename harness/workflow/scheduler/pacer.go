package scheduler

import (
	"context"
	"runtime"
	"sync"
	"time"

	"reckon.dev/reckon/harness/util/machine"
	"reckon.dev/reckon/harness/workflow/plan"
)

const (
	// A run starts after a paceInterval in which at least minIdleShare of the CPU time was idle. Runs need
	// most of their CPU time at first, so this also spreads their peaks.
	paceInterval = time.Second
	minIdleShare = 0.25
	// busyIntervals is how long the machine must be busy without any run until the load counts as that of
	// other programs.
	busyIntervals = 3
	// While processes wait for a CPU for maxPressure of the time, at most runsPerBusyCPU runs execute on each.
	// More would not end sooner, and would slow each other down until their waits time out.
	maxPressure    = 0.9
	runsPerBusyCPU = 2
)

// A pacer holds runs back while the machine has no CPU time to spare for those that are sensitive to load.
// On a machine that other programs keep busy, these run one at a time.
type pacer struct {
	// measure waits for paceInterval, and returns the share of the CPU time that was idle.
	measure func(context.Context) float64
	// pressure is machine.CPUPressure.
	pressure func() float64
	// turn is full while a run waits to start next, or runs alone.
	turn chan struct{}

	mu                sync.Mutex
	active, sensitive int
}

func newPacer() *pacer {
	return &pacer{measure: measureIdleShare, pressure: machine.CPUPressure, turn: make(chan struct{}, 1)}
}

// backOff waits while the machine is under CPU pressure and enough runs are active, or until ctx ends.
func (p *pacer) backOff(ctx context.Context, active func() int) {
	for ctx.Err() == nil && active() >= runsPerBusyCPU*runtime.GOMAXPROCS(0) && p.pressure() >= maxPressure {
		select {
		case <-time.After(paceInterval):
		case <-ctx.Done():
		}
	}
}

func measureIdleShare(ctx context.Context) float64 {
	before := machine.CurrentUsage()
	select {
	case <-time.After(paceInterval):
	case <-ctx.Done():
	}
	return machine.CurrentUsage().IdleShareSince(before)
}

// admit waits until a run of c may start, or ctx ends. If isAlone is set, no other run starts until the
// caller calls done.
func (p *pacer) admit(ctx context.Context, c plan.Cell) (isAlone bool, done func()) {
	p.turn <- struct{}{}
	for busy := 0; ctx.Err() == nil; {
		active, sensitive := p.count(c, 0)
		if sensitive == 0 && !c.IsSensitiveToLoad() || p.measure(ctx) >= minIdleShare {
			break
		}
		if active == 0 {
			busy++
		}
		if busy == busyIntervals {
			return true, func() { <-p.turn }
		}
	}
	p.count(c, 1)
	<-p.turn
	return false, func() { p.count(c, -1) }
}

// count adds n runs of c to the active ones. It returns their number, and how many are sensitive to load.
func (p *pacer) count(c plan.Cell, n int) (active, sensitive int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.active += n
	if c.IsSensitiveToLoad() {
		p.sensitive += n
	}
	return p.active, p.sensitive
}
