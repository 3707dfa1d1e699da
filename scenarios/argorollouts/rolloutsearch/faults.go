// Package rolloutsearch finds the shortest scripts that make a Rollout unsafe or stuck. It
// simulates every script of the rollout scenario up to a given length on the controller model, and
// prunes scripts that lead to an already visited state.
package rolloutsearch

import (
	"cmp"
	"context"
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/model/sourceref"
	"reckon.dev/reckon/harness/scenario/explore"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// SearchResult holds the faults that a search found and how far it searched.
type SearchResult struct {
	// Faults is sorted by script length, shortest first.
	Faults []HarmfulScript
	// GeneralFaults are those that no change to the Rollout avoids: an abort is lost after
	// promote --full, and a rollback returns to the previous revision even if that was aborted.
	GeneralFaults []HarmfulScript
	// DepthSearched is the number of moves up to which the search is complete. Exhaustive is set if longer
	// sequences of moves reach no new state.
	DepthSearched, StatesVisited int
	Exhaustive                   bool
}

// HarmfulScript is a shortest sequence of moves that makes a Rollout unsafe or stuck, with the violations
// that it causes.
type HarmfulScript struct {
	Script     rolloutscript.Script
	Violations []Violation
	// AffectedReleases lists the release groups that have the fault.
	AffectedReleases []rollouts.ReleaseGroup
	// NearestUnaffectedRelease is the nearest group of releases without the fault. CauseSourceRefs cites the
	// controller code that differs between the releases.
	NearestUnaffectedRelease rollouts.ReleaseGroup
	CauseSourceRefs          []sourceref.Basis

	steps []timedMove
}

// Violation is one problem that a script causes. ID is a guard ID or one of the Violation
// constants, and Basis cites the responsible controller source code.
type Violation struct {
	ID, Description string
	Basis           []sourceref.Basis
}

// searchSpace returns the search space for a single release.
func (r *SearchTarget) searchSpace() searchSpace[*state] {
	return searchSpace[*state]{
		rollouts: 1,
		initial:  func() *state { return initialState(r.Rules, r.Spec) },
		encode:   func(to []byte, s *state) []byte { return s.encode(to) },
		moves:    func(s *state) []rolloutscript.ScriptMove { return s.moves(r) },
		apply:    r.apply,
	}
}

// Search explores all scripts of up to the given number of moves. It stops early if ctx ends.
func (r *SearchTarget) Search(ctx context.Context, moves int) SearchResult {
	g := r.searchSpace()
	result := g.search(ctx, moves)
	return buildResult(g, result, func(f ruleViolation, before *state, last rolloutscript.ScriptMove) Violation {
		return Violation{ID: f.id, Description: r.describe(f.id, before, last), Basis: r.basis(f.rules)}
	}, r.findAffectedReleases)
}

func (r *SearchTarget) basis(rules []rollouts.Rule) []sourceref.Basis {
	return lists.Map(rules, r.Rules.Basis)
}

// buildResult minimizes each script that the search found and merges violations with the same
// script into one Fault.
func buildResult[S any](g searchSpace[S], result explore.Result[timedMove, violationKey], annotate func(ruleViolation,
	S, rolloutscript.ScriptMove) Violation, finish func(*HarmfulScript)) SearchResult {
	out := SearchResult{DepthSearched: result.DepthSearched, StatesVisited: result.StatesVisited, Exhaustive: result.Exhausted}
	for _, found := range result.Discoveries {
		var is ruleViolation
		steps, before := g.prefixUntil(func(f ruleViolation) bool {
			is = f // the last violation that is tested is the one that matches
			return f.kind() == found.Finding
		}, g.minimize(found.Finding, found.ShortestMoves))
		wrong, script := annotate(is, before, steps[len(steps)-1].move), toScript(steps)
		if is.general {
			out.GeneralFaults = append(out.GeneralFaults, HarmfulScript{Script: script, Violations: []Violation{wrong}, steps: steps})
			finish(&out.GeneralFaults[len(out.GeneralFaults)-1])
			continue
		}
		if i := slices.IndexFunc(out.Faults, func(f HarmfulScript) bool { return slices.EqualFunc(f.Script, script, sameMove) }); i >= 0 {
			out.Faults[i].Violations = append(out.Faults[i].Violations, wrong)
			continue
		}
		out.Faults = append(out.Faults, HarmfulScript{Script: script, Violations: []Violation{wrong}, steps: steps})
	}
	slices.SortStableFunc(out.Faults, func(a, b HarmfulScript) int {
		return cmp.Or(len(a.steps)-len(b.steps), countPreconditions(a.steps)-countPreconditions(b.steps))
	})
	for i := range out.Faults {
		finish(&out.Faults[i])
	}
	return out
}

// countPreconditions measures how unlikely a script is in practice: it counts pod losses and moves
// that must happen at a specific moment.
func countPreconditions(steps []timedMove) int {
	n := 0
	for i, t := range steps {
		if t.move.MakeUnready != nil {
			n++
		}
		if t.then != whenIdle && i+1 < len(steps) {
			n++
		}
	}
	return n
}

func sameMove(a, b rolloutscript.ScriptMove) bool { return a.String() == b.String() }

// MoveCount returns the number of moves in the script, excluding "until" entries.
func (f *HarmfulScript) MoveCount() int { return len(f.steps) }

// matches reports whether f has a violation with the same ID as other.
func (f *HarmfulScript) matches(other ruleViolation) bool {
	return slices.ContainsFunc(f.Violations, func(w Violation) bool { return w.ID == other.id })
}

// Reproduces reports whether f's script causes one of f's violations on this target.
func (r *SearchTarget) Reproduces(f *HarmfulScript) bool {
	steps, _ := r.searchSpace().prefixUntil(f.matches, f.steps)
	return steps != nil
}

// findAffectedReleases fills in which release groups have the fault, and which source changes
// explain the difference.
func (r *SearchTarget) findAffectedReleases(f *HarmfulScript) {
	has := func(rules rollouts.ReleaseRules) bool {
		other := *r
		other.Rules = rules
		return other.Reproduces(f)
	}
	here := slices.Index(rollouts.Groups(), r.Rules.Group)
	for i, group := range rollouts.Groups() {
		switch other := rollouts.RulesForGroup(group); {
		case i == here || has(other):
			f.AffectedReleases = append(f.AffectedReleases, group)
		case f.NearestUnaffectedRelease == "" || i < here: // prefer the nearest earlier group
			f.NearestUnaffectedRelease, f.CauseSourceRefs = group, minimalCauses(r.Rules, other, has)
		}
	}
}

// minimalCauses finds the differences between two releases that explain a fault. It returns the source
// locations of a minimal set of behaviors that removes the fault when copied from others into rules.
func minimalCauses(rules, others rollouts.ReleaseRules, has func(rollouts.ReleaseRules) bool) []sourceref.Basis {
	needed := rollouts.BehaviourDifferences(rules, others)
	for i := 0; i < len(needed); {
		fewer := slices.Delete(slices.Clone(needed), i, i+1)
		if has(rules.WithBehavioursFrom(others, fewer...)) {
			i++
			continue
		}
		needed = fewer
	}
	var out []sourceref.Basis
	for _, b := range needed {
		basis := rules.Basis(b.Rule)
		if basis.Line == 0 { // the rule exists only in the other release
			basis = others.Basis(b.Rule)
		}
		out = append(out, basis)
	}
	return out
}
