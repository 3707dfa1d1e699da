package judge

import (
	"fmt"

	"reckon.dev/reckon/harness/recording/series"
)

// StateTransitionCheck checks that several time series change together only in ways that a simulation of the
// controller allows. It starts from their values at the start of the window and follows
// resourceVersion order.
type StateTransitionCheck struct {
	SeriesNames []string
	// ModelDescription is a short description of the model for reports.
	ModelDescription string
	// ExpectedValues holds the values that ModelDescription is built from, if they vary with the controller
	// version or the parameters.
	ExpectedValues []series.Value
	// NewValidator returns a validator for one evaluation. The validator receives every state in
	// order, including the first, with one value per series.
	NewValidator func() StateValidator
	// MinTransitions is the minimum number of state changes that must occur. It keeps a run in which
	// nothing happened from passing.
	MinTransitions int
	// Describe optionally turns the sequence of valid states into the text and the values that the
	// report shows as the observation. By default, the report shows the number of state changes.
	Describe func(states [][]series.Value) (string, []series.Value)
	// Unit is the unit of the values that Describe returns.
	Unit   string
	Window series.Window
}

// StateValidator returns a one-line error if state cannot follow the states it received before.
type StateValidator func(state []series.Value) error

func (c StateTransitionCheck) Series() []string         { return c.SeriesNames }
func (c StateTransitionCheck) Predicted() string        { return c.ModelDescription }
func (c StateTransitionCheck) Expected() []series.Value { return c.ExpectedValues }

func (c StateTransitionCheck) Eval(set *series.Set) (Finding, error) {
	states, in, early, err := joinSeries(set, c.SeriesNames, c.Window)
	if err != nil || early != nil {
		return deref(early), err
	}
	walk, all := c.NewValidator(), make([][]series.Value, len(states))
	for i, st := range states {
		all[i] = mapSlice(st.Points, pointValue)
		if err := walk(all[i]); err != nil {
			return c.broken(set, in, states[:i+1], err), nil
		}
	}
	moves := len(states) - 1
	f := Finding{Status: StatusHeld, Observed: fmt.Sprintf("%d state changes, all as predicted", moves), Values: IntsToValues(moves),
		SampleCount: len(states)}
	if c.Describe != nil {
		f.Observed, f.Values = c.Describe(all)
		f.Unit = c.Unit
	}
	if moves < c.MinTransitions {
		f.Status, f.Reason = StatusBroken, fmt.Sprintf("%d state changes were observed, but at least %d were predicted", moves, c.MinTransitions)
	}
	return CheckGaps(set, in, false, f, c.SeriesNames...), nil
}

// broken returns the finding for an invalid transition. The finding is inconclusive if an earlier
// gap may hide intermediate states, because it lost changes or delayed them past the window's start
// or end.
func (c StateTransitionCheck) broken(set *series.Set, in series.Interval, states []series.JointState, why error) Finding {
	last := states[len(states)-1]
	at := last.Since
	f := Finding{
		Status: StatusBroken, Observed: fmt.Sprintf("state change %d was not predicted", len(states)-1), Reason: why.Error(),
		Values: append(TextValues(StatusBroken), IntsToValues(len(states)-1)...), SampleCount: len(states), DecidedAt: &at,
	}
	var changed []series.Point
	for i, p := range last.Points {
		if len(states) == 1 || states[len(states)-2].Points[i].SourceRef != p.SourceRef {
			changed = append(changed, p)
		}
	}
	f.EvidenceRefs = distinctRefs(changed)
	for _, name := range c.SeriesNames {
		s, err := set.Get(name)
		if err != nil {
			continue
		}
		for _, g := range set.GapsOf(s.Resources, series.Interval{From: in.From, To: last.Since}) {
			if !g.Lossless || straddles(g, s, in) {
				return inconclusiveForGap(f, g)
			}
		}
	}
	return f
}
