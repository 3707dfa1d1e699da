package judge

import (
	"slices"

	"reckon.dev/reckon/harness/recording/series"
)

// Custom is a Check whose evaluation a scenario supplies as a function.
type Custom struct {
	// Text is the prediction as reports show it, and Values is the same prediction as data.
	Text   string
	Values []series.Value
	// Reads lists the series that Judge reads.
	Reads []string
	// Window is the part of the run to judge. The zero value is the whole run.
	Window series.Window
	// IncompleteReason explains the inconclusive finding of a run that did not complete Window. By
	// default it names the window's last step.
	IncompleteReason string
	// Judge evaluates a run that completed Window, whose interval it receives.
	Judge func(set *series.Set, in series.Interval) (Finding, error)
}

func (c Custom) Predicted() string        { return c.Text }
func (c Custom) Expected() []series.Value { return slices.Clone(c.Values) }
func (c Custom) Series() []string         { return slices.Clone(c.Reads) }

func (c Custom) Eval(set *series.Set) (Finding, error) {
	in, ok := set.ResolveWindow(c.Window)
	switch {
	case ok:
		return c.Judge(set, in)
	case c.IncompleteReason != "":
		return Inconclusivef("%s", c.IncompleteReason), nil
	}
	return Inconclusivef("the run ended before step %q finished", c.Window.LastStep), nil
}
