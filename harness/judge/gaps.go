package judge

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/recording/series"
)

// ResolveSeries looks up a series and resolves a window. It returns an inconclusive finding if the
// window was not reached or the series is empty.
func ResolveSeries(set *series.Set, name string, w series.Window) (*series.Series, series.Interval, *Finding, error) {
	s, err := set.Get(name)
	if err != nil {
		return nil, series.Interval{}, nil, err
	}
	in, ok := set.ResolveWindow(w)
	if !ok {
		return s, in, new(WindowNotReached(w)), nil
	}
	if len(s.Points) == 0 {
		return s, in, new(inconclusive(0, "no sample of %s was recorded", name)), nil
	}
	return s, in, nil, nil
}

// joinSeries returns the combined states of the named series in a window. It returns an
// inconclusive finding if the window was not reached or the series never all had a value.
func joinSeries(set *series.Set, names []string, w series.Window) ([]series.JointState, series.Interval, *Finding, error) {
	in, _ := set.ResolveWindow(w)
	for _, name := range names {
		if _, _, early, err := ResolveSeries(set, name, w); err != nil || early != nil {
			return nil, in, early, err
		}
	}
	states, err := set.Join(in, names...)
	if err == nil && len(states) == 0 {
		return nil, in, new(inconclusive(0, "%s never all had a value in the checked period", strings.Join(names, ", "))), nil
	}
	return states, in, nil, err
}

// WindowNotReached returns the inconclusive finding for a window whose steps the run did not complete.
func WindowNotReached(w series.Window) Finding {
	return inconclusive(0, "the run did not complete the steps from %q to %q", w.FirstStep, w.LastStep)
}

// NoSampleInWindow returns the inconclusive finding for a series without a value in the checked period.
func NoSampleInWindow(name string) Finding {
	return inconclusive(0, "no sample of %s in the checked period", name)
}

// CheckGaps makes f inconclusive if a watch interruption could hide a change in the named series.
// An interruption after which the watch resumed only delays events. It matters only if the finding
// depends on timing, or if a delayed event may belong on the other side of the interval's start or
// end.
func CheckGaps(set *series.Set, in series.Interval, timing bool, f Finding, names ...string) Finding {
	for _, name := range names {
		s, err := set.Get(name)
		if err != nil {
			continue
		}
		for _, g := range set.GapsOf(s.Resources, in) {
			if !g.Lossless || timing || straddles(g, s, in) {
				return inconclusiveForGap(f, g)
			}
		}
	}
	return f
}

func inconclusiveForGap(f Finding, g series.Gap) Finding {
	f.Status = Inconclusive
	f.Reason = fmt.Sprintf("%s, so a change may have been missed", DescribeGap(g))
	return f
}

// DescribeGap says what was interrupted, when and why.
func DescribeGap(g series.Gap) string {
	return fmt.Sprintf("the %s was interrupted from %s to %s (%s)", g.Source(), FormatSeconds(g.From), FormatSeconds(g.To), g.Reason)
}

// straddles reports whether the gap spans the start or end of the interval and the series has a
// change that could have happened on either side of it.
func straddles(g series.Gap, s *series.Series, in series.Interval) bool {
	return slices.ContainsFunc(s.Points, func(p series.Point) bool {
		return p.Time <= g.To && (g.From <= in.From && in.From < p.Time || g.From <= in.To && in.To < p.Time)
	})
}

// obscuringGap returns a watch interruption that makes it uncertain whether the value p applied
// during the interval, or nil. If the watch was down at the start of the interval, a value
// delivered on reconnection may predate the interval, and the previous value may already have been
// replaced. A value computed from several objects while events were lost may describe a state that
// never existed.
func obscuringGap(set *series.Set, s *series.Series, in series.Interval, p series.Point) *series.Gap {
	for _, g := range set.GapsOf(s.Resources, series.Interval{From: in.From, To: in.From}) {
		late := func(p series.Point) bool { return in.From < p.Time && p.Time <= g.To }
		if late(p) || p.Time <= in.From && (slices.ContainsFunc(s.Points, late) || !g.Lossless && in.To < g.To) {
			return &g
		}
	}
	for _, g := range set.GapsOf(s.Resources, series.Interval{From: p.Time, To: p.Time}) {
		if s.CombinesObjects && !g.Lossless {
			return &g
		}
	}
	return nil
}

// firstCertain returns the first point whose value applied during the interval regardless of watch
// interruptions. If there is none, it returns the first point and the interruption that makes it
// uncertain.
func firstCertain(set *series.Set, s *series.Series, in series.Interval, points []series.Point) (series.Point, *series.Gap) {
	for _, p := range points {
		if obscuringGap(set, s, in, p) == nil {
			return p, nil
		}
	}
	return points[0], obscuringGap(set, s, in, points[0])
}

func deref(f *Finding) Finding {
	if f == nil {
		return Finding{}
	}
	return *f
}
