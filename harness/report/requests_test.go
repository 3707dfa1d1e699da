package report

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
)

func TestHeadlineLeadsWithFailedRequestsEvenWithinTheLimit(t *testing.T) {
	t.Parallel()
	v := judge.Verdict{Workload: "shop/web", Event: "an update", Outcome: judge.Pass, Requests: &judge.RequestCount{Sent: 2600, Failed: 175},
		Guards: []judge.GuardResult{{ID: judge.ErrorsGuard, Status: judge.StatusHeld}}}
	if h := HeadlineOf(v); h.Word != WordSafe || !strings.HasPrefix(h.Sentence, "shop/web: 175 of 2,600 requests failed; an update") {
		t.Errorf("got %+v", h)
	}
	v.Guards[0].Status = judge.Inconclusive
	if h := HeadlineOf(v); h.Word != WordInconclusive || !strings.Contains(h.Sentence, "failed (an unreliable count)") {
		t.Errorf("on a busy machine, got %+v", h)
	}
}
