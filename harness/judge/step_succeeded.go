package judge

import "reckon.dev/reckon/harness/recording/series"

// StepSucceeded checks that the named step of a scenario ended without an error.
type StepSucceeded struct{ Step string }

func (StepSucceeded) Predicted() string        { return "yes" }
func (StepSucceeded) Expected() []series.Value { return nil }
func (StepSucceeded) Series() []string         { return nil }

func (c StepSucceeded) Eval(set *series.Set) (Finding, error) {
	step := set.Step(c.Step)
	if step == nil || !step.Ended {
		return Inconclusivef("the script did not reach the end of %q", c.Step), nil
	}
	at := step.End
	if step.Error != "" {
		return Finding{Status: StatusBroken, Observed: "no", Reason: step.Error, SampleCount: 1, DecidedAt: &at}, nil
	}
	return Finding{Status: StatusHeld, Observed: "yes", SampleCount: 1, DecidedAt: &at}, nil
}
