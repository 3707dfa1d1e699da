package judge

import "reckon.dev/reckon/harness/recording/series"

// StepSucceededCheck checks that the named step of a scenario ended without an error.
type StepSucceededCheck struct{ Step string }

func (StepSucceededCheck) Predicted() string        { return "yes" }
func (StepSucceededCheck) Expected() []series.Value { return nil }
func (StepSucceededCheck) Series() []string         { return nil }

func (c StepSucceededCheck) Eval(set *series.Set) (Finding, error) {
	step := set.Step(c.Step)
	if step == nil || !step.Ended {
		return Inconclusivef("the run did not complete step %q", c.Step), nil
	}
	at := step.End
	if step.Error != "" {
		return Finding{Status: StatusBroken, Observed: "no", Reason: step.Error, SampleCount: 1, DecidedAt: &at}, nil
	}
	return Finding{Status: StatusHeld, Observed: "yes", SampleCount: 1, DecidedAt: &at}, nil
}
