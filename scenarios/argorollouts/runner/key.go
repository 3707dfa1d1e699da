package runner

import (
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
)

// Predict makes the answer key, with limits of guards that are not the usual ones.
func (p *Plan) Predict(limits map[string]float64) judge.Prediction {
	return p.answer(judge.Prediction{
		Model: "rollouts " + string(p.Rules.Group), Notes: p.Notes, Definitions: append(p.definitions(), p.gauges(limits)...),
		Chart: p.chart(limits), Tables: []judge.Table{p.table()},
	}, limits)
}

// answer adds claims and guards.
func (p *Plan) answer(out judge.Prediction, limits map[string]float64) judge.Prediction {
	out.Guards, out.InVain = p.Guarded(limits), p.InVain
	if p.Ask != nil {
		p.Ask(&out)
	} else {
		out.Claims = p.Traced()
	}
	return out
}

// Basis are the places of rules; those that the release does not have are left out.
func (p *Plan) Basis(rules ...rollouts.Rule) (out []string) {
	for _, r := range rules {
		if b := p.Rules.Basis(r); b.Line > 0 && (r != rollouts.RuleSubsetGuard || p.BySubsets()) {
			out = append(out, b.String())
		}
	}
	return out
}

// Claim is one that rests on rules.
func (p *Plan) Claim(id, sentence string, check judge.Check, rules ...rollouts.Rule) judge.Claim {
	return judge.Claim{ID: id, Sentence: sentence, Basis: p.Basis(rules...), Check: check}
}

// In is the check that a series has exactly the values of a part of the trace.
func (p *Plan) In(trace rollouts.Trace, window series.Window, of string) judge.Sequence {
	return judge.Sequence{Of: of, Want: judge.Numbers(trace.Sequence(p.modelled(of))...), Window: window}
}

// Takes claims that a series has exactly the values of the trace.
func (p *Plan) Takes(id, sentence, of string, rules ...rollouts.Rule) judge.Claim {
	return p.Claim(id, sentence, p.In(p.Trace, p.Drilled(), of), rules...)
}

// Ends claims that a series has the value at the end that the trace has.
func (p *Plan) Ends(id, sentence, of string, rules ...rollouts.Rule) judge.Claim {
	return p.Claim(id, sentence, judge.Final{Of: of, Want: series.Number(float64(p.modelled(of)(p.Final()))), Window: p.Drilled()}, rules...)
}

// Weights claims those of the canary.
func (p *Plan) Weights() judge.Claim {
	out := p.Takes("weights", "the canary weight takes exactly these values, in this order", Weight)
	out.Basis = p.WeightBasis(p.Trace)
	return out
}

// WeightBasis lists the rules that the weights of a trace came from, in order.
func (p *Plan) WeightBasis(t rollouts.Trace) (out []string) {
	var seen []rollouts.Basis
	for i, weight := 0, t.Start.Weight; i < len(t.Rows); i++ {
		r := &t.Rows[i]
		if r.Basis.Line > 0 && (!withheld(r) || r.Weight != weight) && !slices.Contains(seen, r.Basis) {
			seen, out = append(seen, r.Basis), append(out, r.Basis.String())
		}
		weight = r.Weight
	}
	if p.Spec.RoutesOmitted || out == nil {
		out = append(out, p.Basis(rollouts.RuleRoute, rollouts.RuleSetWeightIn)...)
	}
	return append(out, p.Basis(rollouts.RuleStableGuard, rollouts.RuleSubsetGuard)...)
}

// withheld says whether the pass left the weight that it had decided unwritten.
// The subset guard of some versions holds the DestinationRule only.
func withheld(r *rollouts.Row) bool { return r.Err != "" || r.Held == "G" }

// Sizes claims those of a version's ReplicaSet.
func (p *Plan) Sizes(id, version string) judge.Claim {
	return p.Takes(id, "the ReplicaSet of "+version+" takes exactly these sizes, in this order", Size(version), p.SizeRules()...)
}

// SizeRules are those by which ReplicaSets are sized.
func (p *Plan) SizeRules() []rollouts.Rule {
	switch {
	case p.blueGreen():
		return []rollouts.Rule{rollouts.RulePreviewSize, rollouts.RuleCheckPoint, rollouts.RuleScaling, rollouts.RuleKeptAtFull, rollouts.RuleAbortDelay}
	case p.Basic():
		return []rollouts.Rule{rollouts.RuleBasicCounts, rollouts.RuleApproximate, rollouts.RuleFences}
	}
	return []rollouts.Rule{rollouts.RuleCounts, rollouts.RuleFloor, rollouts.RuleCanaryScale, rollouts.RuleScaling, rollouts.RuleScaleDown, rollouts.RuleIntermediate, rollouts.RuleDelaysAbort}
}

