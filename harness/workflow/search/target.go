package search

import (
	"context"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/model/sourceref"
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/kubernetes/workloadscript"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// A target is a kind of workload that can be searched.
type target struct {
	// scenario simulates sequences of actions on this kind of workload. Its name is also the name
	// of the flag that takes the manifest.
	scenario         scenario.Scenario
	component, title string
	// all maps each problem that a search can look for to its limit. defaults is the subset that is
	// used without --guard.
	all, defaults map[string]float64
	// isModeled reports whether the model covers a release.
	isModeled func(version string) bool
	find      func(context.Context, *Search) Result
}

func (q target) names() []string { return slices.Sorted(maps.Keys(q.all)) }

func modeledBy[R any](rulesFor func(string) (R, bool)) func(string) bool {
	return func(version string) bool {
		_, known := rulesFor(scenario.ModelVersion(version))
		return known
	}
}

func targetFor(o plan.Overrides) target {
	switch {
	case o.DeploymentPath != "":
		return workloadTarget(workloadscript.DeploymentScenario.AsScenario())
	case o.StatefulSetPath != "":
		return workloadTarget(workloadscript.StatefulSetScenario.AsScenario())
	}
	return rolloutTarget()
}

func rolloutTarget() target {
	q := target{scenario: rolloutscript.Scenario.AsScenario(), component: scenario.ArgoRollouts, title: "Argo Rollouts",
		all: rolloutsearch.DefaultLimits(), defaults: rolloutsearch.DefaultLimits(),
		find: findInRollout}
	q.all[runner.GuardMissingPodsAlias] = routing.MissingPodsLimit
	q.isModeled = modeledBy(rollouts.RulesFor)
	return q
}

func findInRollout(ctx context.Context, s *Search) Result {
	on := func(version string, params any) *rolloutsearch.SearchTarget {
		p := params.(*rolloutscript.Params)
		spec := p.ModelSpec()
		return &rolloutsearch.SearchTarget{Rules: rulesOf(version), Spec: spec, Router: p.UserRollout.RouterFor(&spec, false), ViolationLimits: s.limits}
	}
	var result rolloutsearch.SearchResult
	if r := on(s.versions[0], s.params); len(s.versions) == 1 {
		result = r.Search(ctx, s.MaxMoves)
	} else {
		result = r.CompareWithRelease(ctx, rulesOf(s.latest()), s.MaxMoves)
	}
	convert := func(f rolloutsearch.HarmfulScript) HarmfulScript {
		w := HarmfulScript{NearestUnaffectedReleases: string(f.NearestUnaffectedRelease), ExplainingSourceLines: formatBasis(f.CauseSourceRefs...),
			Moves: lists.Map(f.Script, rolloutscript.ScriptMove.String), moves: f.MoveCount()}
		// Workarounds are tested on a single release, so skip faults that consist only of a
		// difference between two releases.
		if slices.ContainsFunc(f.Violations, func(one rolloutsearch.Violation) bool { return one.ID != rolloutsearch.ViolationDiverges }) {
			w.occursWith = func(params any) bool { return on(s.latest(), params).Reproduces(&f) }
		}
		for _, one := range f.Violations {
			w.add(one.ID, one.Description, one.Basis...)
		}
		for _, group := range f.AffectedReleases {
			w.AffectedReleases = append(w.AffectedReleases, string(group))
		}
		return w
	}
	return Result{SearchedDepth: result.DepthSearched, StatesReached: result.StatesVisited, AllStatesExplored: result.Exhaustive,
		Faults: append([]HarmfulScript{}, lists.Map(result.Faults, convert)...), Information: lists.Map(result.GeneralFaults, convert)}
}

func rulesOf(version string) rollouts.ReleaseRules {
	rules, _ := rollouts.RulesFor(scenario.ModelVersion(version))
	return rules
}

func (w *HarmfulScript) add(what, description string, basis ...sourceref.Basis) {
	w.Problems = lists.Unique(append(w.Problems, what))
	w.Descriptions = lists.Unique(append(w.Descriptions, description))
	w.SourceCitations = lists.Unique(append(w.SourceCitations, formatBasis(basis...)...))
}

func workloadTarget(of scenario.Scenario) target {
	return target{scenario: of, component: scenario.Kubernetes, title: "Kubernetes", isModeled: modeledBy(statefulset.RulesFor),
		all: workloadscript.DefaultSearchLimits(), defaults: workloadscript.DefaultSearchLimits(),
		find: findInWorkload}
}

func findInWorkload(ctx context.Context, s *Search) Result {
	search := workloadscript.FaultSearch{Params: s.params, FaultLimits: s.limits, Releases: lists.Map(s.versions, scenario.ModelVersion)}
	result := search.Run(ctx, s.MaxMoves)
	out := Result{SearchedDepth: result.DepthSearched, StatesReached: result.StatesVisited,
		AllStatesExplored: result.Exhausted, Faults: []HarmfulScript{}}
	if key, err := scenario.Evaluate(s.scenario, s.params, scenario.PredictionInput{Versions: s.cell.Versions}); err == nil {
		out.Notes = key.Notes
	}
	for _, f := range result.Discoveries {
		what := f.Finding.Type
		i := slices.IndexFunc(out.Faults, func(w HarmfulScript) bool { return slices.Equal(w.Moves, f.ShortestMoves) })
		if i < 0 {
			w := HarmfulScript{Moves: f.ShortestMoves, moves: len(f.ShortestMoves)}
			w.occursWith = func(params any) bool {
				return workloadscript.FaultSearch{Params: params, Releases: search.Releases, FaultLimits: s.limits}.HasFault(what, f.ShortestMoves)
			}
			w.AffectedReleases, w.NearestUnaffectedReleases = affectedReleases(search, what, f.ShortestMoves)
			i, out.Faults = len(out.Faults), append(out.Faults, w)
		}
		out.Faults[i].add(what, search.DescribeFault(what, f.ShortestMoves), f.Finding.SourceRef)
	}
	return out
}

// affectedReleases returns the Kubernetes release ranges that have a fault, and those that do not.
// It uses the ranges of the StatefulSet model, because Deployments behave the same on all.
func affectedReleases(search workloadscript.FaultSearch, what string, script []string) (on []string, not string) {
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
			continue // omit releases that no real run has confirmed, unless the user searched one
		}
		search.Releases[len(search.Releases)-1] = group.Release()
		if search.HasFault(what, script) {
			on = append(on, name)
		} else {
			without = append(without, name)
		}
	}
	return on, strings.Join(without, ", v")
}
