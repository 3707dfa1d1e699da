package judge

import (
	"fmt"
	"math"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// Unbounded is the Max of a EventCountCheck or CounterGrowthCheck with no upper limit.
const Unbounded = math.MaxInt32

// Count checks the number of events of a series in the window. A missing event proves nothing if
// the source was not recorded: a log that was never read has no errors either. LivenessSeries
// therefore names a series that must have points in the window. Without it, a count of zero is
// inconclusive. MinWindowLength is how long every component must have been running in the window,
// as in NoChangeCheck; zero disables that requirement.
type Count struct {
	Of             string
	Min, Max       int // Max may be UnboundedCount
	LivenessSeries string
	For            time.Duration
	Window         series.Window
}

func (c Count) Series() []string        { return withLiveness(c.Of, c.LivenessSeries) }
func (c Count) livenessNames() []string { return []string{c.LivenessSeries} }

func withLiveness(of, liveness string) []string {
	if liveness == "" {
		return []string{of}
	}
	return []string{of, liveness}
}

func (c Count) Predicted() string {
	if c.Min == c.Max {
		return fmt.Sprint(c.Min)
	}
	if c.Max == Unbounded {
		return fmt.Sprintf("at least %d", c.Min)
	}
	return fmt.Sprintf("%d to %d", c.Min, c.Max)
}

func (c Count) Expected() []series.Value { return Numbers(c.Min, c.Max) }

func (c Count) Eval(set *series.Set) (Finding, error) {
	s, err := set.Get(c.Of)
	if err != nil {
		return Finding{}, err
	}
	if s.Kind != series.Event {
		return Finding{}, fmt.Errorf("%s is a state, only events can be counted", c.Of)
	}
	in, ok := set.Resolve(c.Window)
	if !ok {
		return inconclusive(0, "the script did not run from step %q to the end of step %q", c.Window.From, c.Window.To), nil
	}
	points := s.Changes(in)
	f := Finding{Status: Held, Observed: fmt.Sprint(len(points)), Values: Numbers(len(points)), Samples: len(points)}
	if c.LivenessSeries != "" {
		seen, early, err := countLivenessPoints(set, c.LivenessSeries, c.Window)
		if err != nil || early != nil {
			return deref(early), err
		}
		f.Samples = max(len(points), seen)
	} else if len(points) == 0 {
		return inconclusive(0, "no sample of %s inside the window", c.Of), nil
	}
	if why := LivenessProblem(set, in, c.For, ""); why != "" && len(points) <= c.Max {
		return inconclusive(f.Samples, "%s, so there may have been more of %s", why, c.Of), nil
	}
	if len(points) < c.Min || len(points) > c.Max {
		f.Status = Broken
		f.Why = fmt.Sprintf("%s was seen %s", c.Of, times(len(points)))
	}
	if len(points) > c.Max {
		return f.at(points[c.Max]), nil
	}
	return checkGaps(set, in, false, f, c.Of), nil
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
	s, in, early, err := resolveSeries(set, name, w)
	if err != nil || early != nil {
		return 0, early, err
	}
	n := len(s.Changes(in))
	if n == 0 {
		f := inconclusive(0, "no sample of %s inside the window", name)
		return 0, &f, nil
	}
	return n, nil, nil
}
