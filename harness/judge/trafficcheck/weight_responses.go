package trafficcheck

import (
	"cmp"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/stats"
)

// phase is a period in which the intended traffic weight is constant, with the request results of
// that period.
type phase struct {
	weight   float64
	from, to time.Duration
	bins     []series.TrafficBin
}

// compareResponses records each period in which the version's share of responses differs from the
// intended weight for longer than the limit. The share is relative to all scheduled requests, so
// failed requests lower it.
func (w *agreementEvaluator) compareResponses() error {
	s, err := w.set.Get(w.intendedSeries())
	if err != nil {
		return err
	}
	phases, err := w.phases(s)
	if err != nil {
		return err
	}
	tests := 0
	for _, p := range phases {
		w.windows += len(p.bins)
		w.due += series.SumBins(p.bins).ScheduledRequests
		if 0 < p.weight && p.weight < 100 {
			tests += len(p.bins)
		}
	}
	level := 1 - (1-cmp.Or(w.ConfidenceLevel, DefaultConfidenceLevel))/float64(max(tests, 1))
	var runs []series.Interval
	for _, p := range phases {
		for _, r := range p.mismatches(w.RequestTarget, level, cmp.Or(w.SlidingWindow, time.Second)) {
			if n := len(runs); n > 0 && runs[n-1].To == r.From {
				runs[n-1].To = r.To // merge adjacent mismatches
				continue
			}
			runs = append(runs, r)
		}
	}
	for _, r := range runs {
		w.recordMismatch(r, phases, level)
	}
	return nil
}

// phases splits the window wherever the intended traffic weight changes. It drops the request
// results of reporting intervals that span a change or in which the weight is unknown.
func (w *agreementEvaluator) phases(s *series.Series) ([]phase, error) {
	bins := reliableBins(w.set.BinsWithin(w.Client, w.in))
	points, err := splitPoints(w.set, s, w.TargetSeries, w.in)
	if err != nil {
		return nil, err
	}
	var out []phase
	for i, p := range points {
		ph := phase{weight: p.Value.Num, from: max(p.Time, w.in.From), to: w.in.To}
		if i+1 < len(points) {
			ph.to = min(ph.to, points[i+1].Time)
		}
		if ph.from >= ph.to {
			continue
		}
		for j := range bins {
			span := bins[j].Span()
			sent := span.To + bins[j].MaxSendDelay()
			within := ph.from <= span.From && span.To <= ph.to && (sent <= ph.to || ph.to == w.in.To)
			if within && !unknownWeight(w.set, s, series.Interval{From: span.From, To: sent}, 0) {
				ph.bins = append(ph.bins, bins[j])
			}
		}
		out = append(out, ph)
	}
	return out, nil
}

// mismatches returns the periods in which the share of responses in a sliding window does not match
// the traffic weight. A period starts at the reporting interval that caused the mismatch, or at the
// start of the phase if no window has matched yet. It ends at the start of the longest window that
// matches again.
func (p phase) mismatches(aim RequestTarget, level float64, over time.Duration) []series.Interval {
	var out []series.Interval
	open, oldest, sums := false, 0, p.sums(aim)
	for i := range p.bins {
		span := p.bins[i].Span()
		for oldest < i && p.bins[oldest].Span().From < span.To-over {
			oldest++
		}
		agrees := sums.agree(oldest, i+1, p.weight, level)
		switch {
		case !agrees && !open:
			from := span.From
			if oldest == 0 {
				from = p.from
			}
			if n := len(out); n > 0 {
				from = max(from, out[n-1].To)
			}
			out, open = append(out, series.Interval{From: from, To: p.to}), true
		case agrees && open:
			last := &out[len(out)-1]
			last.To, open = max(last.From, p.bins[oldest].Span().From), false
		}
	}
	// At the end of the phase, the requests that match the weight again may span less than a full
	// sliding window.
	for i := oldest + 1; open && i < len(p.bins); i++ {
		if sums.agree(i, len(p.bins), p.weight, level) {
			last := &out[len(out)-1]
			last.To, open = max(last.From, p.bins[i].Span().From), false
		}
	}
	return out
}

// prefixSums holds cumulative counts of a version's responses and of scheduled requests, so that
// any range of bins is summed in constant time.
type prefixSums struct{ served, due []int64 }

