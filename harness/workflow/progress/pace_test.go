package progress

import (
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
)

func TestTheEstimateFollowsThePaceOfTheRuns(t *testing.T) {
	t.Parallel()
	p, clock, _ := newTestTracker(false, 30, 30, 15)
	p.FollowPace(5)
	if got := p.Summary(); !strings.Contains(got, "about 1m left") {
		t.Errorf("with 5 runs expected at a time: %s", got)
	}
	for i := range 6 { // a busy machine admits one run at a time
		u := p.StartRun(tenSeconds)
		clock.Step(10 * time.Second)
		p.EndRun(u, i+1, outcomeOf(judge.Pass), nil)
	}
	if got := p.Summary(); !strings.Contains(got, "about 4m left") {
		t.Errorf("after a minute of single runs: %s", got)
	}
}
