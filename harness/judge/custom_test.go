package judge_test

import (
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
)

func TestCustomJudgesOnlyACompletedWindow(t *testing.T) {
	t.Parallel()
	set := &series.Set{End: 9 * time.Second, Steps: []series.ScriptStep{
		{Name: "a", Begin: time.Second, End: 2 * time.Second, Ended: true}, {Name: "b", Begin: 3 * time.Second},
	}}
	unfinished := series.Window{FirstStep: "a", LastStep: "b"}
	for name, c := range map[string]struct {
		check  judge.Custom
		status judge.Status
		reason string
	}{
		"no window":     {judge.Custom{}, judge.StatusBroken, "0s to 9s"},
		"completed":     {judge.Custom{Window: series.Window{FirstStep: "a", LastStep: "a"}}, judge.StatusBroken, "1s to 2s"},
		"not completed": {judge.Custom{Window: unfinished}, judge.Inconclusive, `the run ended before step "b" finished`},
		"its own reason": {judge.Custom{Window: unfinished, IncompleteReason: judge.WindowNotReached(unfinished).Reason},
			judge.Inconclusive, `the run did not complete the steps from "a" to "b"`},
	} {
		c.check.Judge = func(_ *series.Set, in series.Interval) (judge.Finding, error) {
			return judge.Finding{Status: judge.StatusBroken, Reason: in.From.String() + " to " + in.To.String()}, nil
		}
		if f, err := c.check.Eval(set); err != nil || f.Status != c.status || f.Reason != c.reason {
			t.Errorf("%s: got %s (%s) and error %v, want %s (%s)", name, f.Status, f.Reason, err, c.status, c.reason)
		}
	}
}
