package report

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge"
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

// claimWord returns the status label of a prediction. It adds "(reported only)" if the prediction
// failed but the drill is configured not to fail on that.
func claimWord(c judge.ClaimResult, gate judge.Gate) string {
	if c.Status == judge.StatusBroken && gate.Claims == "report" {
		return word(c.Status) + " (reported only)"
	}
	return word(c.Status)
}

// guardWord returns the status label of a safety limit, including whether the model predicted that
// result.
func guardWord(g judge.GuardResult) string {
	if g.PredictedWorst == nil || g.Worst == nil {
		return word(g.Status)
	}
	foreseen := *g.PredictedWorst > g.Limit
	switch {
	case g.Status == judge.StatusHeld && foreseen:
		return "HELD (predicted to break)"
	case g.Status != judge.StatusBroken:
		return word(g.Status)
	case asPredicted(g):
		return "BROKEN (as predicted)"
	case !foreseen:
		return "BROKEN (predicted safe)"
	case *g.Worst > *g.PredictedWorst:
		return "BROKEN (worse than predicted)"
	}
	return "BROKEN (milder than predicted)"
}

// asPredicted reports whether the worst value equals the predicted one. It compares formatted
// values, because ratios have rounding errors.
func asPredicted(g judge.GuardResult) bool {
	return g.PredictedWorst != nil && g.Worst != nil && number(*g.PredictedWorst) == number(*g.Worst)
}

// guardMeaning returns a sentence that compares an exceeded safety limit with the prediction. It
// returns "" if the limit was not exceeded.
func guardMeaning(g judge.GuardResult, gate judge.Gate) string {
	if g.Status != judge.StatusBroken || g.Worst == nil {
		return ""
	}
	worst, text := number(*g.Worst), ""
	switch {
	case g.PredictedWorst == nil:
		text = fmt.Sprintf("worst %s is above the limit %s; the model predicts no value", worst, number(g.Limit))
	case asPredicted(g):
		text = fmt.Sprintf("worst %s equals the predicted %s: as the model predicts, and unsafe", worst, number(*g.PredictedWorst))
	case *g.PredictedWorst <= g.Limit:
		text = fmt.Sprintf("worst %s where the model predicts a safe %s", worst, number(*g.PredictedWorst))
	default:
		text = fmt.Sprintf("worst %s where the model predicts %s; both are unsafe", worst, number(*g.PredictedWorst))
	}
	if gate.Guards == "report" {
		text += " (reported only: the gate does not count guards)"
	}
	return text
}

// runSentence summarizes a run in one sentence.
func runSentence(v judge.Verdict) string {
	claims := tallyClaims(v)
	if v.StoppedDeliberately {
		return "The drill was stopped deliberately, so its results are incomplete: " + firstReason(v.Reasons) + "."
	}
	switch v.Outcome {
	case judge.Invalid:
		return "The environment or the recorder failed, so the run proves nothing: " + firstReason(v.Reasons) + "."
	case judge.OutcomeInconclusive:
		return fmt.Sprintf("Too little was seen to tell: %s.", firstReason(v.Reasons))
	}
	if claims.broken > 0 {
		return brokenClaimClause(v, claims) + guardClause(v, false)
	}
	if claims.all == 1 {
		return "The one claim held" + guardClause(v, true)
	}
	return fmt.Sprintf("All %d claims held", claims.all) + guardClause(v, true)
}

func firstReason(reasons []string) string {
	switch len(reasons) {
	case 0:
		return "no reason was recorded"
	case 1:
		return strings.TrimSuffix(reasons[0], ".")
	}
	return fmt.Sprintf("%s (and %d more)", strings.TrimSuffix(reasons[0], "."), len(reasons)-1)
}

// brokenClaimClause gives the predicted and observed values of the first broken claim.
func brokenClaimClause(v judge.Verdict, t tally) string {
	for _, c := range v.Claims {
		if c.Status == judge.StatusBroken {
			return fmt.Sprintf("%d of %s broke: %s was predicted as %s and observed as %s",
				t.broken, count(t.all, "claim"), c.ID, c.Predicted, c.Observed)
		}
	}
	return ""
}

// everyGuardHeld ends the summary sentence of a safe run.
const everyGuardHeld = "; every guard held."

// headline returns a run's summary sentence for use in a list, without the suffix "every guard
// held".
func headline(v judge.Verdict) string {
	if reported, safe := strings.CutSuffix(runSentence(v), everyGuardHeld); safe {
		return reported + "."
	}
	return runSentence(v)
}

// guardClause returns the part of a run's summary sentence that is about safety limits. If several
// were exceeded, it prefers one that was not predicted, so that the sentence never understates a
// surprise.
func guardClause(v judge.Verdict, claimsHeld bool) string {
	var broken []judge.GuardResult
	reported := 0
	for _, g := range v.Guards {
		if g.Status != judge.StatusBroken || g.Worst == nil {
			continue
		}
		broken = append(broken, g)
		if asPredicted(broken[reported]) && !asPredicted(g) || brokeUnexpectedly(g) && !brokeUnexpectedly(broken[reported]) {
			reported = len(broken) - 1
		}
	}
	unclear := tallyGuards(v).unclear
	switch {
	case len(v.Guards) == 0:
		return "."
	case len(broken) == 0 && unclear > 0:
		return fmt.Sprintf("; %s could not be told.", count(unclear, "guard"))
	case len(broken) == 0:
		return everyGuardHeld
	}
	g := broken[reported]
	what := fmt.Sprintf("%s reached %s against a limit of %s, for %s", g.ID, number(*g.Worst), number(g.Limit), formatSeconds(g.SecondsAboveLimit))
	if brokeUnexpectedly(g) {
		what += ", although the model predicted it safe"
	}
	if len(broken) > 1 {
		what += fmt.Sprintf(" (and %s more)", count(len(broken)-1, "guard"))
	}
	if claimsHeld && asPredicted(g) {
		return ", and what the model predicts is unsafe: " + what + "."
	}
	return "; " + what + "."
}
