package progress

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/util/parallel"
)

func TestWatchShowsOnlyALongCommandOnATerminal(t *testing.T) {
	t.Parallel()
	const erase = "\r\x1b[K"
	for name, c := range map[string]struct {
		terminal, quiet bool
		length          time.Duration
		want            string
	}{
		"a long command":  {true, false, 2300 * time.Millisecond, "   2.2s  rendering: 0 of 1" + erase},
		"a short command": {true, false, 1900 * time.Millisecond, ""},
		"a pipe":          {false, false, time.Minute, ""},
		"quiet":           {true, true, time.Minute, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			var steps parallel.Progress
			printer := NewPrinter(&out, clock.RealClock{}, c.quiet)
			printer.terminal = c.terminal
			stop := printer.Watch(&steps)
			steps.For("rendering", 1, func(int) { time.Sleep(c.length) })
			stop()
			if out.String() != c.want {
				t.Errorf("%s: got %q, want %q", name, out.String(), c.want)
			}
		})
	}
}
