package canary

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// commonClaims returns the claims of every Timeline: weights and ReplicaSet sizes (overall and per
// phase), Service selector changes, the final state, and that it stays unchanged.
func claims(p *runner.Plan) (out []judge.Claim) {
	if !p.Basic() {
		out = append(out, p.Weights())
	}
	out = append(out, p.Sizes("canary-sizes", runner.V2), p.Sizes("stable-sizes", runner.V1))
	legs := p.Legs()
	for _, leg := range legs {
		out = append(out, within(p, leg)...)
	}
	if p.Spec.Routing == rollouts.RoutingServices {
		out = append(out, selectors(p, legs)...)
	}
	if !p.Basic() {
		out = append(out, p.Ends("final-weight", "the canary weight at the end", runner.Weight, rollouts.RuleBranchC, rollouts.RuleBranchB, rollouts.RuleStableGuard))
	}
	out = append(out, p.Promotion(),
		p.Claim("final-phase", "the phase at the end", judge.Final{Of: runner.Phase, Want: series.Text(p.Final().Phase), Window: p.Drilled()}, rollouts.RulePhase),
		p.Ends("final-promoted", p.Final().Current+" is the stable version at the end (1 = yes)", runner.Promoted, rollouts.RulePromote))
	if len(p.Spec.Steps) > 0 {
		out = append(out, p.Ends("final-index", "the step index at the end", runner.Index, rollouts.RulePromote, rollouts.RuleRemoveAbort))
	}
	return append(out, rest(p)...)
}

// phaseClaims claims the weights and sizes that change within one phase. The overall claims cover
// those that do not change. Phases that only wait are skipped, because on a slow machine their
// effect can occur during the previous phase.
func within(p *runner.Plan, leg rollouts.Leg) (out []judge.Claim) {
	if mv := leg.Move(); mv.Act == rollouts.ActElapse && mv.Version == "" {
		return nil
	}
	for _, what := range [][3]string{{"weights", "the canary weight", runner.Weight}, {"v2", "the size of v2", runner.Size(runner.V2)}, {"v1", "the size of v1", runner.Size(runner.V1)}} {
		if check := p.In(leg.Trace, runner.During(leg.Title), what[2]); len(check.Want) > 1 {
			claim := p.Claim(Slug(leg.Title)+"-"+what[0], fmt.Sprintf("in the step %q %s takes exactly these values", leg.Title, what[1]), check, p.SizeRules()...)
			if check.Of == runner.Weight {
				claim.Basis = p.WeightBasis(leg.Trace)
			}
			out = append(out, claim)
		}
	}
	return out
}

// ClaimID converts a phase title to a claim ID.
func Slug(title string) string { return strings.ReplaceAll(title, " ", "-") }

// selectorClaims claims how often the controller changes a Service selector. For phases with a
// reconcile loop it claims only a lower bound.
func selectors(p *runner.Plan, legs []rollouts.Leg) (out []judge.Claim) {
	for _, leg := range legs {
		if leg.Restless() {
			out = append(out, p.Flaps(Slug(leg.Title)+"-switches", runner.During(leg.Title)))
		}
	}
	if out != nil {
		return out
	}
	n := p.Count(rollouts.EventSwitch)
	check := judge.Count{Of: runner.Switches, Min: n, Max: n, Witness: runner.Logged, Window: p.Drilled()}
	// the selector flaps for a reconcile or two until the aborted pods are gone
	if slices.ContainsFunc(p.Rows, func(r rollouts.Row) bool { return r.Abort }) {
		check.Max = judge.Unbounded
	}
	return append(out, p.Claim("switches", "how often the controller moves a Service's selector", check, rollouts.RuleServices, rollouts.RuleCanaryService, rollouts.RuleServiceBack))
}

// maxIdleReconciles is how many reconciles are allowed during the quiet period. It covers those of
// the last move, which are sampled up to a second late, and a few that pod events trigger.
const calmPasses = 15

// steadyStateClaims claims that nothing changes and nothing is written after the last move. If the
// model predicts a reconcile loop, it claims the loop instead.
func rest(p *runner.Plan) []judge.Claim {
	quiet := p.Still("quiet", "nothing moves after the end", p.Moving()...)
	grows := judge.Growth{Of: passes, Max: calmPasses, For: p.Quiet, Alive: runner.Alive, MaxSilence: runner.MaxSilence, Window: runner.During(runner.StepQuiet)}
	if p.Restless() {
		grows.Min, grows.Max, grows.For = runner.Many, judge.Unbounded, 0
		return []judge.Claim{quiet, p.Flaps("restless", grows.Window), p.Claim("reconciles", "and passes over the Rollout as often", grows, rollouts.RuleCanaryService, rollouts.RuleServiceBack)}
	}
	return []judge.Claim{quiet, p.Still("unwritten", "no object of the Rollout is written after the end", Written(p, runner.Rollouts, runner.ReplicaSets)...), {
		ID: "reconciles", Sentence: "the controller passes over the Rollout a few times at most after the end", Basis: []string{"no rule of the model wakes it"}, Check: grows,
	}}
}

// Names of the series that canary scenarios add.
const (
	passes  = "passes"
	written = "written."
)

// WriteSeries returns the names of the series that track writes to the given resources and to the
// traffic routing objects.
func Written(p *runner.Plan, resources ...string) (out []string) {
	if p.BySubsets() {
		resources = append(resources, runner.VirtualServices, runner.DestinationRules)
	} else if !p.Basic() {
		resources = append(resources, runner.VirtualServices, runner.Services)
	}
	for _, resource := range resources {
		out = append(out, written+resource)
	}
	return out
}

func definitions(p *runner.Plan) []series.Definition {
	out := []series.Definition{{Name: passes, Doc: "passes of the controller over the Rollout", Sample: &series.FromSample{
		Series: "rollout_reconcile_count", Labels: map[string]string{"name": runner.Name},
	}}}
	for _, name := range Written(p, runner.Rollouts, runner.ReplicaSets) {
		resource := strings.TrimPrefix(name, written)
		out = append(out, series.Definition{Name: name, Doc: "last written version of " + resource, Object: &series.FromObject{Resource: resource, Value: func(v *series.View) (series.Value, bool) {
			n, err := strconv.ParseFloat(v.Metadata.ResourceVersion, 64)
			return series.Number(n), err == nil
		}}})
	}
	return out
}
