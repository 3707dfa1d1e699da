package rolloutscript

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// Simulation runs a script on the controller model. It translates each script move into model moves
// as it goes, because the translation depends on the state that the previous move left.
type Simulation struct {
	simulator *rollouts.Simulator
	// modelMoves counts the actions applied to the controller model so far. isClone is set in a copy
	// that only looks ahead and so records no trace.
	modelMoves int
	isClone    bool
	// versions lists the deployed versions, starting with v1.
	versions []string
	// manifestSpec is the spec as the manifest declares it, and updated is the version of the last
	// update move.
	manifestSpec *rollouts.Spec
	updated      string
	// params is nil in a search. labels assigns versions to applied and patched templates, and applied
	// is nil before the first apply move.
	params  *Params
	labels  moves.Versions
	applied *appliedManifest
	// templateEdited is set after an apply or a patch of the template. templatePatched is set if the
	// template may have fields that the manifest lacks, and fieldsEdited if the rest of the spec may.
	templateEdited, templatePatched, fieldsEdited bool
	// steps holds the Rollout's current steps, and initialSteps its original ones.
	steps, initialSteps rolloutspec.Steps
	// lost counts, by version, the pods that a "lose" move made unready and no "regain" move has
	// restored. It has no zero entries.
	lost   map[string]int
	timing podTiming
	// notes warn the script's author about effects they may not expect.
	notes []string
	// noOpMoves holds the script index of each move that had nothing to act on.
	noOpMoves []int
	// currentPhase is the phase being simulated. validationErr explains the first move that cannot
	// be run.
	currentPhase  ScriptPhase
	validationErr error
	// gap is the first move that can be run but not predicted. What is simulated after it serves only
	// to validate the script.
	gap *runner.Gap
	// phases holds what each phase so far has left behind.
	phases []phaseEnd
	// scriptEndsAnalyses is set if the script specifies how analyses end.
	scriptEndsAnalyses bool
	// analyses is the result of Params.analyses, and laterMoves the part of the script after currentPhase.
	analyses   *rolloutspec.Analyses
	laterMoves Script
	// BeforeAnalysisPasses, if set, is called before an analysis passes by itself. Clone does not copy it.
	BeforeAnalysisPasses func(rollouts.AnalysisPosition)
	// hpaSync is the result of the script's load move, or nil if it has none.
	hpaSync *hpaSync
	// kubernetes is the release of the HPA controller.
	kubernetes string
	// ReconcilesForever is set if the controller did not reach a steady state after some move.
	ReconcilesForever bool
}

// phaseEnd describes the simulated state at the end of a ScriptPhase.
type phaseEnd struct {
	ScriptPhase
	lost                          map[string]int
	isTransient, isControllerDown bool
}

// podTiming selects one way in which pods may become ready on a cluster where Reckon does not control
// them. In the zero value, pods become ready one by one, and a move that waits for a canary weight
// happens as soon as that weight is reached.
type podTiming struct {
	// together makes all unready pods become ready at once.
	together bool
	// prompt makes new pods ready before the controller's next reconcile.
	prompt bool
	// late delays a move that waits for a canary weight until just before the weight changes again.
	late bool
}

// maxWaitSeconds is the longest controller timer that a move waits for. Longer timers, such as a
// one-hour scale-down delay, keep running while the script continues.
const maxWaitSeconds = 60

// NewSimulation returns a simulation in which v1 is deployed and ready.
func NewSimulation(rules rollouts.ReleaseRules, spec rollouts.Spec) *Simulation {
	return resumeSimulation(runner.DeployInitialVersion(rollouts.NewMachine(rules, spec)), rollouts.V1)
}

// resumeSimulation starts a simulation from a simulator in which versions are already deployed.
func resumeSimulation(simulator *rollouts.Simulator, versions ...string) *Simulation {
	simulator.EndSetUp()
	return &Simulation{simulator: simulator, versions: versions, updated: versions[len(versions)-1],
		manifestSpec: new(simulator.Machine.Spec())}
}

