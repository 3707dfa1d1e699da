package rollouts

import (
	"maps"
	"slices"
)

// V1, V2 and V3 name successive versions of the Rollout's pod template.
const (
	V1 = "v1"
	V2 = "v2"
	V3 = "v3"
)

// CreationGapSeconds is how far apart ReplicaSets must be created to have a clear order. Creation
// timestamps have a resolution of one second.
const CreationGapSeconds = 2

// PhaseTitleDeployV1 is the title of the phase that deploys v1.
const PhaseTitleDeployV1 = "deploy v1"

// These limits end a simulation that would run forever. settleMax caps the reconciles after one
// move, and movesMax the moves in one phase.
const (
	settleMax = 100
	movesMax  = 10000
)

// Simulator applies moves to a Machine and lets the controller settle after each one.
type Simulator struct {
	Machine *Machine
	// ReadyLimits is how many pods of each version may be ready, including pods created later. If
	// it is nil, pods become ready only through explicit moves.
	ReadyLimits map[string]int
	// PhaseTitle is the title of the current phase.
	PhaseTitle string

	setUp, stops []MoveResult
	buffers      *buffers
}

// NewSimulator returns a Simulator for m that keeps the current number of ready pods.
func NewSimulator(m *Machine) *Simulator {
	p := &Simulator{Machine: m, ReadyLimits: map[string]int{}}
	p.borrowBuffers()
	for _, rs := range m.ReplicaSets() {
		p.ReadyLimits[rs.Version] = rs.Available
	}
	return p
}

// NewDeployedSimulator returns a Simulator with v1 fully deployed. Further pods become ready only
// through explicit moves.
func NewDeployedSimulator(rules ReleaseRules, spec Spec) *Simulator {
	p := &Simulator{Machine: NewMachine(rules, spec)}
	p.borrowBuffers()
	p.StartPhase(PhaseTitleDeployV1, Deploy(V1))
	p.readyAll(V1)
	p.Apply(AdvanceClock(CreationGapSeconds))
	p.EndSetUp()
	return p
}

// Clone returns an independent copy.
func (p *Simulator) Clone() *Simulator {
	return &Simulator{Machine: p.Machine.Clone(), ReadyLimits: maps.Clone(p.ReadyLimits), setUp: slices.Clip(p.setUp),
		stops: slices.Clip(p.stops)}
}

// EndSetUp marks all moves so far as preparation, and starts a new trace for the moves of the drill
// itself.
func (p *Simulator) EndSetUp() {
	if p.setUp == nil {
		p.setUp = slices.Clip(p.stops)
	} else {
		p.setUp = append(p.setUp, p.stops...)
	}
	p.stops = p.stops[len(p.stops):]
	var spare []Row
	if t := p.Machine.trace; t != nil {
		spare = t.Rows[len(t.Rows):]
	}
	p.Machine.ResetTrace()
	p.Machine.trace.Rows = spare
}

// Result returns everything simulated so far.
func (p *Simulator) Result() Simulation {
	return Simulation{SetUpResults: p.setUp, MoveResults: p.stops, Trace: *p.Machine.trace, buffers: p.buffers}
}

// StartPhase starts a new phase and applies the given moves.
func (p *Simulator) StartPhase(title string, moves ...RolloutMove) {
	p.PhaseTitle = title
	for _, mv := range moves {
		p.Apply(mv)
	}
}

// RecordPhaseIfEmpty makes the current phase appear in the simulation's result even if nothing
// happened in it, by recording a move that does nothing.
func (p *Simulator) RecordPhaseIfEmpty() {
	if n := len(p.stops); n == 0 || p.stops[n-1].PhaseTitle != p.PhaseTitle {
		p.Apply(RolloutMove{})
	}
}

// Apply performs a move, runs the controller until nothing changes, and records the resulting
// state. The machine must keep a trace.
func (p *Simulator) Apply(mv RolloutMove) bool {
	trace := p.Machine.trace
	last, before := trace.lastRow().AvailableByVersion, len(trace.Rows)
	rest := p.ApplyUnrecorded(mv)
	// The next reconcile may still see pods that this one removed.
	flips, had := false, last
	for i := before; i < len(trace.Rows); i++ {
		r := &trace.Rows[i]
		flips = flips || r.Abort && r.CanaryService != "" && r.CanaryService != r.CurrentVersion &&
			had.Of(r.CurrentVersion)+last.Of(r.CurrentVersion) > 0
		had, last = last, r.AvailableByVersion
	}
	p.stops = append(p.stops, MoveResult{})
	out, final := &p.stops[len(p.stops)-1], trace.lastRow()
	out.Move, out.PhaseTitle, out.TraceLength = mv, p.PhaseTitle, len(trace.Rows)
	out.ServiceFlaps, out.ControllerDown, out.ReconcilesForever = flips, p.Machine.controllerDown, final.isHotLooping()
	p.Machine.describe(&out.FinalRow, final)
	out.FinalRow.Err = final.Err
	out.SecondsToNextTimer, _ = p.Machine.SecondsToNextScaleDown()
	if left, ok := p.Machine.SecondsToPauseEnd(); ok && (out.SecondsToNextTimer == 0 || left < out.SecondsToNextTimer) {
		out.SecondsToNextTimer = left
	}
	if !rest {
		out.FinalRow.ReconcileNumber = -1
	}
	return rest
}

