package judge

import (
	"cmp"
	"fmt"

	"reckon.dev/reckon/harness/recording/series"
)

// UnitYesNo is the unit of a series that is 1 while a condition holds, and otherwise 0.
const UnitYesNo = "yes/no"

// DescribeLimit returns the description of a guard for users who set its limit, which is always a number.
func DescribeLimit(description, unit string) string {
	if unit == UnitYesNo {
		return description + "; yes counts as 1"
	}
	return description
}

// An Impact says what exceeding a safety limit does to a workload. It is the predicate of a result's
// first sentence: "shop/checkout: a rollback [sent] [100 % of traffic to 1 of 20 pods]".
type Impact struct {
	Verb   Verb
	Object string
	// ObservedObject optionally replaces Object in the result of a run. That result also gives the time
	// above the limit, so it must be clear that the numbers are those of the worst moment.
	ObservedObject string
	// Cumulative is set if Object counts events, such as disrupted Rollouts. A count never falls, so
	// its time above the limit is not reported as a duration of the impact.
	Cumulative bool
}

// A Verb has a past tense for observed results, and a base form for predictions ("would send").
type Verb struct{ Past, Base string }

// The verbs of impacts.
var (
	VerbCause   = Verb{"caused", "cause"}
	VerbLeave   = Verb{"left", "leave"}
	VerbRaise   = Verb{"raised", "raise"}
	VerbRestart = Verb{"restarted", "restart"}
	VerbSend    = Verb{"sent", "send"}
)

// A Peak is the moment at which a guard has its worst value.
type Peak struct {
	Value float64
	// Text is the text of the guard's series at that moment. It is empty in a prediction.
	Text string
	// State holds the values of other series at that moment, by name. Any of them may be missing.
	State map[string]float64
}

// IsPredictedUnsafe reports whether the model predicts a value above the guard's limit.
func (g Guard) IsPredictedUnsafe() bool {
	return g.PredictedWorst != nil && Exceeds(*g.PredictedWorst, g.Limit)
}

// PredictedImpact returns the words after "would" for a guard that is predicted to be unsafe: "send
// 100 % of traffic to 1 of 20 pods". It returns "" for any other guard.
func (p Prediction) PredictedImpact(g Guard) string {
	switch unit := p.GuardUnit(g); {
	case !g.IsPredictedUnsafe():
		return ""
	case g.Impact == nil:
		return fmt.Sprintf("exceed the limit on %q (%s, limit %s)", cmp.Or(g.Title, g.ID),
			FormatValue(*g.PredictedWorst, unit), FormatValue(g.Limit, unit))
	}
	impact := g.Impact(Peak{Value: *g.PredictedWorst, State: g.PredictedState})
	return impact.Verb.Base + " " + impact.Object
}

// valuesAt returns the value of every numeric series in the given state. Series of API objects are
// aligned by resourceVersion, because two watches can deliver their events in either order.
func valuesAt(set *series.Set, in series.Interval, state series.JointState) map[string]float64 {
	out := map[string]float64{}
	for _, s := range set.WithPrefix("") {
		point, found := s.At(state.Since)
		if s.HasResourceVersions() && state.ResourceVersion > 0 {
			point, found = s.At(in.From)
			for _, p := range s.Points {
				if p.ResourceVersion <= state.ResourceVersion && p.ResourceVersion >= point.ResourceVersion {
					point, found = p, true
				}
			}
		}
		if found && point.Value.Text == "" {
			out[s.Name] = point.Value.Num
		}
	}
	return out
}
