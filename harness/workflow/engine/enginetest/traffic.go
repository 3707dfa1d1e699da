package enginetest

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
)

// Requests returns the indexes of a client's traffic records, in order. It fails the test if there
// are none.
func (rc *Recording) Requests(client string) []int {
	rc.t.Helper()
	var out []int
	for i, f := range rc.Facts {
		if f.Traffic != nil && f.Traffic.Client == client {
			out = append(out, i)
		}
	}
	if len(out) == 0 {
		rc.t.Fatalf("the recording has no requests of client %s", client)
	}
	return out
}

// RequestsDuring returns those of the given traffic records that lie within a step.
func (rc *Recording) RequestsDuring(step string, requests []int) []int {
	rc.t.Helper()
	from, to := rc.Facts[rc.StepBegin(step)].T, rc.end
	for _, f := range rc.Facts {
		if f.Step != nil && f.Step.Name == step && f.Step.Phase == "end" {
			to = f.T
		}
	}
	return slices.DeleteFunc(slices.Clone(requests), func(i int) bool {
		tr := rc.Facts[i].Traffic
		return tr.FromNS < from || to < tr.ToNS
	})
}

// MoveResponses reassigns up to n responses in each record from one version to another. It returns
// the number moved.
func (rc *Recording) MoveResponses(requests []int, from, to string, n int64) int64 {
	moved := int64(0)
	for _, i := range requests {
		tr := rc.cloneTraffic(i)
		got := removeResponses(tr, from, n)
		moved += got
		if got > 0 {
			tr.Answers = append(tr.Answers, recording.PodResponses{Version: to, Pod: to + "-doctored", N: got})
		}
	}
	return moved
}

// FailRequests turns up to n responses in each record into failures like f. It returns the number
// changed.
func (rc *Recording) FailRequests(requests []int, version string, f recording.Failure, n int64) int64 {
	failed := int64(0)
	for _, i := range requests {
		tr := rc.cloneTraffic(i)
		f.N = removeResponses(tr, version, n)
		failed += f.N
		if f.N > 0 {
			tr.Failures = append(tr.Failures, f)
			removeLatencies(tr, f.N)
		}
	}
	return failed
}

// cloneTraffic replaces the traffic in record i with a deep copy and returns the copy.
func (rc *Recording) cloneTraffic(i int) *recording.Traffic {
	tr := *rc.Facts[i].Traffic
	tr.Answers, tr.Failures, tr.Latency = slices.Clone(tr.Answers), slices.Clone(tr.Failures), slices.Clone(tr.Latency)
	rc.Facts[i].Traffic = &tr
	return &tr
}

// removeResponses removes up to n responses of a version, but not their latencies.
func removeResponses(tr *recording.Traffic, version string, n int64) int64 {
	taken := int64(0)
	for i := range tr.Answers {
		if a := &tr.Answers[i]; a.Version == version {
			part := min(a.N, n-taken)
			a.N, taken = a.N-part, taken+part
		}
	}
	tr.Answers = slices.DeleteFunc(tr.Answers, func(a recording.PodResponses) bool { return a.N == 0 })
	return taken
}

// removeLatencies removes the n lowest latencies, because failed requests have none.
func removeLatencies(tr *recording.Traffic, n int64) {
	for i := range tr.Latency {
		part := min(tr.Latency[i].N, n)
		tr.Latency[i].N, n = tr.Latency[i].N-part, n-part
	}
	tr.Latency = slices.DeleteFunc(tr.Latency, func(b recording.Bucket) bool { return b.N == 0 })
}

// DropAll removes the records at the given indexes.
func (rc *Recording) DropAll(facts []int) {
	for _, i := range slices.Backward(slices.Sorted(slices.Values(facts))) {
		rc.Drop(i)
	}
}

// TruncateClient keeps only the client's first records, as if it had crashed after them.
func (rc *Recording) TruncateClient(client string, after int) {
	rc.t.Helper()
	all := rc.Requests(client)
	rc.DropAll(all[min(after, len(all)):])
}
