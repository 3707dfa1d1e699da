package judge

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// NoChangeCheck checks that none of the series changes from the start of the window until the
// script's next step, because many faults begin only after an update appears to be complete. A
// stalled controller would also change nothing, so every component with heartbeats, except
// AbsentComponent, must have run for at least MinQuietDuration, or for QuietPeriodWhenIdle.
// LivenessSeries optionally names a series that changes constantly and must not pause for longer than
// MaxSilence. LivenessProof optionally requires the component to react to a later request.
type NoChangeCheck struct {
	SeriesNames      []string
	MinQuietDuration time.Duration
	AbsentComponent  string
	LivenessSeries   string
	MaxSilence       time.Duration
	LivenessProof    *ResponsivenessCheck
	Window           series.Window
}

// ResponsivenessCheck is a condition that is false at the start of a window and true at its end. It shows
// that a component still reacts to requests.
type ResponsivenessCheck struct {
	Cond   Cond
	Window series.Window
}

// missing returns the reason why the recording does not show the condition changing from false to
// true, or "" if it does.
func (p ResponsivenessCheck) missing(set *series.Set) (string, error) {
	s, err := set.Get(p.Cond.Series)
	if err != nil {
		return "", err
	}
	in, ok := set.ResolveWindow(p.Window)
	if !ok {
		return WindowNotReached(p.Window).Reason, nil
	}
	before, known := s.At(in.From)
	after, _ := s.At(in.To)
	if known && !p.Cond.Holds(before.Value) && p.Cond.Holds(after.Value) {
		if g := obscuringGap(set, s, in, after); g != nil {
			return fmt.Sprintf("%s, so it is unknown when %s became true", DescribeGap(*g), p.Cond), nil
		}
		return "", nil
	}
	return fmt.Sprintf("the component did not react to a later test change (expected %s)", p.Cond), nil
}

func (c NoChangeCheck) Series() []string {
	out := slices.Clone(c.SeriesNames)
	if c.LivenessSeries != "" {
		out = append(out, c.LivenessSeries)
	}
	if c.LivenessProof != nil {
		out = append(out, c.LivenessProof.Cond.Series)
	}
	return out
}

func (c NoChangeCheck) livenessNames() []string { return []string{c.LivenessSeries} }

// longestSilence returns the longest time in the interval without a point of the series, or without a
// heartbeat of its component if that is shorter.
func longestSilence(set *series.Set, s *series.Series, in series.Interval) time.Duration {
	if beats := set.Heartbeats[s.Component]; len(beats) > 0 {
		return min(longestTimeWithoutPoint(s, in), beats.LongestGap(in))
	}
	return longestTimeWithoutPoint(s, in)
}

func longestTimeWithoutPoint(s *series.Series, in series.Interval) time.Duration {
	var longest time.Duration
	last := time.Duration(0)
	for _, p := range s.Points {
		if p.Time > in.From {
			longest = max(longest, min(p.Time, in.To)-last)
		}
		if p.Time >= in.To {
			return longest
		}
		last = p.Time
	}
	return max(longest, in.To-last)
}

func (c NoChangeCheck) Predicted() string {
	return "no change for " + FormatSeconds(c.MinQuietDuration)
}
func (c NoChangeCheck) Expected() []series.Value { return DurationValues(c.MinQuietDuration) }

func (c NoChangeCheck) Eval(set *series.Set) (Finding, error) {
	in, _ := set.ResolveWindow(c.Window)
	required, isIdle := requiredQuietPeriod(set, in, c.MinQuietDuration)
	samples := 0
	for _, name := range c.SeriesNames {
		s, in, early, err := ResolveSeries(set, name, c.Window)
		if err != nil || early != nil {
			return deref(early), err
		}
		if in.To-in.From < required {
			return inconclusive(samples, "the idle period lasted only %s, which is too short to check", FormatSeconds(in.To-in.From)), nil
		}
		changes := s.Changes(extendToNextStep(set, in))
		samples += len(changes)
		if _, known := s.At(in.From); known && s.Kind == series.KindState {
			changes = changes[1:] // skip the initial value
		}
		if len(changes) > 0 {
			p, gap := firstCertain(set, s, in, changes)
			f := Finding{Status: StatusBroken, Observed: fmt.Sprintf("%s became %s", name, p.Value), SampleCount: samples}.At(p)
			f.Values = append(TextValues(name), p.Value)
			f.Reason = fmt.Sprintf("%s changed %s into the period that should be idle", name, FormatSeconds(p.Time-in.From))
			if gap != nil {
				return inconclusiveForGap(f, *gap), nil
			}
			return f, nil
		}
	}
	if why := LivenessProblem(set, in, required, c.AbsentComponent); why != "" {
		return inconclusive(samples, "%s, so it may have been stalled instead of idle", why), nil
	}
	if c.LivenessSeries != "" {
		alive, err := set.Get(c.LivenessSeries)
		if err != nil {
			return Finding{}, err
		}
		if d := longestSilence(set, alive, in); d > c.MaxSilence {
			return inconclusive(samples, "%s showed no activity for %s, so the component may have been stalled instead of idle", c.LivenessSeries, FormatSeconds(d)), nil
		}
	}
	if c.LivenessProof != nil {
		why, err := c.LivenessProof.missing(set)
		if err != nil {
			return Finding{}, err
		}
		if why != "" {
			return inconclusive(samples, "%s, so it may have been stalled instead of idle", why), nil
		}
	}
	lasted := in.To - in.From
	if len(set.Heartbeats) > 0 { // the window was extended until all components had run for MinQuietDuration; its length is incidental
		lasted = c.MinQuietDuration
	}
	f := Finding{Status: StatusHeld, Observed: "no change for " + FormatSeconds(lasted), Values: DurationValues(lasted),
		Unit: UnitSeconds, SampleCount: samples}
	if isIdle { // Values stays the period that the evidence covers, so that runs compare equal
		f.Observed = "no change, and no work or timer left"
	}
	return CheckGaps(set, in, false, f, c.SeriesNames...), nil
}
