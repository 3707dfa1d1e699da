package trafficcheck

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

const (
	// contentionDelay is the send delay that shows a shortage of CPU. The client does not wait for responses,
	// so no pod can delay it. It is 1 to 3 ms late on an idle machine.
	contentionDelay = 10 * time.Millisecond
	// burstDelay is the send delay after which the waiting requests arrive as a burst.
	burstDelay = 50 * time.Millisecond
	// timeoutDelay is the delay of answered requests that explains why others timed out. It is half the timeout.
	timeoutDelay = 500 * time.Millisecond
	// blindTime is how long requests must go unobserved to hide a violation. The guards measure one second.
	blindTime = time.Second
)

// A stall describes the requests within stallReach of one reporting interval.
type stall struct {
	// sendDelay is the client's longest delay, and wait the longest latency beyond a pod's work.
	sendDelay, wait time.Duration
	// rejected counts the requests that pods rejected at their concurrency limit.
	rejected int64
	// rate is the number of scheduled requests per second.
	rate float64
}

// stallAround summarizes the neighbors of bins[i], which are in order.
func (h SharedHost) stallAround(bins []series.TrafficBin, i int) (s stall) {
	first, last, span := i, i, bins[i].Span()
	for first > 0 && bins[first-1].Span().To > span.From-stallReach {
		first--
	}
	for last+1 < len(bins) && bins[last+1].Span().From < span.To+stallReach {
		last++
	}
	var scheduled int64
	for _, b := range bins[first : last+1] {
		scheduled += b.ScheduledRequests
		s.sendDelay, s.wait = max(s.sendDelay, b.MaxSendDelay()), max(s.wait, slowest(b)-h.WorkPerRequest)
		for _, f := range b.Failures {
			if f.Cause == recording.CauseOverloaded {
				s.rejected += f.Count
			}
		}
	}
	s.rate = float64(scheduled) / (bins[last].Span().To - bins[first].Span().From).Seconds()
	return s
}

func latencyOf(b recording.Bucket) time.Duration {
	return time.Duration(b.LowMicroseconds) * time.Microsecond
}

func slowest(b series.TrafficBin) (out time.Duration) {
	for _, bucket := range b.Latency {
		out = max(out, latencyOf(bucket))
	}
	return out
}

// explains reports whether the stall is long enough to have caused the failures with a cause.
func (s stall) explains(cause recording.Cause) bool {
	delay := max(s.sendDelay, s.wait)
	switch cause {
	case recording.CauseOverloaded: // pods can reject no more requests than the stall held up
		return (s.sendDelay > burstDelay || s.wait > stallLatency) && float64(s.rejected) <= s.rate*delay.Seconds()
	case recording.CauseTimedOut, recording.CauseClientLimit:
		return delay >= timeoutDelay
	}
	return false
}

// Filter returns the bins without the latencies and failures that a stall of the machine explains. It
// removes them only where the client was delayed too, so a slow pod by itself never counts as a stall.
func (h SharedHost) Filter(bins []series.TrafficBin) []series.TrafficBin {
	out := slices.Clone(bins)
	for i := range out {
		b, s := &out[i], h.stallAround(bins, i)
		if s.sendDelay < contentionDelay {
			continue
		}
		b.Latency = slices.DeleteFunc(slices.Clone(b.Latency), func(l recording.Bucket) bool {
			return latencyOf(l) > h.WorkPerRequest+stallLatency
		})
		b.Failures = nil
		for _, f := range bins[i].Failures {
			if s.explains(f.Cause) {
				b.ScheduledRequests -= f.Count
			} else {
				b.Failures = append(b.Failures, f)
			}
		}
	}
	return out
}

// binsInWindow returns the bins of the window as they were recorded, and as Filter leaves them.
func (h SharedHost) binsInWindow(set *series.Set) (recorded, filtered []series.TrafficBin) {
	in, ok := set.ResolveWindow(h.Window)
	all := set.Traffic[h.Client]
	for i, b := range h.Filter(all) {
		if span := b.Span(); ok && span.To > in.From && span.From < in.To {
			recorded, filtered = append(recorded, all[i]), append(filtered, b)
		}
	}
	return recorded, filtered
}

// StalledFailures returns the number of failures in the window that Filter removes.
func (h SharedHost) StalledFailures(set *series.Set) int64 {
	recorded, filtered := h.binsInWindow(set)
	return series.SumBins(recorded).ScheduledRequests - series.SumBins(filtered).ScheduledRequests
}

