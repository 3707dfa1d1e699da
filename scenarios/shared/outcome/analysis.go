package outcome

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
)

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

// findIgnoredAnalysis finds the first promotion that follows an unsuccessful analysis of the same
// version, with no user's decision in between. A pause alone is not a decision: the controller ends
// it in the write that promotes, and only the controller writes status.stableRS.
func (t *timeline) findIgnoredAnalysis() finding {
	seen, ignored, hash := map[string]bool{}, false, ""
	wasUpToUser := false
	for i := range t.moments {
		m := &t.moments[i]
		if m.workload == nil {
			continue
		}
		st := &m.workload.Status
		isSameVersion := st.CurrentPodHash == hash
		ignored, hash = ignored && isSameVersion, st.CurrentPodHash
		if ignored && st.StableRS == hash {
			return t.at(m, ignoredAnalysisFinding(true))
		}
		for _, name := range m.badAnalyses {
			// A run that had ended before the window, or before its version was applied again, does not count.
			ignored = ignored || !seen[name] && isSameVersion && st.StableRS != hash
			seen[name] = true
		}
		ignored = ignored && !m.showsDecision(wasUpToUser)
		wasUpToUser = m.isUpToUser
	}
	return finding{}
}

func ignoredAnalysisFinding(isIgnored bool) finding {
	if !isIgnored {
		return finding{}
	}
	return finding{value: 1, impact: "promoted although its analysis did not succeed"}
}
