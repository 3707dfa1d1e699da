package trafficcheck

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/stats"
)

// TrafficShareCheck checks that a workload version receives the share of requests that its traffic
// weight specifies. In each period of constant weight, the exact binomial confidence interval of
// the share must contain the weight. At a weight of 0 or 100 %, a single misrouted request fails
// the check.
type TrafficShareCheck struct {
	RequestTarget
	// WeightSeries names the series of the version's delivered weight, in percent. Requests are ignored
	// while a gap makes the weight uncertain.
	WeightSeries string
	// TargetSeries names the series that track which pods the route's destinations select. A change
	// in one starts a new measurement segment, because it takes as long to propagate as a weight
	// change.
	TargetSeries []string
	// PropagationDelay is the time ignored at the start of each segment, while responses may still
	// follow the old weight. PropagationBasis cites the source of that number.
	PropagationDelay time.Duration
	PropagationBasis string
	// ConfidenceLevel is the confidence level over all segments (Bonferroni correction). It defaults to
	// DefaultConfidenceLevel.
	ConfidenceLevel float64
	// ResolutionPercentPoints is the deviation, in percentage points, that the total number of requests must be
	// able to detect. It defaults to defaultShareResolution.
	ResolutionPercentPoints float64
	Window                  series.Window
}

// defaultShareResolution, in percentage points, distinguishes any two steps of a typical canary.
const defaultShareResolution = 5

func (c TrafficShareCheck) Series() []string {
	return append([]string{c.WeightSeries}, c.TargetSeries...)
}

func (c TrafficShareCheck) Predicted() string {
	return fmt.Sprintf("share of %s matches %s (%s confidence)", c.Version, c.WeightSeries, judge.FormatPercent(100*c.level()))
}

func (c TrafficShareCheck) Expected() []series.Value {
	return append(judge.TextValues(c.Version, c.WeightSeries), judge.FloatValues(c.level())...)
}

func (c TrafficShareCheck) level() float64 { return cmp.Or(c.ConfidenceLevel, DefaultConfidenceLevel) }

// segment is a period of constant weight with its request counts.
type segment struct {
	point    series.Point
	from, to time.Duration
	targetCounts
	// leftOut counts the requests scheduled while the weight was unknown.
	leftOut int64
	// level is the confidence level for this period, after the correction for testing several
	// periods.
	level float64
	// stray is the first reporting interval with a request that should be impossible at a weight of 0
	// or 100 percent.
	stray *series.TrafficBin
}

func (c TrafficShareCheck) Eval(set *series.Set) (judge.Finding, error) {
	s, in, early, err := judge.ResolveSeries(set, c.WeightSeries, c.Window)
	if err != nil || early != nil {
		return ptr.Deref(early, judge.Finding{}), err
	}
	if _, early := resolveRequestWindow(set, c.Client, c.Window); early != nil {
		return *early, nil
	}
	all, err := c.segments(set, s, in)
	if err != nil {
		return judge.Finding{}, err
	}
	if len(all) == 0 {
		return judge.NoSampleInWindow(c.WeightSeries), nil
	}
	f := c.finding(all)
	if f.Status == judge.StatusBroken {
		return f, nil // missing data cannot undo an observed violation
	}
	if need := c.requiredRequests(all); int64(f.SampleCount) < need {
		f.Status, f.Reason = judge.Inconclusive,
			fmt.Sprintf("only %d requests were counted; detecting a deviation of %.6g percentage points needs %d",
				f.SampleCount, c.resolution(), need)
		return f, nil
	}
	return checkTrafficGaps(set, c.Client, in, f), nil
}

// segments splits the window at each weight change and counts the requests of each segment.
func (c TrafficShareCheck) segments(set *series.Set, s *series.Series, in series.Interval) ([]segment, error) {
	var out []segment
	points, err := splitPoints(set, s, c.TargetSeries, in)
	if err != nil {
		return nil, err
	}
	bins := reliableBins(set.BinsWithin(c.Client, in))
	for i, p := range points {
		until := time.Duration(math.MaxInt64)
		if i+1 < len(points) {
			until = points[i+1].Time
		}
		st := segment{point: p, from: max(in.From, p.Time), to: min(in.To, until)}
		if st.from < st.to {
			c.count(set, s, bins, &st, until)
			out = append(out, st)
		}
	}
	return assignLevels(out, c.level()), nil
}