// Indices claims those of the steps.
func (p *Plan) Indices() judge.Claim {
	return p.Takes("steps", "the step index takes exactly these values, in this order", Index, rollouts.RuleReset, rollouts.RuleAtDesired, rollouts.RuleWindowSkips)
}

// Aborts claims whether an abort lasts.
func (p *Plan) Aborts(id string) judge.Claim {
	return p.Takes(id, "status.abort takes exactly these values (1 = aborted), in this order", Abort, rollouts.RuleBranchC, rollouts.RuleRemoveAbort)
}

// Told claims whether anybody is told of an abort.
func (p *Plan) Told(id string, rules ...rollouts.Rule) judge.Claim {
	n := p.Count(rollouts.EventAborted)
	return p.Claim(id, "how often the controller logs RolloutAborted", judge.Count{Of: Aborted, Min: n, Max: n, Witness: Logged, Window: p.Drilled()}, rules...)
}

// Promotion claims the reason of the one promotion, or that there is none.
func (p *Plan) Promotion() judge.Claim {
	if _, ok := p.Completed(); ok {
		return p.promotions("promotion", "the controller logs this reason for the promotion, once")
	}
	return p.Claim("promotion", "the controller never promotes", judge.Count{Of: Completed, Witness: Logged, Window: p.Drilled()}, p.promotes()...)
}

func (p *Plan) promotions(id, sentence string) judge.Claim {
	var reasons []series.Value
	for i := range p.Rows {
		for _, e := range p.Rows[i].Events {
			if reason, ok := strings.CutPrefix(e, rollouts.EventCompleted+": "); ok {
				reasons = append(reasons, series.Text(reason))
			}
		}
	}
	return p.Claim(id, sentence, judge.Sequence{Of: Completed, Want: reasons, Witness: Logged, Window: p.Drilled()}, p.promotes()...)
}

func (p *Plan) promotes() []rollouts.Rule {
	if p.blueGreen() {
		return []rollouts.Rule{rollouts.RuleBlueGreenDone}
	}
	return []rollouts.Rule{rollouts.RulePromote, rollouts.RulePromoteCount, rollouts.RulePromoteWindow}
}

// Exposure is the greatest weight of a version while it lacks pods of its full size, and how
// many were available when that came.
func (p *Plan) Exposure(version string) judge.Extremum {
	weight, available, _ := p.MaxWeightWhile(version, p.Spec.Replicas)
	out := judge.Extremum{Of: Weight, While: Is(Available(version), judge.Less, p.Spec.Replicas), Want: float64(weight), Window: p.Drilled()}
	if weight > 0 {
		out.First = &judge.FirstAt{Of: Available(version), Want: float64(available), Unit: "available"}
	}
	return out
}

// Is compares a series with a number.
func Is(of string, op judge.Op, n int) judge.Cond {
	return judge.Cond{Series: of, Op: op, Value: series.Number(float64(n))}
}

// MaxSilence: an idle controller's CPU seconds, sampled each second and kept when they
// changed, were silent for 2 to 4 s in the recordings of results/baselines.
const MaxSilence = 6 * time.Second

// Still claims that series do not change after the end.
func (p *Plan) Still(id, sentence string, of ...string) judge.Claim {
	return judge.Claim{
		ID: id, Sentence: sentence, Basis: []string{"no rule of the model has anything left to do"},
		Check: judge.Quiet{Of: of, For: p.Quiet, Alive: Alive, MaxSilence: MaxSilence, Window: During(StepQuiet)},
	}
}

// Moving are the series of pods, steps and weight.
func (p *Plan) Moving() []string {
	out := []string{Phase, Completed}
	for _, v := range p.Versions {
		out = append(out, Size(v), Available(v))
	}
	switch {
	case p.blueGreen():
		return append(out, Active, Preview)
	case p.Basic():
		return append(out, Index)
	}
	return append(out, Weight, Index)
}

// Many is how often a controller that does not come to rest moves a selector in a step, at
// the least: in runs it was 10 to 40 times a second, on a machine with ten times more to do
// than it could once 13 times in all.
const Many = 5

// Flaps claims that the canary Service goes to and fro: each pass over an aborted canary with
// pods points it there and back, which wakes the next one.
func (p *Plan) Flaps(id string, in series.Window) judge.Claim {
	return p.Claim(id, `in the step "`+in.From+`" the canary Service goes to the aborted version and back, again and again`,
		judge.Count{Of: Switches, Min: Many, Max: judge.Unbounded, Witness: Logged, Window: in}, rollouts.RuleCanaryService, rollouts.RuleServiceBack)
}
