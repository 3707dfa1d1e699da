package judge

import (
	"fmt"

	"reckon.dev/reckon/harness/recording/series"
)

// Final checks the value of a series at the end of the window.
type Final struct {
	Of     string
	Want   series.Value
	Window series.Window
}

func (c Final) Series() []string         { return []string{c.Of} }
func (c Final) Predicted() string        { return c.Want.String() }
func (c Final) Expected() []series.Value { return []series.Value{c.Want} }

func (c Final) Eval(set *series.Set) (Finding, error) {
	s, in, early, err := resolveSeries(set, c.Of, c.Window)
	if err != nil || early != nil {
		return deref(early), err
	}
	last, ok := s.At(in.To)
	if !ok {
		return inconclusive(0, "no sample of %s before the end of the window", c.Of), nil
	}
	f := Finding{Status: Held, Observed: last.Value.String(), Values: []series.Value{last.Value}, Samples: 1}.at(last)
	if last.Value != c.Want {
		f.Status = Broken
		f.Why = fmt.Sprintf("%s ended as %s", c.Of, last.Value)
	}
	return checkGaps(set, series.Interval{From: in.To, To: in.To}, false, f, c.Of), nil
}
