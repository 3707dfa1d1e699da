package rollouts

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"reckon.dev/reckon/harness/model/sourceref"
)

// Service holds a Service's selector. ManagedByController is true once the controller has adopted
// and annotated the Service.
type Service struct {
	Selector            string `json:"selector,omitempty"`
	ManagedByController bool   `json:"managed,omitempty"`
}

// Subsets holds the version that each DestinationRule subset selects.
type Subsets struct {
	Canary string `json:"canary,omitempty"`
	Stable string `json:"stable,omitempty"`
}

// World is the simulated cluster state of one Rollout, apart from its spec: ReplicaSets, status,
// Services and routing. Recordings of existing Rollouts store it as JSON in their headers.
type World struct {
	ReplicaSets []ReplicaSet `json:"sets"` // oldest first
	State
}

// State holds the simulated cluster state of one Rollout apart from its ReplicaSets: the status,
// Services and routing. It must stay comparable with ==.
type State struct {
	NowSeconds          int     `json:"now"` // seconds
	TemplateVersion     string  `json:"template"`
	Status              Status  `json:"status"`
	Phase               string  `json:"phase,omitempty"`  // status.phase; a failed reconcile does not update it
	CanaryWeight        int     `json:"weight,omitempty"` // canary weight of the VirtualService
	SecondCanaryWeight  int     `json:"second,omitempty"` // canary weight of the second VirtualService
	HasHeaderRoute      bool    `json:"header,omitempty"` // whether the managed header route exists
	CanaryService       Service `json:"canaryService,omitzero"`
	StableService       Service `json:"stableService,omitzero"`
	Subsets             Subsets `json:"subsets,omitzero"`
	ActiveService       Service `json:"activeService,omitzero"`
	PreviewService      Service `json:"previewService,omitzero"`
	PodsAwaitingRestart int     `json:"-"` // pods that are older than spec.restartAt
	// RoutedExperiment is the Experiment whose templates have a weight in the route, or nil.
	RoutedExperiment *Experiment `json:"-"`
	analyses         analysisRuns
	experiment       experimentRun
}

// Machine simulates one Rollout and its controller. Reconcile and ReconcileUntilStable run the
// controller. The other mutating methods simulate changes by users or the cluster.
type Machine struct {
	rules ReleaseRules
	// spec is shared between clones, so an edit must replace it.
	spec  *Spec
	world World
	trace *Trace
	woken string
	// steps is the hash of the Rollout's canary steps.
	steps string
	// instantReadiness is true if new pods become available before the next reconcile.
	instantReadiness bool
	// controllerDown is true while no controller runs.
	controllerDown bool
	// specPaused is the value of the Rollout's spec.paused.
	specPaused bool
	// watcher is the callback that OnStateChange registered, or nil if the Machine records a trace
	// instead.
	watcher func(*World)
	by      decisionSource
	isIdle  bool
	// before, start and others are scratch buffers for a reconcile's copies of the ReplicaSets.
	before, start, others []ReplicaSet
	// onlyCountedPods is true if the last reconcile only recorded the progress of an update in the
	// status. No decision reads that, so a reconcile that follows immediately changes nothing.
	onlyCountedPods bool
	// lastBasis is the cache of basisOf.
	lastBasis struct {
		rule   Rule
		branch string
		group  ReleaseGroup
		sourceref.Basis
	}
}

// NewMachine returns a Machine without ReplicaSets. Call Deploy to create the first version.
func NewMachine(rules ReleaseRules, spec Spec) *Machine {
	if spec.Routing == "" {
		spec.Routing = RoutingServices
	}
	m := &Machine{rules: rules}
	m.setSpec(spec)
	m.world.Phase = m.phase()
	m.ResetTrace()
	return m
}

// NewMachineFromState returns a Machine for an existing Rollout in the given state. It assumes that the
// controller has already observed the spec's steps.
func NewMachineFromState(rules ReleaseRules, spec Spec, found World) *Machine {
	m := NewMachine(rules, spec)
	m.world = found
	m.world = m.World()
	m.world.Status.StepsHash = m.steps
	m.world.Status.CurrentStepIndex = min(m.world.Status.CurrentStepIndex, len(spec.Steps))
	m.world.Phase = m.phase()
	m.ResetTrace()
	return m
}

