package istio

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
)

func TestAMergedPushIsTriggeredAgain(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		needed, triggered int
		err               error
	}{
		"the first push arrives": {needed: 0, triggered: 0},
		"two pushes are merged":  {needed: 2, triggered: 2},
		"the trigger fails":      {needed: 2, triggered: 1, err: errors.New("forbidden")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				pushes, triggered := make(chan struct{}), 0
				await := func(ctx context.Context) error {
					for range c.needed {
						select {
						case <-pushes:
						case <-ctx.Done():
							return ctx.Err()
						}
					}
					return nil
				}
				err := awaitWithRetrigger(t.Context(), await, func(context.Context) error {
					triggered++
					pushes <- struct{}{}
					return c.err
				})
				if !errors.Is(err, c.err) || triggered != c.triggered {
					t.Errorf("got %v after %d triggers, want %v after %d", err, triggered, c.err, c.triggered)
				}
			})
		})
	}
}
