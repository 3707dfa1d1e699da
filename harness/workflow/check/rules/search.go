package rules

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutsearch"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// searchRulePrefix starts the rule IDs of findings from the search, such as "search-stuck".
const searchRulePrefix = "search-"

func searchRuleID(violation string) findings.RuleID {
	return findings.RuleID(searchRulePrefix + violation)
}

func init() {
	for violation := range rolloutsearch.DefaultLimits() {
		register(Rule{ID: searchRuleID(violation), Kinds: onlyRollouts, NeedsSearch: true})
	}
}

// maxSearchMoves is the maximum number of user actions, such as updates and aborts, in a sequence
// that --deep simulates. Longer sequences are unrealistic.
const maxSearchMoves = 6

// searchJob is the search for harmful sequences of user actions on one Rollout spec at one replica
// count.
type searchJob struct {
	*normalizedSpec
	replicas int
	bounds   replicaRange
	members  []rolloutEntry
	result   rolloutsearch.SearchResult
}

// searchFindings simulates ever longer sequences of user actions until FaultSearchDuration has
// passed, and reports the harmful ones. All Rollouts are searched to the same depth, so that
// findings do not depend on their order in the manifests.
func (w *reportBuilder) searchFindings(groups []*specGroup) (out []Finding) {
	ctx, cancel := context.WithTimeout(context.Background(), w.FaultSearchDuration)
	defer cancel()
	jobs, moves := w.searchJobs(groups), 0
	for moves < maxSearchMoves && w.searchAll(ctx, jobs, moves+1) {
		moves++
	}
	if moves == 0 {
		return []Finding{{Finding: unchecked("", RefOf(jobs[0].members[0].Object).Manifest,
			fmt.Sprintf("--deep: %s is too short for a single move", w.FaultSearchDuration))}}
	}
	w.report.Notes = append(w.report.Notes,
		fmt.Sprintf("searched: all sequences of up to %d moves, at up to %d replicas", moves, maxSearchReplicas))
	for _, d := range jobs {
		reported := map[string]bool{}
		for _, f := range d.result.Faults {
			for _, wrong := range f.Violations {
				if !reported[wrong.ID] { // report each problem once, with its shortest script
					reported[wrong.ID], f.Violations = true, []rolloutsearch.Violation{wrong}
					out = append(out, w.faultFindings(d, f)...)
				}
			}
		}
	}
	return out
}

// maxSearchReplicas limits the replica count of a search. More pods add states but no new faults.
const maxSearchReplicas = 20

// searchJobs returns one job per spec and replica range, at its maximum or at maxSearchReplicas.
func (w *reportBuilder) searchJobs(groups []*specGroup) []*searchJob {
	var out []*searchJob
	for _, k := range groups {
		byRange := map[replicaRange]*searchJob{}
		for _, m := range k.members {
			n, bounds := min(m.maxReplicas, maxSearchReplicas), m.forSearch()
			if k.normalizedSpec == nil || n == 0 || w.searchTarget(k.normalizedSpec, n, bounds) == nil {
				continue
			}
			if byRange[bounds] == nil {
				byRange[bounds] = &searchJob{normalizedSpec: k.normalizedSpec, replicas: n, bounds: bounds}
				out = append(out, byRange[bounds])
			}
			byRange[bounds].members = append(byRange[bounds].members, m)
		}
	}
	return out
}

// forSearch returns the range in proportion to the size that a search simulates.
func (r replicaRange) forSearch() replicaRange {
	if r.minReplicas > maxSearchReplicas {
		r.minReplicas, r.maxReplicas = maxSearchReplicas, r.maxReplicas*maxSearchReplicas/r.minReplicas
	}
	r.maxReplicas = min(r.maxReplicas, scaledUp(maxSearchReplicas)) // no move goes further, so more ranges share a job
	return r
}

