package outcome

import (
	"encoding/json"
	"testing"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

func TestStalls(t *testing.T) {
	t.Parallel()
	const running = `"conditions":[{"type":"Progressing","reason":"ReplicaSetUpdated"}]`
	// A state has a number of available pods, out of 5, for some seconds.
	type state struct{ available, seconds int }
	flat := []state{{1, 160}}
	for _, tc := range []struct {
		name, status      string
		states            []state
		isMissed, isStuck bool
	}{
		{"a pod comes and goes", running, []state{{1, 20}, {2, 20}, {1, 50}, {2, 20}, {1, 20}}, true, true},
		{"a pod is available only for moments", running, []state{{2, 25}, {3, 1}, {2, 50}, {3, 1}, {2, 30}}, true, true},
		{"the update recovers later", running, []state{{2, 60}, {3, 1}, {2, 60}, {5, 10}}, true, false},
		{"slow progress", running, []state{{1, 80}, {2, 80}, {3, 80}, {4, 80}}, false, false},
		{"slow progress is lost at the end", running, []state{{1, 80}, {2, 80}, {3, 80}, {0, 5}}, false, false},
		{"progress just before the end", running, []state{{1, 95}, {2, 8}}, false, false},
		{"within the deadline", running, []state{{1, 40}, {2, 1}, {1, 55}}, false, false},
		{"timed out", `"conditions":[{"type":"Progressing","reason":"ProgressDeadlineExceeded"}]`, flat, false, false},
		{"paused", running + `,"pauseConditions":[{"reason":"CanaryPauseStep"}]`, flat, false, false},
		{"in an analysis", running + `,"canary":{"currentStepAnalysisRunStatus":{"name":"a"}}`, flat, false, false},
		{"aborted", running + `,"abort":true`, flat, false, false},
	} {
		var ro series.ObjectView
		if err := json.Unmarshal([]byte(`{"spec":{"progressDeadlineSeconds":90},"status":{`+tc.status+`}}`), &ro); err != nil {
			t.Fatal(err)
		}
		line := &timeline{set: &series.Set{}}
		for _, s := range tc.states {
			line.moments = append(line.moments, moment{at: line.in.To, workload: &ro, size: 5, ready: s.available, available: s.available})
			line.in.To += time.Duration(s.seconds) * time.Second
		}
		stuck, _ := line.findFinalStall()
		if missed := line.findMissedDeadline(); (missed.value > 0) != tc.isMissed || (stuck != nil) != tc.isStuck {
			t.Errorf("%s: got %+v and stuck %v, want %v and %v", tc.name, missed, stuck != nil, tc.isMissed, tc.isStuck)
		}
	}
}