// simulate runs the whole script on the model.
func (p *Params) simulate(on runner.Environment, pace podTiming) *Simulation {
	c := p.newSimulation(on, pace)
	c.runPhases(p.Script.Phases(c.initialSteps))
	c.finishScript()
	return c
}

// newSimulation returns a simulation in the state before the script's first move.
func (p *Params) newSimulation(on runner.Environment, pace podTiming) (c *Simulation) {
	if p.LiveRollout == nil {
		c = NewSimulation(on.Rules, p.ModelSpec())
	} else {
		c = resumeSimulation(rollouts.NewSimulator(rollouts.NewMachineFromState(on.Rules, p.ModelSpec(), p.LiveRollout.InitialState)),
			p.LiveRollout.versions()...)
	}
	c.params = p
	if p.UserRollout.IsPaused() { // a Rollout that is paused from the start never gets pods
		if err := c.Machine().ValidatePauseIsModelled(); err != nil {
			c.gap = &runner.Gap{Param: rolloutspec.ManifestParam, Reason: err.Error()}
		}
		c.do(rollouts.MoveOfKind(rollouts.MovePause))
		c.simulator.EndSetUp()
	}
	c.steps, c.initialSteps, c.timing, c.analyses = p.steps(), p.steps(), pace, p.analyses()
	c.kubernetes = scenario.ControllerManagerVersion(on.Versions)
	if pace.prompt {
		c.Machine().EnableInstantReadiness()
	}
	c.scriptEndsAnalyses = p.Script.endsAnalyses() &&
		slices.ContainsFunc(c.manifestSpec.Steps, func(s rollouts.CanaryStep) bool { return s.Analysis })
	return c
}

// Clone returns a copy that continues from the current state without recording a trace or notes.
func (c *Simulation) Clone() *Simulation {
	out := *c
	out.simulator, out.lost, out.versions = c.simulator.Clone(), maps.Clone(c.lost), slices.Clip(c.versions)
	out.isClone, out.notes, out.phases, out.BeforeAnalysisPasses = true, nil, nil, nil
	return &out
}

func (c *Simulation) runPhases(phases []ScriptPhase) {
	for _, l := range phases {
		c.simulator.PhaseTitle, c.currentPhase, c.laterMoves = l.Title, l, l.laterMoves
		if c.analyses == nil { // the analyses that replace others run until a move ends them
			c.HoldAnalyses(true)
		}
		what, left := c.expiringTimer()
		c.endPredictionIf(what != "" && len(c.phases) > 0,
			"%s ends after %d s, possibly before this move; a prediction needs at least %d s", what, left, MinStateSeconds)
		c.ApplyMove(l.Move)
		if !l.SkipWait {
			c.AdvanceUntilInputNeeded(l.UntilWeight)
		}
		if c.ReconcilesForever && c.gap == nil {
			c.gap = runner.LoopGap(l.param(), l.firstIndex, l.Move)
			c.gap.EndsInLoop = len(l.laterMoves) == 0
		}
		c.endPredictionIf(c.simulator.HasDecisiveRace(),
			"the result depends on whether the controller reconciles before Kubernetes updates a ReplicaSet's status")
		c.phases = append(c.phases, phaseEnd{l, maps.Clone(c.lost), c.IsTransient(), c.Machine().IsControllerDown()})
	}
}

// finishScript examines the state in which the script ends.
func (c *Simulation) finishScript() {
	stop := len(c.phases)
	for stop > 0 && c.phases[stop-1].isControllerDown {
		stop--
	}
	if stop < len(c.phases) && c.gap == nil {
		c.gap = c.phases[stop].gap("the controller is not started again, and the model predicts only a running controller")
	}
	if why, rules := c.whyUpdateIsBlocked(), c.Machine().Rules(); why != "" {
		c.note("the update is stuck: %s; see %s and %s", why,
			rules.Basis(rollouts.RuleStaleAnnotation), rules.Basis(rollouts.RuleScalingEvent))
	}
	if c.isStuck() {
		c.note("the update is stuck: %s is fully available and not paused, but is never promoted", c.Machine().Status().CurrentVersion)
	}
}

