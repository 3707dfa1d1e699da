package check

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
)

// searched begins the situations of what a search finds: "search-stuck".
const searched = "search-"

// deepest is the most moves of a script: nobody fears longer ones.
const deepest = 6

// A dive is the search on one specimen, at one size.
type dive struct {
	*specimen
	replicas int
	members  []member
	answer   rolloutsearch.Answer
}

// deepen adds what searches find within a time. All go equally far, so that what is found of a
// Rollout does not hang on its place in the fleet.
func (w *writer) deepen(kins []*kin, to *findings.Report) {
	ctx, cancel := context.WithTimeout(context.Background(), w.Deep)
	defer cancel()
	dives, moves := w.dives(kins), 0
	for moves < deepest && w.descend(ctx, dives, moves+1) {
		moves++
	}
	if moves == 0 {
		to.Findings = append(to.Findings, unchecked("", rolloutOf(dives[0].members[0].Object).Manifest, fmt.Sprintf("--deep: %s is too short for a single move", w.Deep)))
		return
	}
	to.Notes = append(to.Notes, fmt.Sprintf("searched: all scripts of up to %d moves, at up to %d replicas", moves, provable))
	for _, d := range dives {
		told := map[string]bool{}
		for _, f := range d.answer.Faults {
			for _, wrong := range f.Wrong {
				if !told[wrong.What] { // by a script that is no longer
					told[wrong.What], f.Wrong = true, []rolloutsearch.Wrong{wrong}
					w.surface(d, f, to)
				}
			}
		}
	}
}

// dives are at the most replicas of each Rollout, as far as a proof has them all.
func (w *writer) dives(kins []*kin) []*dive {
	var out []*dive
	for _, k := range kins {
		bySize := map[int]*dive{}
		for _, m := range k.members {
			n := min(m.most, provable)
			if k.specimen == nil || n == 0 || w.playable(k.specimen, n) == nil {
				continue
			}
			if bySize[n] == nil {
				bySize[n] = &dive{specimen: k.specimen, replicas: n}
				out = append(out, bySize[n])
			}
			bySize[n].members = append(bySize[n].members, m)
		}
	}
	return out
}

// scripted is the situation of a script.
func scripted(script rollout.Script) *Situation {
	var moves []string
	for _, m := range script {
		moves = append(moves, m.String())
	}
	text := strings.Join(moves, ", ")
	return &Situation{ID: searched + text, When: "this happens to it: " + text, Scenario: rollout.Scenario{}.Name(), Set: []string{"script=[" + text + "]"}}
}

// playable is a specimen as a search takes it, nil where the scenario does not.
func (a *asker) playable(of *specimen, replicas int) *rolloutsearch.Rollout {
	s := scripted(rollout.Script{{Word: rollout.Update}})
	params, _, err := a.question(s, of).sized(replicas)
	if err != nil || a.ask(s, of, replicas).refused != nil {
		return nil
	}
	rules, _ := rollouts.RulesFor(scenario.ModelVersion(a.version))
	return &rolloutsearch.Rollout{Rules: rules, Spec: params.(*rollout.Params).Model(), Limits: rolloutsearch.Usual()}
}

// descend has all dives go so far, or none.
func (a *asker) descend(ctx context.Context, dives []*dive, moves int) bool {
	answers := make([]rolloutsearch.Answer, len(dives))
	for i, d := range dives {
		if answers[i] = a.playable(d.specimen, d.replicas).Search(ctx, moves); answers[i].Moves < moves && !answers[i].Whole {
			return false
		}
	}
	for i, d := range dives {
		d.answer = answers[i]
	}
	return true
}

// surface makes findings of a fault.
func (w *writer) surface(d *dive, f rolloutsearch.Fault, to *findings.Report) {
	s, all := scripted(f.Script), edits(d.specimen, d.replicas)
	heals := slices.IndexFunc(all, func(e edited) bool {
		then := w.playable(e.specimen, d.replicas)
		if then == nil || then.Has(&f) || w.worsens(d.specimen, e.specimen, d.replicas) {
			return false
		}
		// Other steps may only have moved the moment.
		then.Limits = map[string]float64{f.Wrong[0].What: then.Limits[f.Wrong[0].What]}
		return len(then.Search(context.Background(), min(f.Moves()+1, d.answer.Moves)).Faults) == 0
	})
	for _, m := range d.members {
		one := m.finding(s)
		one.Situation, one.Harms = searched+f.Wrong[0].What, []findings.Harm{{End: f.Wrong[0].Says}}
		one.Replicas, one.Run = d.replicas, w.proof(s, m, d.replicas)
		if heals >= 0 {
			one.Edit = &all[heals].Edit
			w.decide(&one, m.Object)
		}
		w.file(to, one)
	}
}