// scriptRule returns a rule that evaluates the given sequence of moves.
func scriptRule(s script) *simulatedRule {
	text := strings.Join(s.Phrases(), ", ")
	return &simulatedRule{Rule: Rule{ID: searchRuleID(text)}, TriggerEvent: "these moves are made: " + text,
		Scenario: rolloutscript.Scenario.Name, Script: func(Updates, int) script { return s }}
}

// searchTarget converts a spec to the search's input. It returns nil if the scenario rejects it.
func (a *evaluator) searchTarget(of *normalizedSpec, replicas int, bounds replicaRange) *rolloutsearch.SearchTarget {
	s := scriptRule(rolloutscript.Script{{Keyword: moves.Update}})
	params, err := a.queryFor(s, of).paramsFor(replicas)
	if err != nil || a.evaluate(s, of, replicas).unsupported != nil {
		return nil
	}
	rules, _ := rollouts.RulesFor(scenario.ModelVersion(a.version))
	spec := params.(*rolloutscript.Params).ModelSpec()
	spec.TemplateFromWorkloadRef = of.spec.WorkloadRef != nil
	out := &rolloutsearch.SearchTarget{Rules: rules, Spec: spec, Router: *of.router, ViolationLimits: rolloutsearch.DefaultLimits()}
	for violation, limit := range out.ViolationLimits {
		out.ViolationLimits[violation] = judge.GuardLimit(a.limits, violation, limit)
	}
	if bounds.isBounded {
		out.MinReplicas, out.MaxReplicas = bounds.minReplicas, bounds.maxReplicas
	}
	return out
}

// searchAll searches every job to the given depth. It keeps the results only if all jobs finish.
func (a *evaluator) searchAll(ctx context.Context, jobs []*searchJob, moves int) bool {
	results := make([]rolloutsearch.SearchResult, len(jobs))
	for i, d := range jobs {
		results[i] = a.searchTarget(d.normalizedSpec, d.replicas, d.bounds).Search(ctx, moves)
		if results[i].DepthSearched < moves && !results[i].Exhaustive {
			return false
		}
	}
	for i, d := range jobs {
		d.result = results[i]
	}
	return true
}

// faultFindings returns a finding for each Rollout of the job that has the fault.
func (w *reportBuilder) faultFindings(d *searchJob, f rolloutsearch.HarmfulScript) (out []Finding) {
	s, all := scriptRule(f.Script), candidateFixes(d.normalizedSpec, d.replicas)
	slices.SortStableFunc(all, func(a, b candidateFix) int { return min(a.lostStages, 1) - min(b.lostStages, 1) })
	fixIndex := slices.IndexFunc(all, func(e candidateFix) bool {
		then := w.searchTarget(e.normalizedSpec, d.replicas, d.bounds)
		if then == nil || then.Reproduces(&f) || w.worsens(d.normalizedSpec, e.normalizedSpec, d.replicas, d.bounds) {
			return false
		}
		// Search again, because different steps may only move the fault to another moment.
		then.ViolationLimits = map[string]float64{f.Violations[0].ID: then.ViolationLimits[f.Violations[0].ID]}
		return len(then.Search(context.Background(), min(f.MoveCount()+1, d.result.DepthSearched)).Faults) == 0
	})
	for _, m := range d.members {
		one := m.finding(s)
		one.Rule, one.Violations = searchRuleID(f.Violations[0].ID), []findings.Violation{{BadOutcome: f.Violations[0].Description}}
		one.Replicas, one.Reproduction = d.replicas, w.reproduction(s, m, d.replicas)
		one.Severity, one.Summary = findings.SeverityWarning, s.summary(one.Violations, nil)
		var proposed []Fix
		if fixIndex >= 0 {
			one.Severity, proposed = findings.SeverityError, []Fix{all[fixIndex].proposedFor(m.Object)}
			one.SuggestedEdit = &all[fixIndex].Edit
			w.locateFix(&one, m.Object)
		}
		out = append(out, Finding{Finding: one, Object: m.Object, Proposed: proposed})
	}
	return out
}
