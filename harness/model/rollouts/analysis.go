package rollouts

// AnalysisPosition is the place in a Rollout's strategy that starts an analysis.
type AnalysisPosition string

// The positions of an analysis. All but the background analysis block the update.
const (
	PositionStep          AnalysisPosition = "step"
	PositionExperiment    AnalysisPosition = "experiment"
	PositionPrePromotion  AnalysisPosition = "pre-promotion"
	PositionPostPromotion AnalysisPosition = "post-promotion"
	PositionBackground    AnalysisPosition = "background"
)

// AnalysisPositions returns all positions, starting with those that block the update.
func AnalysisPositions() []AnalysisPosition {
	return []AnalysisPosition{PositionStep, PositionExperiment, PositionPrePromotion, PositionPostPromotion, PositionBackground}
}

// Candidates returns the positions at which a move looks for a running analysis, in order. The
// empty position stands for all of them.
func (p AnalysisPosition) Candidates() []AnalysisPosition {
	if p == "" {
		return AnalysisPositions()
	}
	return []AnalysisPosition{p}
}

// analysisPhase is the phase of an AnalysisRun or an Experiment. An AnalysisRun runs until a move ends
// it or the controller terminates it.
type analysisPhase uint8

const (
	analysisAbsent analysisPhase = iota
	analysisRunning
	analysisPassed
	analysisFailed // the controller treats the phase Error like Failed
	analysisInconclusive
)

// phaseByOutcome maps the moves that end an analysis to its resulting phase.
var phaseByOutcome = map[MoveKind]analysisPhase{
	MoveAnalysisPasses: analysisPassed, MoveAnalysisFails: analysisFailed, MoveAnalysisErrors: analysisFailed,
	MoveAnalysisInconclusive: analysisInconclusive,
}

// end sets the result of a running analysis.
func (a *analysisPhase) end(result analysisPhase) {
	if *a == analysisRunning {
		*a = result
	}
}

// terminate cancels a running analysis. It has not failed, so it counts as successful
// (analysis/analysis.go, assessRunStatus, v1.8.3).
func (a *analysisPhase) terminate() { a.end(analysisPassed) }

// analysisRuns holds the phases of the AnalysisRuns that the Rollout's status names.
type analysisRuns struct {
	step, background, prePromotion, postPromotion analysisPhase
	// stepIndex is the canary step that started the step analysis.
	stepIndex int32
}

func (a *analysisRuns) count(phase analysisPhase) (n int) {
	for _, is := range [...]analysisPhase{a.step, a.background, a.prePromotion, a.postPromotion} {
		if is == phase {
			n++
		}
	}
	return n
}

// at returns the phase of the analysis at a position. For PositionExperiment it is the phase of the
// Experiment.
func (s *State) at(position AnalysisPosition) *analysisPhase {
	switch position {
	case PositionExperiment:
		return &s.experiment.phase
	case PositionPrePromotion:
		return &s.analyses.prePromotion
	case PositionPostPromotion:
		return &s.analyses.postPromotion
	case PositionBackground:
		return &s.analyses.background
	}
	return &s.analyses.step
}

// RunningAnalysis returns the position of the analysis that a move for the given position would end,
// or "" if none is running there.
func (m *Machine) RunningAnalysis(position AnalysisPosition) AnalysisPosition {
	w := &m.world
	if w.analyses == (analysisRuns{}) && w.experiment.phase == analysisAbsent {
		return ""
	}
	for _, at := range position.Candidates() {
		if *w.at(at) == analysisRunning && (at != PositionExperiment || !w.experiment.analysesPassed) {
			return at
		}
	}
	return ""
}

// BlockingAnalysis returns the position of the analysis that the update waits for, or "". An Experiment
// that ends after its duration does not count.
func (m *Machine) BlockingAnalysis() AnalysisPosition {
	at := m.RunningAnalysis("")
	if at == PositionBackground || at == PositionExperiment && m.world.experiment.spec.endsByItself() {
		return ""
	}
	return at
}

// IsWaitingForAnalysis reports whether the controller is waiting for an AnalysisRun or an Experiment.
func (m *Machine) IsWaitingForAnalysis() bool {
	return m.BlockingAnalysis() != "" || m.world.experiment.phase == analysisRunning
}

