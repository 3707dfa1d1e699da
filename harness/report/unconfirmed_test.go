package report

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
)

func TestSafeRunSaysThatItWasPredictedUnsafe(t *testing.T) {
	t.Parallel()
	for predicted, isFlagged := range map[float64]bool{1.5: false, 20: true} {
		v := judge.Verdict{Workload: "shop/web", Event: "a rollback", Outcome: judge.Pass, Guards: []judge.GuardResult{
			{Title: "Load per pod", Unit: "x", Status: judge.StatusHeld, Limit: 1.5, Worst: new(1.0), PredictedWorst: &predicted}}}
		for place, says := range map[string]bool{
			"headline": strings.HasSuffix(HeadlineOf(v).Sentence, "predicted to be unsafe (Load per pod: predicted 20x, observed 1x)"),
			"totals":   strings.Contains(FormatRunTotals([]judge.Verdict{v}), "1 safe although predicted to be unsafe"),
			"caveat":   caveat(v) != "", "attention": needsAttention(v),
		} {
			if says != isFlagged {
				t.Errorf("predicted %gx: the %s flags it: %t", predicted, place, says)
			}
		}
	}
}
