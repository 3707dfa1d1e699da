package judge

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// Quiet checks that none of the series changes from the start of the window until the script's next
// step. Many faults begin only after an update appears to be complete. Inactivity proves something
// only while the components are running. Every component with heartbeats, except AbsentComponent,
// must have run for at least MinQuietDuration. LivenessSeries optionally names a series that
// changes constantly and must not pause for longer than MaxSilence. LivenessProof optionally
// requires the component to react to a later request.
type Quiet struct {
	Of              []string
	For             time.Duration
	AbsentComponent string
	Alive           string
	MaxSilence      time.Duration
	Proof           *LivenessProof
	Window          series.Window
}

// LivenessProof is a condition that is false at the start of a window and true at its end. It shows
// that a component still reacts to requests.
type LivenessProof struct {
	Cond   Cond
	Window series.Window
}

// missing explains why the proof failed, or returns "" if it succeeded.
func (p LivenessProof) missing(set *series.Set) (string, error) {
	s, err := set.Get(p.Cond.Series)
	if err != nil {
		return "", err
	}
	in, ok := set.Resolve(p.Window)
	if !ok {
		return fmt.Sprintf("the script did not run from step %q to the end of step %q", p.Window.From, p.Window.To), nil
	}
	before, known := s.At(in.From)
	after, _ := s.At(in.To)
	if known && !p.Cond.Holds(before.Value) && p.Cond.Holds(after.Value) {
		if g := obscuringGap(set, s, in, after); g != nil {
			return fmt.Sprintf("%s, which leaves in doubt when %s came true", describeGap(*g), p.Cond), nil
		}
		return "", nil
	}
	return fmt.Sprintf("%s did not come true when it was asked for afterwards", p.Cond), nil
}

func (c Quiet) Series() []string {
	out := slices.Clone(c.Of)
	if c.Alive != "" {
		out = append(out, c.Alive)
	}
	if c.Proof != nil {
		out = append(out, c.Proof.Cond.Series)
	}
	return out
}

func (c Quiet) livenessNames() []string { return []string{c.Alive} }

// longestSilence returns the longest time in the interval without a point of the series.
func longestSilence(s *series.Series, in series.Interval) time.Duration {
	var longest time.Duration
	last := time.Duration(0)
	for _, p := range s.Points {
		if p.T > in.From {
			longest = max(longest, min(p.T, in.To)-last)
		}
		if p.T >= in.To {
			return longest
		}
		last = p.T
	}
	return max(longest, in.To-last)
}

func (c Quiet) Predicted() string        { return "no change for " + seconds(c.For) }
func (c Quiet) Expected() []series.Value { return durations(c.For) }

func (c Quiet) Eval(set *series.Set) (Finding, error) {
	samples := 0
	for _, name := range c.Of {
		s, in, early, err := resolveSeries(set, name, c.Window)
		if err != nil || early != nil {
			return deref(early), err
		}
		if in.To-in.From < c.For {
			return inconclusive(samples, "the quiet period lasted %s only", seconds(in.To-in.From)), nil
		}
		changes := s.Changes(extendToNextStep(set, in))
		samples += len(changes)
		if _, known := s.At(in.From); known && s.Kind == series.State {
			changes = changes[1:] // skip the initial value
		}
		if len(changes) > 0 {
			p, gap := firstCertain(set, s, in, changes)
			f := Finding{Status: Broken, Observed: fmt.Sprintf("%s became %s", name, p.Value), Samples: samples}.at(p)
			f.Values = append(Texts(name), p.Value)
			f.Why = fmt.Sprintf("%s changed %s after the end", name, seconds(p.T-in.From))
			if gap != nil {
				return inconclusiveForGap(f, *gap), nil
			}
			return f, nil
		}
	}
	in, _ := set.Resolve(c.Window)
	if why := LivenessProblem(set, in, c.For, c.AbsentComponent); why != "" {
		return inconclusive(samples, "%s, so the silence proves nothing", why), nil
	}
	if c.Alive != "" {
		alive, err := set.Get(c.Alive)
		if err != nil {
			return Finding{}, err
		}
		if d := longestSilence(alive, in); d > c.MaxSilence {
			return inconclusive(samples, "%s gave no sign of life for %s, so its silence proves nothing", c.Alive, seconds(d)), nil
		}
	}
	if c.Proof != nil {
		why, err := c.Proof.missing(set)
		if err != nil {
			return Finding{}, err
		}
		if why != "" {
			return inconclusive(samples, "%s, so the silence proves nothing", why), nil
		}
	}
	lasted := in.To - in.From
	if len(set.Heartbeats) > 0 { // the window was extended until all components had run for c.For; its length is incidental
		lasted = c.For
	}
	f := Finding{Status: Held, Observed: "no change for " + seconds(lasted), Values: durations(lasted), Unit: Seconds, Samples: samples}
	return checkGaps(set, in, false, f, c.Of...), nil
}
