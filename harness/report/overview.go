package report

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// worstRun returns the verdict that needs the most attention. vs must not be empty.
func worstRun(vs []judge.Verdict) judge.Verdict {
	rank := func(v judge.Verdict) int {
		if isSurprising(v) || IsSafeAgainstPrediction(v) {
			return 2 * HeadlineOf(v).Rank()
		}
		return 2*HeadlineOf(v).Rank() + 1
	}
	return slices.MinFunc(vs, func(a, b judge.Verdict) int { return rank(a) - rank(b) })
}

// FormatRunTotals counts runs by result: "3 runs: 2 unsafe, 1 safe; all as predicted".
func FormatRunTotals(vs []judge.Verdict) string {
	if len(vs) == 0 {
		return "0 runs"
	}
	headlines := lists.Map(vs, HeadlineOf)
	var parts []string
	for _, w := range wordsWorstFirst {
		if n := lists.Count(headlines, func(h Headline) bool { return h.Word == w }); n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, strings.ToLower(string(w))))
		}
	}
	text := count(len(vs), "run") + ": " + strings.Join(parts, ", ")
	if n := lists.Count(headlines, func(h Headline) bool { return h.Mispredicted }); n > 0 {
		return fmt.Sprintf("%s; %d not as predicted", text, n)
	}
	if n := lists.Count(vs, isSurprising); n > 0 {
		return fmt.Sprintf("%s; %d exceeded a limit that was predicted to hold", text, n)
	}
	if n := lists.Count(vs, IsSafeAgainstPrediction); n > 0 {
		return fmt.Sprintf("%s; %d safe although predicted to be unsafe", text, n)
	}
	if n := lists.Count(vs, func(v judge.Verdict) bool { return v.Coverage != nil }); n > 0 {
		return fmt.Sprintf("%s; %d not predicted, or only in part", text, n)
	}
	if slices.ContainsFunc(vs, func(v judge.Verdict) bool { return !matchesPrediction(v) }) {
		return text
	}
	return text + "; all as predicted"
}

// overviewOf returns the start of the output for several runs: the worst thing that happened. missing
// is the number of runs without a verdict.
func overviewOf(vs []judge.Verdict, missing int) lead {
	unfinished := fmt.Sprintf("no result for %d of %s", missing, count(len(vs)+missing, "run"))
	if len(vs) == 0 {
		return lead{Label: labelIncomplete, Sentence: unfinished}
	}
	worst := worstRun(vs)
	h, totals := HeadlineOf(worst), FormatRunTotals(vs)
	if missing > 0 && h.Word != WordUnsafe && !h.Mispredicted {
		return lead{Label: labelIncomplete, Sentence: unfinished, Details: []string{"Finished " + totals + "."}}
	}
	if missing > 0 {
		totals += "; " + unfinished
	}
	out := lead{Label: h.Label(), Sentence: h.Sentence, Details: []string{totals + "."}}
	if n := lists.Count(vs, func(v judge.Verdict) bool { return v.RepeatReason != "" }); n > 0 {
		out.Details = append(out.Details, "Repeated alone because of load or a timeout: "+count(n, "run")+".")
	}
	if text := caveat(worst); text != "" {
		out.Details = append(out.Details, text)
	}
	shown := "The first line describes the worst run, "
	if h.Word == WordSafe {
		shown = "The first line describes "
	}
	shown += worst.Cell
	if HasScriptedReadiness(worst) {
		shown += ", with " + scriptedReadinessLabel
	}
	out.Details = append(out.Details, shown+".")
	return out
}