// DiscountStalls makes the guards of judge.RequestGuards read the filtered requests, in place of those that
// were sent on schedule. Each guard states what it left out, and is inconclusive if that could hide a violation.
func (h SharedHost) DiscountStalls(definitions []series.Definition, errors, latency *judge.Guard) {
	for i := range definitions {
		if d := &definitions[i]; d.Name == errors.Series || d.Name == latency.Series {
			d.Traffic.OnTimeOnly, d.Traffic.Filter = false, h
		}
	}
	errors.TrafficClient, latency.TrafficClient = "", ""
	errors.Unit, latency.Unit = "%", "ms" // for an inconclusive result, which reads no series
	errors.InconclusiveReason, latency.InconclusiveReason = h.hiddenErrors(errors.Limit), h.hiddenLatency(latency.Limit)
	errors.Notes, latency.Notes = h.errorNotes, h.latencyNotes
}

func (h SharedHost) errorNotes(set *series.Set) []string {
	n := h.StalledFailures(set)
	if n == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%d of the failed requests timed out or piled up while this machine stalled, and do not count against the limit", n)}
}

func (h SharedHost) latencyNotes(set *series.Set) []string {
	recorded, filtered := h.binsInWindow(set)
	all := series.SumBins(recorded).Latency
	n := all.TotalCount() - series.SumBins(filtered).Latency.TotalCount()
	if n == 0 {
		return nil
	}
	longest, _ := all.Quantile(1)
	return []string{fmt.Sprintf("%d of %d responses took up to %d ms while this machine stalled, and do not count against the limit",
		n, all.TotalCount(), longest.LowMicroseconds/1000)}
}

// hiddenErrors returns a function that reports a stall in which the error guard saw nothing.
func (h SharedHost) hiddenErrors(limit float64) func(*series.Set) string {
	return func(set *series.Set) string {
		if judge.Exceeds(h.worst(set, h.errorSeries()), limit) {
			return ""
		}
		recorded, filtered := h.binsInWindow(set)
		var unobserved time.Duration
		for i, b := range recorded {
			unobserved += b.Span().To - b.Span().From
			if filtered[i].ScheduledRequests > 0 || b.ScheduledRequests == 0 {
				unobserved = 0
			}
			if blind := max(unobserved, b.MaxSendDelay()); blind >= blindTime {
				return fmt.Sprintf("this machine stalled for %s at %s, which is long enough to hide failed requests",
					judge.FormatSeconds(blind), judge.FormatSeconds(b.Span().From))
			}
		}
		return ""
	}
}

// starvedLatency returns why the responses above the limit do not count, if starvation can explain each of
// them. The kernel can starve the pods and still run the client on time, which Filter does not see.
func (h SharedHost) starvedLatency(set *series.Set, limit time.Duration) (why string) {
	if h.WorkPerRequest > limit { // too slow on any machine
		return ""
	}
	_, filtered := h.binsInWindow(set)
	for _, b := range filtered {
		took := slowest(b)
		if took <= limit {
			continue
		}
		why = judge.StarvationDoubt(set, series.Interval{From: b.Span().From, To: b.Span().To + took}, took-limit)
		if why == "" {
			return ""
		}
		why += fmt.Sprintf(", which may explain a response time of %d ms", took.Milliseconds())
	}
	return why
}

// hiddenLatency returns a function that reports stalls so frequent that a slow pod could hide behind them, or
// starvation that explains why the limit was exceeded.
func (h SharedHost) hiddenLatency(limit float64) func(*series.Set) string {
	return func(set *series.Set) string {
		if judge.Exceeds(h.worst(set, h.latencySeries()), limit) {
			return h.starvedLatency(set, time.Duration(limit*float64(time.Millisecond)))
		}
		recorded, _ := h.binsInWindow(set)
		above := 0
		for _, b := range recorded {
			if judge.Exceeds(float64(slowest(b).Milliseconds()), limit) {
				above++
			}
		}
		if 4*above <= len(recorded) {
			return ""
		}
		return fmt.Sprintf("responses exceeded the limit in %d of %d reporting intervals, while this machine was too busy to measure them",
			above, len(recorded))
	}
}

func (h SharedHost) errorSeries() string {
	return series.OnTimeSeriesName(series.FailedPercentSeriesName(h.Client))
}

func (h SharedHost) latencySeries() string {
	return series.OnTimeSeriesName(series.P99LatencySeriesName(h.Client))
}
