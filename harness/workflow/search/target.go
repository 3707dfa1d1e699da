package search

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/kubernetes/scripted"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// A target is a kind of workload that can be searched.
type quarry struct {
	// scenario runs scripts on this kind. Its name is also the name of the flag for the manifest.
	scenario         scenario.Scenario
	component, title string
	// all maps every problem that can be searched for to its limit, and defaults those that are
	// searched for without --guard. exampleGuard is one with an adjustable limit, for error
	// messages.
	all, usual map[string]float64
	limited    string
	// name returns the name of the user's workload, or "" if there is none.
	name func(*Search) string
	// isModeled reports whether the model covers a release.
	read func(version string) bool
	find func(context.Context, *Search) Result
}

func (q quarry) names() []string { return slices.Sorted(maps.Keys(q.all)) }

func readBy[R any](rulesFor func(string) (R, bool)) func(string) bool {
	return func(version string) bool {
		_, known := rulesFor(scenario.ModelVersion(version))
		return known
	}
}

func quarryOf(o plan.Overrides) quarry {
	switch {
	case o.Deployment != "":
		return workloadQuarry(scripted.Deployment{})
	case o.StatefulSet != "":
		return workloadQuarry(scripted.StatefulSet{})
	}
	return rolloutQuarry()
}

func rolloutQuarry() quarry {
	q := quarry{scenario: rollout.Scenario{}, component: scenario.ArgoRollouts, title: "Argo Rollouts",
		all: rolloutsearch.Usual(), usual: rolloutsearch.Usual(), limited: runner.Overload, find: findInRollout}
	q.all[runner.Missing] = runner.MissingLimit
	q.read = readBy(rollouts.RulesFor)
	q.name = func(s *Search) string {
		if subject := s.params.(*rollout.Params).Subject; subject != nil {
			return fmt.Sprintf("%s of %s", subject.Name, subject.Place)
		}
		return ""
	}
	return q
}

func findInRollout(ctx context.Context, s *Search) Result {
	on := func(version string, params any) *rolloutsearch.Rollout {
		return &rolloutsearch.Rollout{Rules: rulesOf(version), Spec: params.(*rollout.Params).Model(), Limits: s.limits}
	}
	var answer rolloutsearch.Answer
	if r := on(s.versions[0], s.params); len(s.versions) == 1 {
		answer = r.Search(ctx, s.MaxMoves)
	} else {
		answer = r.Compare(ctx, rulesOf(s.latest()), s.MaxMoves)
	}
	out := Result{Moves: answer.Moves, States: answer.States, Complete: answer.Whole, Faults: []Fault{}}
	for _, f := range answer.Faults {
		w := Fault{Not: string(f.Not), Because: texts(f.Because...), moves: f.Moves()}
		// A difference between two releases cannot be evaluated on one of them.
		if slices.ContainsFunc(f.Wrong, func(one rolloutsearch.Wrong) bool { return one.What != rolloutsearch.Otherwise }) {
			w.with = func(params any) bool { return on(s.latest(), params).Has(&f) }
		}
		for _, move := range f.Script {
			w.Script = append(w.Script, move.String())
		}
		for _, one := range f.Wrong {
			w.add(one.What, one.Says, one.Basis...)
		}
		for _, group := range f.On {
			w.On = append(w.On, string(group))
		}
		out.Faults = append(out.Faults, w)
	}
	return out
}

func rulesOf(version string) rollouts.Rules {
	rules, _ := rollouts.RulesFor(scenario.ModelVersion(version))
	return rules
}

func (w *Fault) add(what, says string, basis ...rollouts.Basis) {
	w.What, w.Says, w.Basis = add(w.What, what), add(w.Says, says), add(w.Basis, texts(basis...)...)
}

func workloadQuarry(of scenario.Scenario) quarry {
	return quarry{scenario: of, component: scenario.Kubernetes, title: "Kubernetes", read: readBy(statefulset.RulesFor),
		all: scripted.Usual(), usual: scripted.Usual(), limited: workload.Short, name: (*Search).manifest, find: findInWorkload}
}

func findInWorkload(ctx context.Context, s *Search) Result {
	search := scripted.Search{Params: s.params, Limits: s.limits}
	for _, v := range s.versions {
		search.Releases = append(search.Releases, scenario.ModelVersion(v))
	}
	result := search.Run(ctx, s.MaxMoves)
	out := Result{Moves: result.Moves, States: result.States, Complete: result.Whole, Faults: []Fault{}}
	if key, err := scenario.Ask(s.scenario, scenario.Input{Params: s.params, Versions: s.cell.Versions}); err == nil {
		out.Notes = key.Notes
	}
	for _, f := range result.Found {
		what := f.What.What
		i := slices.IndexFunc(out.Faults, func(w Fault) bool { return slices.Equal(w.Script, f.Moves) })
		if i < 0 {
			w := Fault{Script: f.Moves, moves: len(f.Moves)}
			w.with = func(params any) bool {
				return scripted.Search{Params: params, Releases: search.Releases, Limits: s.limits}.Has(what, f.Moves)
			}
			w.On, w.Not = linesWith(search, what, f.Moves)
			i, out.Faults = len(out.Faults), append(out.Faults, w)
		}
		out.Faults[i].add(what, search.Says(what, f.Moves), f.What.By)
	}
	return out
}

// affectedReleases returns the Kubernetes release ranges that have a fault, and those that do not.
// It uses the ranges of the StatefulSet model, because Deployments behave the same on all.
func linesWith(search scripted.Search, what string, script []string) (on []string, not string) {
	var without []string
	searched := search.Releases[len(search.Releases)-1]
	confirmed := func(version string) bool { return scenario.UnconfirmedNote(scenario.Kubernetes, version) == "" }
	search.Releases = slices.Clone(search.Releases)
	for _, group := range statefulset.Groups() {
		name := string(group)
		if group == statefulset.Group134 {
			name = "1.34.2-1.34.x"
		}
		if confirmed(searched) && !confirmed(group.Release()) {
			continue // unconfirmed rules are reported only to users who search them
		}
		if search.Releases[len(search.Releases)-1] = group.Release(); search.Has(what, script) {
			on = append(on, name)
		} else {
			without = append(without, name)
		}
	}
	return on, strings.Join(without, ", v")
}
