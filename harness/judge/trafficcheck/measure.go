package trafficcheck

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/plural"
)

// Measure selects statistics on a load client's requests that the report shows but that cannot fail
// the run.
type Measure struct {
	Title  string
	Client string
	// Periods are the parts of the run to report separately.
	Periods []Period
	// Versions lists the versions whose shares are reported. It defaults to all that responded.
	Versions []string
	// BusiestPodCount is the number of busiest pods whose request rate is reported.
	BusiestPodCount int
	// PropagationDelays are the propagation delays to report.
	PropagationDelays []PropagationDelay
	// ConfidenceLevel is the confidence level of each share's interval. The default is 0.95, which readers
	// expect of an error bar.
	ConfidenceLevel float64
}

// Period is a named part of a run, optionally narrowed to the times when all of WhileConditions
// hold.
type Period struct {
	Name            string
	WhileConditions []judge.Cond
	Window          series.Window
	// IncludesBounds also counts the reporting intervals that lie only partly inside the period.
	IncludesBounds bool
}

// PropagationDelay describes how to measure the time that a traffic weight change takes to propagate: until
// another series has the same value, or until the first response that the old weight could not have
// produced.
type PropagationDelay struct {
	Name string
	// WeightSeries names the series of the weight, in percent.
	WeightSeries string
	// FollowerSeries names the series that follows WeightSeries. It is empty if ResponseTarget is set.
	FollowerSeries string
	// ResponseTarget selects the requests whose responses reveal a weight change. One response can reveal
	// only a change from 0 % or from 100 %, and only if the request rate is high enough.
	ResponseTarget *RequestTarget
	// MaxWait is the longest time to wait for a change to arrive.
	MaxWait time.Duration
	Window  series.Window
}

// Eval computes the statistics.
func (m Measure) Eval(set *series.Set) (judge.TrafficMeasureResult, error) {
	out := judge.TrafficMeasureResult{Title: m.Title, Client: m.Client}
	if len(m.Versions) == 0 {
		m.Versions = slices.Sorted(maps.Keys(series.SumBins(reliableBins(set.Traffic[m.Client])).SuccessesByVersion))
		m.Versions = judge.NonEmpty(m.Versions...) // a user's application names no version
	}
	for _, p := range m.Periods {
		r, err := m.period(set, p)
		if err != nil {
			return out, err
		}
		out.Periods = append(out.Periods, r)
	}
	for _, d := range m.PropagationDelays {
		r, err := d.measure(set)
		if err != nil {
			return out, err
		}
		out.Delays = append(out.Delays, r)
	}
	return out, nil
}

// Series returns the names of the series that m reads.
func (m Measure) Series() []string {
	var out []string
	for _, p := range m.Periods {
		out = append(out, seriesOf(p.WhileConditions)...)
	}
	for _, d := range m.PropagationDelays {
		out = append(out, judge.NonEmpty(d.WeightSeries, d.FollowerSeries)...)
	}
	return out
}

func (m Measure) period(set *series.Set, p Period) (judge.PeriodResult, error) {
	r := judge.PeriodResult{Name: p.Name}
	in, ok := set.ResolveWindow(p.Window)
	parts, err := intervalsWhere(set, p.WhileConditions, in)
	switch {
	case err != nil:
		return r, err
	case !ok:
		r.Note = "the run ended before this period"
		return r, nil
	case len(parts) == 0:
		r.Note = "did not occur"
		return r, nil
	}
	tally, binsOf := series.NewRequestTally(), set.BinsWithin
	if p.IncludesBounds {
		binsOf = set.OverlappingBins
	}
	for _, part := range parts {
		for _, b := range reliableBins(binsOf(m.Client, part)) {
			tally.Add(&b)
		}
	}
	m.fill(&r, tally)
	r.Note = m.note(set, parts, tally)
	return r, nil
}

// note explains why the requests are incomplete, or returns "".
func (m Measure) note(set *series.Set, parts []series.Interval, tally *series.RequestTally) string {
	for _, part := range parts {
		for _, g := range set.GapsOf([]string{series.TrafficResource(m.Client)}, part) {
			return judge.DescribeGap(g)
		}
	}
	if tally.BinCount == 0 {
		return "shorter than the client's reporting interval"
	}
	return ""
}