// rejectIf records a validation error for the current move if the condition holds, and returns the
// condition. Only the first error is kept.
func (c *Simulation) rejectIf(condition bool, format string, args ...any) bool {
	if condition && c.validationErr == nil {
		c.validationErr = scenario.NewFieldError(c.currentPhase.param(), "%s: %s", c.currentPhase.Move, fmt.Sprintf(format, args...))
	}
	return condition
}

// endPredictionIf ends the prediction before the current move if the condition holds, and returns the
// condition. A run performs that move and the later ones from the state that it observes.
func (c *Simulation) endPredictionIf(condition bool, format string, args ...any) bool {
	if condition && c.gap == nil {
		c.gap = c.currentPhase.gap(fmt.Sprintf(format, args...))
	}
	return condition
}

// predictedPhases returns the phases before the gap, without those at their end whose state a timer
// changes too soon for a run to observe it.
func (c *Simulation) predictedPhases() (out []ScriptPhase) {
	n := slices.IndexFunc(c.phases, func(e phaseEnd) bool { return e.firstIndex >= c.gap.PredictedMoves })
	for n > 0 && c.phases[n-1].isTransient {
		n--
	}
	for _, end := range c.phases[:n] {
		out = append(out, end.ScriptPhase)
	}
	return out
}

// isStuck reports whether an update is in progress although it has no pause, analysis or pod to
// wait for.
func (c *Simulation) isStuck() bool {
	m := c.Machine()
	s := m.Status()
	return !s.FullyPromoted() && !s.Paused && !s.Abort && !m.IsWaitingForAnalysis() && !m.HasUnavailablePods(s.CurrentVersion) &&
		!m.HasUnavailablePods(s.StableVersion) && c.currentPhase.UntilWeight == nil
}

// ScriptPhase is one script move together with what to wait for before the next move.
type ScriptPhase struct {
	Move        ScriptMove
	Title       string
	UntilWeight *int
	// SkipWait is true if the next move is marked "at once", so it starts without waiting for pods
	// or timers.
	SkipWait bool
	// firstIndex and lastIndex are the indexes of the phase's first and last script entry.
	firstIndex, lastIndex int
	laterMoves            Script
}

// param names the phase in an error.
func (l ScriptPhase) param() string { return fmt.Sprintf("script[%d]", l.lastIndex) }

// gap returns the gap that starts with the phase.
func (l ScriptPhase) gap(reason string) *runner.Gap {
	return &runner.Gap{PredictedMoves: l.firstIndex, Param: l.param(), Reason: fmt.Sprintf("%s: %s", l.Move, reason)}
}

// Phases splits the script into phases. An "until" entry joins the move before it. The steps
// supply the weight of "until last weight".
func (s Script) Phases(steps rolloutspec.Steps) []ScriptPhase {
	var out []ScriptPhase
	for i := 0; i < len(s); i++ {
		l := ScriptPhase{Move: s[i], Title: fmt.Sprintf("%d: %s", i+1, s[i]), firstIndex: i}
		if i+1 < len(s) && s[i+1].UntilWeight != nil {
			l.UntilWeight = s[i+1].UntilWeight
			if s[i+1].UntilLastWeight {
				canary := v1alpha1.CanaryStrategy{Steps: runner.ToCanarySteps(steps.ModelSteps())}
				l.UntilWeight = new(manifest.StepsOf(&canary).LastPartialPercent())
			}
			l.Title += " " + s[i+1].String()
			i++
		}
		l.lastIndex, l.SkipWait = i, l.UntilWeight == nil && i+1 < len(s) && s[i+1].WithoutWaiting
		l.laterMoves = s[i+1:]
		out = append(out, l)
	}
	return out
}