// HasFailedAnalysis reports whether the Rollout's status names a failed AnalysisRun.
func (m *Machine) HasFailedAnalysis() bool { return m.world.analyses.count(analysisFailed) > 0 }

// endAnalysis performs a move that ends an analysis.
func (m *Machine) endAnalysis(mv RolloutMove) {
	at, e := m.RunningAnalysis(mv.Position), &m.world.experiment
	switch {
	case at == PositionExperiment && mv.Kind == MoveAnalysisPasses && e.spec.Analyses > 0 && e.spec.endsByItself():
		e.analysesPassed = true
	case at != "":
		m.world.at(at).end(phaseByOutcome[mv.Kind])
	}
}

// analyse starts, cancels and reacts to AnalysisRuns (upstream's reconcileAnalysisRuns).
// rollout/analysis.go:73 (v1.8.2)
func (p *reconciler) analyse() {
	spec, runs := p.m.spec, &p.m.world.analyses
	if *runs == (analysisRuns{}) && !p.mayStartAnalysis() {
		return
	}
	switch v := p.view(); {
	case p.skipsAnalysis(v):
		runs.step.terminate()
		runs.background.terminate()
		runs.prePromotion.terminate()
		runs.postPromotion.terminate()
		if p.rules.ForgetsCancelledAnalysis {
			runs.step, runs.background = analysisAbsent, analysisAbsent
		}
	case spec.BlueGreen != nil:
		p.analysePrePromotion(v)
		p.analysePostPromotion(v)
	default:
		p.analyseStep(v)
		p.analyseBackground(v)
	}
}

// mayStartAnalysis reports whether the strategy or the current step has an analysis.
func (p *reconciler) mayStartAnalysis() bool {
	spec, i := p.m.spec, p.start.Status.CurrentStepIndex
	if b := spec.BlueGreen; b != nil {
		return b.HasPrePromotionAnalysis || b.HasPostPromotionAnalysis
	}
	return spec.BackgroundAnalysisFromStep != nil || i < len(spec.Steps) && spec.Steps[i].Analysis
}

// skipsAnalysis reports whether the controller runs no analysis in this reconcile, as after an
// abort or a full promotion. An aborted ReplicaSet with a scale-down deadline makes the first
// reconcile after a retry skip it too, and only that reconcile would replace a failed run.
// rollout/analysis.go:78 (v1.8.2)
func (p *reconciler) skipsAnalysis(v View) bool {
	if v.Aborted || v.Status.PromoteFull || v.StableReplicaSet == nil || v.NewReplicaSet == nil {
		return true
	}
	if p.rules.FastRollback {
		return p.fastRollback(v)
	}
	// A reconcile that removes the deadline and also resizes the ReplicaSet writes no status, so the next
	// one still sees the retry. Recorded on v1.8.2 for a canary, and on v1.9.2 for blue-green.
	repeats := p.retried && p.newSize(v) != v.NewReplicaSet.SpecReplicas
	return v.NewReplicaSet.ScaleDownDeadline != nil && !repeats || p.rules.WindowSkipsAnalysis && p.inWindow()
}

// needsNewRun reports whether the controller replaces a run (needsNewAnalysisRun). It does so in the
// first reconcile after a retry, and after the user has ended the pause for an inconclusive run.
// rollout/analysis.go:161 (v1.8.2)
func (p *reconciler) needsNewRun(run analysisPhase) bool {
	s := &p.start.Status
	atPause := s.isPausedByStrategy() && (p.m.spec.BlueGreen != nil || p.rules.InconclusiveHoldsAtPause)
	switch {
	case run == analysisAbsent:
		return true
	case s.ControllerPause && !atPause:
		return run == analysisInconclusive
	}
	return p.retried
}

// react pauses the update for an inconclusive run and aborts it for a failed one.
// rollout/analysis.go:149 (v1.8.2)
func (p *reconciler) react(run analysisPhase) {
	p.addInconclusive = p.addInconclusive || run == analysisInconclusive
	p.failed = p.failed || run == analysisFailed
}

// startOrReact starts a run if a new one is needed, and otherwise reacts to its phase.
func (p *reconciler) startOrReact(run *analysisPhase) {
	if !p.start.Status.Inconclusive && p.needsNewRun(*run) {
		*run = analysisRunning
	}
	p.react(*run)
}

