package resolve

import (
	"context"
	"errors"
	"testing"

	"reckon.dev/reckon/harness/workflow/exit"
)

func TestRecordingsAreNotBlamedForAnInterrupt(t *testing.T) {
	t.Parallel()
	ended, interrupt := context.WithCancel(t.Context())
	interrupt()
	reading, _ := errors.AsType[*exit.Error](readParallel(ended, 1, func(int) error { return nil }))
	for name, c := range map[string]struct {
		ctx  context.Context
		err  *exit.Error
		want int
	}{
		"while they are read":   {ended, reading, exit.CodeAborted},
		"no interruption":       {t.Context(), reading, exit.CodeInvalid},
		"one is broken as well": {ended, &exit.Error{Code: exit.CodeInvalid, Err: errors.New("cut")}, exit.CodeInvalid},
		"something is left":     {ended, &exit.Error{Code: exit.CodeCleanupFailed, Err: context.Canceled}, exit.CodeCleanupFailed},
	} {
		if got := c.err.OrInterrupted(c.ctx).Code; got != c.want {
			t.Errorf("%s: code %d, want %d", name, got, c.want)
		}
	}
}