// ApplyMove applies one script move and simulates the controller's immediate reaction. Call
// AdvanceUntilInputNeeded for what follows over time.
func (c *Simulation) ApplyMove(move ScriptMove) {
	c.FreezeReadiness()
	before := c.modelMoves
	c.dispatch(move)
	if c.modelMoves == before {
		c.do(rollouts.AdvanceClock(1)) // a no-op move becomes one second in which nothing should change
	}
}

// MinStateSeconds is how long a pause or scale-down delay must still last for the script to reliably
// act before it ends.
const MinStateSeconds = 10

// IsTransient reports whether a pause or scale-down delay ends so soon that a real run could not
// reliably apply the next move before it does.
func (c *Simulation) IsTransient() bool {
	what, _ := c.expiringTimer()
	return what != ""
}

// expiringTimer describes the pause or scale-down delay that ends within MinStateSeconds, and
// returns the seconds left. It returns "" if there is none.
func (c *Simulation) expiringTimer() (what string, left int) {
	what = "the pause"
	left, ends := c.Machine().SecondsToPauseEnd()
	if !ends {
		what = "the Experiment"
		left, ends = c.Machine().SecondsToExperimentEnd()
	}
	if !ends {
		what = "the scale-down delay"
		left, ends = c.Machine().SecondsToNextScaleDown()
	}
	if !ends || left >= MinStateSeconds {
		return "", 0
	}
	return what, left
}

// Machine returns the controller model in its current state.
func (c *Simulation) Machine() *rollouts.Machine { return c.simulator.Machine }

// PodsHeldUnready returns how many pods of version are held unready until a "regain" move restores them.
func (c *Simulation) PodsHeldUnready(version string) int { return c.lost[version] }

// do applies one action to the controller model and updates the count of pods that are held unready.
func (c *Simulation) do(mv rollouts.RolloutMove) {
	var before map[string]int // spec.replicas by version, needed only while pods are held unready
	if len(c.lost) > 0 {
		before = map[string]int{}
		for _, rs := range c.Machine().ReplicaSets() {
			before[rs.Version] = rs.SpecReplicas
		}
	}
	rested := true
	c.modelMoves++
	if c.isClone {
		rested = c.simulator.ApplyUnrecorded(mv)
	} else {
		rested = c.simulator.Apply(mv)
	}
	c.ReconcilesForever = c.ReconcilesForever || !rested
	for _, rs := range c.Machine().ReplicaSets() {
		if c.lost[rs.Version] > 0 { // a scale-down deletes unready pods first
			c.setLost(rs.Version, c.lost[rs.Version]-max(0, before[rs.Version]-rs.SpecReplicas))
		}
	}
}

// RestorePods lets the pods of version that a "lose" move made unready become ready again.
func (c *Simulation) RestorePods(version string) { c.setLost(version, 0) }

// setLost sets how many pods of version are held unready.
func (c *Simulation) setLost(version string, pods int) {
	if pods <= 0 {
		delete(c.lost, version)
		return
	}
	if c.lost == nil {
		c.lost = map[string]int{}
	}
	c.lost[version] = pods
}

func (c *Simulation) note(format string, args ...any) {
	if c.isClone {
		return
	}
	c.notes = append(c.notes, fmt.Sprintf("move %s: ", c.simulator.PhaseTitle)+fmt.Sprintf(format, args...))
}

// noteNoOp lists and explains a move that has nothing to act on.
func (c *Simulation) noteNoOp(format string, args ...any) {
	c.noOpMoves = append(slices.Clip(c.noOpMoves), c.currentPhase.firstIndex) // clones share the slice
	c.note(format, args...)
}

// FreezeReadiness stops further pods from becoming ready by themselves, so that the simulation can
// make them ready one by one.
func (c *Simulation) FreezeReadiness() { c.freeze(0) }

// freeze stops further pods from becoming ready in each ReplicaSet whose spec.replicas is at least
// size.
func (c *Simulation) freeze(size int) {
	for _, rs := range c.Machine().ReplicaSets() {
		if rs.SpecReplicas >= size && c.simulator.ReadyLimits[rs.Version] > rs.Available {
			c.do(rollouts.AllowReadyPods(rs.Version, rs.Available))
		}
	}
}