// intervalsWhere returns the parts of the interval in which all conditions hold.
func intervalsWhere(set *series.Set, conds []judge.Cond, in series.Interval) ([]series.Interval, error) {
	if len(conds) == 0 {
		return []series.Interval{in}, nil
	}
	states, err := set.Join(in, seriesOf(conds)...)
	if err != nil {
		return nil, err
	}
	var out []series.Interval
	for _, st := range states {
		all := true
		for i, c := range conds {
			all = all && c.Holds(st.Points[i].Value)
		}
		switch n := len(out); {
		case !all || st.Since == st.Until:
		case n > 0 && out[n-1].To == st.Since:
			out[n-1].To = st.Until
		default:
			out = append(out, series.Interval{From: st.Since, To: st.Until})
		}
	}
	return out, nil
}

func (m Measure) fill(r *judge.PeriodResult, t *series.RequestTally) {
	r.Seconds, r.ScheduledRequests, r.Served = judge.RoundSeconds(t.Duration), t.ScheduledRequests, t.Succeeded()
	r.Failed, r.Causes = t.ScheduledRequests-t.Succeeded(), t.CausesByFrequency()
	for _, version := range m.Versions {
		if t.ScheduledRequests > 0 {
			answered := targetCounts{n: t.ScheduledRequests, k: t.Succeeded(version)}
			r.Versions = append(r.Versions, judge.VersionResult{Version: version,
				ShareEstimate: answered.estimate(cmp.Or(m.ConfidenceLevel, 0.95))})
		}
	}
	r.Latency = latencies(&t.Latency)
	r.Pods = busiestPods(t, m.BusiestPodCount)
}

func latencies(h *series.Histogram) *judge.LatencyResult {
	if h.TotalCount() <= 0 {
		return nil
	}
	r := &judge.LatencyResult{ResponseCount: h.TotalCount()}
	for q, into := range map[float64]*float64{0.5: &r.P50, 0.9: &r.P90, 0.99: &r.P99, 1: &r.Max} {
		at, _ := h.Quantile(q)
		*into = float64(at.LowMicroseconds) / 1000
		if at.LowMicroseconds > 0 {
			r.ErrorPercent = max(r.ErrorPercent, judge.Hundredths(100*float64(at.WidthMicroseconds-1)/float64(at.LowMicroseconds)))
		}
	}
	return r
}

// busiestPods returns the n pods that served the most requests.
func busiestPods(t *series.RequestTally, n int) []judge.PodResult {
	var out []judge.PodResult
	for pod, count := range t.SuccessesByPod {
		if pod == (series.Pod{}) {
			continue
		}
		out = append(out, judge.PodResult{Pod: pod.Name, Version: pod.Version, RequestsServed: count,
			PerSecond: judge.Hundredths(float64(count) / t.Duration.Seconds())})
	}
	slices.SortFunc(out, func(a, b judge.PodResult) int {
		return cmp.Or(cmp.Compare(b.RequestsServed, a.RequestsServed), strings.Compare(a.Pod, b.Pod), strings.Compare(a.Version, b.Version))
	})
	return out[:min(max(n, 0), len(out))]
}

func (d PropagationDelay) measure(set *series.Set) (judge.PropagationDelayResult, error) {
	r := judge.PropagationDelayResult{Name: d.Name}
	from, err := set.Get(d.WeightSeries)
	if err != nil {
		return r, err
	}
	var to *series.Series
	if d.ResponseTarget == nil {
		if to, err = set.Get(d.FollowerSeries); err != nil {
			return r, err
		}
	}
	in, ok := set.ResolveWindow(d.Window)
	if !ok {
		r.Note = "the run ended before this period"
		return r, nil
	}
	if d.ResponseTarget != nil {
		d.measureResponses(set, from, in, &r)
		return r, nil
	}
	all := matchChanges(from, to, in, d.MaxWait)
	var took []time.Duration
	for _, f := range all {
		if f.arrived {
			took = append(took, f.took())
		}
	}
	putDelays(&r, len(all), took)
	return r, nil
}

