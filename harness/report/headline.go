package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// A Word states what happened to the workload in a run.
type Word string

// The words that a result starts with.
const (
	WordUnsafe       Word = "UNSAFE"       // a safety limit was exceeded
	WordInvalid      Word = "INVALID"      // the test environment failed
	WordStopped      Word = "STOPPED"      // the user stopped the run
	WordInconclusive Word = "INCONCLUSIVE" // too little was observed
	WordCompleted    Word = "COMPLETED"    // the scenario has no safety limits
	WordSafe         Word = "SAFE"         // no safety limit was exceeded
)

// wordsWorstFirst orders the words by how much attention they need.
var wordsWorstFirst = []Word{WordUnsafe, WordInvalid, WordStopped, WordInconclusive, WordCompleted, WordSafe}

// mispredictedLabel follows the word of a run in which a claim was wrong.
const mispredictedLabel = "NOT AS PREDICTED"

// A Headline is the start of a result, in every output format.
type Headline struct {
	Word Word
	// Mispredicted reports that at least one claim about the controller was wrong.
	Mispredicted bool
	// Sentence says what happened to the workload, without a final period:
	// "shop/checkout: a rollback sent 100 % of traffic to as few as 1 of 20 pods; over the limit for 12 s".
	Sentence string
}

// Label returns the word, followed by ", NOT AS PREDICTED" if a claim was wrong.
func (h Headline) Label() string {
	if h.Mispredicted {
		return string(h.Word) + ", " + mispredictedLabel
	}
	return string(h.Word)
}

// Rank orders headlines from the worst (0) to the best. A wrong prediction ranks below UNSAFE and
// above every other word.
func (h Headline) Rank() int {
	rank := slices.Index(wordsWorstFirst, h.Word)
	switch {
	case h.Mispredicted:
		return 2 * min(rank, 1)
	case h.Word == WordUnsafe:
		return 1
	}
	return rank + 2
}

// HeadlineOf returns the headline of a run. An incomplete run can be unsafe, but never safe.
func HeadlineOf(v judge.Verdict) Headline {
	workload := cmp.Or(v.Workload, v.Cell)
	if v.Application.HasNotStarted() {
		return Headline{Word: WordInconclusive,
			Sentence: workload + ": not tested, because " + v.Application.DescribeNotStarted("the run's directory "+judge.ApplicationLogDir)}
	}
	if v.Outcome == judge.Invalid && !v.StoppedDeliberately {
		reason, _, _ := strings.Cut(firstReason(v.Reasons), "\n") // further lines quote a log
		return Headline{Word: WordInvalid, Sentence: workload + ": no result, because the test itself failed: " + reason}
	}
	word, text := describeRun(v)
	if !v.StoppedDeliberately {
		text = cmp.Or(v.Summary.Sentence, text)
	}
	if word == WordSafe {
		text += nodeLossClause(v) + unconfirmedClause(v)
	}
	text = requestsClause(v) + text
	return Headline{Word: word, Mispredicted: tallyClaims(v).broken > 0 && !v.StoppedDeliberately, Sentence: workload + ": " + text}
}

// requestsClause returns the start of the sentence for a run that counted real requests, or "".
func requestsClause(v judge.Verdict) string {
	if v.Requests == nil {
		return ""
	}
	text := fmt.Sprintf("%s of %s requests failed", groupThousands(v.Requests.Failed), groupThousands(v.Requests.Sent))
	if slices.ContainsFunc(v.Guards, func(g judge.GuardResult) bool { return g.ID == judge.ErrorsGuard && g.Status == judge.Inconclusive }) {
		text += " (an unreliable count)"
	} else if v.Requests.Stalled > 0 {
		text += " (" + groupThousands(v.Requests.Stalled) + " because this machine stalled)"
	}
	return text + "; "
}

