package trafficcheck

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/plural"
)

// PropagationCheck checks that every change of SourceSeries appears in FollowerSeries within
// MaxDelay, for example that istiod delivers each weight written to a VirtualService. A change need
// not appear if it is superseded within MaxDelay, or if it returns to the value that FollowerSeries
// still has.
type PropagationCheck struct {
	SourceSeries, FollowerSeries string
	MaxDelay                     time.Duration
	Window                       series.Window
}

func (c PropagationCheck) Series() []string { return []string{c.SourceSeries, c.FollowerSeries} }
func (c PropagationCheck) Predicted() string {
	return fmt.Sprintf("each change of %s reaches %s within %s", c.SourceSeries, c.FollowerSeries, judge.FormatSeconds(c.MaxDelay))
}

func (c PropagationCheck) Expected() []series.Value {
	return append(judge.TextValues(c.SourceSeries, c.FollowerSeries), judge.DurationValues(c.MaxDelay)...)
}

func (c PropagationCheck) Eval(set *series.Set) (judge.Finding, error) {
	from, in, early, err := judge.ResolveSeries(set, c.SourceSeries, c.Window)
	if err != nil || early != nil {
		return ptr.Deref(early, judge.Finding{}), err
	}
	to, _, early, err := judge.ResolveSeries(set, c.FollowerSeries, c.Window)
	if err != nil || early != nil {
		return ptr.Deref(early, judge.Finding{}), err
	}
	all := matchChanges(from, to, in, c.MaxDelay)
	if len(all) == 0 {
		return judge.CheckGaps(set, in, true, judge.Inconclusivef("%s never changed in the checked period", c.SourceSeries), c.SourceSeries), nil
	}
	return c.finding(set, in, all), nil
}

// propagation pairs a change of the source series with the point at which the following series took
// the same value.
type propagation struct {
	change  series.Point
	at      series.Point
	arrived bool
	// overtaken reports that the source series changed again before the propagation time limit had
	// passed.
	overtaken bool
	// already is true if the following series still had the new value, because the previous change
	// never reached it.
	already bool
}

func (f propagation) took() time.Duration { return f.at.Time - f.change.Time }

// watchLag is how much later than istiod the recorder may receive a change. The API server sends it
// to both at once, but the recorder may be busy.
const watchLag = 500 * time.Millisecond

// matchChanges finds, for each change in the interval, when the other series first took its value.
// A match must come after the previous match and at most watchLag before the change. If a value is
// set twice before it is delivered, the delivery matches the later change.
func matchChanges(from, to *series.Series, in series.Interval, within time.Duration) []propagation {
	targets := to.Changes(series.Interval{From: 0, To: in.To + within})
	var out []propagation
	next := 0
	changes := changesOf(from, in)
	for i, p := range changes {
		f := propagation{change: p, overtaken: i+1 < len(changes) && changes[i+1].Time-p.Time < within}
		for j := next; j < len(targets) && targets[j].Time <= p.Time+within; j++ {
			if targets[j].Value == p.Value && targets[j].Time >= p.Time-watchLag {
				if !repeated(changes[i+1:], targets[j]) {
					f.at, f.arrived, next = targets[j], true, j+1
				}
				break
			}
		}
		if !f.arrived && i > 0 && !out[i-1].arrived {
			at, known := to.At(p.Time)
			f.already = known && at.Value == p.Value
			if f.already {
				f.at = at
			}
		}
		out = append(out, f)
	}
	return out
}

// repeated reports whether a later change of the source series set the same value before that value
// was delivered.
func repeated(later []series.Point, delivered series.Point) bool {
	return slices.ContainsFunc(later, func(p series.Point) bool { return p.Value == delivered.Value && p.Time <= delivered.Time })
}

// changesOf returns the changes in an interval, without the initial value.
func changesOf(s *series.Series, in series.Interval) []series.Point {
	points := s.Changes(in)
	return points[min(1, len(points)):]
}

