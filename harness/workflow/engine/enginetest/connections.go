package enginetest

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
)

// Connections returns the indexes of each proxy's connection records, in order. It fails the test
// if there are none.
func (tp *Tape) Connections() map[string][]int {
	tp.t.Helper()
	out := map[string][]int{}
	for i, f := range tp.Facts {
		if f.Connection != nil {
			out[f.Connection.Proxy] = append(out[f.Connection.Proxy], i)
		}
	}
	if len(out) == 0 {
		tp.t.Fatalf("the recording has no connections of proxies")
	}
	return out
}

// Keep removes the records for which keep returns false.
func (tp *Tape) Keep(keep func(i int, f *recording.Fact) bool) {
	at := 0
	tp.Facts = slices.DeleteFunc(tp.Facts, func(f recording.Fact) bool {
		at++
		return !keep(at-1, &f)
	})
}
