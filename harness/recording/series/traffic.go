package series

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/stats"
)

// FromTraffic defines a time series from a load client's request results, with a point at the end
// of each reporting interval. SlidingWindow is the period that a point covers: 0 for that interval
// alone, Cumulative for everything so far, or the length of a sliding window. A window that is not
// yet full or has missing intervals yields no point.
type FromTraffic struct {
	// Client is the client's name in the recording: "grpc" or "http".
	Client        string
	Value         TrafficValue
	SlidingWindow time.Duration
	// OnTimeOnly excludes intervals that were sent late, because the burst from a delayed client is
	// not the servers' fault. A window with less than half of its intervals left yields no point.
	OnTimeOnly bool
	// Filter optionally removes requests before they are counted.
	Filter BinFilter
}

// A BinFilter removes requests from a client's bins. Its type must be comparable.
type BinFilter interface {
	// Filter returns one bin for each of bins, which it does not modify.
	Filter(bins []TrafficBin) []TrafficBin
}

// Cumulative is the FromTraffic.SlidingWindow that covers everything since the client started.
const Cumulative = time.Duration(-1)

// TrafficValue computes a value from aggregated requests. ok is false if the value is undefined,
// such as a percentage of zero requests; the series then keeps its last value.
type TrafficValue func(*RequestTally) (value float64, ok bool)

// CountScheduled counts the scheduled requests.
func CountScheduled() TrafficValue {
	return func(t *RequestTally) (float64, bool) { return float64(t.ScheduledRequests), true }
}

// CountSucceeded counts the requests served by the given versions, or by all if none are given.
func CountSucceeded(versions ...string) TrafficValue {
	return func(t *RequestTally) (float64, bool) { return float64(t.Succeeded(versions...)), true }
}

// CountFailed counts the failures with the given causes. Without arguments it counts all except
// recording.CauseClientRace, which is not the fault of the system under test.
func CountFailed(causes ...recording.Cause) TrafficValue {
	return func(t *RequestTally) (float64, bool) { return float64(t.Failed(causes...)), true }
}

// PerSecond converts a count to a rate.
func PerSecond(count TrafficValue) TrafficValue {
	return func(t *RequestTally) (float64, bool) {
		n, ok := count(t)
		return n / t.Duration.Seconds(), ok && t.Duration > 0
	}
}

// PercentFailed computes CountFailed as a percentage of the scheduled requests. It is exact, with a
// resolution of 100/n percent for n requests.
func PercentFailed(causes ...recording.Cause) TrafficValue {
	return func(t *RequestTally) (float64, bool) {
		return 100 * float64(t.Failed(causes...)) / float64(t.ScheduledRequests), t.ScheduledRequests > 0
	}
}

// PercentSucceeded computes the percentage of scheduled requests that a version served. It
// estimates the version's traffic weight, within shareLowerBound and shareUpperBound.
func PercentSucceeded(version string) TrafficValue {
	return func(t *RequestTally) (float64, bool) {
		return 100 * float64(t.Succeeded(version)) / float64(t.ScheduledRequests), t.ScheduledRequests > 0
	}
}

// shareLowerBound computes the lower bound of the binomial confidence interval of PercentSucceeded.
func shareLowerBound(version string, level float64) TrafficValue {
	return func(t *RequestTally) (float64, bool) {
		low, _ := stats.ClopperPearson(t.Succeeded(version), t.ScheduledRequests, level)
		return 100 * low, t.ScheduledRequests > 0
	}
}

// shareUpperBound computes the upper bound of the binomial confidence interval of PercentSucceeded.
func shareUpperBound(version string, level float64) TrafficValue {
	return func(t *RequestTally) (float64, bool) {
		_, high := stats.ClopperPearson(t.Succeeded(version), t.ScheduledRequests, level)
		return 100 * high, t.ScheduledRequests > 0
	}
}

// LatencyMS computes a quantile of the time from a request's scheduled start to its response, in
// milliseconds. The true value is up to one histogram bucket (1/128) higher. Failed requests are
// excluded.
func LatencyMS(q float64) TrafficValue {
	return func(t *RequestTally) (float64, bool) {
		at, ok := t.Latency.Quantile(q)
		return float64(at.LowMicroseconds) / 1000, ok
	}
}