// ApplyUnrecorded applies a move, then reconciles and makes pods ready up to ReadyLimits until
// nothing changes. It reports whether the controller settled.
func (p *Simulator) ApplyUnrecorded(mv RolloutMove) bool {
	m := p.Machine
	if mv.Kind == MoveAllowReadyPods && p.ReadyLimits != nil {
		p.ReadyLimits[mv.Version] = mv.Count
		if mv.Count == 0 {
			delete(p.ReadyLimits, mv.Version)
		}
	}
	m.Apply(mv)
	if mv.Kind == MoveRestartPods {
		clear(p.ReadyLimits)
	}
	if mv.Kind == MoveEvictPods && p.ReadyLimits[mv.Version] > 0 {
		rs, _ := m.ReplicaSet(mv.Version)
		p.ReadyLimits[mv.Version] = rs.Available
	}
	for rounds, passes, changed := 0, 0, false; rounds < movesMax && passes < settleMax; passes++ {
		if changed && m.onlyCountedPods {
			m.repeatReconcile()
			changed = false
		} else {
			changed = m.Reconcile()
		}
		if mv.UntilWeight != nil && m.CanaryWeight() >= *mv.UntilWeight || !changed && !p.ready() {
			return true
		}
		if !changed {
			rounds, passes = rounds+1, 0
		}
	}
	return false
}

// ready makes pods ready up to ReadyLimits and reports whether any changed.
func (p *Simulator) ready() (grown bool) {
	for _, rs := range p.Machine.ReplicaSets() {
		if n := min(p.ReadyLimits[rs.Version], rs.StatusReplicas); n > rs.Available {
			p.Machine.MakePodsAvailable(rs.Version, n)
			grown = true
		}
	}
	return grown
}

// readyAll makes all pods of a version ready at once.
func (p *Simulator) readyAll(version string) {
	for p.Machine.HasUnavailablePods(version) {
		rs, _ := p.Machine.ReplicaSet(version)
		p.Apply(AllowReadyPods(version, rs.SpecReplicas))
	}
}

// ReadyOneByOne makes a version's pods available one at a time, up to maximum (0 for no limit).
// Timed pauses elapse once all pods are available.
func (p *Simulator) ReadyOneByOne(version string, maximum int) {
	for range movesMax {
		mv, ok := p.nextMove(version, maximum)
		if !ok {
			return
		}
		p.Apply(mv)
	}
}

func (p *Simulator) nextMove(version string, maximum int) (RolloutMove, bool) {
	if rs, _ := p.Machine.ReplicaSet(version); rs.Available < rs.SpecReplicas && (maximum == 0 || rs.Available < maximum) {
		return AllowReadyPods(version, rs.Available+1), true
	}
	seconds, ends := p.Machine.SecondsToPauseEnd()
	return RolloutMove{Kind: MoveAdvanceClock, Version: version, Count: seconds}, ends
}

// AdvanceSteps drives an update to its end, or until the canary reaches the weight until. It makes
// pods ready one by one, completes analyses, and promotes indefinite pauses if promote is set. It
// also readies the stable pods that dynamicStableScale adds back.
func (p *Simulator) AdvanceSteps(version string, promote bool, until *int) {
	for m, n := p.Machine, 0; n < movesMax && (until == nil || m.CanaryWeight() < *until); n++ {
		mv, ok := p.nextMove(version, 0)
		switch s := m.Status(); {
		case ok:
		case m.IsWaitingForAnalysis():
			mv = MoveOfKind(MoveAnalysisPasses)
		case s.Paused && promote:
			mv = MoveOfKind(MovePromote)
		case m.spec.DynamicStableScale && m.HasUnavailablePods(s.StableVersion) && (s.Abort || s.CurrentStepIndex >= len(m.spec.Steps)):
			mv, _ = p.nextMove(s.StableVersion, 0)
		default:
			return
		}
		mv.UntilWeight = until
		p.Apply(mv)
	}
}

// ElapseScaleDownDelay advances the clock to the next scale-down deadline and reports whether there
// was one.
func (p *Simulator) ElapseScaleDownDelay() bool {
	seconds, ok := p.Machine.SecondsToNextScaleDown()
	if ok {
		p.Apply(AdvanceClock(seconds))
	}
	return ok
}
