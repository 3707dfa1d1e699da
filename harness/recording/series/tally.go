package series

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// RequestTally holds the total responses, failures and latencies of a load client over several reporting
// intervals.
type RequestTally struct {
	// BinCount is the number of aggregated request intervals, and Duration is their total length.
	BinCount          int
	Duration          time.Duration
	ScheduledRequests int64
	// SuccessesByVersion and SuccessesByPod count successful responses.
	SuccessesByVersion map[string]int64
	SuccessesByPod     map[Pod]int64
	Failures           map[FailureKind]int64
	Latency            Histogram
}

// Pod identifies a pod that served requests.
type Pod struct{ Name, Version string }

// FailureKind is the key by which failures are counted. Version is that of the rejecting pod, and
// Target the subset or Service that the client picked, if known.
type FailureKind struct {
	Cause           recording.Cause
	Version, Target string
}

// NewRequestTally returns an empty RequestTally.
func NewRequestTally() *RequestTally {
	return &RequestTally{SuccessesByVersion: map[string]int64{}, SuccessesByPod: map[Pod]int64{}, Failures: map[FailureKind]int64{}}
}

// SumBins aggregates bins into a RequestTally.
func SumBins(bins []TrafficBin) *RequestTally {
	t := NewRequestTally()
	for i := range bins {
		t.Add(&bins[i])
	}
	return t
}

// Add adds an interval to the tally.
func (t *RequestTally) Add(b *TrafficBin) { t.count(b, 1) }

// Remove subtracts an interval that was added before.
func (t *RequestTally) Remove(b *TrafficBin) { t.count(b, -1) }

func (t *RequestTally) count(b *TrafficBin, times int64) {
	span := b.Span()
	t.BinCount += int(times)
	t.Duration += time.Duration(times) * (span.To - span.From)
	t.ScheduledRequests += times * b.ScheduledRequests
	for _, a := range b.Responses {
		put(t.SuccessesByVersion, a.Version, times*a.Count)
		put(t.SuccessesByPod, Pod{a.Pod, a.Version}, times*a.Count)
	}
	for _, f := range b.Failures {
		put(t.Failures, FailureKind{f.Cause, f.Version, f.Target}, times*f.Count)
	}
	for _, l := range b.Latency {
		t.Latency.Add(l.LowMicroseconds, times*l.Count)
	}
}

// put adds n to a count and deletes it at zero, so that a sliding tally equals a freshly built one.
func put[K comparable](counts map[K]int64, key K, n int64) {
	counts[key] += n
	if counts[key] == 0 {
		delete(counts, key)
	}
}

// Succeeded returns the number of requests served by the given versions, or by all if none are
// given.
func (t *RequestTally) Succeeded(versions ...string) int64 {
	var sum int64
	for version, n := range t.SuccessesByVersion {
		if len(versions) == 0 || slices.Contains(versions, version) {
			sum += n
		}
	}
	return sum
}

// Failed returns the number of failures with the given causes. Without arguments it counts all
// except recording.CauseClientRace.
func (t *RequestTally) Failed(causes ...recording.Cause) int64 {
	return t.FailedWhere(func(f FailureKind) bool {
		if len(causes) == 0 {
			return f.Cause != recording.CauseClientRace
		}
		return slices.Contains(causes, f.Cause)
	})
}

// FailedWhere returns the number of failures for which counts returns true.
func (t *RequestTally) FailedWhere(counts func(FailureKind) bool) int64 {
	var sum int64
	for kind, n := range t.Failures {
		if counts(kind) {
			sum += n
		}
	}
	return sum
}

// CauseCount is the number of requests that failed with one cause.
type CauseCount struct {
	Cause recording.Cause `json:"cause"`
	Count int64           `json:"n"`
}

// CausesByFrequency returns the failure counts by cause, most frequent first.
func (t *RequestTally) CausesByFrequency() []CauseCount {
	counts := map[recording.Cause]int64{}
	for kind, n := range t.Failures {
		counts[kind.Cause] += n
	}
	var out []CauseCount
	for _, cause := range slices.Sorted(maps.Keys(counts)) {
		out = append(out, CauseCount{cause, counts[cause]})
	}
	slices.SortStableFunc(out, func(a, b CauseCount) int { return cmp.Compare(b.Count, a.Count) })
	return out
}
