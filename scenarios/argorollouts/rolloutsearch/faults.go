// Package rolloutsearch looks for the fewest moves after which something goes wrong with a Rollout:
// it plays every script of scenario rollout, up to a number of moves, on the model of the
// controller, and leaves out those that lead to where another one has led.
package rolloutsearch

import (
	"cmp"
	"context"
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario/explore"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
)

// An Answer is what a search has found, and how far it went.
type Answer struct {
	// Faults begin with those of the fewest moves.
	Faults []Fault
	// Moves is how many moves the scripts had that were all looked at, States where they led.
	// Whole: longer ones lead nowhere else.
	Moves, States int
	Whole         bool
}

// A Fault is what goes wrong after a script of which nothing can be left out.
type Fault struct {
	Script rollout.Script
	Wrong  []Wrong
	// On are the lines of releases on which that goes wrong.
	On []rollouts.Group
	// Not is the nearest that has it not, and Because are the rules that make the difference.
	Not     rollouts.Group
	Because []rollouts.Basis

	turns []turn
}

// Wrong is one thing that goes wrong: the id of a guard, Stuck, Opposite or Otherwise; a
// sentence about it, and where it is written in the controller.
type Wrong struct {
	What, Says string
	Basis      []rollouts.Basis
}

// game is that of one release.
func (r *Rollout) game() game[*state] {
	return game[*state]{
		rollouts: 1,
		begin:    func() *state { return begin(r.Rules, r.Spec) },
		form:     func(to []byte, s *state) []byte { return s.form(to) },
		moves:    func(s *state) []rollout.Move { return s.moves(r.Spec.Replicas) },
		make:     r.make,
	}
}

// Search looks at all scripts of up to so many moves, or for as long as the context lasts.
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

// answer makes faults of what was found: of one script there is one.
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

// mishaps are the moves that take more than a command: lost pods, and those that must come in
// time.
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

// Moves is how many the script has; what only waits is none.
func (f *Fault) Moves() int { return len(f.turns) }

// is says whether a fault is one of these.
func (f *Fault) is(other fault) bool {
	return slices.ContainsFunc(f.Wrong, func(w Wrong) bool { return w.What == other.what })
}

// Has says whether the same goes wrong with this Rollout after the same script.
func (r *Rollout) Has(f *Fault) bool {
	turns, _ := r.game().upTo(f.is, f.turns)
	return turns != nil
}

// lines says which releases have a fault, and what makes the difference.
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
		case f.Not == "" || i < here: // the nearest, of those before it if there are any
			f.Not, f.Because = group, because(r.Rules, other, has)
		}
	}
}

// because are the fewest behaviours of others with which rules have a fault no more.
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
		if basis.Line == 0 { // is there in the others only
			basis = others.Basis(b.Rule)
		}
		out = append(out, basis)
	}
	return out
}
