package enginetest

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
)

// Connections returns the indexes of each proxy's connection records, in order. It fails the test
// if there are none.
func (rc *Recording) Connections() map[string][]int {
	rc.t.Helper()
	out := map[string][]int{}
	for i, f := range rc.Facts {
		if f.Connection != nil {
			out[f.Connection.Proxy] = append(out[f.Connection.Proxy], i)
		}
	}
	if len(out) == 0 {
		rc.t.Fatalf("the recording has no connections of proxies")
	}
	return out
}

// Keep removes the records for which keep returns false.
func (rc *Recording) Keep(keep func(i int, f *recording.Record) bool) {
	at := 0
	rc.Facts = slices.DeleteFunc(rc.Facts, func(f recording.Record) bool {
		at++
		return !keep(at-1, &f)
	})
}
