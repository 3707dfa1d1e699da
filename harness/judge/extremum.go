package judge

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/recording/series"
)

// ConditionalMaxCheck checks the maximum of a series while a condition holds. It can also check the value of
// another series at the moment when the maximum was first reached.
type ConditionalMaxCheck struct {
	SeriesName     string
	WhileCondition Cond
	ExpectedMax    float64
	AtFirstMax     *ValueAtFirstMax
	Window         series.Window
}

// ValueAtFirstMax is the value that a second series must have when the series of a
// ConditionalMaxCheck first reaches its maximum.
type ValueAtFirstMax struct {
	SeriesName    string
	ExpectedValue float64
	Unit          string
}

// firstReachedAt separates the maximum from the value of the second series in text.
const firstReachedAt = ", first reached at "

func (c ConditionalMaxCheck) Series() []string {
	names := []string{c.SeriesName, c.WhileCondition.Series}
	if c.AtFirstMax != nil {
		names = append(names, c.AtFirstMax.SeriesName)
	}
	return names
}

func (c ConditionalMaxCheck) Predicted() string {
	if c.AtFirstMax == nil {
		return fmt.Sprintf("%.6g", c.ExpectedMax)
	}
	return fmt.Sprintf("%.6g%s%.6g %s", c.ExpectedMax, firstReachedAt, c.AtFirstMax.ExpectedValue, c.AtFirstMax.Unit)
}

func (c ConditionalMaxCheck) Expected() []series.Value {
	if c.AtFirstMax == nil {
		return FloatValues(c.ExpectedMax)
	}
	return FloatValues(c.ExpectedMax, c.AtFirstMax.ExpectedValue)
}

func (c ConditionalMaxCheck) Eval(set *series.Set) (Finding, error) {
	states, in, early, err := joinSeries(set, c.Series(), c.Window)
	if err != nil || early != nil {
		return deref(early), err
	}
	var best *series.JointState
	samples := 0
	for i, st := range states {
		if !c.WhileCondition.Holds(st.Points[1].Value) {
			continue
		}
		samples++
		if best == nil || st.Points[0].Value.Num > best.Points[0].Value.Num {
			best = &states[i]
		}
	}
	if best == nil {
		return inconclusive(0, "%s was never observed in the checked period", c.WhileCondition), nil
	}
	return extremumFinding(set, in, c, best, samples), nil
}

func extremumFinding(set *series.Set, in series.Interval, c ConditionalMaxCheck, best *series.JointState, samples int) Finding {
	value := best.Points[0].Value.Num
	at := best.Since
	f := Finding{Status: StatusHeld, Observed: fmt.Sprintf("%.6g", value), SampleCount: samples, DecidedAt: &at,
		EvidenceRefs: distinctRefs(best.Points)}
	f.Values = FloatValues(value)
	if value != c.ExpectedMax {
		f.Status = StatusBroken
		f.Reason = fmt.Sprintf("%s reached %.6g while %s", c.SeriesName, value, c.WhileCondition)
		if value < c.ExpectedMax {
			f.Reason = fmt.Sprintf("%s never exceeded %.6g while %s; %.6g was predicted", c.SeriesName, value,
				c.WhileCondition, c.ExpectedMax)
		}
	}
	if c.AtFirstMax != nil {
		companion := best.Points[2].Value.Num
		f.Observed = fmt.Sprintf("%.6g%s%.6g %s", value, firstReachedAt, companion, c.AtFirstMax.Unit)
		f.Values = FloatValues(value, companion)
		if f.Status == StatusHeld && companion != c.AtFirstMax.ExpectedValue {
			f.Status = StatusBroken
			f.Reason = fmt.Sprintf("the maximum of %s was first reached at %.6g %s", c.SeriesName, companion, c.AtFirstMax.Unit)
		}
	}
	if value > c.ExpectedMax && c.isCertain(set, in, best) {
		return f // missing data cannot undo an observed violation
	}
	return CheckGaps(set, in, false, f, c.Series()...)
}

// isCertain reports whether the maximum certainly occurred while the condition held. It is
// uncertain if the watch behind either series was interrupted, because the real state may then have
// differed from the recorded one.
func (c ConditionalMaxCheck) isCertain(set *series.Set, in series.Interval, st *series.JointState) bool {
	for i, name := range []string{c.SeriesName, c.WhileCondition.Series} {
		s, err := set.Get(name)
		if err != nil || obscuringGap(set, s, in, st.Points[i]) != nil {
			return false
		}
		for _, g := range set.GapsOf(s.Resources, series.Interval{From: st.Since, To: st.Since}) {
			if !g.Lossless || straddles(g, s, in) {
				return false
			}
		}
	}
	return true
}

func distinctRefs(points []series.Point) []string {
	var out []string
	for _, p := range points {
		if p.SourceRef != "" && !slices.Contains(out, p.SourceRef) {
			out = append(out, p.SourceRef)
		}
	}
	return out
}
