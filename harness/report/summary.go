package report

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// RunResultLabels holds the two headline results of a run. They are separate because a controller
// can behave as predicted and still be unsafe.
type RunResultLabels struct {
	// Predicted says whether the controller behaved as predicted, such as "as predicted".
	Predicted string
	// SafetyLabel is "safe", "unsafe", or "" if the run does not show which.
	SafetyLabel string
}

// The result labels that reports print for a run, in addition to "invalid" and "inconclusive".
const (
	predicted   = "as predicted"
	unpredicted = "not as predicted"
	stopped     = "stopped"
	safe        = "safe"
	unsafe      = "unsafe"
)

// predictionLabels returns the labels that say whether a run matched its prediction, worst first.
func predictionLabels() []string {
	return []string{unpredicted, string(judge.Invalid), stopped, string(judge.OutcomeInconclusive), predicted}
}

// ResultLabelsOf derives a run's two result labels from its verdict. An invalid run has no safety
// label. An inconclusive or stopped run can be unsafe but never safe.
func ResultLabelsOf(v judge.Verdict) RunResultLabels {
	claims, guards := tallyClaims(v), tallyGuards(v)
	out := RunResultLabels{Predicted: predicted}
	switch {
	case v.StoppedDeliberately:
		out.Predicted = stopped
	case v.Outcome == judge.Invalid:
		return RunResultLabels{Predicted: string(judge.Invalid)}
	case v.Outcome == judge.OutcomeInconclusive:
		out.Predicted = string(judge.OutcomeInconclusive)
	case claims.broken > 0, v.Outcome == judge.Fail && guards.broken == 0:
		out.Predicted = unpredicted
	case claims.unclear > 0:
		out.Predicted = string(judge.OutcomeInconclusive)
	}
	switch {
	case guards.broken > 0:
		out.SafetyLabel = unsafe
	case guards.all > 0 && guards.unclear == 0 && v.Outcome != judge.OutcomeInconclusive && !v.StoppedDeliberately:
		out.SafetyLabel = safe
	}
	return out
}

// brokeUnexpectedly reports whether g broke although the model predicted a value within its limit.
func brokeUnexpectedly(g judge.GuardResult) bool {
	return g.Status == judge.StatusBroken && g.PredictedWorst != nil && *g.PredictedWorst <= g.Limit
}

// String returns the labels in upper case: "AS PREDICTED, UNSAFE".
func (a RunResultLabels) String() string { return strings.ToUpper(a.PlainText()) }

// PlainText returns the labels in lower case.
func (a RunResultLabels) PlainText() string { return strings.Join(a.words(), ", ") }

// words returns the non-empty labels.
func (a RunResultLabels) words() []string {
	if a.SafetyLabel == "" {
		return []string{a.Predicted}
	}
	return []string{a.Predicted, a.SafetyLabel}
}

// combineSummaries merges the result labels of several runs by taking the worst of each. The result
// is safe only if all runs are.
func combineSummaries(of []RunResultLabels) RunResultLabels {
	if len(of) == 0 {
		return RunResultLabels{Predicted: string(judge.OutcomeInconclusive)}
	}
	out := of[0]
	for _, a := range of[1:] {
		if slices.Index(predictionLabels(), a.Predicted) < slices.Index(predictionLabels(), out.Predicted) {
			out.Predicted = a.Predicted
		}
		if a.SafetyLabel == unsafe || out.SafetyLabel == safe {
			out.SafetyLabel = a.SafetyLabel
		}
	}
	return out
}

// totals returns the two halves of a summary line: how many runs matched their prediction, and how
// many were safe.
func totals(noun string, of []RunResultLabels) (first, second string) {
	var parts []string
	for _, word := range predictionLabels() {
		if n := lists.Count(of, func(a RunResultLabels) bool { return a.Predicted == word }); n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, word))
		}
	}
	all := count(len(of), noun)
	if len(parts) == 1 {
		return all + " " + of[0].Predicted, safetyTotals(of, ", ", "them")
	}
	return all + ": " + strings.Join(parts, ", "), safetyTotals(of, "; ", fmt.Sprintf("the %d", len(of)))
}

// safetyTotals formats how many runs were safe or unsafe. If some are safe and the rest are
// unknown, it gives both numbers, because the rest may be unsafe.
func safetyTotals(of []RunResultLabels, lead, them string) string {
	is := func(word string) int {
		return lists.Count(of, func(a RunResultLabels) bool { return a.SafetyLabel == word })
	}
	switch bad, good := is(unsafe), is(safe); {
	case len(of) == 0, bad+good == 0:
		return ""
	case len(of) == 1:
		return lead + of[0].SafetyLabel
	case bad == len(of) || good == len(of):
		return lead + "all " + of[0].SafetyLabel
	case bad > 0:
		return fmt.Sprintf("%s%d of %s unsafe", lead, bad, them)
	default:
		return fmt.Sprintf("%s%d of %s safe, %d unknown", lead, good, them, len(of)-good)
	}
}