// splitPoints returns a point with the current weight for every change of the weight or of one of
// the other series.
func splitPoints(set *series.Set, weight *series.Series, also []string, in series.Interval) ([]series.Point, error) {
	until := series.Interval{To: max(in.To, set.End)}
	points := weight.Changes(until)
	out := slices.Clone(points)
	for _, name := range also {
		s, err := set.Get(name)
		if err != nil {
			return nil, err
		}
		for _, p := range s.Changes(until) {
			if now, ok := weight.At(p.Time); ok {
				out = append(out, series.Point{Time: p.Time, Value: now.Value, SourceRef: p.SourceRef})
			}
		}
	}
	slices.SortStableFunc(out, func(a, b series.Point) int { return cmp.Compare(a.Time, b.Time) })
	return slices.CompactFunc(out, func(a, b series.Point) bool { return a.Time == b.Time }), nil
}

// count adds up the requests that the segment's weight must have routed: those scheduled after the
// change had time to propagate, and sent before the next change.
func (c TrafficShareCheck) count(set *series.Set, s *series.Series, bins []series.TrafficBin, st *segment, until time.Duration) {
	tally := series.NewRequestTally()
	for i := range bins {
		b := &bins[i]
		span := b.Span()
		sent := span.To + b.MaxSendDelay()
		if span.From < max(st.from, st.point.Time+c.PropagationDelay) || span.To > st.to || sent > until {
			continue
		}
		if unknownWeight(set, s, series.Interval{From: span.From, To: sent}, c.PropagationDelay) {
			st.leftOut += b.ScheduledRequests
			continue
		}
		tally.Add(b)
		if st.stray == nil && c.strays(b, st.point.Value.Num) {
			st.stray = b
		}
	}
	st.targetCounts = c.RequestTarget.count(tally)
}

func (c TrafficShareCheck) strays(b *series.TrafficBin, weight float64) bool {
	one := c.RequestTarget.count(series.SumBins([]series.TrafficBin{*b}))
	return weight == 0 && one.k > 0 || weight == 100 && one.k+one.unknown < one.n
}

// unknownWeight reports whether a gap makes the effective weight uncertain during the interval. The
// uncertainty lasts for the gap, then for its length again, then for the propagation time. The
// traffic client has its own xDS stream, whose gaps are not recorded, and its reconnection backoff
// can be as long as the outage (grpc-go internal/backoff/backoff.go, v1.85.0: factor 1.6, 20 %
// jitter).
func unknownWeight(set *series.Set, s *series.Series, in series.Interval, propagation time.Duration) bool {
	for _, g := range set.GapsOf(s.Resources, series.Interval{To: in.To}) {
		if in.From <= g.To+(g.To-g.From)+propagation {
			return true
		}
	}
	return false
}

// assignLevels sets each segment's confidence level so that the overall confidence is level
// (Bonferroni correction). Weights of 0 and 100 cannot fail by chance, so they do not count as
// tests.
func assignLevels(all []segment, level float64) []segment {
	tests := 0
	for _, st := range all {
		if w := st.point.Value.Num; st.n > 0 && 0 < w && w < 100 {
			tests++
		}
	}
	for i := range all {
		all[i].level = 1 - (1-level)/float64(max(tests, 1))
	}
	return all
}

func (st segment) holds() bool {
	low, high := st.interval(st.level)
	share := st.point.Value.Num / 100
	return low <= share && share <= high
}

func (c TrafficShareCheck) finding(all []segment) judge.Finding {
	f := judge.Finding{Status: judge.StatusHeld, Detail: c.table(all)}
	var shares []string
	var races, leftOut int64
	off, judged := 0, 0
	for _, st := range all {
		races, leftOut = races+st.races, leftOut+st.leftOut
		if st.n == 0 {
			continue
		}
		judged++
		f.SampleCount += int(st.n)
		e := st.estimate(st.level)
		shares = append(shares, fmt.Sprintf("%s: %s", judge.FormatPercent(st.point.Value.Num), e))
		f.Values = slices.Concat(f.Values, judge.FloatValues(st.point.Value.Num),
			int64Values(e.MatchingRequests, e.TotalRequests), judge.FloatValues(e.Percent))
		if st.holds() {
			continue
		}
		off++
		if off == 1 {
			f.Status, f.Reason = judge.StatusBroken, c.why(st, e)
			f = f.At(series.Point{Time: st.from, SourceRef: st.point.SourceRef})
			if st.stray != nil {
				f.DecidedAt, f.EvidenceRefs = nil, nil
				f = f.At(series.Point{Time: st.stray.Span().From, SourceRef: st.stray.Ref()})
			}
		}
	}
	f.Observed = strings.Join(shares, "; ")
	if judged > maxInlineSegments {
		f.Observed = fmt.Sprintf("matches the weight in %d of %d periods, %d requests", judged-off, judged, f.SampleCount)
		f.Values, f.Unit = judge.IntsToValues(judged-off, judged, f.SampleCount), judge.UnitSeconds // longer runs send more requests
	}
	if judged == 0 {
		f.Observed = "-"
	}
	f.Observed += countSuffix(races, "client not ready") + countSuffix(leftOut, "requests ignored while the weight was unknown")
	f.Values = append(f.Values, judge.NamedCounts(map[string]int{"races": int(races), "left-out": int(leftOut)})...)
	return f
}

