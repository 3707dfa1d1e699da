package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
)

// sentSeries is the istiod metric that counts every xDS response, whether requested or pushed
// (pilot/pkg/xds/monitoring.go, istio 1.31).
const sentSeries = "pilot_xds_pushes"

// pushMonitor uses sampled metrics to track how long each istiod replica has sent nothing.
type pushMonitor struct {
	clock clock.PassiveClock

	mu       sync.Mutex
	replicas map[string]*quietPeriod
	changed  chan struct{}
}

// quietPeriod is a time span in which an istiod replica sent no xDS response, according to its sampled
// metrics.
type quietPeriod struct{ from, to time.Time }

func newPushMonitor(c clock.PassiveClock) *pushMonitor {
	return &pushMonitor{clock: c, replicas: map[string]*quietPeriod{}, changed: make(chan struct{})}
}

// watch wraps a replica's metrics sampler so that it also updates the monitor, until ctx ends.
func (p *pushMonitor) watch(ctx context.Context, replica string, s recorder.Sampler) recorder.Sampler {
	context.AfterFunc(ctx, func() { p.forget(replica) })
	sample := s.Sample
	s.Sample = func(of context.Context) ([]recording.Sample, error) {
		begun := p.clock.Now()
		out, err := sample(of)
		if err == nil && ctx.Err() == nil {
			p.observe(replica, begun, slices.ContainsFunc(out, func(s recording.Sample) bool { return s.Series == sentSeries }))
		}
		return out, err
	}
	return s
}

func (p *pushMonitor) observe(replica string, at time.Time, sent bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.replicas[replica]
	if s == nil || sent {
		s = &quietPeriod{from: at}
		p.replicas[replica] = s
	}
	s.to = at
	p.wake()
}

func (p *pushMonitor) forget(replica string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.replicas, replica)
	p.wake()
}

// wake wakes all waiters. The caller holds the lock.
func (p *pushMonitor) wake() {
	close(p.changed)
	p.changed = make(chan struct{})
}

// quiet reports whether every istiod replica has sent no xDS response for at least long, not counting
// time before since. It is false if there are no replicas. The returned channel is closed when the
// result may have changed.
func (p *pushMonitor) quiet(since time.Time, long time.Duration) (bool, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.replicas {
		if min(s.to.Sub(s.from), s.to.Sub(since)) < long {
			return false, p.changed
		}
	}
	return len(p.replicas) > 0, p.changed
}

// AwaitQuiet waits until no istiod replica has sent an xDS response for the duration long. After
// limit, it fails with driver.ErrNotReached.
func (p *pushMonitor) AwaitQuiet(ctx context.Context, long, limit time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, driver.ErrNotReached)
	defer cancel()
	since := p.clock.Now()
	for {
		quiet, changed := p.quiet(since, long)
		if quiet {
			return nil
		}
		if err := waitClosed(ctx, changed); errors.Is(err, driver.ErrNotReached) {
			return fmt.Errorf("waiting for %s without a push from istiod: %w within %s", long, driver.ErrNotReached, limit)
		} else if err != nil {
			return err
		}
	}
}
