package outcome

import (
	"fmt"
	"regexp"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
)

// abortCausePattern matches status.message after an abort by the controller. A user's abort has no
// cause after the revision.
var abortCausePattern = regexp.MustCompile(`aborted update to revision \d+: (.+)`)

func isControllerAbort(ro *series.ObjectView) bool {
	return ro.Status.Abort && abortCausePattern.MatchString(ro.Status.Message)
}

// failedAnalysis returns the name of an AnalysisRun that a Rollout's status shows as failed, or "".
func failedAnalysis(ro *series.ObjectView) string {
	st := &ro.Status
	for _, a := range []series.AnalysisStatus{
		st.BlueGreen.PrePromotionAnalysis, st.BlueGreen.PostPromotionAnalysis, st.Canary.StepAnalysis, st.Canary.BackgroundAnalysis,
	} {
		if a.Phase == "Failed" || a.Phase == "Error" {
			return a.Name
		}
	}
	return ""
}

// findControllerAbort finds the first abort in the window that no user asked for.
func (t *timeline) findControllerAbort() finding {
	wasAborted := true // an abort before the window does not count
	for i := range t.moments {
		m := &t.moments[i]
		isAborted := m.workload != nil && isControllerAbort(m.workload)
		if isAborted && !wasAborted {
			cause := abortCausePattern.FindStringSubmatch(m.workload.Status.Message)[1]
			return t.at(m, finding{value: 1, impact: "aborted by the controller (" + cause + ")"})
		}
		wasAborted = isAborted
	}
	return finding{}
}

// AbortedPodCounter follows the size of an aborted version through successive states of a Rollout.
type AbortedPodCounter struct {
	// Max is the largest size that the version had after the abort had scaled it to zero.
	Max                    int
	hadPods, wasScaledDown bool
}

// Observe adds a state. size is the desired pod count of the Rollout's current version.
func (c *AbortedPodCounter) Observe(isAborted bool, size int) {
	switch {
	case !isAborted:
		c.hadPods, c.wasScaledDown = size > 0, false
	case size == 0:
		c.wasScaledDown = c.hadPods
	case c.wasScaledDown:
		c.Max = max(c.Max, size)
	default:
		c.hadPods = true
	}
}

func (t *timeline) findAbortedPods() (out finding) {
	counter := AbortedPodCounter{hadPods: true}
	for i := range t.moments {
		m := &t.moments[i]
		if m.workload == nil {
			continue
		}
		st := &m.workload.Status
		counter.Observe(st.Abort && !st.PromoteFull && st.CurrentPodHash != st.StableRS, m.size)
		if float64(counter.Max) > out.value {
			out = t.at(m, abortedPodsFinding(counter.Max))
		}
	}
	return out
}

func abortedPodsFinding(pods int) finding {
	return finding{value: float64(pods), impact: "the aborted version " + plural.Count(pods, "pod") + " again"}
}

// findAbortedTraffic finds the first move that leaves traffic with an aborted version, although the controller has
// completed the abort.
func (t *timeline) findAbortedTraffic() finding {
	points, moves := pointsOf(t.set, recording.AbortedTrafficSeries), t.moves()
	for i := range moves {
		end := t.endOf(moves, i)
		last := t.indexAt(end)
		if last < 0 || t.moments[last].State != Converged && t.moments[last].scaleDownDeadline == "" {
			continue
		}
		before := lists.Filter(points, func(p series.Point) bool { return p.Time <= end })
		if n := len(before); n > 0 && before[n-1].Value.Num > 0 {
			p := before[n-1]
			return finding{value: p.Value.Num, since: p.Time, source: p.SourceRef, impact: fmt.Sprintf(
				"%g %% of the traffic with the aborted version, which still runs in %s", p.Value.Num, p.Value.Text)}
		}
	}
	return finding{skipReason: t.whyEndIsUnknown([]string{recording.ResourcePods, recording.ResourceServices})}
}
