// Package await lets tests wait without fixed timeouts, so that they pass on slow machines. A wait
// fails shortly before the test binary's deadline, leaving time for cleanup.
package await

import (
	"context"
	"fmt"
	"testing"
	"time"
)

// Until polls until ok returns true. Use it if there is no event to wait for.
func Until(t testing.TB, what string, ok func() bool) {
	t.Helper()
	// Back off gradually, to leave the CPU to the code under test.
	begin := time.Now()
	for ctx := Context(t); !ok(); time.Sleep(5*time.Millisecond + min(time.Since(begin)/50, 45*time.Millisecond)) {
		if ctx.Err() != nil {
			t.Fatalf("%s: %v", what, context.Cause(ctx))
		}
	}
}

// Context returns the test's context, which is canceled shortly before the test binary's deadline.
func Context(t testing.TB) context.Context {
	t.Helper()
	test, ok := t.(interface{ Deadline() (time.Time, bool) })
	if !ok { // a benchmark
		return t.Context()
	}
	deadline, ok := test.Deadline()
	if !ok {
		return t.Context()
	}
	left := time.Until(deadline)
	ctx, cancel := context.WithTimeoutCause(t.Context(), left*9/10,
		fmt.Errorf("the condition was not met in the %s before the test deadline", left.Round(time.Second)))
	t.Cleanup(cancel)
	return ctx
}
