package rollouts

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// An Act is what somebody does to a Rollout, or what becomes of its pods.
type Act string

// The acts.
const (
	ActDeploy      Act = "deploy"                      // apply the template of Version
	ActReady       Act = "ready"                       // let Count pods of Version be ready, also those that come later
	ActPromote     Act = "promote"                     // the command
	ActPromoteFull Act = "promote --full"              // the command
	ActSkipStep    Act = "promote --skip-current-step" // the command
	ActSkipAll     Act = "promote --skip-all-steps"    // the command
	ActAbort       Act = "abort"                       // the command
	ActRetry       Act = "retry"                       // the command
	ActElapse      Act = "elapse"                      // let Count seconds pass
	ActSteps       Act = "edit steps"                  // apply Steps
	ActReplicas    Act = "scale"                       // apply spec.replicas, Count
	ActWeight      Act = "edit weight"                 // somebody else writes the VirtualService's canary weight, Count
	ActController  Act = "controller"                  // end the controller and start Version of it, "" for the same again
)

// A Move is one act. Fields that the act does not name mean nothing.
type Move struct {
	Act     Act
	Version string
	Count   int
	Steps   []Step
}

// String says the move in a few words, such as "ready v2 3".
func (mv Move) String() string {
	switch mv.Act {
	case ActDeploy:
		return fmt.Sprintf("%s %s", mv.Act, mv.Version)
	case ActReady:
		return fmt.Sprintf("%s %s %d", mv.Act, mv.Version, mv.Count)
	case ActElapse:
		return fmt.Sprintf("%s %d s", mv.Act, mv.Count)
	case ActReplicas, ActWeight:
		return fmt.Sprintf("%s to %d", mv.Act, mv.Count)
	case ActController:
		return strings.TrimSpace("start controller " + mv.Version)
	case ActSteps:
		return fmt.Sprintf("%s to %s", mv.Act, Spec{Steps: mv.Steps}.StepsString())
	}
	return string(mv.Act)
}

// A Stop is where the controller has come to rest after a move.
type Stop struct {
	Move Move
	// Row is the state; its Pass is -1 where the controller did not come to rest, its Err why
	// each further pass fails.
	Row Row
	// Rows is how many rows the trace has by then.
	Rows int
	// Restless: it goes on writing what changes nothing, see Trace.Restless.
	Restless bool
	// Flips: the canary Service of an aborted version with pods went back to the stable one
	// on the way there. As long as the controller sees such pods it goes to and fro, which
	// the rows do not have.
	Flips bool
}

// A Play is a set-up and a drill, as the model has them.
type Play struct {
	// SetUp and Stops have one stop for each move of the set-up and of the drill.
	SetUp, Stops []Stop
	// Trace is that of the drill.
	Trace Trace
	// Restless is the move after which the controller did not come to rest, empty if it
	// always did.
	Restless string
}

// Moves plays a set-up and then a drill on a Rollout that does not exist yet. Each move
// is made when the controller has come to rest after the one before.
func Moves(rules Rules, spec Spec, setUp, drill []Move) Play {
	p := NewPlayer(rules, spec)
	p.SetUp(setUp)
	for _, mv := range drill {
		p.Make(mv)
	}
	return p.Play()
}

// A Player makes one move after the other, for those whose next one depends on where the
// controller came to rest.
type Player struct {
	Machine *Machine
	// Held is how many pods of a version the moves let be ready.
	Held map[string]int

	setUp, stops []Stop
}

// NewPlayer plays on a Rollout that does not exist yet.
func NewPlayer(rules Rules, spec Spec) *Player {
	return &Player{Machine: NewMachine(rules, spec), Held: map[string]int{}}
}

// ResumePlayer plays on a Rollout that is there already: see Resume. Its pods are as ready
// as they were found.
func ResumePlayer(rules Rules, spec Spec, found World) *Player {
	p := &Player{Machine: Resume(rules, spec, found), Held: map[string]int{}}
	for _, rs := range found.Sets {
		p.Held[rs.Version] = rs.Available
	}
	return p
}