// ShareDefinitions defines the series NAME for a version's share of requests, and NAME.low and
// NAME.high for its binomial confidence interval at level.
func ShareDefinitions(name, client, version string, over time.Duration, level float64) []Definition {
	def := func(suffix, doc string, value TrafficValue) Definition {
		return Definition{Name: name + suffix, Unit: "%", Description: doc,
			Traffic: &FromTraffic{Client: client, Value: value, SlidingWindow: over}}
	}
	what := fmt.Sprintf("share of scheduled requests served by %s over %s", version, over)
	at := fmt.Sprintf("%.6g %% binomial confidence interval, ", 100*level)
	return []Definition{
		def("", what, PercentSucceeded(version)),
		def(".low", at+"lower bound: "+what, shareLowerBound(version, level)),
		def(".high", at+"upper bound: "+what, shareUpperBound(version, level)),
	}
}

// TrafficBin holds the results of the requests that a load client scheduled in one reporting interval.
type TrafficBin struct {
	recording.Traffic
	// ReceivedAt is when the recorder received the bin.
	ReceivedAt time.Duration
	// AcceptedStatus is the status of failures that Replay.AmendTraffic has turned into responses, or 0.
	AcceptedStatus int
}

// Span returns the interval that the bin covers.
func (b *TrafficBin) Span() Interval { return Interval{time.Duration(b.FromNS), time.Duration(b.ToNS)} }

// MaxSendDelay returns the maximum delay between a request's scheduled and actual send time.
func (b *TrafficBin) MaxSendDelay() time.Duration { return time.Duration(b.MaxSendDelayNS) }

// maxOnTimeDelay is the longest delay at which a request still counts as on time. It is half of a 100
// ms interval; a later request may belong to the next one.
const maxOnTimeDelay = 50 * time.Millisecond

// IsOnTime reports whether the load client sent the requests of bins[i] and of the previous
// interval on schedule. The previous interval matters because a burst of late requests loads the
// servers for longer than it lasts.
func IsOnTime(bins []TrafficBin, i int) bool {
	return bins[i].MaxSendDelay() <= maxOnTimeDelay && (i == 0 || bins[i-1].MaxSendDelay() <= maxOnTimeDelay)
}

// Ref returns a description of the bin for Point.SourceRef.
func (b *TrafficBin) Ref() string { return fmt.Sprintf("requests of %s, interval %d", b.Client, b.Seq) }

// IsConsistent reports whether the bin has a positive length and a result for every scheduled
// request.
func (b *TrafficBin) IsConsistent() bool {
	return b.FromNS < b.ToNS && b.ScheduledRequests >= 0 && b.counted() == b.ScheduledRequests
}

// counted returns the number of responses plus failures, or -1 if any count is negative.
func (b *TrafficBin) counted() int64 {
	var sum int64
	for _, a := range b.Responses {
		if a.Count < 0 {
			return -1
		}
		sum += a.Count
	}
	for _, f := range b.Failures {
		if f.Count < 0 {
			return -1
		}
		sum += f.Count
	}
	return sum
}

// BinsWithin returns the client's bins that lie entirely within in, in order.
func (s *Set) BinsWithin(client string, in Interval) []TrafficBin {
	return s.bins(client, func(b Interval) bool { return in.From <= b.From && b.To <= in.To })
}

// BinsCrossingBounds returns the client's bins that lie partly inside and partly outside in.
func (s *Set) BinsCrossingBounds(client string, in Interval) []TrafficBin {
	return s.bins(client, func(b Interval) bool { return b.overlaps(in) && (b.From < in.From || in.To < b.To) })
}

// OverlappingBins returns the client's bins that overlap in.
func (s *Set) OverlappingBins(client string, in Interval) []TrafficBin {
	return s.bins(client, func(b Interval) bool { return b.overlaps(in) })
}

func (i Interval) overlaps(in Interval) bool { return min(i.To, in.To) > max(i.From, in.From) }

func (s *Set) bins(client string, keep func(Interval) bool) []TrafficBin {
	return lists.Filter(s.Traffic[client], func(b TrafficBin) bool { return keep(b.Span()) })
}

// traffic stores the request results of one reporting interval. Intervals may arrive out of order,
// because a slow request delays only its own.
func (b *builder) traffic(t time.Duration, tr *recording.Traffic) {
	if b.set.Traffic == nil {
		b.set.Traffic = map[string][]TrafficBin{}
	}
	b.set.Traffic[tr.Client] = append(b.set.Traffic[tr.Client], TrafficBin{Traffic: *tr, ReceivedAt: t})
}

