package enginetest

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
)

// Requests returns the indexes of a client's traffic records, in order. It fails the test if there
// are none.
func (tp *Tape) Requests(client string) []int {
	tp.t.Helper()
	var out []int
	for i, f := range tp.Facts {
		if f.Traffic != nil && f.Traffic.Client == client {
			out = append(out, i)
		}
	}
	if len(out) == 0 {
		tp.t.Fatalf("the recording has no requests of client %s", client)
	}
	return out
}

// RequestsDuring returns those of the given traffic records that lie within a step.
func (tp *Tape) During(step string, requests []int) []int {
	tp.t.Helper()
	from, to := tp.Facts[tp.StepBegin(step)].T, tp.end
	for _, f := range tp.Facts {
		if f.Step != nil && f.Step.Name == step && f.Step.Phase == "end" {
			to = f.T
		}
	}
	return slices.DeleteFunc(slices.Clone(requests), func(i int) bool {
		tr := tp.Facts[i].Traffic
		return tr.FromNS < from || to < tr.ToNS
	})
}

// MoveResponses reassigns up to n responses in each record from one version to another. It returns
// the number moved.
func (tp *Tape) MoveAnswers(requests []int, from, to string, n int64) int64 {
	moved := int64(0)
	for _, i := range requests {
		tr := tp.own(i)
		got := take(tr, from, n)
		moved += got
		if got > 0 {
			tr.Answers = append(tr.Answers, recording.Answer{Version: to, Pod: to + "-doctored", N: got})
		}
	}
	return moved
}

// FailRequests turns up to n responses in each record into failures like f. It returns the number
// changed.
func (tp *Tape) Fail(requests []int, version string, f recording.Failure, n int64) int64 {
	failed := int64(0)
	for _, i := range requests {
		tr := tp.own(i)
		f.N = take(tr, version, n)
		failed += f.N
		if f.N > 0 {
			tr.Failures = append(tr.Failures, f)
			forget(tr, f.N)
		}
	}
	return failed
}

// cloneTraffic replaces the traffic in record i with a deep copy and returns the copy.
func (tp *Tape) own(i int) *recording.Traffic {
	tr := *tp.Facts[i].Traffic
	tr.Answers, tr.Failures, tr.Latency = slices.Clone(tr.Answers), slices.Clone(tr.Failures), slices.Clone(tr.Latency)
	tp.Facts[i].Traffic = &tr
	return &tr
}

// removeResponses removes up to n responses of a version, but not their latencies.
func take(tr *recording.Traffic, version string, n int64) int64 {
	taken := int64(0)
	for i := range tr.Answers {
		if a := &tr.Answers[i]; a.Version == version {
			part := min(a.N, n-taken)
			a.N, taken = a.N-part, taken+part
		}
	}
	tr.Answers = slices.DeleteFunc(tr.Answers, func(a recording.Answer) bool { return a.N == 0 })
	return taken
}

// removeLatencies removes the n lowest latencies, because failed requests have none.
func forget(tr *recording.Traffic, n int64) {
	for i := range tr.Latency {
		part := min(tr.Latency[i].N, n)
		tr.Latency[i].N, n = tr.Latency[i].N-part, n-part
	}
	tr.Latency = slices.DeleteFunc(tr.Latency, func(b recording.Bucket) bool { return b.N == 0 })
}

// DropAll removes the records at the given indexes.
func (tp *Tape) DropAll(facts []int) {
	for _, i := range slices.Backward(slices.Sorted(slices.Values(facts))) {
		tp.Drop(i)
	}
}

// TruncateClient keeps only the client's first records, as if it had crashed after them.
func (tp *Tape) Dies(client string, after int) {
	tp.t.Helper()
	all := tp.Requests(client)
	tp.DropAll(all[min(after, len(all)):])
}
