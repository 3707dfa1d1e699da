package judge

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/recording/series"
)

// view resolves a window and a series, and says when too little was seen.
func view(set *series.Set, name string, w series.Window) (*series.Series, series.Interval, *Finding, error) {
	s, err := set.Get(name)
	if err != nil {
		return nil, series.Interval{}, nil, err
	}
	in, ok := set.Resolve(w)
	if !ok {
		f := inconclusive(0, "the script did not run from step %q to the end of step %q", w.From, w.To)
		return s, in, &f, nil
	}
	if len(s.Points) == 0 {
		f := inconclusive(0, "no sample of %s was recorded", name)
		return s, in, &f, nil
	}
	return s, in, nil, nil
}

// hidden returns a finding when a gap in the watch could hide what the check
// asks for. A gap that lost no change matters only to questions of time: what
// it delivered late may belong to the other side of the window's begin or end.
func hidden(set *series.Set, in series.Interval, timing bool, f Finding, names ...string) Finding {
	for _, name := range names {
		s, err := set.Get(name)
		if err != nil {
			continue
		}
		for _, g := range set.GapsOf(s.Resources, in) {
			if !g.Lossless || timing || straddles(g, s, in) {
				return doubt(f, g)
			}
		}
	}
	return f
}

func doubt(f Finding, g series.Gap) Finding {
	f.Status = Inconclusive
	f.Why = fmt.Sprintf("%s, which could hide a change", cut(g))
	return f
}

func cut(g series.Gap) string {
	return fmt.Sprintf("the %s was cut from %s to %s (%s)", g.Source(), seconds(g.From), seconds(g.To), g.Reason)
}

// straddles says whether the gap lies over the begin or the end of the interval
// and the series has a change of which nobody can tell on which side it was.
func straddles(g series.Gap, s *series.Series, in series.Interval) bool {
	return slices.ContainsFunc(s.Points, func(p series.Point) bool {
		return p.T <= g.To && (g.From <= in.From && in.From < p.T || g.From <= in.To && in.To < p.T)
	})
}

// doubtful finds a gap for which nobody can tell whether the point was in force
// inside the interval. When the watch was cut as the interval began, what came
// with what was missed may be older than it, and what was in force before may
// have been over. And what was put together from several objects while a watch
// lost changes may never have been.
func doubtful(set *series.Set, s *series.Series, in series.Interval, p series.Point) *series.Gap {
	for _, g := range set.GapsOf(s.Resources, series.Interval{From: in.From, To: in.From}) {
		late := func(p series.Point) bool { return in.From < p.T && p.T <= g.To }
		if late(p) || p.T <= in.From && (slices.ContainsFunc(s.Points, late) || !g.Lossless && in.To < g.To) {
			return &g
		}
	}
	for _, g := range set.GapsOf(s.Resources, series.Interval{From: p.T, To: p.T}) {
		if s.Composed && !g.Lossless {
			return &g
		}
	}
	return nil
}

// certain is the first of the points that was surely in force inside the
// interval, else the first point, with the gap that makes all of them doubtful.
func certain(set *series.Set, s *series.Series, in series.Interval, points []series.Point) (series.Point, *series.Gap) {
	for _, p := range points {
		if doubtful(set, s, in, p) == nil {
			return p, nil
		}
	}
	return points[0], doubtful(set, s, in, points[0])
}

func deref(f *Finding) Finding {
	if f == nil {
		return Finding{}
	}
	return *f
}
