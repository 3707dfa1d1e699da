package driver

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/clock"
)

func TestStarvationExtendsWaits(t *testing.T) {
	t.Parallel()
	const s = time.Second
	for name, c := range map[string]struct {
		limit, starvedFor, took time.Duration
		err                     error
	}{
		"idle":               {20 * s, 0, 20 * s, ErrNotReached},
		"starved at first":   {20 * s, 15 * s, 35 * s, ErrNotReached},
		"starved throughout": {20 * s, time.Hour, 60 * s, ErrTimedOut},
		"a short limit":      {2 * s, time.Hour, 2 * s, ErrNotReached},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				begin := time.Now()
				d := &Driver{Clock: clock.RealClock{}, CPUWait: func() time.Duration { return min(time.Since(begin), c.starvedFor) }}
				end := d.newDeadline(c.limit)
				ctx, cancel := end.bind(t.Context())
				defer cancel()
				<-ctx.Done()
				err := end.expired(ErrNotReached)
				if took := time.Since(begin); took != c.took || !errors.Is(err, c.err) || errors.Is(err, ErrNotReached) == errors.Is(err, ErrTimedOut) {
					t.Errorf("got %v after %s, want %v after %s", err, took, c.err, c.took)
				}
			})
		})
	}
}

func TestASetUpThatTimesOutDoesNotCountAgainstTheController(t *testing.T) {
	t.Parallel()
	if err := SetUpError("set-up", ErrNotReached); errors.Is(err, ErrNotReached) || !errors.Is(err, ErrTimedOut) {
		t.Errorf("%v does not invalidate the run", err)
	}
	if err := SetUpError("set-up", errors.New("forbidden")); errors.Is(err, ErrTimedOut) {
		t.Errorf("%v counts as a timeout", err)
	}
}
