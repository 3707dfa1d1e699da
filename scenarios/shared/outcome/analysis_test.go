package outcome

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

func TestIgnoredAnalysisDependsOnWhoEndsThePause(t *testing.T) {
	t.Parallel()
	statuses := map[string]string{
		"running":  `"stableRS": "a"`,
		"paused":   `"stableRS": "a", "controllerPause": true, "pauseConditions": [{"reason": "InconclusiveAnalysisRun"}]`,
		"resumed":  `"stableRS": "a", "controllerPause": true`,
		"forced":   `"stableRS": "a", "promoteFull": true, "pauseConditions": [{"reason": "InconclusiveAnalysisRun"}]`,
		"promoted": `"stableRS": "b"`,
	}
	// The analysis is inconclusive from the second state on.
	for states, want := range map[string]float64{
		"running running promoted":               1,
		"running paused promoted":                1,
		"running paused":                         0,
		"running paused resumed promoted":        0,
		"running paused running promoted":        0,
		"running paused forced promoted":         0,
		"running paused resumed paused promoted": 0,
	} {
		line := &timeline{set: &series.Set{}}
		for i, state := range strings.Fields(states) {
			s := snapshot{kind: recording.KindRollout, workload: series.DecodeView([]byte(`{"status": {"currentPodHash": "b", ` + statuses[state] + `}}`))}
			if i > 0 {
				s.analysisRuns = append(s.analysisRuns, series.DecodeView([]byte(
					`{"metadata": {"name": "run", "labels": {"rollouts-pod-template-hash": "b"}}, "status": {"phase": "Inconclusive"}}`)))
			}
			line.moments = append(line.moments, s.moment(0))
		}
		if got := line.findIgnoredAnalysis().value; got != want {
			t.Errorf("%s: got %g, want %g", states, got, want)
		}
	}
}
