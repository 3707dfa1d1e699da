package judge

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// ElapsedTimeCheck checks that the time from when StartCondition first holds until EndCondition next holds is
// between Min and Max.
type ElapsedTimeCheck struct {
	StartCondition, EndCondition Cond
	Min, Max                     time.Duration
	Window                       series.Window
}

func (c ElapsedTimeCheck) Series() []string {
	return []string{c.StartCondition.Series, c.EndCondition.Series}
}
func (c ElapsedTimeCheck) Predicted() string {
	return fmt.Sprintf("%s to %s", FormatSeconds(c.Min), FormatSeconds(c.Max))
}

func (c ElapsedTimeCheck) Expected() []series.Value { return DurationValues(c.Min, c.Max) }

func (c ElapsedTimeCheck) Eval(set *series.Set) (Finding, error) {
	from, in, early, err := ResolveSeries(set, c.StartCondition.Series, c.Window)
	if err != nil || early != nil {
		return deref(early), err
	}
	to, _, early, err := ResolveSeries(set, c.EndCondition.Series, c.Window)
	if err != nil || early != nil {
		return deref(early), err
	}
	a, ok := firstHolding(from, c.StartCondition, in)
	if !ok {
		return inconclusive(0, "%s was never observed in the checked period", c.StartCondition), nil
	}
	b, ok := firstHolding(to, c.EndCondition, series.Interval{From: a.Time, To: in.To})
	if !ok {
		f := Finding{Status: StatusBroken, Observed: "never", SampleCount: 1,
			Reason: fmt.Sprintf("%s was never observed after %s", c.EndCondition, c.StartCondition)}.At(a)
		waited := series.Interval{From: a.Time, To: in.To}
		f = f.doubted(StarvationDoubt(set, waited, waited.To-waited.From-c.Max))
		return CheckGaps(set, in, true, f, c.Series()...), nil
	}
	took := b.Time - a.Time
	f := Finding{Status: StatusHeld, Observed: FormatSeconds(took), Values: DurationValues(took), Unit: UnitSeconds, SampleCount: 2}.At(b)
	if took < c.Min || took > c.Max {
		f.Status = StatusBroken
		f.Reason = fmt.Sprintf("it took %s", FormatSeconds(took))
	}
	f = WeighDuration(f, set, series.Interval{From: a.Time, To: b.Time}, c.Min, c.Max)
	return CheckGaps(set, series.Interval{From: in.From, To: b.Time}, true, f, c.Series()...), nil
}

func firstHolding(s *series.Series, c Cond, in series.Interval) (series.Point, bool) {
	return lists.Find(s.Changes(in), func(p series.Point) bool { return c.Holds(p.Value) })
}
