package rolloutsearch

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
)

// ViolationDiverges means that a script ends in a different state on another release.
const Otherwise = "otherwise"

// statePair is the same Rollout on two releases.
type pair struct{ old, new *state }

// Compare searches for scripts that end in a different state on the other release, or that cause a
// violation only there.
func (r *Rollout) Compare(ctx context.Context, with rollouts.Rules, moves int) Answer {
	other := *r
	other.Rules = with
	g := r.against(&other)
	out := answer(g, g.search(ctx, moves), func(f fault, before pair, last rollout.Move) Wrong {
		says := other.says(f.what, before.new, last)
		if f.what == Otherwise {
			says = differences(endOf(r.make(before.old, last, none)), endOf(other.make(before.new, last, none)))
		}
		return Wrong{What: f.what, Says: says, Basis: other.basis(f.by)}
	}, func(f *Fault) {
		f.On, f.Not = []rollouts.Group{with.Group}, r.Rules.Group
		f.Because = because(with, r.Rules, func(rules rollouts.Rules) bool {
			as := other
			as.Rules = rules
			turns, _ := r.against(&as).upTo(f.is, f.turns)
			return turns != nil
		})
	})
	out.Faults = slices.DeleteFunc(out.Faults, told())
	return out
}

// newDuplicateFilter returns a predicate that reports whether earlier faults already covered all of
// a fault's violations with the same causes.
func told() func(Fault) bool {
	seen := map[string]bool{}
	return func(f Fault) bool {
		news := false
		for _, w := range f.Wrong {
			like := w.What + fmt.Sprint(f.Because)
			news, seen[like] = news || !seen[like], true
		}
		return !news
	}
}

// comparisonSpace returns the search space that runs each script on both releases.
func (r *Rollout) against(other *Rollout) game[pair] {
	return game[pair]{
		rollouts: 2,
		begin:    func() pair { return pair{begin(r.Rules, r.Spec), begin(other.Rules, r.Spec)} },
		form:     func(to []byte, p pair) []byte { return p.new.form(p.old.form(to)) },
		moves: func(p pair) []rollout.Move {
			out := p.new.moves(r.Spec.Replicas)
			for _, move := range p.old.moves(r.Spec.Replicas) {
				if !slices.ContainsFunc(out, func(m rollout.Move) bool { return m.String() == move.String() }) {
					out = append(out, move)
				}
			}
			return out
		},
		make: func(from pair, move rollout.Move, known func(fault) bool) outcome[pair] {
			before, after := r.make(from.old, move, none), other.make(from.new, move, known)
			if len(before.stops) == 0 || len(after.stops) == 0 {
				return outcome[pair]{}
			}
			out := outcome[pair]{wrong: slices.DeleteFunc(after.wrong, func(f fault) bool { return has(before.wrong, f.what) })}
			for _, old := range before.stops {
				if i := slices.IndexFunc(after.stops, func(s stop[*state]) bool { return s.then == old.then }); i >= 0 {
					out.stops = append(out.stops, stop[pair]{old.then, pair{old.at, after.stops[i].at}})
				}
			}
			f := fault{Otherwise, after.stops[0].at.machine().DecidedBy()}
			if !known(f) && differ(out.stops[0].at) && !differ(from.rested()) {
				out.wrong = append(out.wrong, f)
			}
			return out
		},
	}
}

// settled returns a copy of the pair in which both controllers are idle.
func (p pair) rested() pair {
	out := pair{p.old.clone(), p.new.clone()}
	out.old.rest()
	out.new.rest()
	return out
}

func differ(p pair) bool { return end(p.old) != end(p.new) }

// finalState is what kubectl shows for an idle Rollout.
type ending struct {
	stable, current string
	weight, step    int
	state           string
	pods            string
}

func endOf(o outcome[*state]) ending { return end(o.stops[0].at) }

func end(s *state) ending {
	m := s.machine()
	status, w := m.Status(), m.World()
	out := ending{stable: status.Stable, current: status.Current, weight: w.Weight, step: status.Index, state: "at work"}
	switch {
	case status.Abort:
		out.state = "aborted"
	case status.Paused:
		out.state = "paused"
	case status.Stable == status.Current:
		out.state = "promoted"
	}
	var pods []string
	for _, rs := range w.Sets {
		if rs.Size > 0 {
			pods = append(pods, fmt.Sprintf("%s %d/%d", rs.Version, rs.Available, rs.Size))
		}
	}
	out.pods = strings.Join(pods, " ")
	return out
}

// describeDifferences returns a sentence on how two final states differ.
func differences(old, new ending) string {
	var out []string
	for _, d := range []struct {
		what     string
		old, new any
	}{
		{"state", old.state, new.state}, {"stable version", old.stable, new.stable}, {"wanted version", old.current, new.current},
		{"weight", old.weight, new.weight}, {"ready pods", old.pods, new.pods}, {"step", old.step, new.step},
	} {
		if d.old != d.new {
			out = append(out, fmt.Sprintf("%s %v, not %v", d.what, d.new, d.old))
		}
	}
	return "ends with " + strings.Join(out, "; ")
}