func (c TrafficShareCheck) why(st segment, e judge.ShareEstimate) string {
	switch st.point.Value.Num {
	case 0:
		return fmt.Sprintf("%d of %d requests went to %s although its weight was 0 %%", st.k, st.n, c.Version)
	case 100:
		return fmt.Sprintf("%d of %d requests did not go to %s although its weight was 100 %%",
			st.n-st.k-st.unknown, st.n, c.Version)
	}
	return fmt.Sprintf("at a weight of %s, %d of %d requests went to %s: %s (%s)", judge.FormatPercent(st.point.Value.Num),
		e.MatchingRequests, e.TotalRequests, c.Version, judge.FormatPercent(e.Percent), e.FormatInterval())
}

// maxInlineSegments is the maximum number of segments listed in the one-line summary. The detail
// table lists all of them.
const maxInlineSegments = 3

func countSuffix(n int64, what string) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" (%s: %d)", what, n)
}

// title returns the detail table's title, including which requests were ignored and why.
func (c TrafficShareCheck) title() string {
	text := fmt.Sprintf("share of %s in each period of constant weight, with binomial intervals at %s overall confidence",
		c.Version, judge.FormatPercent(100*c.level()))
	if c.PropagationDelay > 0 {
		text += fmt.Sprintf("; the first %s after each change are ignored", judge.FormatSeconds(c.PropagationDelay))
	}
	if c.PropagationBasis != "" {
		text += " (" + c.PropagationBasis + ")"
	}
	return text
}

func (c TrafficShareCheck) table(all []segment) *judge.Table {
	t := &judge.Table{
		Title: c.title(),
		Head: []string{"start", "duration", "weight", "requests", "to " + c.Version, "target unknown", "client not ready",
			"share", "interval", "result"},
	}
	for _, st := range all {
		e, result := st.estimate(st.level), "matches"
		share, interval := judge.FormatPercent(e.Percent), e.FormatInterval()
		switch {
		case st.n == 0:
			share, interval, result = "-", "-", "no requests counted"
		case !st.holds():
			result = "does not match"
		}
		t.Rows = append(t.Rows, []string{judge.FormatSeconds(st.from), judge.FormatSeconds(st.to - st.from),
			judge.FormatPercent(st.point.Value.Num), fmt.Sprint(st.n),
			fmt.Sprint(st.k), fmt.Sprint(st.unknown), fmt.Sprint(st.races), share, interval, result})
	}
	return t
}

func (c TrafficShareCheck) resolution() float64 {
	return cmp.Or(c.ResolutionPercentPoints, defaultShareResolution)
}

// requiredRequests returns how many requests are needed to detect a deviation of
// ResolutionPercentPoints at every weight that occurred.
func (c TrafficShareCheck) requiredRequests(all []segment) int64 {
	need, known := int64(1), map[float64]bool{}
	for _, st := range all {
		if weight := st.point.Value.Num; !known[weight] {
			known[weight] = true
			need = max(need, RequiredSampleSize(weight, c.resolution(), st.level))
		}
	}
	return need
}

// RequiredSampleSize returns how many requests are needed for the binomial interval of a share
// equal to weight (in percent) to stay within the given percentage points of it.
func RequiredSampleSize(weight, points, level float64) int64 {
	p, d := weight/100, points/100
	if !(d > 0) {
		return math.MaxInt64
	}
	enough := func(n int64) bool {
		low, high := stats.ClopperPearson(int64(math.Round(p*float64(n))), n, level)
		return p-low <= d && high-p <= d
	}
	high := int64(1)
	for ; !enough(high); high *= 2 {
		if high > 1<<40 {
			return math.MaxInt64
		}
	}
	low := high / 2
	for low+1 < high {
		if mid := (low + high) / 2; enough(mid) {
			high = mid
		} else {
			low = mid
		}
	}
	return high
}