// EnableInstantReadiness makes new pods available before the next reconcile. It models an
// application that starts faster than the controller reacts.
func (m *Machine) EnableInstantReadiness() { m.instantReadiness = true }

// Clone returns an independent copy.
func (m *Machine) Clone() *Machine {
	c := *m
	c.world = m.World()
	if m.trace != nil {
		trace := m.Trace()
		c.trace = &trace
	}
	c.before, c.start, c.others = nil, nil, nil
	return &c
}

// OnStateChange registers a callback for every later state that traffic can encounter. That includes the
// states between the Service, subset and weight writes of one reconcile. It turns tracing off.
func (m *Machine) OnStateChange(look func(*World)) {
	m.watcher, m.trace = look, nil
	m.before, m.start, m.others = nil, nil, nil
}

// IsIdle reports, to the callback of OnStateChange, whether a reconcile has left the state unchanged.
func (m *Machine) IsIdle() bool { return m.isIdle }

// DecidingRules returns the controller rules that produced the current state. These are the rule that
// chose or skipped the canary weight, any check that blocked the weight, and rollbackWindow if it
// skipped the steps.
func (m *Machine) DecidingRules() []Rule {
	out := []Rule{cmp.Or(m.by.rule, ruleOf(m.by.branch)), heldBy[m.by.held]}
	if IsInRollbackWindow(m.world.ReplicaSets, m.world.TemplateVersion, m.world.Status.StableVersion, m.spec.RollbackWindowRevisions) {
		skips := RuleRollbackWindowSkipsSteps
		if m.spec.BlueGreen != nil {
			skips = RuleFastTrack
		}
		out = append(out, skips)
	}
	return slices.DeleteFunc(out, func(r Rule) bool { return m.rules.Basis(r).Line == 0 })
}

// decisionSource records which controller rules chose or blocked the canary weight in a reconcile.
type decisionSource struct {
	branch string
	rule   Rule
	held   string
}

// heldBy maps the code of each check that can block a traffic weight change (Row.WeightBlockedBy)
// to its controller rule.
var heldBy = map[string]Rule{"G": RuleWaitForStablePods, "I": RuleSubsetGuard}

func (m *Machine) setSpec(spec Spec) { m.spec, m.steps = &spec, "steps "+spec.StepsString() }

// World returns a copy of the present state.
func (m *Machine) World() World {
	w := m.world
	w.ReplicaSets = slices.Clone(m.world.ReplicaSets)
	return w
}

// ReplicaSets returns the current ReplicaSets, oldest first. The caller must not modify them.
func (m *Machine) ReplicaSets() []ReplicaSet { return m.world.ReplicaSets }

// Rules returns the rules of the controller.
func (m *Machine) Rules() ReleaseRules { return m.rules }

// Spec returns the Rollout's spec.
func (m *Machine) Spec() Spec { return *m.spec }

// Status returns the Rollout's status.
func (m *Machine) Status() Status { return m.world.Status }

// CanaryWeight returns the canary weight of the VirtualService.
func (m *Machine) CanaryWeight() int { return m.world.CanaryWeight }

// Decisions holds what the controller has decided, without what it only observes, such as ready pods.
type Decisions struct {
	sizes, stableVersion            string
	canaryWeight, stepIndex         int
	isPaused, isAborted             bool
	canary, stable, active, preview Service
	subsets                         Subsets
}

// Decisions returns the controller's current decisions, for comparison with ==.
func (m *Machine) Decisions() Decisions {
	w := &m.world
	return Decisions{
		sizes: fmt.Sprint(byVersion(w.ReplicaSets, (*ReplicaSet).size, nil)), stableVersion: w.Status.StableVersion,
		canaryWeight: w.CanaryWeight, stepIndex: w.Status.CurrentStepIndex, isPaused: w.Status.Paused, isAborted: w.Status.Abort,
		canary: w.CanaryService, stable: w.StableService, active: w.ActiveService, preview: w.PreviewService, subsets: w.Subsets,
	}
}

