package judge

import (
	"fmt"

	"reckon.dev/reckon/harness/recording/series"
)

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
