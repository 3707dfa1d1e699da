package driver

import (
	"context"
	"time"
)

// Polling says how often and for how long Poll checks a condition.
type Polling struct {
	// Interval is the pause between two checks.
	Interval time.Duration
	// Deadline moves by the time in which the machine is starved.
	Deadline time.Time
	// NoLateCheck forbids a check at or after Deadline. Without it, Poll gives up only when a check
	// that ends after Deadline has failed, so it checks at least once.
	NoLateCheck bool
	// Timeout returns the error with which Poll gives up. Only an error that wraps ErrNotReached counts
	// against the controller. Any other ends the script.
	Timeout func() error
}

// Poll calls done until it returns true or an error, the deadline passes, or ctx ends.
func (s *Driver) Poll(ctx context.Context, p Polling, done func() (bool, error)) error {
	end := s.newDeadline(p.Deadline.Sub(s.Clock.Now()))
	for {
		if p.NoLateCheck && end.left() <= 0 {
			return end.expired(ctx, p.Timeout())
		}
		if isDone, err := done(); isDone || err != nil {
			return err
		}
		if !p.NoLateCheck && end.left() < 0 {
			return end.expired(ctx, p.Timeout())
		}
		if err := s.Sleep(ctx, p.Interval); err != nil {
			return err
		}
	}
}