// maxModelMoves limits the simulated events, such as pods becoming ready and timers firing, that
// follow one script move.
const maxModelMoves = 5000

// AdvanceUntilInputNeeded simulates until the controller needs user input: pods become ready one by one, timed
// pauses end, and old ReplicaSets are scaled down. If until is not nil, it stops once the canary
// has completed the step that sets that weight.
func (c *Simulation) AdvanceUntilInputNeeded(until *int) { c.advance(until, maxWaitSeconds) }

// AdvanceAllTimers is like AdvanceUntilInputNeeded but also waits for timers longer than
// maxWaitSeconds.
func (c *Simulation) AdvanceAllTimers() { c.advance(nil, math.MaxInt) }

func (c *Simulation) advance(until *int, patience int) {
	for range maxModelMoves {
		c.freeze(1) // a ReplicaSet that shrank may grow again before the next move
		if until != nil && c.ReachedCanaryWeight() >= *until && (!c.timing.late || c.nextEventExceeds(*until)) {
			return
		}
		if !c.readyNextPod() && !c.passAnalysis() && !c.fireNextTimer(patience) {
			if until != nil {
				c.note(
					"the canary weight stops at %d %%, below the weight that the move \"until\" waits for",
					c.ReachedCanaryWeight())
			}
			return
		}
	}
}

// nextEventExceeds reports whether the next pod or timer event takes the canary beyond weight, or
// there is no such event. It is always true at 100 %, because a promoted Rollout that still has old
// pods is a different state from one without them.
func (c *Simulation) nextEventExceeds(weight int) bool {
	next := c.Clone()
	return weight >= 100 || !next.readyNextPod() && !next.fireNextTimer(maxWaitSeconds) || next.ReachedCanaryWeight() > weight
}

// ReachedCanaryWeight returns the weight that the canary has reached.
func (c *Simulation) ReachedCanaryWeight() int { return reachedWeight(c.Machine()) }

// reachedWeight returns the weight of the last completed step, capped at the canary's actual
// traffic weight. The cap matters for a rollback inside rollbackWindow, which skips all steps
// before it has a pod.
func reachedWeight(m *rollouts.Machine) int {
	status, spec, weight := m.Status(), m.Spec(), 0
	if status.StableVersion == status.CurrentVersion {
		return 100
	}
	for i, step := range spec.Steps {
		if step.SetWeight != nil && i < status.CurrentStepIndex {
			weight = *step.SetWeight
		}
	}
	if spec.Routing != rollouts.RoutingNone {
		return min(weight, m.CanaryWeight())
	}
	return weight
}

// readyNextPod makes one more pod ready in the oldest version that has an unready one. It reports
// whether there was such a pod.
func (c *Simulation) readyNextPod() bool {
	for _, rs := range c.Machine().ReplicaSets() {
		if maxReady := rs.SpecReplicas - c.lost[rs.Version]; rs.Available < maxReady {
			if !c.timing.together {
				maxReady = rs.Available + 1
			}
			c.do(rollouts.AllowReadyPods(rs.Version, maxReady))
			return true
		}
	}
	return false
}

// fireNextTimer advances the clock to the controller's next timer and reports whether there was
// one. It ignores scale-down and progress deadlines that are further away than the given number of
// seconds.
func (c *Simulation) fireNextTimer(patience int) bool {
	if c.Machine().IsControllerDown() {
		return false
	}
	m := c.Machine()
	next, found := m.SecondsToPauseEnd()
	if !found {
		next, found = c.secondsToExperimentEnd()
	}
	for _, timer := range []func() (int, bool){m.SecondsToNextScaleDown, m.SecondsToProgressDeadline} {
		if seconds, ok := timer(); ok && seconds <= patience && (!found || seconds < next) {
			next, found = seconds, true
		}
	}
	if found {
		c.do(rollouts.AdvanceClock(next))
	}
	return found
}
