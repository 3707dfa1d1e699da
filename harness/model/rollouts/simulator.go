package rollouts

import (
	"maps"
	"slices"
)

// V1, V2 and V3 are versions of the workload.
const (
	V1 = "v1"
	V2 = "v2"
	V3 = "v3"
)

// CreationGapSeconds is how far apart ReplicaSets must be created to have a clear order. Creation
// timestamps have a resolution of one second.
const Apart = 2

// TitleDeploy is the title of the phase that deploys v1.
const LegDeploy = "deploy v1"

// Limits on the reconciles after one move and on the moves in one phase.
const (
	settleMax = 100
	movesMax  = 10000
)

// Simulator applies moves to a Machine and lets the controller settle after each one.
type Player struct {
	Machine *Machine
	// ReadyLimits is how many pods of each version may be ready, including pods created later. If
	// it is nil, pods become ready only through explicit moves.
	Held map[string]int
	// Title is the title of the current phase.
	Title string

	setUp, stops []Stop
}

// NewSimulator returns a Simulator for m that keeps the current number of ready pods.
func NewPlayer(m *Machine) *Player {
	p := &Player{Machine: m, Held: map[string]int{}}
	for _, rs := range m.Sets() {
		p.Held[rs.Version] = rs.Available
	}
	return p
}

// NewDeployedSimulator returns a Simulator with v1 fully deployed. Further pods become ready only
// through explicit moves.
func Ramped(rules Rules, spec Spec) *Player {
	p := &Player{Machine: NewMachine(rules, spec)}
	p.Leg(LegDeploy, Deploy(V1))
	p.fill(V1)
	p.Make(Elapse(Apart))
	p.Begin()
	return p
}

// Clone returns an independent copy.
func (p *Player) Clone() *Player {
	return &Player{Machine: p.Machine.Clone(), Held: maps.Clone(p.Held), setUp: slices.Clip(p.setUp), stops: slices.Clip(p.stops)}
}

// EndSetUp marks all moves so far as set-up and starts the drill's trace.
func (p *Player) Begin() {
	p.setUp, p.stops = append(p.setUp, p.stops...), nil
	p.Machine.ResetTrace()
}

// Result returns everything simulated so far.
func (p *Player) Play() Play { return Play{SetUp: p.setUp, Stops: p.stops, Trace: *p.Machine.trace} }

// StartPhase starts a new phase and applies the given moves.
func (p *Player) Leg(title string, moves ...Move) {
	p.Title = title
	for _, mv := range moves {
		p.Make(mv)
	}
}

// EnsurePhaseRecorded adds an empty move if the current phase has none, so that the phase appears
// in the result.
func (p *Player) Look() {
	if n := len(p.stops); n == 0 || p.stops[n-1].Title != p.Title {
		p.Make(Move{})
	}
}

// Apply calls ApplyUnrecorded and records the resulting state. The machine must keep a trace.
func (p *Player) Make(mv Move) bool {
	trace := p.Machine.trace
	last, before := trace.Final().Available, len(trace.Rows)
	rest := p.Do(mv)
	// The next reconcile may still see pods that this one removed.
	flips, had := false, last
	for i := before; i < len(trace.Rows); i++ {
		r := &trace.Rows[i]
		flips = flips || r.Abort && r.CanaryService != "" && r.CanaryService != r.Current && had[r.Current]+last[r.Current] > 0
		had, last = last, r.Available
	}
	out := Stop{Flips: flips, Away: p.Machine.away, Move: mv, Title: p.Title, Row: p.Machine.row(), Rows: len(trace.Rows), Restless: trace.Restless()}
	out.Row.Err = trace.Final().Err
	if !rest {
		out.Row.Pass = -1
	}
	p.stops = append(p.stops, out)
	return rest
}

// ApplyUnrecorded applies a move, then reconciles and makes pods ready up to ReadyLimits until
// nothing changes. It reports whether the controller settled.
func (p *Player) Do(mv Move) bool {
	m := p.Machine
	if mv.Act == ActReady && p.Held != nil {
		p.Held[mv.Version] = mv.Count
		if mv.Count == 0 {
			delete(p.Held, mv.Version)
		}
	}
	m.Make(mv)
	if mv.Act == ActRestart {
		clear(p.Held)
	}
	for rounds, passes := 0, 0; rounds < movesMax && passes < settleMax; passes++ {
		changed := m.Pass()
		if mv.Until != nil && m.Weight() >= *mv.Until || !changed && !p.ready() {
			return true
		}
		if !changed {
			rounds, passes = rounds+1, 0
		}
	}
	return false
}

// ready makes pods ready up to ReadyLimits and reports whether any changed.
func (p *Player) ready() (grown bool) {
	for _, rs := range p.Machine.Sets() {
		if n := min(p.Held[rs.Version], rs.Created); n > rs.Available {
			p.Machine.Ready(rs.Version, n)
			grown = true
		}
	}
	return grown
}

// readyAll makes all pods of a version ready at once.
func (p *Player) fill(version string) {
	for p.Machine.Missing(version) {
		rs, _ := p.Machine.ReplicaSet(version)
		p.Make(Ready(version, rs.Size))
	}
}

// ReadyOneByOne makes a version's pods available one at a time, up to maximum (0 for no limit).
// Timed pauses elapse once all pods are available.
func (p *Player) Grow(version string, most int) {
	for range movesMax {
		mv, ok := p.coming(version, most)
		if !ok {
			return
		}
		p.Make(mv)
	}
}

func (p *Player) coming(version string, most int) (Move, bool) {
	if rs, _ := p.Machine.ReplicaSet(version); rs.Available < rs.Size && (most == 0 || rs.Available < most) {
		return Ready(version, rs.Available+1), true
	}
	seconds, ends := p.Machine.NextPause()
	return Move{Act: ActElapse, Version: version, Count: seconds}, ends
}

// AdvanceSteps drives an update to its end, or until the given weight. Beyond ReadyOneByOne, it
// completes analyses, promotes indefinite pauses if promote is set, and readies the stable pods
// that dynamicStableScale adds back.
func (p *Player) Walk(version string, promote bool, until *int) {
	for m, n := p.Machine, 0; n < movesMax && (until == nil || m.Weight() < *until); n++ {
		mv, ok := p.coming(version, 0)
		switch s := m.Status(); {
		case ok:
		case m.Analysing():
			mv = Do(ActPass)
		case s.Paused && promote:
			mv = Do(ActPromote)
		case m.spec.DynamicStableScale && m.Missing(s.Stable) && (s.Abort || s.Index >= len(m.spec.Steps)):
			mv, _ = p.coming(s.Stable, 0)
		default:
			return
		}
		mv.Until = until
		p.Make(mv)
	}
}

// ElapseScaleDownDelay advances the clock to the next scale-down deadline and reports whether there
// was one.
func (p *Player) Delay() bool {
	seconds, ok := p.Machine.NextDeadline()
	if ok {
		p.Make(Elapse(seconds))
	}
	return ok
}