// ReplicaSet returns the ReplicaSet of a version and whether it exists.
func (m *Machine) ReplicaSet(version string) (ReplicaSet, bool) {
	if rs := find(m.world.ReplicaSets, version); rs != nil {
		return *rs, true
	}
	return ReplicaSet{}, false
}

// Trace returns what happened since the last ResetTrace.
func (m *Machine) Trace() Trace {
	t := *m.trace
	t.Rows = slices.Clone(t.Rows)
	return t
}

// ResetTrace starts a new trace at the present state.
func (m *Machine) ResetTrace() {
	m.trace = &Trace{Rules: m.rules, Spec: *m.spec}
	m.describe(&m.trace.InitialRow, &Row{})
	m.trace.InitialRow.Trigger = "start"
}

// Deploy applies the pod template of a version. The controller then creates or reuses its
// ReplicaSet.
func (m *Machine) Deploy(version string) {
	m.world.TemplateVersion = version
	m.wake("deploy %s", version)
}

// SetSteps edits the steps of the Rollout.
func (m *Machine) SetSteps(steps []CanaryStep) {
	spec := *m.spec
	spec.Steps = steps
	m.setSpec(spec)
	m.wake("edit steps")
}

// SetReplicas edits spec.replicas, as a user or an autoscaler does.
func (m *Machine) SetReplicas(replicas int) {
	spec := *m.spec
	spec.Replicas = replicas
	m.spec = &spec
	m.wake("scale to %d", replicas)
}

// IsSpecPaused reports whether spec.paused is set.
func (m *Machine) IsSpecPaused() bool { return m.specPaused }

// ValidatePauseIsModelled returns an error if the model cannot predict what setting spec.paused does in the
// Rollout's current state.
//
// With spec.paused the controller resizes no ReplicaSet, not even for a scaling event, and neither
// starts nor completes a step: rollout/canary.go:434, :126, :320 (v1.8.2); :419, :136, :308
// (v1.10.1). It still reconciles Services, routes, analyses and promotions. The model skips the
// whole reconcile, so it covers only a canary in a steady state, where those have nothing to do,
// and only changes of spec.replicas until the resume.
func (m *Machine) ValidatePauseIsModelled() error {
	s := m.world.Status
	_, timedPause := m.SecondsToPauseEnd()
	_, scaleDown := m.SecondsToNextScaleDown()
	unready := slices.ContainsFunc(m.world.ReplicaSets, func(rs ReplicaSet) bool { return rs.Available < rs.SpecReplicas })
	healthy := s.FullyPromoted() && s.Progress.Reason == ReasonAvailable
	switch {
	case m.spec.BlueGreen != nil:
		return errors.New("spec.paused can be simulated only for the canary strategy")
	case m.controllerDown:
		return errors.New("spec.paused can be simulated only while the controller runs")
	case m.spec.Replicas == 0 || unready || timedPause || scaleDown || s.Abort || !healthy && !s.Paused:
		return errors.New("spec.paused can be simulated only for a Rollout that is healthy or at an indefinite pause step, " +
			"with at least one pod, all pods ready and no scale-down pending")
	case healthy && !m.rules.IgnoresPauseWhenCompleted: // the pause also rewrites the Progressing condition
		return errors.New("for this release, spec.paused can be simulated only at an indefinite pause step")
	}
	return nil
}

// EditWeightExternally simulates another client changing the canary weight of the first VirtualService.
func (m *Machine) EditWeightExternally(weight int) {
	m.world.CanaryWeight = weight
	m.recordExternalWrite(fmt.Sprintf("edit weight to %d", weight))
	m.wake("edited")
}

// recordExternalWrite adds a trace row for another client's write, as a watch sees it before the
// controller reacts.
func (m *Machine) recordExternalWrite(move string) {
	if m.watcher == nil {
		m.addRow(move)
	}
}