func (p phase) sums(aim RequestTarget) prefixSums {
	s := prefixSums{make([]int64, len(p.bins)+1), make([]int64, len(p.bins)+1)}
	for i := range p.bins {
		s.served[i+1], s.due[i+1] = s.served[i], s.due[i]+p.bins[i].ScheduledRequests
		for _, a := range p.bins[i].Responses {
			if a.Version == aim.Version {
				s.served[i+1] += a.Count
			}
		}
	}
	return s
}

// agree reports whether the responses in bins [from, to) are plausible for the weight. At 0 or 100
// percent, a single stray response is implausible.
func (s prefixSums) agree(from, to int, weight, level float64) bool {
	k := s.served[to] - s.served[from]
	return isPlausible(k, k, s.due[to]-s.due[from], weight, level)
}

// isPlausible reports whether a count between the two bounds, out of n, is consistent with a weight
// in percent: the binomial interval at the given level must contain the weight.
func isPlausible(least, most, n int64, weight, level float64) bool {
	rare := (1 - level) / 2
	return stats.BinomialUpperTail(least, n, weight/100) >= rare && stats.BinomialLowerTail(most, n, weight/100) >= rare
}

// recordMismatch records a period in which the share of responses did not match the traffic weight.
// Failures and responses from the wrong version have different causes, so the time before the first
// failure and after the last is recorded separately if it exceeds the lag limit.
func (w *agreementEvaluator) recordMismatch(at series.Interval, phases []phase, level float64) {
	if at.To-at.From <= w.Limits.ClientToResponses {
		return
	}
	bins := reliableBins(w.set.BinsWithin(w.Client, at))
	from, to := at.From, at.To
	if first, last, some := w.failureSpan(bins); some {
		if first-from > w.Limits.ClientToResponses {
			if !w.recordPart(series.Interval{From: from, To: first}, phases, level) {
				w.recordMismatch(series.Interval{From: first, To: to}, phases, level)
				return
			}
			from = first
		}
		if to-last > w.Limits.ClientToResponses {
			w.recordPart(series.Interval{From: from, To: last}, phases, level)
			from = last
		}
	}
	w.recordPart(series.Interval{From: from, To: to}, phases, level)
}

// failureSpan returns the period in which requests that may have been for the version failed.
func (w *agreementEvaluator) failureSpan(bins []series.TrafficBin) (first, last time.Duration, some bool) {
	for i := range bins {
		if w.failures(series.SumBins(bins[i:i+1])) == 0 {
			continue
		}
		if !some {
			first = bins[i].Span().From
		}
		last, some = bins[i].Span().To, true
	}
	return first, last, some
}

// failures counts the failed requests that may have been routed to the version, including those
// that failed because the gRPC client was not ready for a new route.
func (w *agreementEvaluator) failures(t *series.RequestTally) int64 {
	return t.FailedWhere(func(k series.FailureKind) bool { return w.ownsFailure(k) || w.mayOwnFailure(k) })
}

// recordPart records a Disagreement for the interval and returns true, unless all misrouted
// responses came within the allowed lag after a weight change.
func (w *agreementEvaluator) recordPart(at series.Interval, phases []phase, level float64) bool {
	if w.tolerated(at, phases, level) {
		return false
	}
	bins := reliableBins(w.set.BinsWithin(w.Client, at))
	t := series.SumBins(bins)
	e := targetCounts{n: t.ScheduledRequests, k: t.Succeeded(w.Version)}.estimate(cmp.Or(w.ConfidenceLevel, DefaultConfidenceLevel))
	w.add(betweenDeliveredAndServed, at, w.responseCause(at, bins, phases, level), &e)
	return true
}

// responseCause explains why the share of responses differs from the intended weight.
func (w *agreementEvaluator) responseCause(at series.Interval, bins []series.TrafficBin, phases []phase, level float64) string {
	if g := w.firstGap(w.intendedSeries(), at); g != nil {
		if g.Resource == recording.XDSStreamGapResource {
			return "responses lag: xDS stream from istiod was down"
		}
		return w.watchGapCause(at, w.intendedSeries())
	}
	t := series.SumBins(bins)
	failed := w.failures(t)
	if failed > 0 && w.failuresExplain(at, phases, level) {
		return w.failureCause(t)
	}
	before, ok := w.previousWeight(at)
	if !ok || !w.matchesWeight(bins, before, level) {
		return judge.CauseUnexplained
	}
	return w.lagCause(at)
}

