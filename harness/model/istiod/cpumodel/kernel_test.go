package cpumodel_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"reckon.dev/reckon/harness/model/istiod/cpumodel"
)

// kernel simulates the CFS bandwidth control of kernel/sched/fair.c (Linux 6.18) in steps of 0.1
// ms. The quota is refilled each period, CPUs take and keep slices of it, and idle CPUs return all
// but 1 ms. Overruns are noticed at each tick.
type kernel struct {
	limit cpumodel.Limit
	cpus  []cpu

	pool, left time.Duration // remaining quota, and time until the period ends
	active     bool          // the timer runs
	requested  bool          // CPU time was requested in this period
	cpumodel.CPUStats
}

type cpu struct {
	has     time.Duration
	waits   bool
	running bool
}

const (
	step  = 100 * time.Microsecond
	keeps = time.Millisecond
)

func newKernel(limit cpumodel.Limit, cpus int) *kernel {
	return &kernel{limit: limit, cpus: make([]cpu, cpus), pool: limit.QuotaPerPeriod()}
}

// advance simulates one step in which the CPUs in wants have work.
func (k *kernel) advance(wants []bool) {
	for i := range k.cpus {
		c := &k.cpus[i]
		switch {
		case c.waits:
			if wants[i] {
				k.ThrottledTime += step
			}
		case wants[i]:
			c.running = true
			c.has -= step
			k.UsedTime += step
			if c.has <= 0 && k.Span%cpumodel.SchedulerTick == 0 {
				k.take(c)
			}
		case c.running:
			c.running = false
			if c.has > keeps {
				k.pool += c.has - keeps
				c.has = keeps
			}
		}
	}
	k.Span += step
	if k.active {
		k.left -= step
		if k.left <= 0 {
			k.end()
		}
	}
}

func (k *kernel) take(c *cpu) {
	if !k.active {
		k.active, k.left = true, cpumodel.CFSPeriod
	}
	k.requested = true
	got := min(k.pool, cpumodel.CFSBandwidthSlice-c.has)
	k.pool -= got
	c.has += got
	c.waits = c.has <= 0
}

func (k *kernel) end() {
	waiting := false
	for i := range k.cpus {
		waiting = waiting || k.cpus[i].waits
	}
	k.Periods++
	k.pool = min(k.pool+k.limit.QuotaPerPeriod(), k.limit.QuotaPerPeriod())
	k.left = cpumodel.CFSPeriod
	if !waiting && !k.requested {
		k.active = false
		return
	}
	k.requested = false
	if !waiting {
		return
	}
	k.ThrottledPeriods++
	for i := range k.cpus {
		if c := &k.cpus[i]; c.waits {
			got := min(k.pool, step-c.has)
			k.pool -= got
			c.has += got
			c.waits = c.has <= 0
		}
	}
	k.requested = true
}

// load generates bursts of work on some CPUs, with pauses between them.
type load struct {
	rng   *rand.Rand
	until []time.Duration
	busy  []bool
	burst time.Duration
	pause time.Duration
}

func (l *load) at(t time.Duration) []bool {
	for i := range l.busy {
		if t >= l.until[i] {
			l.busy[i] = !l.busy[i]
			mean := l.pause
			if l.busy[i] {
				mean = l.burst
			}
			l.until[i] = t + time.Duration(l.rng.ExpFloat64()*float64(mean))
		}
	}
	return l.busy
}

// The bounds must hold for any workload and any time span.
func TestBoundsHoldForAnyLoad(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	throttled, tight := 0, 0
	for range 200 {
		cpus := 1 + rng.IntN(4)
		limit := cpumodel.Limit(300 + 100*rng.IntN(20))
		k := newKernel(limit, cpus)
		l := &load{
			rng: rng, until: make([]time.Duration, cpus), busy: make([]bool, cpus),
			burst: time.Duration(1+rng.IntN(300)) * ms, pause: time.Duration(1+rng.IntN(500)) * ms,
		}
		var marks []cpumodel.CPUStats
		for k.Span < 8*time.Second {
			if k.Span%time.Second == 0 {
				marks = append(marks, k.CPUStats)
			}
			k.advance(l.at(k.Span))
		}
		for i := range marks {
			for j := i + 1; j < len(marks); j++ {
				c := between(marks[i], marks[j])
				a := cpumodel.Cgroup{Limit: limit, CPUs: cpus}
				if c.ThrottledPeriods > a.MaxThrottledPeriods(c) || c.ThrottledPeriods < a.MinThrottledPeriods(c) ||
					c.UsedTime > a.MaxUsage(c.Span) ||
					c.Periods > cpumodel.MaxPeriods(c.Span) {
					t.Fatalf("limit %s on %d CPUs, bursts of %s every %s: %+v, throttled %d to %d, use up to %s",
						limit, cpus, l.burst, l.pause, c, a.MinThrottledPeriods(c), a.MaxThrottledPeriods(c), a.MaxUsage(c.Span))
				}
				if c.ThrottledPeriods > 0 {
					throttled++
					if 4*c.ThrottledPeriods >= 3*a.MaxThrottledPeriods(c) {
						tight++
					}
				}
			}
		}
	}
	if throttled < 1000 || tight < throttled/5 {
		t.Errorf("%d stretches were throttled, %d of them near the bound: the loads test nothing", throttled, tight)
	}
}

func between(a, b cpumodel.CPUStats) cpumodel.CPUStats {
	return cpumodel.CPUStats{Span: b.Span - a.Span, UsedTime: b.UsedTime - a.UsedTime, ThrottledTime: b.ThrottledTime - a.ThrottledTime,
		Periods: b.Periods - a.Periods, ThrottledPeriods: b.ThrottledPeriods - a.ThrottledPeriods}
}

// An idle cgroup's periods are not counted, and steady use at the limit is never throttled. Usage
// therefore gives no lower bound on throttling.
func TestIdleAndSteadyGroups(t *testing.T) {
	t.Parallel()
	idle := newKernel(600, 2)
	for idle.Span < 5*time.Second {
		idle.advance([]bool{idle.Span < 10*ms, false})
	}
	if idle.Periods != 2 || idle.ThrottledPeriods != 0 {
		t.Errorf("idle: %+v, want the period in which it was busy and one more", idle.CPUStats)
	}
	steady := newKernel(600, 2)
	for steady.Span < 5*time.Second {
		steady.advance([]bool{steady.Span%(10*ms) < 59*ms/10, false})
	}
	if steady.ThrottledPeriods != 0 || steady.UsedTime < 2900*ms {
		t.Errorf("steady: %+v", steady.CPUStats)
	}
	bursts := newKernel(600, 2)
	for bursts.Span < 5*time.Second {
		bursts.advance([]bool{bursts.UsedTime < (bursts.Span/time.Second+1)*200*ms, false})
	}
	if bursts.ThrottledPeriods < 14 || bursts.ThrottledPeriods > 16 {
		t.Errorf("200 ms of work each second: %+v, want three throttled periods in each", bursts.CPUStats)
	}
}
