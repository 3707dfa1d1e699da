package report

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
)

// verdictOf returns a verdict whose claims and guards have the given statuses.
func verdictOf(o judge.Outcome, claims, guards []judge.Status) judge.Verdict {
	v := judge.Verdict{Outcome: o}
	for _, s := range claims {
		v.Claims = append(v.Claims, judge.ClaimResult{Status: s})
	}
	for _, s := range guards {
		v.Guards = append(v.Guards, judge.GuardResult{Status: s})
	}
	return v
}

func TestSummarize(t *testing.T) {
	type all = []judge.Status
	const held, broken, unclear = judge.StatusHeld, judge.StatusBroken, judge.Inconclusive
	for name, c := range map[string]struct {
		outcome        judge.Outcome
		claims, guards all
		want           string
	}{
		"safe":                                   {judge.Pass, all{held}, all{held, held}, "AS PREDICTED, SAFE"},
		"a known risk":                           {judge.Pass, all{held}, all{held, broken}, "AS PREDICTED, UNSAFE"},
		"a known risk that the drill counts":     {judge.Fail, all{held}, all{broken}, "AS PREDICTED, UNSAFE"},
		"without guards nothing is safe":         {judge.Pass, all{held}, nil, "AS PREDICTED"},
		"a broken claim":                         {judge.Fail, all{held, broken}, all{held}, "NOT AS PREDICTED, SAFE"},
		"a broken claim that is reported only":   {judge.Pass, all{broken}, all{held}, "NOT AS PREDICTED, SAFE"},
		"a claim that nobody can tell":           {judge.OutcomeInconclusive, all{held, unclear}, all{held}, "INCONCLUSIVE"},
		"inconclusive, and seen to be unsafe":    {judge.OutcomeInconclusive, all{unclear}, all{broken}, "INCONCLUSIVE, UNSAFE"},
		"a guard that nobody can tell":           {judge.Fail, all{broken}, all{held, unclear}, "NOT AS PREDICTED"},
		"unsafe fails it, and a claim is untold": {judge.Fail, all{unclear}, all{broken}, "INCONCLUSIVE, UNSAFE"},
		"invalid says nothing else":              {judge.Invalid, all{broken}, all{broken}, "INVALID"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := ResultLabelsOf(verdictOf(c.outcome, c.claims, c.guards)).String(); got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}

func TestSummarizeStoppedAndMispredictedRuns(t *testing.T) {
	guard := func(status judge.Status, predicted, worst float64) []judge.GuardResult {
		return []judge.GuardResult{{ID: "overload", Status: status, Limit: 1.5, PredictedWorst: &predicted, Worst: &worst}}
	}
	for want, c := range map[string]struct {
		verdict judge.Verdict
		story   string
	}{
		"STOPPED": {judge.Verdict{Outcome: judge.Invalid, StoppedDeliberately: true, Guards: guard(judge.StatusHeld, 1, 1)},
			"stopped deliberately"},
		"STOPPED, UNSAFE": {judge.Verdict{Outcome: judge.Invalid, StoppedDeliberately: true, Guards: guard(judge.StatusBroken, 2, 2)},
			"stopped deliberately"},
		"NOT AS PREDICTED, UNSAFE": {judge.Verdict{Outcome: judge.Pass, Guards: guard(judge.StatusBroken, 1, 2)},
			"although the model predicted it safe"},
		"AS PREDICTED, UNSAFE": {judge.Verdict{Outcome: judge.Pass, Guards: guard(judge.StatusBroken, 2, 2)},
			"what the model predicts is unsafe"},
	} {
		if got := ResultLabelsOf(c.verdict).String(); got != want || !strings.Contains(runSentence(c.verdict), c.story) {
			t.Errorf("%s: %s, want %s: %s", got, runSentence(c.verdict), want, c.story)
		}
	}
}

func TestTotalsCountPredictionAndSafety(t *testing.T) {
	run := func(o judge.Outcome, guards ...judge.Status) judge.Verdict {
		return verdictOf(o, []judge.Status{judge.StatusHeld}, guards)
	}
	good, bad, unguarded := run(judge.Pass, judge.StatusHeld), run(judge.Pass, judge.StatusBroken), run(judge.Pass)
	wrong := verdictOf(judge.Fail, []judge.Status{judge.StatusBroken}, nil)
	for want, c := range map[string]struct {
		of      []judge.Verdict
		missing int
	}{
		"":                                      {},
		"3 runs as predicted, 2 of them unsafe": {of: []judge.Verdict{bad, good, bad}},
		"2 runs as predicted, all unsafe":       {of: []judge.Verdict{bad, bad}},
		"2 runs as predicted, all safe":         {of: []judge.Verdict{good, good}},
		"1 run as predicted, unsafe":            {of: []judge.Verdict{bad}},
		"2 runs as predicted":                   {of: []judge.Verdict{unguarded, unguarded}},
		"3 runs as predicted, 1 of them safe, 2 not told": {of: []judge.Verdict{unguarded, good, unguarded}},
		"1 run invalid": {of: []judge.Verdict{run(judge.Invalid, judge.StatusBroken)}},
		"4 runs: 1 not as predicted, 1 inconclusive, 2 as predicted; 1 of the 4 unsafe": {of: []judge.Verdict{good,
			bad, run(judge.OutcomeInconclusive), wrong}},
		"NOT DONE  2 of 3 runs without a verdict; 1 run as predicted, safe": {of: []judge.Verdict{good}, missing: 2},
		"NOT DONE  1 of 1 run without a verdict":                            {missing: 1},
	} {
		t.Run(want, func(t *testing.T) {
			var b strings.Builder
			if err := WriteRunTotals(&b, c.of, c.missing, TextOptions{}); err != nil {
				t.Fatal(err)
			}
			if got := strings.TrimSpace(b.String()); got != want {
				t.Errorf("%q, want %q", got, want)
			}
		})
	}
}

// Prediction and safety must stay distinguishable, with or without colour.
func TestSummaryLabelsHaveSeparateColors(t *testing.T) {
	var b strings.Builder
	if err := WriteRunTotals(&b, []judge.Verdict{verdictOf(judge.Pass, []judge.Status{judge.StatusHeld}, []judge.Status{judge.StatusBroken})},
		0, TextOptions{Color: true}); err != nil {
		t.Fatal(err)
	}
	if want := "\n\x1b[1;32m1 run as predicted\x1b[0m\x1b[1;31m, unsafe\x1b[0m\n"; b.String() != want {
		t.Errorf("%q, want %q", b.String(), want)
	}
}
