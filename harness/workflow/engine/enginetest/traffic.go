package enginetest

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
)

// TrafficRecordIndexes returns the indexes of a client's traffic records, in order. It fails the test if there
// are none.
func (rc *Recording) TrafficRecordIndexes(client string) []int {
	rc.t.Helper()
	var out []int
	for i, f := range rc.Records {
		if f.Traffic != nil && f.Traffic.Client == client {
			out = append(out, i)
		}
	}
	if len(out) == 0 {
		rc.t.Fatalf("the recording has no requests of client %s", client)
	}
	return out
}

// TrafficIndexesDuringStep returns those of the given traffic records that lie within a step.
func (rc *Recording) TrafficIndexesDuringStep(step string, requests []int) []int {
	rc.t.Helper()
	from, to := rc.Records[rc.IndexOfStepStart(step)].ReceivedNS, rc.end
	for _, f := range rc.Records {
		if f.Step != nil && f.Step.Name == step && f.Step.Phase == "end" {
			to = f.ReceivedNS
		}
	}
	return slices.DeleteFunc(slices.Clone(requests), func(i int) bool {
		tr := rc.Records[i].Traffic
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
			tr.Responses = append(tr.Responses, recording.PodResponses{Version: to, Pod: to + "-doctored", Count: got})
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
		f.Count = removeResponses(tr, version, n)
		failed += f.Count
		if f.Count > 0 {
			tr.Failures = append(tr.Failures, f)
			removeLatencies(tr, f.Count)
		}
	}
	return failed
}

// cloneTraffic replaces the traffic in record i with a deep copy and returns the copy.
func (rc *Recording) cloneTraffic(i int) *recording.Traffic {
	tr := *rc.Records[i].Traffic
	tr.Responses, tr.Failures, tr.Latency = slices.Clone(tr.Responses), slices.Clone(tr.Failures), slices.Clone(tr.Latency)
	rc.Records[i].Traffic = &tr
	return &tr
}

// removeResponses removes up to n responses of a version, but not their latencies.
func removeResponses(tr *recording.Traffic, version string, n int64) int64 {
	taken := int64(0)
	for i := range tr.Responses {
		if a := &tr.Responses[i]; a.Version == version {
			part := min(a.Count, n-taken)
			a.Count, taken = a.Count-part, taken+part
		}
	}
	tr.Responses = slices.DeleteFunc(tr.Responses, func(a recording.PodResponses) bool { return a.Count == 0 })
	return taken
}

// removeLatencies removes the n lowest latencies, because failed requests have none.
func removeLatencies(tr *recording.Traffic, n int64) {
	for i := range tr.Latency {
		part := min(tr.Latency[i].Count, n)
		tr.Latency[i].Count, n = tr.Latency[i].Count-part, n-part
	}
	tr.Latency = slices.DeleteFunc(tr.Latency, func(b recording.Bucket) bool { return b.Count == 0 })
}

// DropRecords removes the records at the given indexes.
func (rc *Recording) DropRecords(facts []int) {
	for _, i := range slices.Backward(slices.Sorted(slices.Values(facts))) {
		rc.DropRecord(i)
	}
}

// TruncateClient keeps only the client's first records, as if it had crashed after them.
func (rc *Recording) TruncateClient(client string, after int) {
	rc.t.Helper()
	all := rc.TrafficRecordIndexes(client)
	rc.DropRecords(all[min(after, len(all)):])
}