// settledRequests sums the phase's requests in the interval, except those sent within the lag limit
// of the phase's start.
func (w *agreementEvaluator) settledRequests(p phase, at series.Interval) *series.RequestTally {
	var out []series.TrafficBin
	for i := range p.bins {
		if span := p.bins[i].Span(); at.From <= span.From && span.To <= at.To && span.From >= p.from+w.Limits.ClientToResponses {
			out = append(out, p.bins[i])
		}
	}
	return series.SumBins(out)
}

// tolerated reports whether all stray responses came within the lag limit of a change. A sliding
// window keeps showing them for longer than that.
func (w *agreementEvaluator) tolerated(at series.Interval, phases []phase, level float64) bool {
	for _, p := range phases {
		t := w.settledRequests(p, at)
		if k := t.Succeeded(w.Version); !isPlausible(k, k, t.ScheduledRequests, p.weight, level) {
			return false
		}
	}
	return true
}

// failuresExplain reports whether failed requests account for the missing responses.
func (w *agreementEvaluator) failuresExplain(at series.Interval, phases []phase, level float64) bool {
	for _, p := range phases {
		t := w.settledRequests(p, at)
		if k := t.Succeeded(w.Version); t.ScheduledRequests > 0 && isPlausible(k, k+w.failures(t), t.ScheduledRequests, p.weight, level) {
			return true
		}
	}
	return false
}

// failureDescriptions holds the text that a disagreement shows for each failure cause.
var failureDescriptions = map[recording.Cause]string{
	recording.CauseOverloaded:  "its pods are overloaded",
	recording.CauseInjected:    "its pods were configured to fail requests",
	recording.CauseNoEndpoint:  "no endpoint",
	recording.CauseRefused:     "connections are refused",
	recording.CauseReset:       "connections are reset",
	recording.CauseTimedOut:    "requests time out",
	recording.CauseNoRoute:     "no route",
	recording.CauseClientLimit: "the client is at its limit",
	recording.CauseOther:       "other errors",
}

// failureCause describes the most frequent cause among the version's failures.
func (w *agreementEvaluator) failureCause(t *series.RequestTally) string {
	mine := series.NewRequestTally()
	for kind, n := range t.Failures {
		if w.ownsFailure(kind) || w.mayOwnFailure(kind) {
			mine.Failures[kind] += n
		}
	}
	most := mine.CausesByFrequency()[0]
	if most.Cause == recording.CauseClientRace {
		return fmt.Sprintf("client not ready for the new target (%d requests)", most.Count)
	}
	words := cmp.Or(failureDescriptions[most.Cause], string(most.Cause))
	return fmt.Sprintf("that version's requests fail: %s (%d requests)", words, most.Count)
}

// previousWeight returns the intended weight before the last change that preceded the interval.
func (w *agreementEvaluator) previousWeight(at series.Interval) (float64, bool) {
	now, ok := w.pointAt(w.intendedSeries(), at.From)
	if !ok {
		return 0, false
	}
	p, ok := w.pointAt(w.intendedSeries(), now.Time-1)
	return p.Value.Num, ok
}

// matchesWeight reports whether the responses are consistent with weight. It ignores the last of
// several bins, because the change may have arrived during it.
func (w *agreementEvaluator) matchesWeight(bins []series.TrafficBin, weight, level float64) bool {
	t := series.SumBins(bins[:max(min(1, len(bins)), len(bins)-1)])
	k := t.Succeeded(w.Version)
	return t.ScheduledRequests > 0 && isPlausible(k, k+w.failures(t), t.ScheduledRequests, weight, level)
}

// grpc-go waits 15 s for a missing xDS resource (xds/internal/xdsclient, defaultWatchExpiryTimeout,
// v1.85.0) and holds back the whole route until then. Measured delays were 15.1 s and 15.2 s.
const (
	watchExpiry      = 15 * time.Second
	watchExpirySlack = 1500 * time.Millisecond
)

// lagCause explains why responses still followed the previous weight.
func (w *agreementEvaluator) lagCause(at series.Interval) string {
	const waits = "responses lag: client waits for an xDS cluster that cannot be resolved (watch expiry 15 s)"
	if took := at.To - at.From; took > watchExpiry-watchExpirySlack && took < watchExpiry+watchExpirySlack {
		return waits
	}
	if resolvable := w.TargetsResolvableWhen; resolvable != nil {
		if p, ok := w.pointAt(resolvable.Series, at.From); ok && !resolvable.Holds(p.Value) {
			return waits
		}
	}
	return judge.CauseUnexplained
}
