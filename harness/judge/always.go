package judge

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/recording/series"
)

// AlwaysText starts the predicted text of an AlwaysHoldsCheck, and is its observed text if it held.
const AlwaysText = "always"

// AlwaysHoldsCheck checks that a condition holds throughout the window.
type AlwaysHoldsCheck struct {
	Cond   Cond
	Window series.Window
}

func (c AlwaysHoldsCheck) Series() []string { return []string{c.Cond.Series} }
func (c AlwaysHoldsCheck) Predicted() string {
	return fmt.Sprintf("%s %s %s", AlwaysText, c.Cond.Op, c.Cond.Value)
}
func (c AlwaysHoldsCheck) Expected() []series.Value {
	return append(TextValues(c.Cond.Op), c.Cond.Value)
}

func (c AlwaysHoldsCheck) Eval(set *series.Set) (Finding, error) {
	s, in, early, err := ResolveSeries(set, c.Cond.Series, c.Window)
	if err != nil || early != nil {
		return deref(early), err
	}
	points := s.Changes(in)
	if len(points) == 0 {
		return NoSampleInWindow(c.Cond.Series), nil
	}
	f := Finding{Status: StatusHeld, Observed: AlwaysText, SampleCount: len(points)}
	wrong := slices.DeleteFunc(slices.Clone(points), func(p series.Point) bool { return c.Cond.Holds(p.Value) })
	if len(wrong) == 0 {
		return CheckGaps(set, in, false, f, c.Cond.Series), nil
	}
	p, gap := firstCertain(set, s, in, wrong)
	f = f.At(p)
	f.Status, f.Observed, f.Reason = StatusBroken, p.Value.String(), fmt.Sprintf("%s became %s", c.Cond.Series, p.Value)
	f.Values = []series.Value{p.Value}
	if gap != nil {
		return inconclusiveForGap(f, *gap), nil
	}
	return f, nil
}
