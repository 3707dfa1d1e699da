package report

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// tally counts how many of a run's checks held, broke or were inconclusive.
type tally struct{ held, broken, unclear, all int }

func (t *tally) add(s judge.Status) {
	t.all++
	switch s {
	case judge.StatusHeld:
		t.held++
	case judge.StatusBroken:
		t.broken++
	default:
		t.unclear++
	}
}

func tallyClaims(v judge.Verdict) (t tally) {
	for _, c := range v.Claims {
		t.add(c.Status)
	}
	return t
}

func tallyGuards(v judge.Verdict) (t tally) {
	for _, g := range v.Guards {
		t.add(g.Status)
	}
	return t
}

// word returns the label of a status. Results are never shown by colour alone.
func word(s judge.Status) string { return strings.ToUpper(string(s)) }

// whyTitle returns the heading for the reasons of a run that did not pass.
func whyTitle(v judge.Verdict) string {
	switch {
	case v.StoppedDeliberately:
		return "Why the run is incomplete"
	case v.Outcome == judge.Fail:
		return "Why the run failed"
	}
	return "Why the run is " + string(v.Outcome)
}

// The labels of claim and guard results. Upper case marks those that need attention.
const (
	labelOK       = "ok"
	labelWrong    = "WRONG"
	labelExceeded = "EXCEEDED"
)

// claimWord returns the label of a claim's result.
func claimWord(c judge.ClaimResult, gate judge.Gate) string {
	switch {
	case c.Status == judge.StatusHeld:
		return labelOK
	case c.Status != judge.StatusBroken:
		return word(c.Status)
	case !gate.FailsOnClaims():
		return labelWrong + " (does not fail the run)"
	}
	return labelWrong
}

// guardWord returns the label of a guard's result, including whether the model predicted it.
func guardWord(g judge.GuardResult) string {
	known := g.PredictedWorst != nil && g.Worst != nil
	switch {
	case heldUnexpectedly(g):
		return labelOK + " (predicted unsafe)"
	case g.Status == judge.StatusHeld:
		return labelOK
	case g.Status != judge.StatusBroken:
		return word(g.Status)
	case !known:
		return labelExceeded
	case asPredicted(g):
		return labelExceeded + " (as predicted)"
	case brokeUnexpectedly(g):
		return labelExceeded + " (predicted safe)"
	case judge.Exceeds(*g.Worst, *g.PredictedWorst):
		return labelExceeded + " (worse than predicted)"
	}
	return labelExceeded + " (milder than predicted)"
}

// guardOutcome returns the label of a guard's result with its duration, for tables that show the
// predicted value in a column of its own.
func guardOutcome(g judge.GuardResult) string {
	switch {
	case g.Status != judge.StatusBroken:
		return guardWord(g)
	case g.SecondsAboveLimit == 0, g.ImpactIsCumulative && g.Unit == judge.UnitYesNo: // it lasts until the recording ends
		return labelExceeded
	}
	return labelExceeded + " for " + FormatDuration(g.SecondsAboveLimit)
}

// asPredicted reports whether the worst value equals the predicted one. It compares formatted
// values, because ratios have rounding errors.
func asPredicted(g judge.GuardResult) bool {
	return g.PredictedWorst != nil && g.Worst != nil && number(*g.PredictedWorst) == number(*g.Worst)
}

// runSentence returns the sentence of a run's headline with a final period.
func runSentence(v judge.Verdict) string { return HeadlineOf(v).Sentence + "." }

func firstReason(reasons []string) string {
	if len(reasons) == 0 {
		return "no reason was recorded"
	}
	return strings.TrimSuffix(reasons[0], ".") + text.AndMore(len(reasons))
}

// claimValues returns a claim's predicted and observed values with their unit.
func claimValues(c judge.ClaimResult) (predicted, observed string) {
	return judge.FormatClaimValue(c.Predicted, c.DisplayUnit), judge.FormatClaimValue(c.Observed, c.DisplayUnit)
}

// matchesPrediction reports whether the run was complete and fully predicted, and all of its claims held.
func matchesPrediction(v judge.Verdict) bool {
	claims := tallyClaims(v)
	return (v.Outcome == judge.Pass || v.Outcome == judge.Fail) && claims.held == claims.all && v.Coverage == nil
}

// brokeUnexpectedly reports whether g broke although the model predicted a value within its limit.
func brokeUnexpectedly(g judge.GuardResult) bool {
	return g.Status == judge.StatusBroken && g.PredictedWorst != nil && !judge.Exceeds(*g.PredictedWorst, g.Limit)
}

// isSurprising reports whether the run contradicts the model, by a wrong claim or by an exceeded
// limit that was predicted to hold.
func isSurprising(v judge.Verdict) bool {
	h := HeadlineOf(v)
	return h.Mispredicted || h.Word == WordUnsafe && !v.StoppedDeliberately && slices.ContainsFunc(v.Guards, brokeUnexpectedly)
}

// caveat returns the sentence that must directly follow a run's headline: the wrong or unconfirmed
// prediction, or the reason why the run is incomplete. It returns "" if there is none.
func caveat(v judge.Verdict) string {
	switch {
	case isSurprising(v):
		return PredictionSentence(v)
	case IsSafeAgainstPrediction(v):
		return unconfirmedCaveat
	case v.StoppedDeliberately:
		return "The run was " + firstReason(v.Reasons[:min(1, len(v.Reasons))]) + "."
	case v.Outcome != judge.OutcomeInconclusive:
		return ""
	}
	for _, e := range evidenceOf(v) {
		if e.status == judge.Inconclusive {
			return fmt.Sprintf("Could not check %q: %s.", e.title, e.why)
		}
	}
	return "Reason: " + firstReason(v.Reasons) + "."
}

// scriptedReadinessLabel marks runs whose durations depend on when simulated pods were made ready.
const scriptedReadinessLabel = "simulated pods (scripted readiness affects durations)"

// supportComponents are part of the test environment, and never the subject of a test.
var supportComponents = []string{"etcd", "kwok", "traffic"}

// setupLine says what was tested: the main versions, the scenario, and whether the pods were simulated.
func setupLine(v judge.Verdict) string {
	v.Components = lists.Filter(v.Components, func(c recording.Component) bool { return !slices.Contains(supportComponents, c.Name) })
	parts := append(versions(v), "scenario "+v.Scenario)
	if HasScriptedReadiness(v) {
		parts = append(parts, scriptedReadinessLabel)
	}
	return strings.Join(parts, ", ")
}
