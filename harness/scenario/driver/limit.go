package driver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/infra/poll"
)

// SetUpError returns the error of a wait in the set-up in a form that makes the run invalid, instead of
// counting against the controller. It returns nil if err is nil.
func SetUpError(what string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ErrNotReached):
		return poll.TimeoutErrorf("%s: %v", what, err)
	}
	return fmt.Errorf("%s: %w", what, err)
}

const (
	// minExtendedLimit is the shortest limit that starvation extends. Shorter ones pace a script.
	minExtendedLimit = 10 * time.Second
	// maxExtension is how many times its length a limit can be extended by.
	maxExtension = 2
)

// A deadline ends a wait. It does not count the time in which the run's processes waited for a CPU.
type deadline struct {
	driver     *Driver
	begin      time.Time
	limit      time.Duration
	waitBefore time.Duration
}

func (s *Driver) newDeadline(limit time.Duration) deadline {
	d := deadline{driver: s, begin: s.Clock.Now(), limit: limit}
	d.waitBefore = d.lost()
	return d
}

// WithLimit returns a context that ends with the cause ErrNotReached after limit, which starvation extends.
func (s *Driver) WithLimit(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return s.newDeadline(limit).bind(ctx)
}

func (d deadline) lost() time.Duration {
	if d.driver.CPUWait == nil || d.limit < minExtendedLimit {
		return 0
	}
	return d.driver.CPUWait() - d.waitBefore
}

// left returns the time until the deadline, if no more time is lost.
func (d deadline) left() time.Duration {
	return d.limit + min(d.lost(), maxExtension*d.limit) - d.driver.Clock.Since(d.begin)
}

// expired returns the error of a wait that has passed its deadline: err, unless the controller got less time
// than the limit. A controller that loops starves a small machine by itself, and more time would not help it.
func (d deadline) expired(ctx context.Context, err error) error {
	lost, took := d.lost(), d.driver.Clock.Since(d.begin)
	if lost <= 0 || lost <= maxExtension*d.limit || d.driver.isControllerLooping(ctx) {
		return err
	}
	return poll.TimeoutErrorf("the machine was starved of CPU for %s of %s: %v",
		min(lost, took).Round(time.Second), took.Round(time.Second), err)
}

// bind returns a context that ends at the deadline, with the cause ErrNotReached.
func (d deadline) bind(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for left := d.left(); left > 0; left = d.left() {
			if d.driver.Sleep(ctx, left) != nil {
				return
			}
		}
		cancel(ErrNotReached)
	}()
	return ctx, func() { cancel(nil) }
}
