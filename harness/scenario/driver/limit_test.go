package driver

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/recording/recorder"
)

func TestStarvationExtendsWaits(t *testing.T) {
	t.Parallel()
	const s = time.Second
	for name, c := range map[string]struct {
		limit, starvedFor, took time.Duration
		reconcilesPerSecond     int
		err                     error
	}{
		"idle":               {20 * s, 0, 20 * s, 0, ErrNotReached},
		"starved at first":   {20 * s, 15 * s, 35 * s, 0, ErrNotReached},
		"starved throughout": {20 * s, time.Hour, 60*s + loopPeriod, 0, context.DeadlineExceeded},
		"starved and slow":   {20 * s, time.Hour, 60*s + loopPeriod, 1, context.DeadlineExceeded},
		"starved by a loop":  {20 * s, time.Hour, 60*s + loopPeriod, 15, ErrNotReached},
		"a short limit":      {2 * s, time.Hour, 2 * s, 0, ErrNotReached},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				begin := time.Now()
				d := &Driver{
					Clock:    clock.RealClock{},
					Recorder: &recorder.Recorder{},
					CPUWait:  func() time.Duration { return min(time.Since(begin), c.starvedFor) },
					ProbeController: func(context.Context) (Activity, error) {
						return Activity{Reconciles: c.reconcilesPerSecond * int(time.Since(begin)/s)}, nil
					},
				}
				end := d.newDeadline(c.limit)
				ctx, cancel := end.bind(t.Context())
				defer cancel()
				<-ctx.Done()
				err := end.expired(t.Context(), ErrNotReached)
				if took := time.Since(begin); took != c.took || !errors.Is(err, c.err) || errors.Is(err, ErrNotReached) == errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("got %v after %s, want %v after %s", err, took, c.err, c.took)
				}
			})
		})
	}
}

func TestASetUpThatTimesOutDoesNotCountAgainstTheController(t *testing.T) {
	t.Parallel()
	if err := SetUpError("set-up", ErrNotReached); errors.Is(err, ErrNotReached) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("%v does not invalidate the run", err)
	}
	if err := SetUpError("set-up", errors.New("forbidden")); errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("%v counts as a timeout", err)
	}
}