// MakePodsAvailable makes n pods of a version available, or as many as its ReplicaSet has.
func (m *Machine) MakePodsAvailable(version string, n int) {
	rs := find(m.world.ReplicaSets, version)
	if rs == nil {
		return
	}
	rs.Available = max(0, min(n, rs.StatusReplicas))
	if m.watcher == nil { // the most frequent move, for which wake is too slow
		m.woken = "ready " + version + " " + strconv.Itoa(rs.Available)
	}
}

// AdvanceClock advances the clock. Pauses and scale-down deadlines expire in the next reconcile.
func (m *Machine) AdvanceClock(seconds int) {
	m.world.NowSeconds += seconds
	m.world.experiment.expire(m.world.NowSeconds)
	if m.watcher == nil {
		m.woken = "elapse " + strconv.Itoa(seconds) + "s"
	}
}

// wake records the description of the action that triggers the next reconcile, for the trace.
func (m *Machine) wake(format string, args ...any) {
	if m.watcher == nil {
		m.woken = fmt.Sprintf(format, args...)
	}
}

// Reconcile runs the controller once and reports whether anything changed. The ReplicaSet
// controller and the informers then catch up immediately.
func (m *Machine) Reconcile() bool {
	m.onlyCountedPods = false
	if m.controllerDown {
		m.recordExternalWrite(m.woken)
		m.woken = ""
		return false
	}
	m.before = append(m.before[:0], m.world.ReplicaSets...)
	before := m.world.State
	p := &reconciler{m: m, rules: m.rules}
	p.start.ReplicaSets, p.start.State = m.before, before
	p.notifyWatcher()
	if !m.specPaused { // see ValidatePauseIsModelled
		p.reconcile()
	}
	p.notifyWatcher()
	m.syncPods()
	sameSets := slices.EqualFunc(m.before, m.world.ReplicaSets, ReplicaSet.same)
	changed := !sameSets || before != m.world.State
	m.isIdle = !changed
	p.notifyWatcher()
	m.isIdle = false
	m.onlyCountedPods = changed && sameSets && m.watcher == nil && len(p.events) == 0 && onlyCountsDiffer(before, &m.world.State)
	if m.specPaused {
		m.world.Phase = PhasePaused // utils/rollout/rolloututil.go:102 (v1.8.2)
	} else if p.err == "" {
		m.world.Phase = m.phase()
	}
	if m.watcher == nil {
		m.record(p, m.before)
	}
	if m.spec.PingPong && before.Status.StableVersion != m.world.Status.StableVersion {
		m.world.SwapPingPong()
		m.recordExternalWrite("roles change")
		if m.watcher == nil {
			m.trace.Rows[len(m.trace.Rows)-1].WeightWrittenBeforeSubsets = true // the swap is a single write
		}
	}
	return changed
}

// onlyCountsDiffer reports whether two states of an unpaused update differ only in the status's pod
// counts and in the start of the progress deadline.
func onlyCountsDiffer(was State, now *State) bool {
	s := &was.Status
	if s.Progress.Reason != ReasonUpdated || s.Paused || s.Healthy {
		return false
	}
	s.PodCounts, s.Progress.DeadlineStartSeconds = now.Status.PodCounts, now.Status.Progress.DeadlineStartSeconds
	return was == *now
}

// repeatReconcile records the reconcile that follows one with onlyCountedPods, without running it.
// That saves a third of the reconciles while pods become ready one by one.
func (m *Machine) repeatReconcile() {
	t := m.trace
	t.Rows = append(t.Rows, *t.lastRow())
	row := t.lastRow()
	row.Trigger, row.ReconcileNumber, m.onlyCountedPods = TriggerOwnWrite, len(t.Rows), false
}

// SwapPingPong swaps the roles and weights of the ping and pong Services, as a promotion does.
func (s *State) SwapPingPong() {
	s.CanaryService, s.StableService, s.CanaryWeight = s.StableService, s.CanaryService, 100-s.CanaryWeight
}

// ReconcileUntilStable reconciles until nothing changes, at most max times, and returns the number of reconciles.
// A result of max means that the Rollout may not have settled.
func (m *Machine) ReconcileUntilStable(max int) int {
	for n := 1; n <= max; n++ {
		if !m.Reconcile() {
			return n
		}
	}
	return max
}

