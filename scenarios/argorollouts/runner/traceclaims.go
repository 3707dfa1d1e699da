package runner

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
)

// TraceClaims returns the default claims, which cover the whole trace: routing, ReplicaSet sizes,
// status and the final state.
func (p *Plan) Traced() []judge.Claim {
	out := p.routing()
	for _, v := range p.Versions {
		out = append(out, p.Sizes("size-"+v, v))
	}
	pauses := []rollouts.Rule{rollouts.RuleReset, rollouts.RuleWindowSkips}
	if p.blueGreen() {
		pauses = []rollouts.Rule{rollouts.RuleApproval, rollouts.RulePauseOver, rollouts.RuleFastTrack, rollouts.RuleCheckPoint}
	}
	most := float64(slices.Max(p.Sequence(rollouts.Row.Pods)))
	out = append(out,
		p.Claim("most-pods", "the greatest number of pods that all versions together are wanted to have",
			judge.Bound{Of: Total, Extreme: judge.Greatest, Low: most, High: most, Unit: "pods", Window: p.Drilled()}, p.SizeRules()...),
		p.Takes("paused", "the Rollout is paused and goes on exactly so (1 = paused)", Paused, pauses...),
		p.Aborts("abort"),
		p.Takes("stable", "these versions are the stable one, in this order (1 = v1)", Stable, p.promotes()...),
		p.promotions("promotions", "the controller logs exactly these reasons for promotions"))
	for _, v := range p.Versions {
		out = append(out, p.Ends("final-"+v, "the available pods of "+v+" at the end", Available(v), rollouts.RuleScaleDown))
	}
	return slices.Concat(out, p.legwise(), p.ending())
}

// analysisAndRestartClaims claims, for each phase, whether an analysis is still running at its end
// and how many pods a restart evicts.
func (p *Plan) legwise() (out []judge.Claim) {
	if !slices.ContainsFunc(p.Stops, func(s rollouts.Stop) bool { return s.Row.Analysing || s.Move.Act == rollouts.ActRestart }) {
		return nil
	}
	rule := rollouts.RuleStepAnalysis
	if p.blueGreen() {
		rule = rollouts.RulePreAnalysis
	}
	for _, leg := range p.Legs() {
		n, _, _ := strings.Cut(leg.Title, ":")
		in, last := During(leg.Title), leg.Stops[len(leg.Stops)-1]
		if (leg.Start.Analysing || last.Row.Analysing) && !last.Away {
			out = append(out, p.Claim("analysis-"+n, fmt.Sprintf("analyses that run after the step %q", leg.Title), judge.Final{Of: Analysing, Want: Truth(last.Row.Analysing), Window: in}, rule))
		}
		if slices.ContainsFunc(leg.Stops, func(s rollouts.Stop) bool { return s.Move.Act == rollouts.ActRestart }) {
			least, all := float64(slices.Min(leg.Sequence(rollouts.Row.Serving))), leg.Start.Pods()
			out = append(out,
				p.Claim("restarted-"+n, fmt.Sprintf("pods that are evicted in the step %q", leg.Title), judge.Count{Of: Restarted, Min: all, Max: all, Witness: Logged, Window: in}, rollouts.RuleRestart),
				p.Claim("least-"+n, "the fewest that are available meanwhile", judge.Bound{Of: Available(leg.Start.Current), Extreme: judge.Least, Low: least, High: least, Unit: "pods", Window: in}, rollouts.RuleRestart))
		}
	}
	return out
}

// routingClaims returns the claims about weights and about which versions receive traffic.
func (p *Plan) routing() []judge.Claim {
	switch {
	case p.blueGreen():
		return []judge.Claim{
			p.Takes("active", "the active Service selects exactly these versions, in this order (1 = v1)", Active, rollouts.RuleActive, rollouts.RuleFastTrack),
			p.Takes("preview", "the preview Service selects exactly these versions, in this order", Preview, rollouts.RulePreview),
			p.toNobody(rollouts.RuleActive),
		}
	case p.Basic():
		return []judge.Claim{p.Indices()}
	}
	target, rule := "Service", rollouts.RuleServices
	if p.BySubsets() {
		target, rule = "subset", rollouts.RuleSubsetGuard
	} else if p.Spec.PingPong {
		rule = rollouts.RulePingPong
	}
	leads := target + " leads to exactly these versions, in this order"
	out := append([]judge.Claim{p.Weights(), p.Indices()}, p.canaryTo("the canary "+leads, rule)...)
	out = append(out, p.Takes("stable-to", "the stable "+leads, StableTo, rule), p.toNobody(rollouts.RuleBranchD, rollouts.RuleEarlyZero, rollouts.RuleSubsetGuard))
	if p.Spec.SecondService {
		out = append(out, p.Takes("weights-second", "the second VirtualService's canary weight takes exactly these values, in this order", Second, rollouts.RuleSetWeightIn))
	}
	if !p.header() {
		return out
	}
	rules := []rollouts.Rule{rollouts.RuleHeader, rollouts.RuleHeaderLost, rollouts.RuleStableGuard}
	out = append(out, p.Takes("header", "the managed route is there and gone exactly so (1 = there)", Header, rules...))
	if i := slices.IndexFunc(p.Stops, func(s rollouts.Stop) bool { return s.Move.Act == rollouts.ActPromote }); i > 0 {
		out = append(out, p.Claim("header-at-pause", "whether the managed route is there before the first promotion (1 = there)",
			judge.Final{Of: Header, Want: Truth(p.Stops[i-1].Row.Header), Window: series.Window{From: p.Drilled().From, To: p.Stops[i-1].Title}}, rules...))
	}
	return out
}

