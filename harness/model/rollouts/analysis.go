package rollouts

// AnalysisPhase is the phase of the AnalysisRun that an update waits for: a step analysis or a
// blue-green pre-promotion analysis. The analysis runs until a move sets its result.
type AnalysisPhase string

// The analysis phases. The empty string means that there is no AnalysisRun.
const (
	Running AnalysisPhase = "running"
	Passed  AnalysisPhase = "passed"
	Failed  AnalysisPhase = "failed"
)

// Analysing reports whether the controller is waiting for an AnalysisRun.
func (m *Machine) Analysing() bool { return m.world.Run == Running }

// endAnalysis sets the result of the running analysis, if any. An analysis that the controller
// terminates before it fails counts as successful (analysis/analysis.go, assessRunStatus, v1.8.3).
func (m *Machine) endAnalysis(as AnalysisPhase) {
	if m.Analysing() {
		m.world.Run = as
	}
}

// skipsAnalysis models the early return of reconcileAnalysisRuns. rollout/analysis.go:78 (v1.8.2)
func (p *reconciler) skipsAnalysis(v View) bool {
	if v.Aborted || v.Status.PromoteFull || v.Stable == nil || v.New == nil {
		return true
	}
	if p.rules.FastRollback {
		return p.fastRollback(v)
	}
	return v.New.Deadline != nil || p.rules.WindowSkipsAnalysis && p.inWindow()
}

// analyseStep models reconcileStepBasedAnalysisRun. rollout/analysis.go:374 (v1.8.2)
func (p *reconciler) analyseStep() {
	steps, i := p.m.spec.Steps, p.start.Status.Index
	switch w := &p.m.world; {
	case i >= len(steps) || !steps[i].Analysis || p.skipsAnalysis(p.view()):
		w.Run = ""
	case w.Run == "":
		w.Run = Running
	default:
		p.failed = w.Run == Failed
	}
}

// analysePreview models reconcilePrePromotionAnalysisRun. rollout/analysis.go:232 (v1.8.2)
func (p *reconciler) analysePreview() {
	v, w := p.view(), &p.m.world
	if p.skipsAnalysis(v) {
		p.m.endAnalysis(Passed)
		return
	}
	whole := v.saturated()
	if n := v.Spec.BlueGreen.PreviewReplicas; n != nil {
		whole = v.New.Size == *n && v.New.Available == *n
	}
	switch s := v.Status; {
	case s.Stable == v.New.Version, s.Active == "", s.Active == v.New.Version, !whole && (w.Run == "" || !p.rules.AnalysisOutlivesPods):
		p.m.endAnalysis(Passed)
		if p.start.Run == Running {
			p.rule = RulePreAnalysis
		}
	case w.Run == "" || p.retried:
		w.Run = Running
	}
	p.failed = w.Run == Failed
}

// analysed reports whether the pre-promotion analysis has passed or is not configured
// (completedPrePromotionAnalysis). rollout/pause.go:130 (v1.8.2)
func (p *reconciler) analysed() bool { return !p.m.spec.BlueGreen.Analysis || p.start.Run == Passed }
