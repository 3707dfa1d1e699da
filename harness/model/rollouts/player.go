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

// Apart is how long births of ReplicaSets must be apart to be told from each other, in
// seconds: creation timestamps have whole ones.
const Apart = 2

// LegDeploy is the title of the leg that brings v1 up.
const LegDeploy = "deploy v1"

// Bounds of the passes after a move, and of the moves of a leg.
const (
	settleMax = 100
	movesMax  = 10000
)

// A Player makes one move after the other, each when the controller has come to rest after
// the one before.
type Player struct {
	Machine *Machine
	// Held is how many pods of a version the moves let be ready, also those that are made
	// later. Where it is nil pods become ready in moves that say so only.
	Held map[string]int
	// Title is that of the leg under way.
	Title string

	setUp, stops []Stop
}

// NewPlayer plays on a machine. Its pods stay as ready as they are.
func NewPlayer(m *Machine) *Player {
	p := &Player{Machine: m, Held: map[string]int{}}
	for _, rs := range m.Sets() {
		p.Held[rs.Version] = rs.Available
	}
	return p
}

// Ramped has brought v1 up, and lets pods become ready in moves that say so only.
func Ramped(rules Rules, spec Spec) *Player {
	p := &Player{Machine: NewMachine(rules, spec)}
	p.Leg(LegDeploy, Deploy(V1))
	p.fill(V1)
	p.Make(Elapse(Apart))
	p.Begin()
	return p
}

// Clone returns an independent copy, for trying what would happen.
func (p *Player) Clone() *Player {
	return &Player{Machine: p.Machine.Clone(), Held: maps.Clone(p.Held), setUp: slices.Clip(p.setUp), stops: slices.Clip(p.stops)}
}

// Begin lets the drill begin: all moves so far were its set-up.
func (p *Player) Begin() {
	p.setUp, p.stops = append(p.setUp, p.stops...), nil
	p.Machine.ResetTrace()
}

// Play is all that was played.
func (p *Player) Play() Play { return Play{SetUp: p.setUp, Stops: p.stops, Trace: *p.Machine.trace} }

// Leg begins a leg, with some moves.
func (p *Player) Leg(title string, moves ...Move) {
	p.Title = title
	for _, mv := range moves {
		p.Make(mv)
	}
}

// Look makes sure that the leg under way is one, even if nothing was to be done in it.
func (p *Player) Look() {
	if n := len(p.stops); n == 0 || p.stops[n-1].Title != p.Title {
		p.Make(Move{})
	}
}

// Make is Do on a machine that keeps a trace, and notes where the controller rests.
func (p *Player) Make(mv Move) bool {
	trace := p.Machine.trace
	last, before := trace.Final().Available, len(trace.Rows)
	rest := p.Do(mv)
	// Pods that one pass takes may still be seen by the next.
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

// Do makes a move and lets the controller come to rest, and pods that it made become ready
// as far as the moves let them. It reports whether it came to rest.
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

// ready lets pods become ready that are held so, and reports whether there were any.
func (p *Player) ready() (grown bool) {
	for _, rs := range p.Machine.Sets() {
		if n := min(p.Held[rs.Version], rs.Created); n > rs.Available {
			p.Machine.Ready(rs.Version, n)
			grown = true
		}
	}
	return grown
}

// fill lets all pods of a version become ready together.
func (p *Player) fill(version string) {
	for p.Machine.Missing(version) {
		rs, _ := p.Machine.ReplicaSet(version)
		p.Make(Ready(version, rs.Size))
	}
}

// Grow makes one pod of a version available after the other, up to a number unless that is
// 0. A pause of some seconds ends once no pod is missing.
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

// Walk is Grow through analyses, through pauses without an end if they are promoted, and of
// a stable version that dynamicStableScale lets grow again: to the end, or until a weight.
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

// Delay lets the next scale-down deadline come, and reports whether there was one.
func (p *Player) Delay() bool {
	seconds, ok := p.Machine.NextDeadline()
	if ok {
		p.Make(Elapse(seconds))
	}
	return ok
}
