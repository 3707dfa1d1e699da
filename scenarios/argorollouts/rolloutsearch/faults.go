// Package rolloutsearch finds the shortest scripts that make a Rollout unsafe or stuck. It
// simulates every script of the rollout scenario up to a given length on the controller model, and
// prunes scripts that lead to an already visited state.
package rolloutsearch

import (
	"cmp"
	"context"
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario/explore"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
)

// SearchResult holds the faults that a search found and how far it searched.
type Answer struct {
	// Faults is sorted by script length, shortest first.
	Faults []Fault
	// Moves is the script length up to which the search is complete, and States is the number of
	// states visited. Exhaustive is set if longer scripts reach no new state.
	Moves, States int
	Whole         bool
}

// Fault is a minimal script and the violations that it causes.
type Fault struct {
	Script rollout.Script
	Wrong  []Wrong
	// Affected lists the release groups that have the fault.
	On []rollouts.Group
	// Unaffected is the nearest release group without the fault. Causes cites the source code that
	// makes the difference.
	Not     rollouts.Group
	Because []rollouts.Basis

	turns []turn
}

// Violation is one problem that a script causes. ID is a guard ID or one of the Violation
// constants, and Basis cites the responsible controller source code.
type Wrong struct {
	What, Says string
	Basis      []rollouts.Basis
}

// searchSpace returns the search space for a single release.
func (r *Rollout) game() game[*state] {
	return game[*state]{
		rollouts: 1,
		begin:    func() *state { return begin(r.Rules, r.Spec) },
		form:     func(to []byte, s *state) []byte { return s.form(to) },
		moves:    func(s *state) []rollout.Move { return s.moves(r.Spec.Replicas) },
		make:     r.make,
	}
}

// Search explores all scripts of up to the given number of moves. It stops early if ctx ends.
func (r *Rollout) Search(ctx context.Context, moves int) Answer {
	g := r.game()
	result := g.search(ctx, moves)
	return answer(g, result, func(f fault, before *state, last rollout.Move) Wrong {
		return Wrong{What: f.what, Says: r.says(f.what, before, last), Basis: r.basis(f.by)}
	}, r.lines)
}

func (r *Rollout) basis(rules []rollouts.Rule) []rollouts.Basis {
	var out []rollouts.Basis
	for _, rule := range rules {
		out = append(out, r.Rules.Basis(rule))
	}
	return out
}

// buildResult minimizes each script that the search found and merges violations with the same
// script into one Fault.
func answer[S any](g game[S], result explore.Result[turn, kind], tell func(fault, S, rollout.Move) Wrong, finish func(*Fault)) Answer {
	out := Answer{Moves: result.Moves, States: result.States, Whole: result.Whole}
	for _, found := range result.Found {
		var is fault
		turns, before := g.upTo(func(f fault) bool {
			if f.kind() == found.What {
				is = f
			}
			return f.kind() == found.What
		}, g.least(found.What, found.Moves))
		wrong, script := tell(is, before, turns[len(turns)-1].move), script(turns)
		if i := slices.IndexFunc(out.Faults, func(f Fault) bool { return same(f.Script, script) }); i >= 0 {
			out.Faults[i].Wrong = append(out.Faults[i].Wrong, wrong)
			continue
		}
		out.Faults = append(out.Faults, Fault{Script: script, Wrong: []Wrong{wrong}, turns: turns})
	}
	slices.SortStableFunc(out.Faults, func(a, b Fault) int {
		return cmp.Or(len(a.turns)-len(b.turns), mishaps(a.turns)-mishaps(b.turns))
	})
	for i := range out.Faults {
		finish(&out.Faults[i])
	}
	return out
}

// countPreconditions counts what a script needs besides commands: pod losses, and moves that must
// happen at a specific time.
func mishaps(turns []turn) int {
	n := 0
	for i, t := range turns {
		if t.move.Lose != nil {
			n++
		}
		if t.then != atRest && i+1 < len(turns) {
			n++
		}
	}
	return n
}

func same(a, b rollout.Script) bool {
	return slices.EqualFunc(a, b, func(a, b rollout.Move) bool { return a.String() == b.String() })
}

// MoveCount returns the number of moves in the script, excluding "until" entries.
func (f *Fault) Moves() int { return len(f.turns) }

// matches reports whether f has a violation with the same ID as other.
func (f *Fault) is(other fault) bool {
	return slices.ContainsFunc(f.Wrong, func(w Wrong) bool { return w.What == other.what })
}

// Reproduces reports whether f's script causes one of f's violations on this target.
func (r *Rollout) Has(f *Fault) bool {
	turns, _ := r.game().upTo(f.is, f.turns)
	return turns != nil
}

// findAffectedReleases fills in which release groups have the fault, and which source changes
// explain the difference.
func (r *Rollout) lines(f *Fault) {
	has := func(rules rollouts.Rules) bool {
		other := *r
		other.Rules = rules
		return other.Has(f)
	}
	here := slices.Index(rollouts.Groups(), r.Rules.Group)
	for i, group := range rollouts.Groups() {
		switch other := rollouts.RulesForGroup(group); {
		case i == here || has(other):
			f.On = append(f.On, group)
		case f.Not == "" || i < here: // prefer the nearest earlier group
			f.Not, f.Because = group, because(r.Rules, other, has)
		}
	}
}

// minimalCauses returns a minimal set of behaviors that removes the fault when copied from others
// into rules.
func because(rules, others rollouts.Rules, has func(rollouts.Rules) bool) []rollouts.Basis {
	needed := rollouts.Differences(rules, others)
	for i := 0; i < len(needed); {
		fewer := slices.Delete(slices.Clone(needed), i, i+1)
		if has(rules.With(others, fewer...)) {
			i++
			continue
		}
		needed = fewer
	}
	var out []rollouts.Basis
	for _, b := range needed {
		basis := rules.Basis(b.Rule)
		if basis.Line == 0 { // the rule exists only in the other release
			basis = others.Basis(b.Rule)
		}
		out = append(out, basis)
	}
	return out
}