func describeRun(v judge.Verdict) (Word, string) {
	event := cmp.Or(v.Event, "the run")
	exceeded := exceededGuards(v)
	switch {
	case len(exceeded) > 0 && v.StoppedDeliberately:
		return WordUnsafe, event + " " + describeImpact(exceeded) + "; then the run was stopped"
	case len(exceeded) > 0:
		return WordUnsafe, event + " " + describeImpact(exceeded)
	case v.StoppedDeliberately:
		return WordStopped, "the run was stopped on request; no safety limit was exceeded until then"
	case v.Outcome == judge.OutcomeInconclusive, tallyGuards(v).unclear > 0:
		return WordInconclusive, "too little was observed to tell whether " + event + " is safe"
	case len(v.Guards) == 0:
		return WordCompleted, event + " was tested; this scenario has no safety limits"
	}
	if skipped := len(v.SkippedGuards); skipped > 0 {
		return WordSafe, fmt.Sprintf("%s stayed within %d of %d safety limits; the other %d could not be checked",
			event, len(v.Guards), len(v.Guards)+skipped, skipped)
	}
	return WordSafe, event + " stayed within all safety limits"
}

// exceededGuards returns the guards whose limit was exceeded, in the scenario's order, which puts the
// most important first. A panic of the controller precedes all others, because it explains them.
func exceededGuards(v judge.Verdict) []judge.GuardResult {
	out := lists.Filter(v.Guards, func(g judge.GuardResult) bool { return g.Status == judge.StatusBroken })
	if i := slices.IndexFunc(out, func(g judge.GuardResult) bool { return g.ID == judge.ControllerPanicGuard }); i > 0 {
		return slices.Concat(out[i:i+1], out[:i], out[i+1:])
	}
	return out
}

// describeImpact says what the first of the exceeded limits did at its worst, and for how long that limit
// was exceeded. These are two measurements, so each gets its own clause, unless the value is only yes or no.
func describeImpact(exceeded []judge.GuardResult) string {
	g := exceeded[0]
	text := g.Impact
	if text == "" {
		text = fmt.Sprintf("exceeded the limit on %q (%s, limit %s)", g.Name(), FormatOptional(g.Worst, g.Unit), FormatValue(g.Limit, g.Unit))
	}
	switch {
	case g.SecondsAboveLimit == 0, g.ImpactIsCumulative:
	case g.Unit == judge.UnitYesNo:
		text += " for " + FormatDuration(g.SecondsAboveLimit)
	default:
		text += "; over the limit for " + FormatDuration(g.SecondsAboveLimit)
	}
	if len(exceeded) > 1 {
		text += "; " + count(len(exceeded)-1, "more limit") + " exceeded"
	}
	return text
}

// PredictionSentence says how much of a run the model predicted, and how well. It returns "" for an
// invalid run.
func PredictionSentence(v judge.Verdict) string {
	switch {
	case v.Coverage == nil || v.Outcome == judge.Invalid:
		return claimsSentence(v)
	case len(v.Claims) == 0:
		return coverageSentence(v.Coverage)
	}
	return coverageSentence(v.Coverage) + " " + claimsSentence(v)
}

func claimsSentence(v judge.Verdict) string {
	claims := tallyClaims(v)
	switch {
	case v.StoppedDeliberately:
		return "The prediction was not checked, because the run is incomplete."
	case v.Outcome == judge.Invalid:
		return ""
	case claims.all == 0:
		return "The model makes no prediction for this run."
	case claims.broken > 0:
		c := v.Claims[slices.IndexFunc(v.Claims, func(c judge.ClaimResult) bool { return c.Status == judge.StatusBroken })]
		predicted, observed := claimValues(c)
		return fmt.Sprintf("The controller did not behave as predicted (%d of %s wrong). %s: predicted %s, observed %s.",
			claims.broken, count(claims.all, "claim"), c.Name(), predicted, observed)
	}
	matched := fmt.Sprintf("%d of %s", claims.held, count(claims.all, "claim"))
	text := "The controller behaved as predicted (" + matched + ")"
	if claims.unclear > 0 {
		text = fmt.Sprintf("The prediction was checked only in part (%s matched, %d could not be checked)", matched, claims.unclear)
	}
	if i := slices.IndexFunc(v.Guards, brokeUnexpectedly); i >= 0 {
		g := v.Guards[i]
		return fmt.Sprintf("A limit that was predicted to hold was exceeded (%s: predicted %s, observed %s). %s.",
			g.Name(), FormatOptional(g.PredictedWorst, g.Unit), FormatOptional(g.Worst, g.Unit),
			strings.Replace(text, "The ", "Otherwise the ", 1))
	}
	return text + "."
}

