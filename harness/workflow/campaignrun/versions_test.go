package campaignrun

import (
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

func TestAnUnpredictedEffectOfAnUpgradeIsNotSafe(t *testing.T) {
	planned := scorecard.Plan{Scope: scorecard.Scope{From: "v1.8.3"}, Rows: []scorecard.Row{{Questions: []scorecard.PlannedQuestion{
		{Question: scorecard.QuestionUpgrade, Runs: []scorecard.PlannedRun{{Cell: "upgrade"}}}}}}}
	for _, c := range []struct {
		claim, guard judge.Status
		want         scorecard.Answer
	}{
		{judge.StatusHeld, judge.StatusHeld, scorecard.Safe},
		{judge.StatusBroken, judge.StatusHeld, scorecard.Inconclusive},
		{judge.StatusBroken, judge.StatusBroken, scorecard.Unsafe},
	} {
		v := judge.Verdict{Outcome: judge.Pass, Claims: []judge.ClaimResult{{ID: "starts", Status: c.claim}},
			Guards: []judge.GuardResult{{ID: "disturbed", Status: c.guard}}}
		result := TestResult{results: []scheduler.Result{{Cell: plan.Cell{Name: "upgrade"}, Outcome: &engine.RunResult{Run: report.RunData{Verdict: v}}}}}
		card := scorecard.Fill(planned, nil, []scorecard.Run{{Cell: "upgrade", Verdict: &v}})
		result.addVersionDifferences(&card, planned)
		if got := card.Rows[0].Results[0].Answer; got != c.want {
			t.Errorf("claim %s, guard %s: got %s, want %s", c.claim, c.guard, got, c.want)
		}
	}
}
