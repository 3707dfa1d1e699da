package rolloutsearch

import (
	"context"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario/explore"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// searchSpace defines the states and moves to explore. A state is one Rollout, or the same Rollout
// on two releases.
type searchSpace[S any] struct {
	// rollouts is the number of Rollouts in each state.
	rollouts int
	initial  func() S
	encode   func(to []byte, state S) []byte
	moves    func(state S) []rolloutscript.ScriptMove
	// apply applies a move. It omits violations that known reports as already found.
	apply func(from S, move rolloutscript.ScriptMove, known func(ruleViolation) bool) outcome[S]
}

func noneKnown(ruleViolation) bool { return false }

// outcome is the result of applying a move.
type outcome[S any] struct {
	// stops lists the states in which the next move can happen. The idle state is first, because it
	// gives the simplest scripts.
	stops      []branchPoint[S]
	violations []ruleViolation
}

// branchPoint is a state in which the next move can be applied.
type branchPoint[S any] struct {
	then moveTiming
	at   S
	// passes counts the analyses that have passed by themselves since the move.
	passes int
}

// ruleViolation identifies a safety violation and the controller behaviors (model rules) that cause
// it.
type ruleViolation struct {
	id    string
	rules []rollouts.Rule
	// general is set for behaviour that does not depend on the Rollout's spec.
	general bool
}

// violationKey is the comparable identity of a ruleViolation.
type violationKey struct {
	what, by string
	general  bool
}

func (f ruleViolation) kind() violationKey {
	return violationKey{f.id, fmt.Sprint(f.rules), f.general}
}

// maxFrontier limits how many simulated Rollouts the breadth-first search keeps for its next level,
// which keeps memory below 1 GB.
const maxFrontier = 200_000

// search explores all scripts of up to the given number of moves. It stops early if ctx ends.
func (g searchSpace[S]) search(ctx context.Context, moves int) explore.Result[timedMove, violationKey] {
	space := explore.Space[S, timedMove, violationKey]{MaxStatesPerLevel: maxFrontier / g.rollouts, AppendStateKey: g.encode,
		Transitions: func(from S, known func(violationKey) bool) []explore.Transition[S, timedMove, violationKey] {
			var out []explore.Transition[S, timedMove, violationKey]
			for _, move := range g.moves(from) {
				applied := g.apply(from, move, func(f ruleViolation) bool { return known(f.kind()) })
				for i, stop := range applied.stops {
					next := explore.Transition[S, timedMove, violationKey]{Move: timedMove{move, stop.then, stop.passes}, NextState: stop.at}
					if i == 0 {
						for _, f := range applied.violations {
							next.Discoveries = append(next.Discoveries, f.kind())
						}
					}
					out = append(out, next)
				}
			}
			return out
		}}
	return space.Search(ctx, g.initial(), moves)
}

// minimize removes and simplifies moves for as long as the same violation still occurs.
func (g searchSpace[S]) minimize(what violationKey, steps []timedMove) []timedMove {
	for _, candidate := range simplifications(steps) {
		if out, _ := g.prefixUntil(func(f ruleViolation) bool { return f.kind() == what }, candidate); out != nil {
			return g.minimize(what, out)
		}
	}
	return steps
}

// simplifications returns every script that has one move fewer, followed by those in which one move
// has a simpler timing or makes fewer pods unready.
func simplifications(steps []timedMove) (out [][]timedMove) {
	replace := func(i int, with ...timedMove) { out = append(out, slices.Concat(steps[:i], with, steps[i+1:])) }
	for i := range steps {
		replace(i)
	}
	for i, t := range steps {
		if t.then != whenIdle && i+1 < len(steps) {
			replace(i, timedMove{move: t.move, then: whenIdle})
		}
		if lost := t.move.MakeUnready; lost != nil && lost.Count > 1 {
			replace(i, timedMove{move: lose(1, lost.Role), then: t.then})
		}
	}
	return out
}

// prefixUntil returns the moves up to the first matching violation and the state before the last of
// them. It returns nil if no violation matches.
func (g searchSpace[S]) prefixUntil(is func(ruleViolation) bool, steps []timedMove) ([]timedMove, S) {
	at, steps := g.initial(), slices.Clone(steps)
	for i, t := range steps {
		applied := g.apply(at, t.move, noneKnown)
		if slices.ContainsFunc(applied.violations, is) {
			return steps[:i+1], at
		}
		next := slices.IndexFunc(applied.stops, func(s branchPoint[S]) bool { return s.then == t.then })
		if next < 0 {
			break
		}
		at, steps[i].passes = applied.stops[next].at, applied.stops[next].passes
	}
	return nil, at
}