// PredictedHeadline returns the label and the sentence of a prediction. The label always says that
// nothing was observed.
func PredictedHeadline(p judge.Prediction) (label, sentence string) {
	start := cmp.Or(p.Workload, "the workload") + ": " + cmp.Or(p.Event, "the scenario")
	known := lists.Filter(p.Guards, func(g judge.Guard) bool { return g.PredictedWorst != nil })
	exceeded := lists.Filter(known, judge.Guard.IsPredictedUnsafe)
	switch {
	case len(exceeded) > 1:
		return LabelPredictedUnsafe, fmt.Sprintf("%s would %s and exceed %s", start, p.PredictedImpact(exceeded[0]),
			count(len(exceeded)-1, "more limit"))
	case len(exceeded) == 1:
		return LabelPredictedUnsafe, start + " would " + p.PredictedImpact(exceeded[0])
	case p.Coverage != nil && p.Coverage.PredictedMoves == 0:
		return labelNotPredicted, start + " cannot be predicted: " + p.Coverage.Reason
	case p.Coverage != nil:
		return labelPrediction, fmt.Sprintf("%s is %s of %d; only a run can check the rest: %s",
			start, p.Coverage, p.Coverage.TotalMoves, p.Coverage.Reason)
	case len(p.Guards) == 0:
		return labelPrediction, start + " would go as shown below; this scenario has no safety limits"
	case len(known) == 0:
		return labelPrediction, start + " would go as shown below; only a run can check its safety limits"
	case len(known) < len(p.Guards):
		return labelPrediction, fmt.Sprintf("%s would stay within %d of %d safety limits; only a run can check the rest",
			start, len(known), len(p.Guards))
	}
	return LabelPredictedSafe, start + " would stay within all safety limits"
}

// The labels of predictions.
const (
	LabelPredictedUnsafe = "PREDICTED UNSAFE"
	LabelPredictedSafe   = "PREDICTED SAFE"
	labelPrediction      = "PREDICTION"
	labelNotPredicted    = "NOT PREDICTED"
)

// HasScriptedReadiness reports whether the run's pods were simulated. Such pods become ready on a
// timer, so durations that depend on readiness are not measurements of the user's workload.
func HasScriptedReadiness(v judge.Verdict) bool {
	return v.Cluster.Provider == "embedded" || strings.Contains(v.Cluster.Fidelity, "kwok")
}

// FormatValue formats a number with its unit: "20x", "84.5 %", "1 pod", or "yes" for judge.UnitYesNo.
func FormatValue(v float64, unit string) string { return judge.FormatValue(v, unit) }

// FormatOptional is FormatValue for a value that may be missing, which it shows as "-".
func FormatOptional(v *float64, unit string) string {
	if v == nil {
		return "-"
	}
	return FormatValue(*v, unit)
}

// FormatDuration formats seconds for a sentence: "40 ms", "2.5 s", "12 s".
func FormatDuration(sec float64) string {
	switch {
	case sec >= 9.95, sec == 0:
		return fmt.Sprintf("%.0f s", sec)
	case sec >= 0.9995:
		return strings.TrimSuffix(fmt.Sprintf("%.1f", sec), ".0") + " s"
	}
	return fmt.Sprintf("%.0f ms", sec*1000)
}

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
