package canaryautoscaled

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/autoscaler"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/series"
	"reckon.dev/reckon/scenarios/autoscaled"
	"reckon.dev/reckon/scenarios/moves"
)

// stub is a caveat of every report.
const stub = "the external metrics API is a stub: the script writes the load, and a custom resource definition serves it; no pod carries anything"

// Series beside those of the Rollout and of the autoscaler.
const (
	Average = "average" // load of a pod as the autoscaler computed it
	Excess  = "excess"  // replicas above those that the greater load needs
)

const excessSentence = "replicas above those that the greater of both loads needs; by default none"

// Guards are those of a canary, and one of the autoscaler.
func (s Scenario) Guards() map[string]string {
	out := s.Base.Guards()
	out[Excess] = excessSentence
	return out
}

// ask adds what the autoscaler does to what the Rollout does.
func (p *Params) ask(plan *moves.Plan, on moves.Setting, out *judge.Prediction) {
	rules, _ := autoscaler.RulesFor(scenario.ControllerManagerVersion(on.Versions))
	k := autoscaled.Key{Rules: rules}
	out.Model += ", autoscaler " + rules.Tag()
	out.Notes = append(out.Notes, stub)
	out.Definitions = append(out.Definitions, p.definitions()...)
	out.Claims = append(out.Claims, plan.Takes("replicas", "spec.replicas takes exactly these values, in this order", moves.Wanted, rollouts.RuleScaleStatus, rollouts.RuleScaling))
	out.Claims = slices.Concat(out.Claims, early(plan), claims(plan, k))
	// Pods of two versions beside each other are taken for a size.
	worst := float64(max(0, slices.Max(plan.Sequence(func(r rollouts.Row) int { return r.Replicas }))-p.needed()))
	out.Guards = append(out.Guards, judge.Guard{
		ID: Excess, Sentence: excessSentence, Basis: k.Basis(autoscaler.RuleStatusSize), Series: Excess, Limit: on.Guards[Excess], Expected: &worst, Window: plan.Drilled(),
	})
	out.Chart.Panels = append([]judge.Panel{{Title: "replicas", Unit: "pods", Lines: []judge.Line{
		{Series: moves.Wanted, Label: "spec.replicas"}, {Series: autoscaled.Desired, Label: "wanted by the autoscaler"},
	}}}, out.Chart.Panels...)
}

func (p *Params) definitions() []series.Definition {
	return append(autoscaled.Definitions(autoscaled.Counted),
		autoscaled.Of(Average, "load of a pod as the autoscaler computed it", autoscaled.Reading(autoscaled.Carried)),
		series.Definition{Name: Excess, Unit: "pods", Doc: "replicas above those that the greater load needs", Derive: &series.Derived{
			Inputs: []string{moves.Wanted}, Value: func(in []float64) float64 { return max(0, in[0]-float64(p.needed())) },
		}},
	)
}

// needed is how many replicas the greater load needs.
func (p *Params) needed() int {
	load := (max(p.Load, p.NewLoad) + 99) / 100
	return max(p.Replicas, p.MinReplicas, min(load, p.MaxReplicas))
}

// early is the greatest weight after the load has changed and before v1 has the pods that
// it gets for that, if it lacks any.
func early(p *moves.Plan) []judge.Claim {
	legs := p.Legs()
	legs = legs[slices.IndexFunc(legs, func(l rollouts.Leg) bool { return l.Title == stepLoad }):]
	size := legs[0].Final().Size[moves.V1]
	check := judge.Extremum{Of: moves.Weight, While: moves.Is(moves.Available(moves.V1), judge.Less, size), Window: series.Window{From: stepLoad}}
	for _, leg := range legs {
		if leg.Move().Version == moves.V1 || leg.Final().Available[moves.V1] >= size {
			break
		}
		check.Window.To, check.Want = leg.Title, max(check.Want, float64(slices.Max(leg.WeightSequence())))
	}
	if check.Window.To == "" {
		return nil
	}
	return []judge.Claim{p.Claim("early", fmt.Sprintf("the greatest canary weight from the new load on while v1 has fewer than its %d pods available", size), check,
		rollouts.RuleStableGuard, rollouts.RuleSubsetGuard, rollouts.RuleAtDesired, rollouts.RuleSetWeight)}
}

// claims are those about the autoscaler.
func claims(p *moves.Plan, k autoscaled.Key) []judge.Claim {
	desired, looks := p.In(p.Trace, p.Drilled(), moves.Wanted), autoscaled.Syncs(p.Quiet)
	desired.Of = autoscaled.Desired
	for _, stop := range p.Stops {
		if commanded(stop) {
			looks++
		}
	}
	why := k.Basis(autoscaler.RuleStatusSize, autoscaler.RuleExternal, autoscaler.RuleTolerance, autoscaler.RuleHighest, autoscaler.RuleStabilized, autoscaler.RuleBounds)
	return []judge.Claim{
		{ID: "desired", Sentence: "the autoscaler wants exactly these sizes, in this order", Basis: why, Check: desired},
		k.Works(p.Drilled()),
		k.Looks(looks, "it looks again and again, before each command and after the end", p.Drilled()),
		k.Stays(moves.Wanted, p.Quiet, moves.During(moves.StepQuiet)),
	}
}
