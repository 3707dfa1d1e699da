package outcome

import (
	"regexp"
	"slices"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// An AnalysisEnd is how an analysis ended that should have prevented a promotion. 0 means that there was none.
type AnalysisEnd int

// The ways in which an analysis ends without having passed.
const (
	// AnalysisUnsuccessful means that it failed, had an error or was inconclusive.
	AnalysisUnsuccessful AnalysisEnd = iota + 1
	// AnalysisCancelled means that the controller terminated it, which gives it the phase Successful.
	AnalysisCancelled
)

// cancelledAnalyses holds the names of the AnalysisRuns that the controller terminated. Only its log
// distinguishes them from those that a user terminated. rollout/analysis.go:417 (v1.8.2)
var cancelledAnalyses = series.Definition{Name: "controller.cancelled-analyses", Description: "AnalysisRuns that the controller cancelled",
	Log: &series.FromLog{Component: controllerComponent, Match: regexp.MustCompile(`Canceling the analysis run '([^']+)'`)}}

// badAnalyses returns the names of the current version's AnalysisRuns that ended without success.
func (s *snapshot) badAnalyses() (names []string) {
	for _, run := range s.analysisRuns {
		if run.Metadata.Labels[recording.RolloutHashLabel] == s.workload.Status.CurrentPodHash &&
			slices.Contains([]string{"Failed", "Error", "Inconclusive"}, run.Status.Phase) {
			names = append(names, run.Metadata.Name)
		}
	}
	return names
}

// isUpToUser reports whether the Rollout is in a pause that no timer ends.
func (s *snapshot) isUpToUser() bool {
	return len(s.workload.Status.PauseConditions) > 0 && !s.isInTimedPause()
}

// showsDecision reports whether the update is aborted, or a user has just promoted it. A promotion
// removes the pause conditions, and usually leaves status.controllerPause set.
func (m *moment) showsDecision(wasUpToUser bool) bool {
	st := &m.workload.Status
	return st.Abort || st.PromoteFull || st.ControllerPause && len(st.PauseConditions) == 0 || wasUpToUser && !m.isUpToUser
}

// analysisEnds returns the current version's AnalysisRuns that have not passed, by name. A cancelled run counts
// from its start, because the log and the Rollout are not recorded in a common order. A canary's runs are
// cancelled by design, as when the last step completes.
func (m *moment) analysisEnds(isCancelled map[string]bool) map[string]AnalysisEnd {
	out, blueGreen := map[string]AnalysisEnd{}, &m.workload.Status.BlueGreen
	for _, name := range []string{blueGreen.PrePromotionAnalysis.Name, blueGreen.PostPromotionAnalysis.Name} {
		if isCancelled[name] {
			out[name] = AnalysisCancelled
		}
	}
	for _, name := range m.badAnalyses {
		out[name] = AnalysisUnsuccessful
	}
	return out
}

// findIgnoredAnalysis finds the first promotion that follows an unsuccessful or cancelled analysis of the same
// version, with no user's decision in between. A pause alone is not a decision: the controller ends
// it in the write that promotes, and only the controller writes status.stableRS.
func (t *timeline) findIgnoredAnalysis() finding {
	seen, isCancelled := map[string]AnalysisEnd{}, map[string]bool{}
	for _, line := range pointsOf(t.set, cancelledAnalyses.Name) {
		isCancelled[line.Value.Text] = true
	}
	var ignored AnalysisEnd
	hash, wasUpToUser := "", false
	for i := range t.moments {
		m := &t.moments[i]
		if m.workload == nil {
			continue
		}
		st := &m.workload.Status
		isSameVersion := st.CurrentPodHash == hash
		hash = st.CurrentPodHash
		if ignored != 0 && isSameVersion && st.StableRS == hash {
			return t.at(m, ignoredAnalysisFinding(ignored))
		}
		for name, end := range m.analysisEnds(isCancelled) {
			// A run that had ended before the window, or before its version was applied again, does not count.
			if seen[name] != end && st.StableRS != hash {
				ignored = max(ignored, end)
			}
			seen[name] = end
		}
		if !isSameVersion || m.showsDecision(wasUpToUser) {
			ignored = 0
		}
		wasUpToUser = m.isUpToUser
	}
	return finding{}
}

func ignoredAnalysisFinding(end AnalysisEnd) finding {
	switch end {
	case AnalysisUnsuccessful:
		return finding{value: 1, impact: "promoted although its analysis did not succeed"}
	case AnalysisCancelled:
		return finding{value: 1, impact: "promoted although the controller cancelled its analysis"}
	}
	return finding{}
}
