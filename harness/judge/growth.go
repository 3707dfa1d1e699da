package judge

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// CounterGrowthCheck checks that a counter, such as a controller's reconcile count, grows by Min to
// Max (inclusive) in a time window. Only changes are recorded, so a constant counter looks like one
// that was not sampled. To tell them apart, the series named by LivenessSeries must not pause for
// longer than MaxSilence, and every component must have run for MinWindowLength.
type CounterGrowthCheck struct {
	SeriesName      string
	Min, Max        float64 // Max may be UnboundedCount
	MinWindowLength time.Duration
	LivenessSeries  string
	MaxSilence      time.Duration
	Window          series.Window
}

func (c CounterGrowthCheck) Series() []string { return NonEmpty(c.SeriesName, c.LivenessSeries) }

func (c CounterGrowthCheck) Predicted() string {
	if c.Max >= UnboundedCount {
		return fmt.Sprintf("grows by at least %.6g", c.Min)
	}
	if c.Min <= 0 {
		return fmt.Sprintf("grows by at most %.6g", c.Max)
	}
	return fmt.Sprintf("grows by %.6g to %.6g", c.Min, c.Max)
}

func (c CounterGrowthCheck) Expected() []series.Value { return FloatValues(c.Min, c.Max) }

func (c CounterGrowthCheck) Eval(set *series.Set) (Finding, error) {
	s, in, early, err := ResolveSeries(set, c.SeriesName, c.Window)
	if err != nil || early != nil {
		return deref(early), err
	}
	first, known := s.At(in.From)
	if !known {
		return inconclusive(0, "no sample of %s before the checked period", c.SeriesName), nil
	}
	if c.LivenessSeries != "" {
		alive, err := set.Get(c.LivenessSeries)
		if err != nil {
			return Finding{}, err
		}
		if d := longestSilence(set, alive, in); d > c.MaxSilence {
			return inconclusive(0, "%s showed no activity for %s, so %s may be out of date",
				c.LivenessSeries, FormatSeconds(d), c.SeriesName), nil
		}
	}
	if why := LivenessProblem(set, in, c.MinWindowLength, ""); why != "" {
		return inconclusive(0, "%s, so %s may be out of date", why, c.SeriesName), nil
	}
	last, _ := s.At(in.To)
	by := last.Value.Num - first.Value.Num
	f := Finding{Status: StatusHeld, Observed: fmt.Sprintf("grew by %.6g", by), Values: FloatValues(by), SampleCount: len(s.Changes(in))}
	switch {
	case by < 0:
		return inconclusive(f.SampleCount, "the counter %s was reset in the checked period", c.SeriesName), nil
	case by < c.Min, by > c.Max:
		f.Status = StatusBroken
		f.Reason = fmt.Sprintf("%s went from %.6g to %.6g", c.SeriesName, first.Value.Num, last.Value.Num)
		f = weighRate(f.At(last), set, in, by, c.Min)
	}
	return CheckGaps(set, in, true, f, c.SeriesName), nil
}