// syncPods models the ReplicaSet controller. It creates missing pods as unavailable and deletes
// surplus pods, unavailable ones first.
func (m *Machine) syncPods() {
	for i := range m.world.ReplicaSets {
		rs := &m.world.ReplicaSets[i]
		rs.StatusReplicas = rs.SpecReplicas
		rs.Available = min(rs.Available, rs.SpecReplicas)
		if m.instantReadiness {
			rs.Available = rs.SpecReplicas
		}
	}
}

func (m *Machine) record(p *reconciler, before []ReplicaSet) {
	sizesBefore := byVersion(before, (*ReplicaSet).size, m.trace.lastRow().SizeByVersion)
	row := m.addRow(cmp.Or(m.woken, TriggerOwnWrite))
	m.woken, row.SizesWhenWeightWritten = "", sizesBefore
	row.WeightDecisionBranch, row.DesiredWeight = p.decision.Branch, p.decision.DesiredWeight
	row.Basis = m.basisOf(p.rule, p.decision.Branch)
	row.WeightBlockedBy, row.Events, row.Err = p.held, p.events, p.err
	row.WeightWrittenBeforeSubsets, row.SizesAfterCleanup, row.CancelsAnalysis = p.weightFirst, p.sizesAfterCleanup, p.cancelsAnalysis
	if !m.trace.isRacing() {
		row.Race = m.startRace(p, before)
	}
	if p.held != "" {
		row.BlockingCheckSource = p.rules.Basis(heldBy[p.held])
	}
}

// basisOf returns the source location of a rule, or else of a branch of WeightDecision. It caches
// the last result, because consecutive reconciles mostly decide alike.
func (m *Machine) basisOf(rule Rule, branch string) sourceref.Basis {
	if c := &m.lastBasis; c.rule != rule || c.branch != branch || c.group != m.rules.Group {
		c.rule, c.branch, c.group, c.Basis = rule, branch, m.rules.Group, m.rules.Basis(cmp.Or(rule, ruleOf(branch)))
	}
	return m.lastBasis.Basis
}

// addRow appends the present state to the trace and returns the new row.
func (m *Machine) addRow(trigger string) *Row {
	t := m.trace
	last := t.lastRow()
	t.Rows = append(t.Rows, Row{})
	row := &t.Rows[len(t.Rows)-1]
	m.describe(row, last)
	row.Trigger, row.ReconcileNumber = trigger, len(t.Rows)
	return row
}

// describe writes the present state into an empty row. It shares unchanged pod counts with last.
func (m *Machine) describe(r, last *Row) {
	w := &m.world
	r.AtSeconds, r.Replicas, r.Phase = w.NowSeconds, m.spec.Replicas, w.Phase
	r.CanaryWeight, r.StatusWeight = w.CanaryWeight, w.Status.Weights.Canary
	r.SecondCanaryWeight, r.HasHeaderRoute = w.SecondCanaryWeight, w.HasHeaderRoute
	r.SizeByVersion = byVersion(w.ReplicaSets, (*ReplicaSet).size, last.SizeByVersion)
	r.SizesWhenWeightWritten = r.SizeByVersion
	r.AvailableByVersion = byVersion(w.ReplicaSets, (*ReplicaSet).available, last.AvailableByVersion)
	r.StepIndex, r.StableVersion, r.CurrentVersion = w.Status.CurrentStepIndex, w.Status.StableVersion, w.Status.CurrentVersion
	r.Abort, r.Paused, r.Restarting = w.Status.Abort, w.Status.Paused, w.PodsAwaitingRestart > 0
	r.RunningAnalyses = w.analyses.count(analysisRunning) + w.experiment.runningAnalyses()
	r.RunningExperiment, r.RoutedExperiment = w.experiment.running(), w.RoutedExperiment
	r.CanaryService, r.StableService, r.Subsets = w.CanaryService.Selector, w.StableService.Selector, w.Subsets
	r.ActiveSelector, r.PreviewSelector = w.ActiveService.Selector, w.PreviewService.Selector
}
