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
		return Finding{Status: Broken, Observed: "no", Why: step.Error, Samples: 1, At: &at}, nil
	}
	return Finding{Status: Held, Observed: "yes", Samples: 1, At: &at}, nil
}