func (c PropagationCheck) finding(set *series.Set, in series.Interval, all []propagation) judge.Finding {
	f := judge.Finding{Status: judge.StatusHeld, Unit: judge.UnitSeconds, SampleCount: len(all)}
	f.Observed, f.Values = describeDelays(all)
	unclear := f
	for _, p := range all {
		switch miss := c.evalChange(set, f, p); miss.Status {
		case judge.StatusBroken:
			return miss // a gap elsewhere cannot undo an observed violation
		case judge.Inconclusive:
			unclear = miss
		}
	}
	if unclear.Status == judge.Inconclusive {
		return unclear
	}
	return judge.CheckGaps(set, in, false, f, c.SourceSeries)
}

// evalChange checks whether one change of the source series propagated in time. Only watch
// interruptions that may have delayed this change make it inconclusive.
func (c PropagationCheck) evalChange(set *series.Set, f judge.Finding, p propagation) judge.Finding {
	if p.arrived || p.already {
		when := series.Interval{From: min(p.change.Time, p.at.Time), To: max(p.change.Time, p.at.Time)}
		return judge.CheckGaps(set, when, true, f, c.Series()...)
	}
	if p.overtaken {
		return f
	}
	f = f.At(p.change)
	when := series.Interval{From: p.change.Time - watchLag, To: p.change.Time + c.MaxDelay}
	if set.End < when.To {
		f.Status, f.Reason = judge.Inconclusive,
			fmt.Sprintf("%s became %s less than %s before the end of the recording", c.SourceSeries, p.change.Value,
				judge.FormatSeconds(c.MaxDelay))
		return f
	}
	f.Status = judge.StatusBroken
	f.Reason = fmt.Sprintf("%s became %s, but %s did not follow within %s", c.SourceSeries, p.change.Value, c.FollowerSeries,
		judge.FormatSeconds(c.MaxDelay))
	return judge.CheckGaps(set, when, true, f, c.Series()...)
}

// describeDelays summarizes the delays: "7 changes: 0.125 s to 0.238 s (median 0.161 s)".
func describeDelays(all []propagation) (string, []series.Value) {
	var took []time.Duration
	already, overtaken, missed := 0, 0, 0
	for _, f := range all {
		switch {
		case f.arrived:
			took = append(took, f.took())
		case f.already:
			already++
		case f.overtaken:
			overtaken++
		default:
			missed++
		}
	}
	text := fmt.Sprintf("%s: none arrived", plural.Count(len(all), "change"))
	values := judge.IntsToValues(len(all))
	switch d, ok := summarizeDurations(took); {
	case len(took) == 1 && len(all) == 1:
		text = "1 change: " + judge.FormatSeconds(took[0])
		values = append(values, judge.DurationValues(took[0])...)
	case ok:
		text = fmt.Sprintf("%s: %s to %s (median %s)", plural.Count(len(all), "change"),
			judge.FormatSeconds(d.shortest), judge.FormatSeconds(d.longest), judge.FormatSeconds(d.median))
		values = append(values, judge.DurationValues(d.shortest, d.longest, d.median)...)
	}
	values = append(values, judge.NamedCounts(map[string]int{"overtaken": overtaken, "already": already, "missed": missed})...)
	return text + countSuffix(int64(overtaken), "superseded by the next change") + countSuffix(int64(already), "already at that value") +
		countSuffix(int64(missed), "late or missing"), values
}

type durationSummary struct{ shortest, median, longest time.Duration }

// summarizeDurations returns the minimum, median and maximum, or false if ds is empty. The median
// of an even count is the mean of the middle two.
func summarizeDurations(ds []time.Duration) (durationSummary, bool) {
	if len(ds) == 0 {
		return durationSummary{}, false
	}
	ds = slices.Sorted(slices.Values(ds))
	middle := (ds[(len(ds)-1)/2] + ds[len(ds)/2]) / 2
	return durationSummary{ds[0], middle, ds[len(ds)-1]}, true
}
