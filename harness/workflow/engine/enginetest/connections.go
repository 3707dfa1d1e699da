package enginetest

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
)

// ConnectionIndexesByProxy returns the indexes of each proxy's connection records, in order. It fails the test
// if there are none.
func (rc *Recording) ConnectionIndexesByProxy() map[string][]int {
	rc.t.Helper()
	out := map[string][]int{}
	for i, f := range rc.Records {
		if f.Connection != nil {
			out[f.Connection.Proxy] = append(out[f.Connection.Proxy], i)
		}
	}
	if len(out) == 0 {
		rc.t.Fatalf("the recording has no connections of proxies")
	}
	return out
}

// KeepRecordsWhere removes the records for which keep returns false.
func (rc *Recording) KeepRecordsWhere(keep func(i int, f *recording.Record) bool) {
	at := 0
	rc.Records = slices.DeleteFunc(rc.Records, func(f recording.Record) bool {
		at++
		return !keep(at-1, &f)
	})
}
