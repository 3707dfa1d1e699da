package judge

import (
	"fmt"
	"math"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// UnboundedCount, as the Max of an EventCountCheck or CounterGrowthCheck, means that there is no
// upper limit.
const UnboundedCount = math.MaxInt32

// EventCountCheck checks that the number of events in a time window is between Min and Max. A count
// of zero could also mean that the source was not recorded, so it is inconclusive unless the series
// named by LivenessSeries has points in the window. MinWindowLength is how long every component
// must have been running in the window; zero disables that requirement.
type EventCountCheck struct {
	SeriesName      string
	Min, Max        int // Max may be UnboundedCount
	LivenessSeries  string
	MinWindowLength time.Duration
	Window          series.Window
}

func (c EventCountCheck) Series() []string        { return NonEmpty(c.SeriesName, c.LivenessSeries) }
func (c EventCountCheck) livenessNames() []string { return []string{c.LivenessSeries} }

func (c EventCountCheck) Predicted() string {
	if c.Min == c.Max {
		return fmt.Sprint(c.Min)
	}
	if c.Max == UnboundedCount {
		return fmt.Sprintf("at least %d", c.Min)
	}
	return fmt.Sprintf("%d to %d", c.Min, c.Max)
}

func (c EventCountCheck) Expected() []series.Value { return IntsToValues(c.Min, c.Max) }

func (c EventCountCheck) Eval(set *series.Set) (Finding, error) {
	s, err := set.Get(c.SeriesName)
	if err != nil {
		return Finding{}, err
	}
	if s.Kind != series.KindEvent {
		return Finding{}, fmt.Errorf("%s is a state series, but only event series can be counted", c.SeriesName)
	}
	in, ok := set.ResolveWindow(c.Window)
	if !ok {
		return WindowNotReached(c.Window), nil
	}
	points := s.Changes(in)
	f := Finding{Status: StatusHeld, Observed: fmt.Sprint(len(points)), Values: IntsToValues(len(points)), SampleCount: len(points)}
	required, _ := requiredQuietPeriod(set, in, c.MinWindowLength)
	if c.LivenessSeries != "" {
		seen, early, err := countLivenessPoints(set, c.LivenessSeries, c.Window)
		if err != nil || early != nil {
			return deref(early), err
		}
		f.SampleCount = max(len(points), seen)
	} else if len(points) == 0 {
		return NoSampleInWindow(c.SeriesName), nil
	}
	if why := LivenessProblem(set, in, required, ""); why != "" && len(points) <= c.Max {
		return inconclusive(f.SampleCount, "%s, so events of %s may be missing", why, c.SeriesName), nil
	}
	if len(points) < c.Min || len(points) > c.Max {
		f.Status = StatusBroken
		f.Reason = fmt.Sprintf("%s occurred %s", c.SeriesName, times(len(points)))
	}
	if len(points) > c.Max {
		return f.At(points[c.Max]), nil
	}
	if c.Max == UnboundedCount { // a script waits for a fixed number of events, but not for those of a loop
		f = weighRate(f, set, in, float64(len(points)), float64(c.Min))
	}
	return CheckGaps(set, in, false, f, c.SeriesName), nil
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

// countLivenessPoints counts the points of a liveness series in a window. It returns an
// inconclusive finding if there are none.
func countLivenessPoints(set *series.Set, name string, w series.Window) (int, *Finding, error) {
	s, in, early, err := ResolveSeries(set, name, w)
	if err != nil || early != nil {
		return 0, early, err
	}
	n := len(s.Changes(in))
	if n == 0 && !slices.ContainsFunc(set.Heartbeats[s.Component], in.Contains) {
		return 0, new(NoSampleInWindow(name)), nil
	}
	return max(n, 1), nil, nil
}