// noReadyPodClaim claims the highest percentage of traffic that is routed to a version without an
// available pod.
func (p *Plan) toNobody(rules ...rollouts.Rule) judge.Claim {
	check := judge.Bound{Of: Nobody, Extreme: judge.Greatest, Unit: "%", Window: p.Drilled()}
	p.states(func(l *load, sure bool) {
		check.High = max(check.High, l.nobody())
		if sure {
			check.Low = max(check.Low, l.nobody())
		}
	})
	return p.Claim("to-nobody", "the greatest share of the traffic, in percent, that leads to a version without an available pod", check, rules...)
}

// canaryTargetClaims claims which versions the canary Service or subset selects. For phases in
// which the selector flaps, it claims the flapping instead.
func (p *Plan) canaryTo(what string, rule rollouts.Rule) (out []judge.Claim) {
	legs, after, n := p.Legs(), 0, 0
	for i, leg := range legs {
		if !slices.ContainsFunc(leg.Stops, func(s rollouts.Stop) bool { return s.Restless || s.Flips }) {
			continue
		}
		if after == 0 && i > 0 {
			out = append(out, p.Claim("canary-to", "before the step "+leg.Title+" "+what, p.leadsIn(legs[:i], legs[i-1].Title), rule))
		}
		after, n = i+1, n+1
		in := During(leg.Title)
		if after == len(legs) {
			in.To = StepQuiet
		}
		if flapsLong(leg) || after == len(legs) && leg.Restless() {
			out = append(out, p.Flaps(nth("restless", n), in))
		}
	}
	switch {
	case after == 0:
		out = append(out, p.Takes("canary-to", what+" (1 = v1)", CanaryTo, rule))
	case after < len(legs) && !legs[after-1].Restless():
		out = append(out, p.Claim("canary-to-after", "from the step "+legs[after].Title+" on "+what, p.leadsIn(legs[after:], StepQuiet), rule))
	}
	return out
}

// numberedID returns id for n == 1, and id with the suffix "-n" otherwise.
func nth(id string, n int) string {
	if n == 1 {
		return id
	}
	return fmt.Sprintf("%s-%d", id, n)
}

// flapsDuringWait reports whether the phase waits while the controller is in a reconcile loop,
// which leaves enough time to count its writes.
func flapsLong(leg rollouts.Leg) bool {
	for i, next := range leg.Stops[1:] {
		if leg.Stops[i].Restless && next.Move.Act == rollouts.ActElapse {
			return true
		}
	}
	return false
}

// canaryTargetCheck returns a check of the canary target's values from the start of the given
// phases to the end of step to.
func (p *Plan) leadsIn(legs []rollouts.Leg, to string) judge.Check {
	trace := rollouts.Trace{Start: legs[0].Start}
	for _, leg := range legs {
		trace.Rows = append(trace.Rows, leg.Rows...)
	}
	return p.In(trace, series.Window{From: legs[0].Title, To: to}, CanaryTo)
}

// maxIdleReconcilesPerSecond allows for an idle controller's informer resyncs and leftover timers.
// A higher rate indicates a reconcile loop.
const passesASecond = 1

// steadyStateClaims claims that nothing changes after the last move.
func (p *Plan) ending() []judge.Claim {
	calm := append(p.Moving(), Total, Stable, Current, Paused, Abort)
	if p.Spec.SecondService {
		calm = append(calm, Second)
	}
	if p.header() {
		calm = append(calm, Header)
	}
	switch {
	case p.Restless():
		return []judge.Claim{p.Still("quiet", "after the end nothing changes but the canary Service: no size, no weight", append(calm, StableTo)...)}
	case !p.blueGreen() && !p.Basic():
		calm = append(calm, CanaryTo, StableTo)
	}
	return []judge.Claim{p.Still("quiet", "after the end nothing changes: no size, no selector, no weight, no write of the controller", append(calm, Writes)...), {
		ID: "calm", Sentence: "after the end the controller's passes are few",
		Basis: []string{"a pass that changes nothing is only followed by another where a timer is left"},
		Check: judge.Count{Of: Reconciles, Max: passesASecond * int(p.Quiet/time.Second), Witness: Alive, For: p.Quiet, Window: During(StepQuiet)},
	}}
}
