// Package await is for tests that wait. How fast a machine is decides nothing: only the
// deadline of the whole test binary ends a wait, early enough for clean-ups.
package await

import (
	"context"
	"fmt"
	"testing"
	"time"
)

// Until polls until ok: for what nothing announces.
func Until(t testing.TB, what string, ok func() bool) {
	t.Helper()
	// Who has waited for long asks less often, and leaves the processor to what is awaited.
	begin := time.Now()
	for ctx := Context(t); !ok(); time.Sleep(5*time.Millisecond + min(time.Since(begin)/50, 45*time.Millisecond)) {
		if ctx.Err() != nil {
			t.Fatalf("%s: %v", what, context.Cause(ctx))
		}
	}
}

// Context is the test's, and ends a little before the test binary does.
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
	ctx, cancel := context.WithTimeoutCause(t.Context(), left*9/10, fmt.Errorf("it did not come in the %s that the tests had left", left.Round(time.Second)))
	t.Cleanup(cancel)
	return ctx
}