// finishTraffic sorts the events and bins, adds gaps for missing data, and computes the traffic series.
func (b *builder) finishTraffic() {
	slices.SortStableFunc(b.set.ApplicationEvents, func(x, y recording.ApplicationEvent) int { return cmp.Compare(x.AtNS, y.AtNS) })
	for _, client := range slices.Sorted(maps.Keys(b.set.Traffic)) {
		bins := b.set.Traffic[client]
		slices.SortStableFunc(bins, func(x, y TrafficBin) int { return cmp.Compare(x.Seq, y.Seq) })
		b.set.Gaps = append(b.set.Gaps, trafficGaps(client, bins, b.set.End)...)
	}
	tracks := map[track][]int{}
	for i, d := range b.defs {
		if replay := b.replays[i]; replay != nil && replay.AmendTraffic != nil {
			replay.AmendTraffic(replay.changes, b.set)
		}
		if d.Traffic != nil {
			key := track{d.Traffic.Client, d.Traffic.SlidingWindow, d.Traffic.OnTimeOnly, d.Traffic.Filter}
			tracks[key] = append(tracks[key], i)
		}
	}
	for key, readers := range tracks {
		b.slide(key, readers)
	}
}

// track groups the series with the same client and window, so that they are computed together.
type track struct {
	client   string
	over     time.Duration
	punctual bool
	filter   BinFilter
}

func (b *builder) slide(key track, readers []int) {
	bins := b.set.Traffic[key.client]
	if key.filter != nil {
		bins = key.filter.Filter(bins)
	}
	if len(bins) > 0 && key.over == Cumulative {
		b.points(readers, NewRequestTally(), Point{Time: bins[0].Span().From, SourceRef: bins[0].Ref()})
	}
	tally, oldest := NewRequestTally(), 0
	for i := range bins {
		span := bins[i].Span()
		counts := func(i int) bool { return !key.punctual || IsOnTime(bins, i) }
		if counts(i) {
			tally.Add(&bins[i])
		}
		for ; key.over >= 0 && oldest < i && bins[oldest].Span().From < span.To-key.over; oldest++ {
			if counts(oldest) {
				tally.Remove(&bins[oldest])
			}
		}
		if key.over > 0 && span.To-bins[oldest].Span().From+(span.To-span.From) <= key.over {
			continue // the window is not full yet
		}
		if key.punctual && 2*tally.Duration < span.To-bins[oldest].Span().From {
			continue // less than half of the window was on time
		}
		b.points(readers, tally, Point{Time: span.To, SourceRef: bins[i].Ref()})
	}
	for _, i := range readers { // a faulty client may report times out of order
		b.series[i].Points = sortByTime(b.series[i].Points)
	}
}

func (b *builder) points(readers []int, tally *RequestTally, at Point) {
	for _, i := range readers {
		if value, ok := b.defs[i].Traffic.Value(tally); ok {
			at.Value = Number(value)
			b.append(i, at)
		}
	}
}

// sortByTime sorts points by time and merges consecutive equal values.
func sortByTime(points []Point) []Point {
	slices.SortStableFunc(points, func(a, b Point) int { return cmp.Compare(a.Time, b.Time) })
	return slices.CompactFunc(points, func(a, b Point) bool { return a.Value == b.Value })
}

// binTolerance is the allowed time between the end of one reporting interval and the start of the
// next, since the client's clock is converted separately for each. Missing intervals are detected
// by sequence number.
const binTolerance = time.Millisecond

// trafficGaps returns the periods in which a client's results are unknown: before its first bin,
// after its last, where bins are missing or overlap, and where counts do not add up.
func trafficGaps(client string, bins []TrafficBin, end time.Duration) []Gap {
	var out []Gap
	gap := func(from, to time.Duration, reason string, args ...any) {
		out = append(out, Gap{Resource: TrafficResource(client), From: min(from, to), To: max(from, to),
			Reason: fmt.Sprintf(reason, args...)})
	}
	if first := bins[0].Span(); first.From > 0 {
		gap(0, first.From-1, "the client had not started reporting")
	}
	covered := bins[0].Span().To
	for i := range bins {
		b := &bins[i]
		span := b.Span()
		if !b.IsConsistent() {
			gap(span.From, span.To, "interval %d has %d scheduled requests, but results for %d", b.Seq, b.ScheduledRequests, b.counted())
		}
		switch {
		case i == 0:
		case b.Seq == bins[i-1].Seq:
			gap(covered, span.From, "interval %d appears twice", b.Seq)
		case b.Seq != bins[i-1].Seq+1:
			gap(covered, span.From, "intervals %d to %d are missing", bins[i-1].Seq+1, b.Seq-1)
		case max(span.From-covered, covered-span.From) > binTolerance:
			gap(covered, span.From, "interval %d does not start where interval %d ends", b.Seq, bins[i-1].Seq)
		}
		covered = max(covered, span.To)
	}
	if covered < end {
		gap(covered+1, end, "the client stopped reporting after interval %d", bins[len(bins)-1].Seq)
	}
	return out
}
