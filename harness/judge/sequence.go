package judge

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/recording/series"
)

// SequenceArrow separates the values of a sequence in predicted and observed texts.
const SequenceArrow = " → "

// SequenceCheck checks that a series takes exactly the given values, in order. An empty sequence of
// events is inconclusive unless the series named by LivenessSeries has points, which shows that the
// source was recorded.
type SequenceCheck struct {
	SeriesName     string
	ExpectedValues []series.Value
	// Variations lists, in order, the parts of ExpectedValues that depend on a race.
	Variations     []Variation
	LivenessSeries string
	Window         series.Window
}

func (c SequenceCheck) Series() []string         { return NonEmpty(c.SeriesName, c.LivenessSeries) }
func (c SequenceCheck) Expected() []series.Value { return c.ExpectedValues }
func (c SequenceCheck) livenessNames() []string  { return []string{c.LivenessSeries} }

func (c SequenceCheck) Eval(set *series.Set) (Finding, error) {
	s, in, early, err := ResolveSeries(set, c.SeriesName, c.Window)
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
		return NoSampleInWindow(c.SeriesName), nil
	}
	return c.compare(set, s, in, 0), nil
}

func (c SequenceCheck) compare(set *series.Set, s *series.Series, in series.Interval, livenessPoints int) Finding {
	points := s.Changes(in)
	got := mapSlice(points, pointValue)
	f := Finding{Status: StatusHeld, Observed: joinValues(got), Values: got, SampleCount: max(len(points), livenessPoints)}
	c.ExpectedValues = c.closestTo(got)
	if slices.Equal(got, c.ExpectedValues) {
		return CheckGaps(set, in, false, f, c.SeriesName)
	}
	f.Status = StatusBroken
	i := firstDifference(got, c.ExpectedValues)
	switch {
	case i < len(points):
		f = f.At(points[i])
		f.Reason = fmt.Sprintf("value %d of the sequence is %s, but %s was predicted", i+1, got[i], orNothing(c.ExpectedValues, i))
	case i > 0:
		f = f.At(points[i-1])
		f.Reason = fmt.Sprintf("the sequence ends after %s; %s was predicted next", got[i-1], c.ExpectedValues[i])
	default:
		f.Reason = fmt.Sprintf("%s was never observed; %s was predicted", c.SeriesName, c.ExpectedValues[i])
	}
	for _, g := range set.GapsOf(s.Resources, in) {
		// A missing value may have been lost in a gap, and an extra one may predate the window.
		if !g.Lossless && isSubsequence(got, c.ExpectedValues) || straddles(g, s, in) {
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
	return strings.Join(mapSlice(vs, series.Value.String), SequenceArrow)
}

// FinalValueCheck checks the value of a series at the end of the window.
type FinalValueCheck struct {
	SeriesName    string
	ExpectedValue series.Value
	Window        series.Window
}

func (c FinalValueCheck) Series() []string         { return []string{c.SeriesName} }
func (c FinalValueCheck) Predicted() string        { return c.ExpectedValue.String() }
func (c FinalValueCheck) Expected() []series.Value { return []series.Value{c.ExpectedValue} }

func (c FinalValueCheck) Eval(set *series.Set) (Finding, error) {
	s, in, early, err := ResolveSeries(set, c.SeriesName, c.Window)
	if err != nil || early != nil {
		return deref(early), err
	}
	last, ok := s.At(in.To)
	if !ok {
		return inconclusive(0, "no sample of %s before the end of the checked period", c.SeriesName), nil
	}
	f := Finding{Status: StatusHeld, Observed: last.Value.String(), Values: []series.Value{last.Value}, SampleCount: 1}.At(last)
	if last.Value != c.ExpectedValue {
		f.Status = StatusBroken
		f.Reason = fmt.Sprintf("the final value of %s was %s", c.SeriesName, last.Value)
	}
	return CheckGaps(set, series.Interval{From: in.To, To: in.To}, false, f, c.SeriesName), nil
}