func putDelays(r *judge.PropagationDelayResult, changes int, took []time.Duration) {
	r.WeightChanges, r.MeasuredChanges = changes, len(took)
	d, ok := summarizeDurations(took)
	if !ok {
		r.Note = joinNotes(r.Note, "nothing to measure")
		return
	}
	r.Min, r.Median, r.Max = judge.RoundSeconds(d.shortest), judge.RoundSeconds(d.median), judge.RoundSeconds(d.longest)
}

func joinNotes(notes ...string) string { return strings.Join(judge.NonEmpty(notes...), "; ") }

// maxDetectionDelay is the longest acceptable expected wait for the first request on a new route.
// Beyond it, the measured delay reflects the request rate more than the change.
const maxDetectionDelay = time.Second

// measureResponses measures the time from each traffic weight change to the end of the first
// reporting interval with a response that the old weight could not have produced.
func (d PropagationDelay) measureResponses(set *series.Set, from *series.Series, in series.Interval, r *judge.PropagationDelayResult) {
	var took []time.Duration
	var worst time.Duration
	changes, few, unseen := changesOf(from, in), 0, 0
	for _, p := range changes {
		before, known := from.At(p.Time - 1)
		if !known || before.Value.Num != 0 && before.Value.Num != 100 {
			unseen++
			continue
		}
		after := series.Interval{From: p.Time, To: p.Time + d.MaxWait}
		bins := reliableBins(set.OverlappingBins(d.ResponseTarget.Client, after))
		wait, enough := d.detectionDelay(bins, before.Value.Num, p.Value.Num)
		if !enough {
			few++
			continue
		}
		if at, ok := d.firstShiftedResponse(bins, before.Value.Num); ok {
			took, worst = append(took, at-p.Time), max(worst, wait)
		}
	}
	if unseen > 0 {
		r.Note = fmt.Sprintf("%s not measurable: the previous weight was neither 0 nor 100 %%", plural.Count(unseen, "change"))
	}
	if few > 0 {
		r.Note = joinNotes(r.Note, fmt.Sprintf("%s with too few requests", plural.Count(few, "change")))
	}
	putDelays(r, len(changes), took)
	r.MaxOverestimateSec = judge.RoundSeconds(worst)
}

// detectionDelay returns how long it may take to observe a weight change in the responses, and
// whether that is short enough. It is one reporting interval plus the wait for a request on the new
// route. That request has arrived with 99 % probability once 4.6 are expected (e^-4.6 = 0.01).
func (d PropagationDelay) detectionDelay(bins []series.TrafficBin, before, after float64) (time.Duration, bool) {
	moved := after
	if before == 100 {
		moved = 100 - after
	}
	t := series.SumBins(bins)
	expected := float64(t.ScheduledRequests) * moved / 100
	if t.BinCount == 0 || expected <= 0 {
		return 0, false
	}
	coming := time.Duration(4.6 / expected * float64(t.Duration))
	return coming + t.Duration/time.Duration(t.BinCount), coming <= maxDetectionDelay
}

// firstShiftedResponse returns the end of the first reporting interval that shows the weight
// change: one with a response from the target version if its old weight was 0, or from another
// version if it was 100.
func (d PropagationDelay) firstShiftedResponse(bins []series.TrafficBin, before float64) (time.Duration, bool) {
	for i := range bins {
		t := series.SumBins(bins[i : i+1])
		moved := t.Succeeded(d.ResponseTarget.Version)
		if before == 100 {
			moved = t.Succeeded() - moved
		}
		if moved > 0 {
			return bins[i].Span().To, true
		}
	}
	return 0, false
}

// CountRequests counts a client's requests in the window, or in as much of it as the run reached. It
// returns nil if there are none.
func CountRequests(set *series.Set, client string, window series.Window) *judge.RequestCount {
	in, ok := set.ResolveWindow(window)
	if !ok {
		in, ok = set.ResolveWindow(series.Window{FirstStep: window.FirstStep})
	}
	tally := series.SumBins(reliableBins(set.OverlappingBins(client, in)))
	if !ok || tally.ScheduledRequests == 0 {
		return nil
	}
	return &judge.RequestCount{Sent: tally.ScheduledRequests, Failed: tally.ScheduledRequests - tally.Succeeded(),
		Causes: tally.CausesByFrequency()}
}