// analyseStep reconciles the AnalysisRun of the current canary step. rollout/analysis.go:374 (v1.8.2)
func (p *reconciler) analyseStep(v View) {
	runs, index := &p.m.world.analyses, int32(v.Status.CurrentStepIndex)
	switch step := v.step(); {
	case v.Status.Paused:
	case step == nil || !step.Analysis || runs.step != analysisAbsent && runs.stepIndex != index:
		runs.step, runs.stepIndex = analysisAbsent, 0
	default:
		runs.stepIndex = index
		p.startOrReact(&runs.step)
	}
}

// analyseBackground reconciles the background AnalysisRun of a canary. rollout/analysis.go:321 (v1.8.2)
func (p *reconciler) analyseBackground(v View) {
	run, from := &p.m.world.analyses.background, v.Spec.BackgroundAnalysisFromStep
	switch {
	case from == nil || v.Status.FullyPromoted() || v.step() != nil && v.Status.CurrentStepIndex < *from:
		*run = analysisAbsent
	case !v.Status.Inconclusive:
		p.startOrReact(run)
	}
}

// analysePrePromotion reconciles the AnalysisRun that precedes the switch of the active Service.
// rollout/analysis.go:232 (v1.8.2)
func (p *reconciler) analysePrePromotion(v View) {
	if !v.Spec.BlueGreen.HasPrePromotionAnalysis {
		return
	}
	whole, s := v.saturated(), v.Status
	if n := v.Spec.BlueGreen.PreviewReplicas; n != nil {
		whole = v.NewReplicaSet.SpecReplicas == *n && v.NewReplicaSet.Available == *n
	}
	due := s.ActiveSelector != "" && s.ActiveSelector != v.NewReplicaSet.Version
	p.analyseBlueGreen(v, &p.m.world.analyses.prePromotion, due, whole, RulePrePromotionAnalysis)
}

// analysePostPromotion reconciles the AnalysisRun that follows the switch of the active Service.
// rollout/analysis.go:290 (v1.8.2)
func (p *reconciler) analysePostPromotion(v View) {
	if v.Spec.BlueGreen.HasPostPromotionAnalysis {
		due := v.Status.ActiveSelector == v.NewReplicaSet.Version
		p.analyseBlueGreen(v, &p.m.world.analyses.postPromotion, due, v.saturated(), RulePostPromotionAnalysis)
	}
}

// analyseBlueGreen runs an analysis while it is due and all of its pods are available (whole). The
// controller also reacts to the result of a run that is no longer due.
func (p *reconciler) analyseBlueGreen(v View, run *analysisPhase, due, whole bool, rule Rule) {
	if due && v.Status.StableVersion != v.NewReplicaSet.Version && (whole || *run != analysisAbsent && p.rules.AnalysisSurvivesPodLoss) {
		p.startOrReact(run)
		return
	}
	if *run == analysisRunning {
		p.rule, p.cancelsAnalysis = rule, due
	}
	run.terminate()
	p.react(*run)
}

// cancelAnalysesOnScaleIn cancels a blue-green analysis whose ReplicaSet has just shrunk. The next reconcile
// still finds the removed pods in the ReplicaSet's status, and requires exactly the desired number.
// rollout/analysis.go:276, :287 and :300, utils/annotations/annotations.go:257 (v1.8.2)
func (p *reconciler) cancelAnalysesOnScaleIn() {
	v, runs := p.view(), &p.m.world.analyses
	if p.rules.AnalysisSurvivesPodLoss || v.NewReplicaSet == nil || p.live(v.NewReplicaSet).SpecReplicas >= v.NewReplicaSet.Available {
		return
	}
	p.cancelsAnalysis = runs.count(analysisRunning) > 0
	runs.prePromotion.terminate()
	runs.postPromotion.terminate()
}

// passed reports whether the analysis at a position had passed before this reconcile and was not
// replaced in it.
func (p *reconciler) passed(position AnalysisPosition) bool {
	return *p.start.at(position) == analysisPassed && *p.m.world.at(position) == analysisPassed
}

// analysed reports whether the pre-promotion analysis has passed or is not configured
// (completedPrePromotionAnalysis). rollout/pause.go:130 (v1.8.2)
func (p *reconciler) analysed() bool {
	return !p.m.spec.BlueGreen.HasPrePromotionAnalysis || p.passed(PositionPrePromotion)
}
