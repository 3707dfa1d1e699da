package report

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
)

func TestLostZoneNamesPodsRecoveryAndCaveat(t *testing.T) {
	t.Parallel()
	v := judge.Verdict{Workload: "shop/web", Event: "a zone loss", Outcome: judge.Pass, Guards: []judge.GuardResult{{Status: judge.StatusHeld}},
		NodeLosses: []judge.NodeLoss{{Fault: "lose zone zone-b", DeadTrafficPercent: 30, NoticedSec: new(12.0), RecoveredSec: new(21.0),
			Versions: []judge.LostPods{{Version: "v1", Ready: 12, Lost: 4}, {Version: "v2", Ready: 3, Lost: 1}}, Advice: []string{"Spread them."}}}}
	got := HeadlineOf(v).Sentence + "\n" + strings.Join(notesOf(v), "\n")
	for _, want := range []string{"; it lost 5 of 15 ready pods and recovered after 21 s\n", "(v1: 4 of 12, v2: 1 of 3)",
		"30 % of the traffic for 12 s", "Spread them.", "up to 50 s"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from:\n%s", want, got)
		}
	}
}
