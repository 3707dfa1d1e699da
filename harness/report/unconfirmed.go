package report

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
)

// heldUnexpectedly reports whether g held although the model predicted a value above its limit.
func heldUnexpectedly(g judge.GuardResult) bool {
	return g.Status == judge.StatusHeld && g.Worst != nil && g.PredictedWorst != nil && judge.Exceeds(*g.PredictedWorst, g.Limit)
}

// IsSafeAgainstPrediction reports whether a run was safe although it was predicted to be unsafe. One such
// run does not refute the prediction, which may describe a race.
func IsSafeAgainstPrediction(v judge.Verdict) bool {
	return slices.ContainsFunc(v.Guards, heldUnexpectedly) && HeadlineOf(v).Word == WordSafe
}

// unconfirmedClause continues the headline of a safe run with the first limit that was predicted to be
// exceeded. It returns "" if there is none.
func unconfirmedClause(v judge.Verdict) string {
	i := slices.IndexFunc(v.Guards, heldUnexpectedly)
	if i < 0 {
		return ""
	}
	g := v.Guards[i]
	return fmt.Sprintf("; but it was predicted to be unsafe (%s: predicted %s, observed %s)", g.Name(),
		FormatOptional(g.PredictedWorst, g.Unit), FormatOptional(g.Worst, g.Unit))
}

const unconfirmedCaveat = "Do not rely on this run alone: the predicted state may depend on a race that did not happen. Use --repeat to run it again."
