package runner

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/model/rollouts"
)

func TestOnlyAnInterruptedSeriesOfFailuresIsWaitedFor(t *testing.T) {
	t.Parallel()
	// Each word is a move, and each letter a reconcile: x fails and o succeeds.
	for moves, want := range map[string]bool{"ox ox": true, "ox x": false, "oo ox": false, "ox oo": false, "ox": false} {
		var p RolloutPlan
		for _, move := range strings.Fields(moves) {
			var row rollouts.Row
			for _, letter := range move {
				row.Err = strings.Trim(string(letter), "o")
				p.Rows = append(p.Rows, row)
			}
			p.MoveResults = append(p.MoveResults, rollouts.MoveResult{FinalRow: row, TraceLength: len(p.Rows)})
		}
		if got := p.mayEndInBackoff(); got != want {
			t.Errorf("%s: got %t, want %t", moves, got, want)
		}
	}
}
