package load

import (
	"context"
	"fmt"
	"sync"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// schedule is an open-loop scheduler: it sends request k at start + k/rate, regardless of earlier
// results. An overdue request is sent immediately.
type schedule struct {
	cfg   Config
	start time.Time
	bins  *bins
	// send sends one request and waits for the response until the context ends.
	send func(context.Context) outcome

	slots   chan struct{} // one for each request in flight
	flights sync.WaitGroup
}

// run sends requests until ctx ends or the duration has passed, then waits for them to finish.
// Requests inherit the values of ctx but are canceled only by their own timeout.
func (s *schedule) run(ctx context.Context) {
	s.slots = make(chan struct{}, s.cfg.MaxInFlight)
	requests := context.WithoutCancel(ctx)
	timer := time.NewTimer(0)
	defer timer.Stop()
	var k int64
	for at := time.Duration(0); ; {
		stopped := false
		select {
		case <-timer.C:
		case <-ctx.Done():
			stopped = true
		}
		at = time.Since(s.start)
		if s.cfg.Duration > 0 && at >= s.cfg.Duration {
			at, stopped = s.cfg.Duration, true
		}
		for ; s.due(k) < at; k++ {
			s.launch(requests, s.due(k))
		}
		if stopped {
			s.bins.stop(at)
			s.flights.Wait()
			return
		}
		s.bins.advance(at)
		timer.Reset(s.nextWakeup(k, at) - time.Since(s.start))
	}
}

// due returns the scheduled time of request k, as an offset from the start.
func (s *schedule) due(k int64) time.Duration {
	return time.Duration(float64(k) * float64(time.Second) / s.cfg.RequestsPerSecond)
}

// nextWakeup returns the earliest of these times: request k is due, the reporting interval ends, or
// the load ends. It adds a nanosecond, because the scheduler handles only times strictly before
// now.
func (s *schedule) nextWakeup(k int64, at time.Duration) time.Duration {
	next := min(s.due(k), at-at%s.cfg.ReportInterval+s.cfg.ReportInterval)
	if s.cfg.Duration > 0 {
		next = min(next, s.cfg.Duration)
	}
	return next + 1
}

// launch sends one request, unless too many are in flight.
func (s *schedule) launch(ctx context.Context, due time.Duration) {
	late := time.Since(s.start) - due
	bin := s.bins.due(due, late)
	select {
	case s.slots <- struct{}{}:
	default:
		s.bins.end(bin, outcome{failure: recording.Failure{
			Cause: recording.CauseClientLimit, FirstError: fmt.Sprintf("%d requests are in flight", s.cfg.MaxInFlight),
		}}, 0)
		return
	}
	s.flights.Go(func() {
		defer func() { <-s.slots }()
		ctx, cancel := context.WithTimeout(ctx, s.cfg.Timeout)
		defer cancel()
		o := s.send(ctx)
		s.bins.end(bin, o, time.Since(s.start)-due)
	})
}
