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

// searchRulePrefix starts the rule IDs of findings from the search, such as "search-stuck".
const searched = "search-"

// maxSearchMoves limits the length of searched scripts. Longer ones are unrealistic.
const deepest = 6

// searchJob is the search for one spec at one replica count.
type dive struct {
	*specimen
	replicas int
	members  []member
	answer   rolloutsearch.Answer
}

// addSearchFindings adds what the search finds within SearchTime. All jobs reach the same depth, so
// a Rollout's findings do not depend on its position in the manifests.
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
				if !told[wrong.What] { // report each problem once, with its shortest script
					told[wrong.What], f.Wrong = true, []rolloutsearch.Wrong{wrong}
					w.surface(d, f, to)
				}
			}
		}
	}
}

// searchJobs returns one job per spec and maximum replica count, capped at maxReproduceReplicas.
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

// scriptRule returns a rule that runs the script.
func scripted(script rollout.Script) *Situation {
	var moves []string
	for _, m := range script {
		moves = append(moves, m.String())
	}
	text := strings.Join(moves, ", ")
	return &Situation{ID: searched + text, When: "this happens to it: " + text, Scenario: rollout.Scenario{}.Name(), Set: []string{"script=[" + text + "]"}}
}

// searchTarget converts a spec to the search's input. It returns nil if the scenario rejects it.
func (a *asker) playable(of *specimen, replicas int) *rolloutsearch.Rollout {
	s := scripted(rollout.Script{{Word: rollout.Update}})
	params, _, err := a.question(s, of).sized(replicas)
	if err != nil || a.ask(s, of, replicas).refused != nil {
		return nil
	}
	rules, _ := rollouts.RulesFor(scenario.ModelVersion(a.version))
	return &rolloutsearch.Rollout{Rules: rules, Spec: params.(*rollout.Params).Model(), Limits: rolloutsearch.Usual()}
}

// searchAll searches every job to the given depth. It keeps the results only if all jobs finish.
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

// addFault adds a finding for each Rollout of the job that has the fault.
func (w *writer) surface(d *dive, f rolloutsearch.Fault, to *findings.Report) {
	s, all := scripted(f.Script), edits(d.specimen, d.replicas)
	heals := slices.IndexFunc(all, func(e edited) bool {
		then := w.playable(e.specimen, d.replicas)
		if then == nil || then.Has(&f) || w.worsens(d.specimen, e.specimen, d.replicas) {
			return false
		}
		// Search again, because different steps may only move the fault to another moment.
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