// Clone returns an independent copy, for trying what would happen.
func (p *Player) Clone() *Player {
	return &Player{Machine: p.Machine.Clone(), Held: maps.Clone(p.Held), setUp: slices.Clip(p.setUp), stops: slices.Clip(p.stops)}
}

// SetUp makes the moves that lead to where a drill begins.
func (p *Player) SetUp(moves []Move) {
	for _, mv := range moves {
		p.Make(mv)
	}
	p.setUp, p.stops = p.stops, nil
	p.Machine.ResetTrace()
}

// Play is all that was played.
func (p *Player) Play() Play {
	out := Play{SetUp: p.setUp, Stops: p.stops, Trace: p.Machine.Trace()}
	for _, s := range slices.Concat(out.SetUp, out.Stops) {
		if s.Row.Pass < 0 && out.Restless == "" {
			out.Restless = s.Move.String()
		}
	}
	return out
}

// Do makes a move, lets the controller come to rest, and reports whether it did.
func (p *Player) Do(mv Move) bool {
	p.move(mv)
	return p.rest()
}

// Make is Do on a machine that keeps a trace, and says where the controller rests.
func (p *Player) Make(mv Move) Stop {
	last, before := p.Machine.row(), len(p.Machine.trace.Rows)
	rest := p.Do(mv)
	rows := p.Machine.trace.Rows
	// Pods that one pass takes may still be seen by the next.
	flips, had := false, last.Available
	for _, r := range rows[before:] {
		flips = flips || r.Abort && r.CanaryService != "" && r.CanaryService != r.Current && had[r.Current]+last.Available[r.Current] > 0
		had, last = last.Available, r
	}
	out := Stop{Flips: flips, Move: mv, Row: p.Machine.row(), Rows: len(rows), Restless: rows[len(rows)-1].HasEvent(EventSwitch)}
	if out.Row.Err = rows[len(rows)-1].Err; !rest {
		out.Row.Pass = -1
	}
	p.stops = append(p.stops, out)
	return out
}

func (p *Player) move(mv Move) {
	m := p.Machine
	switch mv.Act {
	case ActDeploy:
		m.Deploy(mv.Version)
	case ActReady:
		if p.Held[mv.Version] = mv.Count; mv.Count == 0 {
			delete(p.Held, mv.Version)
		}
		m.Ready(mv.Version, mv.Count)
	case ActPromote:
		m.Promote()
	case ActPromoteFull:
		m.PromoteFull()
	case ActSkipStep:
		m.SkipStep()
	case ActSkipAll:
		m.SkipAllSteps()
	case ActAbort:
		m.Abort()
	case ActRetry:
		m.Retry()
	case ActElapse:
		m.Elapse(mv.Count)
	case ActSteps:
		m.SetSteps(mv.Steps)
	case ActReplicas:
		m.SetReplicas(mv.Count)
	case ActWeight:
		m.EditWeight(mv.Count)
	case ActController:
		m.Replace(rulesAfter(m.rules, mv.Version))
	}
}

// rulesAfter are those of the release that takes over, which may be "directory@release".
func rulesAfter(now Rules, version string) Rules {
	if version == "" {
		return now
	}
	rules, _ := RulesFor(version[strings.LastIndex(version, "@")+1:])
	return rules
}

// rest lets the controller come to rest, and pods that it made become ready as far as
// the moves let them. It reports whether it did.
func (p *Player) rest() bool {
	m := p.Machine
	for range settleMax {
		if m.Settle(settleMax) == settleMax {
			return false
		}
		grown := false
		for _, rs := range m.world.Sets {
			if n := min(p.Held[rs.Version], rs.Created); n > rs.Available {
				m.Ready(rs.Version, n)
				grown = true
			}
		}
		if !grown {
			return true
		}
	}
	return false
}
