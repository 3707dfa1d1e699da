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

func TestJUnitAnswersProperty(t *testing.T) {
	type all = []judge.Status
	const held, broken, unclear = judge.StatusHeld, judge.StatusBroken, judge.Inconclusive
	for name, c := range map[string]struct {
		outcome        judge.Outcome
		claims, guards all
		want           string
	}{
		"safe":                                         {judge.Pass, all{held}, all{held, held}, "AS PREDICTED, SAFE"},
		"a known risk":                                 {judge.Pass, all{held}, all{held, broken}, "AS PREDICTED, UNSAFE"},
		"a known risk that the drill counts":           {judge.Fail, all{held}, all{broken}, "AS PREDICTED, UNSAFE"},
		"without guards nothing is safe":               {judge.Pass, all{held}, nil, "AS PREDICTED"},
		"a broken claim":                               {judge.Fail, all{held, broken}, all{held}, "NOT AS PREDICTED, SAFE"},
		"a broken claim that is reported only":         {judge.Pass, all{broken}, all{held}, "NOT AS PREDICTED, SAFE"},
		"an inconclusive claim":                        {judge.OutcomeInconclusive, all{held, unclear}, all{held}, "INCONCLUSIVE"},
		"inconclusive, and seen to be unsafe":          {judge.OutcomeInconclusive, all{unclear}, all{broken}, "INCONCLUSIVE, UNSAFE"},
		"an inconclusive guard":                        {judge.Fail, all{broken}, all{held, unclear}, "NOT AS PREDICTED"},
		"unsafe fails it, and a claim is inconclusive": {judge.Fail, all{unclear}, all{broken}, "INCONCLUSIVE, UNSAFE"},
		"invalid hides other results":                  {judge.Invalid, all{broken}, all{broken}, "INVALID"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := strings.ToUpper(answersProperty(verdictOf(c.outcome, c.claims, c.guards))); got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}

func TestOverviewLeadsWithTheWorstRun(t *testing.T) {
	run := func(o judge.Outcome, guards ...judge.Status) judge.Verdict {
		return verdictOf(o, []judge.Status{judge.StatusHeld}, guards)
	}
	good, bad, unguarded := run(judge.Pass, judge.StatusHeld), run(judge.Pass, judge.StatusBroken), run(judge.Pass)
	wrong := verdictOf(judge.Fail, []judge.Status{judge.StatusBroken}, nil)
	type runs = []judge.Verdict
	for _, c := range []struct {
		of            runs
		missing       int
		label, totals string
	}{
		{runs{good, good}, 0, "SAFE", "2 runs: 2 safe; all as predicted."},
		{runs{good, bad, bad}, 0, "UNSAFE", "3 runs: 2 unsafe, 1 safe; all as predicted."},
		{runs{good, unguarded}, 0, "COMPLETED", "2 runs: 1 completed, 1 safe; all as predicted."},
		{runs{good, run(judge.Invalid, judge.StatusBroken)}, 0, "INVALID", "2 runs: 1 invalid, 1 safe."},
		{runs{run(judge.OutcomeInconclusive), wrong}, 0, "COMPLETED, NOT AS PREDICTED", "2 runs: 1 inconclusive, 1 completed; 1 not as predicted."},
		{runs{wrong, bad}, 0, "UNSAFE", "2 runs: 1 unsafe, 1 completed; 1 not as predicted."},
		{runs{good}, 2, "INCOMPLETE", "Finished 1 run: 1 safe; all as predicted."},
		{runs{bad}, 1, "UNSAFE", "1 run: 1 unsafe; all as predicted; no result for 1 of 2 runs."},
	} {
		if got := overviewOf(c.of, c.missing); got.Label != c.label || got.Details[0] != c.totals {
			t.Errorf("got %s, %q; want %s, %q", got.Label, got.Details[0], c.label, c.totals)
		}
	}
}
