package poll_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/poll"
)

func TestEndedContextReturnsItsCause(t *testing.T) {
	t.Parallel()
	cause := errors.New("etcd exited")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(cause)
	for name, err := range map[string]error{
		"Sleep": poll.Sleep(ctx, time.Hour),
		"Until": poll.Until(ctx, time.Hour, func(context.Context) (bool, error) { return false, nil }),
	} {
		if !errors.Is(err, cause) {
			t.Errorf("%s returned %v, want %v", name, err, cause)
		}
	}
	if err := poll.PreferContextCause(ctx, nil); err != nil {
		t.Errorf("a success became %v", err)
	}
}
