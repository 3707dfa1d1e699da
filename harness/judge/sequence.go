package judge

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/recording/series"
)

// Sequence checks that a series takes exactly the given values, in order. For event series,
// LivenessSeries works as in EventCountCheck: if it has points, an empty sequence is a valid
// observation.
type Sequence struct {
	Of             string
	Want           []series.Value
	LivenessSeries string
	Window         series.Window
}

// Numbers converts integers to series values.
func Numbers(ns ...int) []series.Value {
	out := make([]series.Value, len(ns))
	for i, n := range ns {
		out[i] = series.Number(float64(n))
	}
	return out
}

func (c Sequence) Series() []string         { return withLiveness(c.Of, c.LivenessSeries) }
func (c Sequence) Predicted() string        { return joinValues(c.Want) }
func (c Sequence) Expected() []series.Value { return c.Want }
func (c Sequence) livenessNames() []string  { return []string{c.LivenessSeries} }

func (c Sequence) Eval(set *series.Set) (Finding, error) {
	s, in, early, err := resolveSeries(set, c.Of, c.Window)
	if err != nil {
		return Finding{}, err
	}
	if c.LivenessSeries != "" {
		seen, early, err := countLivenessPoints(set, c.LivenessSeries, c.Window)
		if err != nil || early != nil {
			return deref(early), err
		}
		return c.compare(set, s, in, seen), nil
	}
	if early != nil {
		return *early, nil
	}
	if len(s.Changes(in)) == 0 {
		return inconclusive(0, "no sample of %s inside the window", c.Of), nil
	}
	return c.compare(set, s, in, 0), nil
}

func (c Sequence) compare(set *series.Set, s *series.Series, in series.Interval, livenessPoints int) Finding {
	points := s.Changes(in)
	got := make([]series.Value, len(points))
	for i, p := range points {
		got[i] = p.Value
	}
	f := Finding{Status: Held, Observed: joinValues(got), Values: got, Samples: max(len(points), livenessPoints)}
	if slices.Equal(got, c.Want) {
		return checkGaps(set, in, false, f, c.Of)
	}
	f.Status = Broken
	i := firstDifference(got, c.Want)
	switch {
	case i < len(points):
		f = f.at(points[i])
		f.Why = fmt.Sprintf("value %d is %s where %s was predicted", i+1, got[i], orNothing(c.Want, i))
	case i > 0:
		f = f.at(points[i-1])
		f.Why = fmt.Sprintf("the sequence ends after %s; %s was predicted next", got[i-1], c.Want[i])
	default:
		f.Why = fmt.Sprintf("%s was never seen; %s was predicted", c.Of, c.Want[i])
	}
	for _, g := range set.GapsOf(s.Resources, in) {
		// A missing value may have been lost in a gap, and an extra one may predate the window.
		if !g.Lossless && isSubsequence(got, c.Want) || straddles(g, s, in) {
			return inconclusiveForGap(f, g)
		}
	}
	return f
}

func firstDifference(a, b []series.Value) int {
	i := 0
	for i < len(a) && i < len(b) && a[i] == b[i] {
		i++
	}
	return i
}

func isSubsequence(part, whole []series.Value) bool {
	i := 0
	for _, v := range whole {
		if i < len(part) && part[i] == v {
			i++
		}
	}
	return i == len(part)
}

func orNothing(vs []series.Value, i int) string {
	if i < len(vs) {
		return vs[i].String()
	}
	return "nothing more"
}

func joinValues(vs []series.Value) string {
	if len(vs) == 0 {
		return "(nothing)"
	}
	parts := make([]string, len(vs))
	for i, v := range vs {
		parts[i] = v.String()
	}
	return strings.Join(parts, " → ")
}
