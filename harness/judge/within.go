package judge

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// Within checks that the time from when StartCondition first holds until EndCondition next holds is
// between Min and Max.
type Within struct {
	From, To Cond
	Min, Max time.Duration
	Window   series.Window
}

func (c Within) Series() []string { return []string{c.From.Series, c.To.Series} }
func (c Within) Predicted() string {
	return fmt.Sprintf("%s to %s", seconds(c.Min), seconds(c.Max))
}

func (c Within) Expected() []series.Value { return durations(c.Min, c.Max) }

func (c Within) Eval(set *series.Set) (Finding, error) {
	from, in, early, err := resolveSeries(set, c.From.Series, c.Window)
	if err != nil || early != nil {
		return deref(early), err
	}
	to, _, early, err := resolveSeries(set, c.To.Series, c.Window)
	if err != nil || early != nil {
		return deref(early), err
	}
	a, ok := firstHolding(from, c.From, in)
	if !ok {
		return inconclusive(0, "%s was never seen inside the window", c.From), nil
	}
	b, ok := firstHolding(to, c.To, series.Interval{From: a.T, To: in.To})
	if !ok {
		f := Finding{Status: Broken, Observed: "never", Samples: 1, Why: fmt.Sprintf("%s was never seen after %s", c.To, c.From)}.at(a)
		return checkGaps(set, in, true, f, c.Series()...), nil
	}
	took := b.T - a.T
	f := Finding{Status: Held, Observed: seconds(took), Values: durations(took), Unit: Seconds, Samples: 2}.at(b)
	if took < c.Min || took > c.Max {
		f.Status = Broken
		f.Why = fmt.Sprintf("it took %s", seconds(took))
	}
	return checkGaps(set, series.Interval{From: in.From, To: b.T}, true, f, c.Series()...), nil
}

func firstHolding(s *series.Series, c Cond, in series.Interval) (series.Point, bool) {
	for _, p := range s.Changes(in) {
		if c.Holds(p.Value) {
			return p, true
		}
	}
	return series.Point{}, false
}
