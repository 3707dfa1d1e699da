package rollouts

// A Run is the AnalysisRun that an update waits for: that of a step, or the one before a
// blue-green promotion. It goes on until somebody says how it ends.
type Run string

// The phases of a Run; "" is none.
const (
	Running Run = "running"
	Passed  Run = "passed"
	Failed  Run = "failed"
)

// Analysing says whether the controller waits for an analysis.
func (m *Machine) Analysing() bool { return m.world.Run == Running }

// end ends the analysis that runs, if one does. One that the controller ends before it has
// failed counts as successful (analysis/analysis.go, assessRunStatus, v1.8.3).
func (m *Machine) end(as Run) {
	if m.Analysing() {
		m.world.Run = as
	}
}

// skipsAnalysis is the head of reconcileAnalysisRuns. rollout/analysis.go:78 (v1.8.2)
func (p *pass) skipsAnalysis(v View) bool {
	if v.Aborted || v.Status.PromoteFull || v.Stable == nil || v.New == nil {
		return true
	}
	if p.rules.FastRollback {
		return p.fastRollback(v)
	}
	return v.New.Deadline != nil || p.rules.WindowSkipsAnalysis && p.inWindow()
}

// analyseStep is reconcileStepBasedAnalysisRun. rollout/analysis.go:374 (v1.8.2)
func (p *pass) analyseStep() {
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

// analysePreview is reconcilePrePromotionAnalysisRun. rollout/analysis.go:232 (v1.8.2)
func (p *pass) analysePreview() {
	v, w := p.view(), &p.m.world
	if p.skipsAnalysis(v) {
		p.m.end(Passed)
		return
	}
	whole := v.saturated()
	if n := v.Spec.BlueGreen.PreviewReplicas; n != nil {
		whole = v.New.Size == *n && v.New.Available == *n
	}
	switch s := v.Status; {
	case s.Stable == v.New.Version, s.Active == "", s.Active == v.New.Version, !whole && (w.Run == "" || !p.rules.AnalysisOutlivesPods):
		p.m.end(Passed)
		if p.start.Run == Running {
			p.rule = RulePreAnalysis
		}
	case w.Run == "" || p.retried:
		w.Run = Running
	}
	p.failed = w.Run == Failed
}

// analysed is completedPrePromotionAnalysis. rollout/pause.go:130 (v1.8.2)
func (p *pass) analysed() bool { return !p.m.spec.BlueGreen.Analysis || p.start.Run == Passed }
