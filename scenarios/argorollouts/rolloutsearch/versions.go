package rolloutsearch

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// ViolationDiverges means that a script ends in a different state on another release.
const ViolationDiverges = "otherwise"

// statePair is the same Rollout on two releases.
type statePair struct{ old, new *state }

// CompareWithRelease searches for scripts that end in a different state on the other release, or that cause a
// violation only there.
func (r *SearchTarget) CompareWithRelease(ctx context.Context, with rollouts.ReleaseRules, moves int) SearchResult {
	other := *r
	other.Rules = with
	g := r.comparisonSpace(&other)
	out := buildResult(g, g.search(ctx, moves), func(f ruleViolation, before statePair, last rolloutscript.ScriptMove) Violation {
		description := other.describe(f.id, before.new, last)
		if f.id == ViolationDiverges {
			description = describeDifferences(finalStateAfter(r.apply(before.old, last, noneKnown)),
				finalStateAfter(other.apply(before.new, last, noneKnown)))
		}
		return Violation{ID: f.id, Description: description, Basis: other.basis(f.rules)}
	}, func(f *HarmfulScript) {
		f.AffectedReleases, f.NearestUnaffectedRelease = []rollouts.ReleaseGroup{with.Group}, r.Rules.Group
		f.CauseSourceRefs = minimalCauses(with, r.Rules, func(rules rollouts.ReleaseRules) bool {
			as := other
			as.Rules = rules
			steps, _ := r.comparisonSpace(&as).prefixUntil(f.matches, f.steps)
			return steps != nil
		})
	})
	out.Faults = slices.DeleteFunc(out.Faults, newDuplicateFilter())
	return out
}

// newDuplicateFilter returns a predicate that reports whether earlier faults already covered all of
// a fault's violations with the same causes.
func newDuplicateFilter() func(HarmfulScript) bool {
	seen := map[string]bool{}
	return func(f HarmfulScript) bool {
		news := false
		for _, w := range f.Violations {
			like := w.ID + fmt.Sprint(f.CauseSourceRefs)
			news, seen[like] = news || !seen[like], true
		}
		return !news
	}
}

// comparisonSpace returns the search space that runs each script on both releases.
func (r *SearchTarget) comparisonSpace(other *SearchTarget) searchSpace[statePair] {
	return searchSpace[statePair]{
		rollouts: 2,
		initial:  func() statePair { return statePair{initialState(r.Rules, r.Spec), initialState(other.Rules, r.Spec)} },
		encode:   func(to []byte, p statePair) []byte { return p.new.encode(p.old.encode(to)) },
		moves: func(p statePair) []rolloutscript.ScriptMove {
			out := p.new.moves(r)
			for _, move := range p.old.moves(r) {
				if !slices.ContainsFunc(out, func(m rolloutscript.ScriptMove) bool { return sameMove(m, move) }) {
					out = append(out, move)
				}
			}
			return out
		},
		apply: func(from statePair, move rolloutscript.ScriptMove, known func(ruleViolation) bool) outcome[statePair] {
			before, after := r.apply(from.old, move, noneKnown), other.apply(from.new, move, known)
			if len(before.stops) == 0 || len(after.stops) == 0 {
				return outcome[statePair]{}
			}
			out := outcome[statePair]{violations: slices.DeleteFunc(after.violations, func(f ruleViolation) bool {
				return containsViolation(before.violations, f.id)
			})}
			for _, old := range before.stops {
				if i := slices.IndexFunc(after.stops, func(s branchPoint[*state]) bool { return s.then == old.then }); i >= 0 {
					out.stops = append(out.stops, branchPoint[statePair]{old.then, statePair{old.at, after.stops[i].at}, old.passes})
				}
			}
			f := ruleViolation{id: ViolationDiverges, rules: after.stops[0].at.machine().DecidingRules()}
			if !known(f) && differ(out.stops[0].at) && !differ(from.settled()) {
				out.violations = append(out.violations, f)
			}
			return out
		},
	}
}

// settled returns a copy of the pair in which both controllers are idle.
func (p statePair) settled() statePair {
	out := statePair{p.old.clone(), p.new.clone()}
	out.old.settle()
	out.new.settle()
	return out
}

func differ(p statePair) bool { return finalStateOf(p.old) != finalStateOf(p.new) }

// finalState is what kubectl shows for an idle Rollout.
type finalState struct {
	stable, current string
	weight, step    int
	state           string
	pods            string
}

func finalStateAfter(o outcome[*state]) finalState { return finalStateOf(o.stops[0].at) }

func finalStateOf(s *state) finalState {
	m := s.machine()
	status, w := m.Status(), m.World()
	out := finalState{stable: status.StableVersion, current: status.CurrentVersion, weight: w.CanaryWeight,
		step: status.CurrentStepIndex, state: "progressing"}
	switch {
	case status.Abort:
		out.state = "aborted"
	case status.Paused:
		out.state = "paused"
	case status.StableVersion == status.CurrentVersion:
		out.state = "promoted"
	}
	var pods []string
	for _, rs := range w.ReplicaSets {
		if rs.SpecReplicas > 0 {
			pods = append(pods, fmt.Sprintf("%s %d/%d", rs.Version, rs.Available, rs.SpecReplicas))
		}
	}
	out.pods = strings.Join(pods, " ")
	return out
}

// describeDifferences returns a sentence on how two final states differ.
func describeDifferences(old, new finalState) string {
	var out []string
	for _, d := range []struct {
		what     string
		old, new any
	}{
		{"state", old.state, new.state}, {"stable version", old.stable, new.stable}, {"desired version", old.current, new.current},
		{"weight", old.weight, new.weight}, {"ready pods", old.pods, new.pods}, {"step", old.step, new.step},
	} {
		if d.old != d.new {
			out = append(out, fmt.Sprintf("%s %v instead of %v", d.what, d.new, d.old))
		}
	}
	return "the Rollout ends with " + strings.Join(out, "; ")
}
