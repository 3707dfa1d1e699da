package judge

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// Growth checks that a counter, such as a controller's reconcile count, grows by Min to Max
// (inclusive) in the window. Samplers record only changes, so LivenessSeries and MinWindowLength
// distinguish a constant counter from one that was not sampled, as in NoChangeCheck.
type Growth struct {
	Of         string
	Min, Max   float64 // Max may be UnboundedCount
	For        time.Duration
	Alive      string
	MaxSilence time.Duration
	Window     series.Window
}

func (c Growth) Series() []string { return withLiveness(c.Of, c.Alive) }

func (c Growth) Predicted() string {
	if c.Max >= Unbounded {
		return fmt.Sprintf("grows by at least %.6g", c.Min)
	}
	if c.Min <= 0 {
		return fmt.Sprintf("grows by at most %.6g", c.Max)
	}
	return fmt.Sprintf("grows by %.6g to %.6g", c.Min, c.Max)
}

func (c Growth) Expected() []series.Value { return Floats(c.Min, c.Max) }

func (c Growth) Eval(set *series.Set) (Finding, error) {
	s, in, early, err := resolveSeries(set, c.Of, c.Window)
	if err != nil || early != nil {
		return deref(early), err
	}
	first, known := s.At(in.From)
	if !known {
		return inconclusive(0, "no sample of %s before the window", c.Of), nil
	}
	if c.Alive != "" {
		alive, err := set.Get(c.Alive)
		if err != nil {
			return Finding{}, err
		}
		if d := longestSilence(alive, in); d > c.MaxSilence {
			return inconclusive(0, "%s gave no sign of life for %s, so what %s shows proves nothing", c.Alive, seconds(d), c.Of), nil
		}
	}
	if why := LivenessProblem(set, in, c.For, ""); why != "" {
		return inconclusive(0, "%s, so what %s shows proves nothing", why, c.Of), nil
	}
	last, _ := s.At(in.To)
	by := last.Value.Num - first.Value.Num
	f := Finding{Status: Held, Observed: fmt.Sprintf("grew by %.6g", by), Values: Floats(by), Samples: len(s.Changes(in))}
	switch {
	case by < 0:
		return inconclusive(f.Samples, "%s fell, so it was reset inside the window", c.Of), nil
	case by < c.Min, by > c.Max:
		f.Status = Broken
		f.Why = fmt.Sprintf("%s went from %.6g to %.6g", c.Of, first.Value.Num, last.Value.Num)
		f = f.at(last)
	}
	return checkGaps(set, in, true, f, c.Of), nil
}
