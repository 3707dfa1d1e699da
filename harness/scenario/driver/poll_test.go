package driver

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/clock"
)

func TestPoll(t *testing.T) {
	t.Parallel()
	const s = time.Second
	errTimeout, errCheck, errInterrupted := errors.New("timeout"), errors.New("check"), errors.New("interrupted")
	for name, c := range map[string]struct {
		limit, checkTime, interruptAt time.Duration
		noLateCheck                   bool
		doneAt, failsAt               int // the number of a check
		checks                        int
		took                          time.Duration
		err                           error
	}{
		"done at once":                  {limit: 3 * s, doneAt: 1, checks: 1},
		"a check fails":                 {limit: 3 * s, failsAt: 2, checks: 2, took: s, err: errCheck},
		"never done":                    {limit: 3 * s, checks: 5, took: 4 * s, err: errTimeout},
		"done at the late check":        {limit: 3 * s, doneAt: 5, checks: 5, took: 4 * s},
		"already late":                  {limit: -s, checks: 1, err: errTimeout},
		"a slow check":                  {limit: 3 * s, checkTime: 5 * s, checks: 1, took: 5 * s, err: errTimeout},
		"interrupted":                   {limit: 3 * s, interruptAt: s / 2, checks: 1, took: s / 2, err: errInterrupted},
		"no late check: done in time":   {limit: 3 * s, noLateCheck: true, doneAt: 3, checks: 3, took: 2 * s},
		"no late check: done too late":  {limit: 3 * s, noLateCheck: true, doneAt: 4, checks: 3, took: 3 * s, err: errTimeout},
		"no late check: no time at all": {noLateCheck: true, doneAt: 1, err: errTimeout},
		"no late check: a slow check":   {limit: 3 * s, noLateCheck: true, checkTime: 5 * s, checks: 1, took: 6 * s, err: errTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancelCause(t.Context())
				defer cancel(nil)
				if c.interruptAt > 0 {
					time.AfterFunc(c.interruptAt, func() { cancel(errInterrupted) })
				}
				begin, checks, d := time.Now(), 0, &Driver{Clock: clock.RealClock{}}
				polling := Polling{Interval: s, Deadline: begin.Add(c.limit), NoLateCheck: c.noLateCheck,
					Timeout: func() error { return errTimeout }}
				err := d.Poll(ctx, polling, func() (bool, error) {
					checks++
					time.Sleep(c.checkTime)
					if checks == c.failsAt {
						return false, errCheck
					}
					return checks == c.doneAt, nil
				})
				if took := time.Since(begin); !errors.Is(err, c.err) || checks != c.checks || took != c.took {
					t.Errorf("%d checks in %v ended with %v, want %d in %v and %v", checks, took, err, c.checks, c.took, c.err)
				}
				if errors.Is(err, ErrNotReached) {
					t.Errorf("%v counts against the controller, although the caller did not say so", err)
				}
			})
		})
	}
}
