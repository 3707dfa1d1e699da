package load

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"reckon.dev/reckon/harness/infra/traffic"
	"reckon.dev/reckon/harness/recording"
)

// outcome is the result of one request. It is a failure if failure.Cause is set; response.Pod then
// names the pod that returned the error, if one did.
type outcome struct {
	response recording.PodResponses
	failure  recording.Failure
}

// failureKey groups the failed requests of one reporting interval by cause, version, target and status.
type failureKey struct {
	cause           recording.Cause
	version, target string
	status          int
}

// bin counts the requests scheduled in one interval.
type bin struct {
	from, to  time.Duration // since the start
	due       int64
	pending   int64 // requests still in flight
	closed    bool  // no more requests will be added
	late      time.Duration
	responses map[recording.PodResponses]int64
	failures  map[failureKey]*recording.Failure
	latency   []time.Duration
	byPod     map[podResult][]time.Duration // latencies
}

// podResult groups the requests of one reporting interval by the pod that responded and by success.
type podResult struct {
	pod    string
	failed bool
}

// bins groups request results into fixed reporting intervals. It emits each interval, in order,
// once the interval is over and its requests have finished. Only the scheduler may call due,
// advance and stop; the other methods are safe for concurrent use.
type bins struct {
	width time.Duration
	start time.Time
	emit  func(traffic.OutputLine)

	reportsByPod bool

	mu    sync.Mutex
	open  []*bin // contiguous; the first is emitted next
	hist  *hdrhistogram.Histogram
	total traffic.Summary
}

// newBins returns an empty series of reporting intervals of the given width. emit is called with a
// lock held, so it must not block.
func newBins(width time.Duration, start time.Time, emit func(traffic.OutputLine)) *bins {
	b := &bins{width: width, start: start, emit: emit, hist: hdrhistogram.New(1, time.Hour.Microseconds(), 2)}
	b.open = []*bin{b.newBin(0)}
	return b
}

func (b *bins) newBin(from time.Duration) *bin {
	return &bin{from: from, to: from + b.width, responses: map[recording.PodResponses]int64{},
		failures: map[failureKey]*recording.Failure{}, byPod: map[podResult][]time.Duration{}}
}

// due counts a request that is scheduled at the given time since the start, and returns its
// reporting interval. Times must not decrease between calls.
func (b *bins) due(at, late time.Duration) *bin {
	b.mu.Lock()
	defer b.mu.Unlock()
	x := b.binAt(at)
	x.due++
	x.pending++
	x.late = max(x.late, late)
	return x
}

// binAt returns the reporting interval that contains a time since the start, and closes all earlier
// intervals.
func (b *bins) binAt(at time.Duration) *bin {
	last := b.open[len(b.open)-1]
	for at >= last.to {
		last.closed = true
		last = b.newBin(last.to)
		b.open = append(b.open, last)
	}
	return last
}

// end records a finished request's outcome and latency in the reporting interval x.
func (b *bins) end(x *bin, o outcome, latency time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	x.pending--
	if b.reportsByPod {
		key := podResult{o.response.Pod, o.failure.Cause != ""}
		x.byPod[key] = append(x.byPod[key], latency)
	}
	if o.failure.Cause == "" {
		x.responses[o.response]++
		x.latency = append(x.latency, latency)
	} else {
		x.fail(o.failure)
	}
	b.flush()
}

func (x *bin) fail(f recording.Failure) {
	key := failureKey{f.Cause, f.Version, f.Target, f.Status}
	if x.failures[key] == nil {
		f.Count = 0
		x.failures[key] = &f
	}
	x.failures[key].Count++
}

// advance closes the reporting intervals that end by the given time. All requests scheduled before
// that time must have been counted.
func (b *bins) advance(at time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.binAt(at)
	b.flush()
}

// stop ends the last reporting interval at the given time. No request may be scheduled later.
func (b *bins) stop(at time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	last := b.binAt(at)
	last.to, last.closed = at, true
	if last.to == last.from {
		b.open = b.open[:len(b.open)-1]
	}
	b.flush()
}

// flush emits the oldest reporting intervals, as long as they are closed and have no request in
// flight.
func (b *bins) flush() {
	for len(b.open) > 0 && b.open[0].closed && b.open[0].pending == 0 {
		line := b.line(b.open[0])
		b.open = b.open[1:]
		b.total.AddInterval(&line)
		b.emit(traffic.OutputLine{Bin: &line})
	}
}

// totals returns the request counts of all reporting intervals emitted so far.
func (b *bins) totals() traffic.Summary {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.total
}

func (b *bins) line(x *bin) traffic.RequestInterval {
	out := traffic.RequestInterval{
		Seq: b.total.Bins, FromNS: b.start.Add(x.from).UnixNano(), ToNS: b.start.Add(x.to).UnixNano(), ScheduledRequests: x.due,
		MaxSendDelayNS: x.late.Nanoseconds(),
		Latency:        b.buckets(x.latency),
	}
	for a, n := range x.responses {
		a.Count = n
		out.Responses = append(out.Responses, a)
	}
	for _, f := range x.failures {
		out.Failures = append(out.Failures, *f)
	}
	for key, latencies := range x.byPod {
		out.ByPod = append(out.ByPod, recording.PodRequests{Pod: key.pod, Failed: key.failed, Latency: b.buckets(latencies)})
	}
	slices.SortFunc(out.Responses, func(a, b recording.PodResponses) int {
		return cmp.Or(cmp.Compare(a.Version, b.Version), cmp.Compare(a.PodTemplateHash, b.PodTemplateHash), cmp.Compare(a.Pod, b.Pod))
	})
	slices.SortFunc(out.Failures, func(a, b recording.Failure) int {
		return cmp.Or(cmp.Compare(a.Cause, b.Cause), cmp.Compare(a.Version, b.Version), cmp.Compare(a.Target, b.Target),
			cmp.Compare(a.Status, b.Status))
	})
	return out
}

// buckets converts latencies to histogram buckets in microseconds, clamped to the histogram's
// range.
func (b *bins) buckets(latencies []time.Duration) []recording.Bucket {
	b.hist.Reset()
	for _, d := range latencies {
		_ = b.hist.RecordValue(min(max(d.Microseconds(), 1), b.hist.HighestTrackableValue())) // in range
	}
	var out []recording.Bucket
	if len(latencies) == 0 {
		return nil
	}
	for _, bar := range b.hist.Distribution() {
		if bar.Count > 0 {
			out = append(out, recording.Bucket{LowMicroseconds: bar.From, Count: bar.Count})
		}
	}
	return out
}
