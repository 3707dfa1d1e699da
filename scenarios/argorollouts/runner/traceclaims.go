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

// DefaultClaims returns the default predictions for a whole run: traffic routing, ReplicaSet sizes,
// Rollout status and the final state.
func (p *RolloutPlan) DefaultClaims() []judge.Claim {
	out := p.routingClaims()
	for _, v := range p.Versions {
		out = append(out, p.ReplicaCountsClaim("size-"+v, v))
	}
	pauses := []rollouts.Rule{rollouts.RuleResetStatus, rollouts.RuleRollbackWindowSkipsSteps}
	if p.isBlueGreen() {
		pauses = []rollouts.Rule{rollouts.RuleBlueGreenPause, rollouts.RuleBlueGreenPauseCompleted,
			rollouts.RuleFastTrack, rollouts.RuleScaleUpPreviewCheckPoint}
	}
	maxPods := float64(slices.Max(p.ValueSequence(rollouts.Row.TotalDesiredPods)))
	out = append(out,
		p.NewClaim("most-pods", "the greatest number of pods that all versions together are wanted to have",
			judge.BoundCheck{SeriesName: SeriesTotalPods, Extreme: judge.ExtremumMax, Low: maxPods, High: maxPods,
				Unit: "pods", Window: p.DrillWindow()},
			p.ReplicaCountRules()...),
		p.SequenceClaim("paused", "the Rollout is paused and goes on exactly so (1 = paused)", SeriesPaused, pauses...),
		p.AbortStatusClaim("abort"),
		p.SequenceClaim("stable", "these versions are the stable one, in this order (1 = v1)", SeriesStableVersion, p.promotionRules()...),
		p.promotionReasonsClaim("promotions", "the controller logs exactly these reasons for promotions"))
	for _, v := range p.Versions {
		out = append(out, p.FinalValueClaim("final-"+v, "the available pods of "+v+" at the end", AvailableSeries(v),
			rollouts.RuleScaleDownDelay))
	}
	return slices.Concat(out, p.analysisAndRestartClaims(), p.steadyStateClaims())
}

// analysisAndRestartClaims claims, for each phase, whether an analysis is still running at its end
// and how many pods a restart evicts.
func (p *RolloutPlan) analysisAndRestartClaims() (out []judge.Claim) {
	if !slices.ContainsFunc(p.MoveResults, func(s rollouts.MoveResult) bool {
		return s.FinalRow.Analysing || s.Move.Kind == rollouts.MoveRestartPods
	}) {
		return nil
	}
	rule := rollouts.RuleStepAnalysis
	if p.isBlueGreen() {
		rule = rollouts.RulePrePromotionAnalysis
	}
	for _, phase := range p.Phases() {
		n, _, _ := strings.Cut(phase.Title, ":")
		in, last := StepWindow(phase.Title), phase.MoveResults[len(phase.MoveResults)-1]
		if (phase.InitialRow.Analysing || last.FinalRow.Analysing) && !last.ControllerDown {
			out = append(out, p.NewClaim("analysis-"+n, fmt.Sprintf("analyses that run after the step %q", phase.Title),
				judge.FinalValueCheck{SeriesName: SeriesRunningAnalyses, ExpectedValue: BoolToSeriesValue(last.FinalRow.Analysing),
					Window: in}, rule))
		}
		if slices.ContainsFunc(phase.MoveResults, func(s rollouts.MoveResult) bool { return s.Move.Kind == rollouts.MoveRestartPods }) {
			minAvailable, all := float64(slices.Min(phase.ValueSequence(rollouts.Row.TotalAvailablePods))),
				phase.InitialRow.TotalDesiredPods()
			out = append(out,
				p.NewClaim("restarted-"+n, fmt.Sprintf("pods that are evicted in the step %q", phase.Title),
					judge.EventCountCheck{SeriesName: SeriesRestartedPods, Min: all, Max: all, LivenessSeries: SeriesLogLines, Window: in},
					rollouts.RuleRestart),
				p.NewClaim("least-"+n, "the fewest that are available meanwhile",
					judge.BoundCheck{SeriesName: AvailableSeries(phase.InitialRow.CurrentVersion), Extreme: judge.ExtremumMin, Low: minAvailable,
						High: minAvailable, Unit: "pods", Window: in}, rollouts.RuleRestart))
		}
	}
	return out
}

// routingClaims returns the claims about weights and about which versions receive traffic.
func (p *RolloutPlan) routingClaims() []judge.Claim {
	switch {
	case p.isBlueGreen():
		return []judge.Claim{
			p.SequenceClaim("active", "the active Service selects exactly these versions, in this order (1 = v1)",
				SeriesActiveVersion, rollouts.RuleActiveService, rollouts.RuleFastTrack),
			p.SequenceClaim("preview", "the preview Service selects exactly these versions, in this order",
				SeriesPreviewVersion, rollouts.RulePreviewService),
			p.noReadyPodClaim(rollouts.RuleActiveService),
		}
	case p.IsBasicCanary():
		return []judge.Claim{p.StepIndexClaim()}
	}
	target, rule := "Service", rollouts.RuleServiceSelectors
	if p.RoutesBySubsets() {
		target, rule = "subset", rollouts.RuleSubsetGuard
	} else if p.Spec.PingPong {
		rule = rollouts.RulePingPong
	}
	leads := target + " leads to exactly these versions, in this order"
	out := append([]judge.Claim{p.CanaryWeightsClaim(), p.StepIndexClaim()}, p.canaryTargetClaims("the canary "+leads, rule)...)
	out = append(out, p.SequenceClaim("stable-to", "the stable "+leads, SeriesStableTarget, rule),
		p.noReadyPodClaim(rollouts.RuleWeightWithoutCanaryPods, rollouts.RuleWeightBeforeSubsets, rollouts.RuleSubsetGuard))
	if p.Spec.HasSecondVirtualService {
		out = append(out, p.SequenceClaim("weights-second",
			"the second VirtualService's canary weight takes exactly these values, in this order", SeriesSecondCanaryWeight,
			rollouts.RuleWriteRouteWeight))
	}
	if !p.usesHeaderRoute() {
		return out
	}
	rules := []rollouts.Rule{rollouts.RuleSetHeaderRoute, rollouts.RuleRemoveManagedRoutes, rollouts.RuleWaitForStablePods}
	out = append(out, p.SequenceClaim("header", "the managed route is there and gone exactly so (1 = there)", SeriesHeaderRoute, rules...))
	if i := slices.IndexFunc(p.MoveResults, func(s rollouts.MoveResult) bool { return s.Move.Kind == rollouts.MovePromote }); i > 0 {
		out = append(out, p.NewClaim("header-at-pause", "whether the managed route is there before the first promotion (1 = there)",
			judge.FinalValueCheck{SeriesName: SeriesHeaderRoute, ExpectedValue: BoolToSeriesValue(p.MoveResults[i-1].FinalRow.HasHeaderRoute),
				Window: series.Window{FirstStep: p.DrillWindow().FirstStep, LastStep: p.MoveResults[i-1].PhaseTitle}}, rules...))
	}
	return out
}

// noReadyPodClaim claims the highest percentage of traffic that is routed to a version without an
// available pod.
func (p *RolloutPlan) noReadyPodClaim(rules ...rollouts.Rule) judge.Claim {
	check := judge.BoundCheck{SeriesName: GuardNoReadyPodTraffic, Extreme: judge.ExtremumMax, Unit: "%", Window: p.DrillWindow()}
	p.forEachLoad(func(l *trafficLoad, sure bool) {
		check.High = max(check.High, l.noReadyPodTraffic())
		if sure {
			check.Low = max(check.Low, l.noReadyPodTraffic())
		}
	})
	return p.NewClaim("to-nobody", "the greatest share of the traffic, in percent, that leads to a version without an available pod",
		check, rules...)
}

// canaryTargetClaims predicts which versions the canary Service or subset selects. For script steps in
// which the controller switches the selector back and forth, it predicts that instead.
func (p *RolloutPlan) canaryTargetClaims(what string, rule rollouts.Rule) (out []judge.Claim) {
	phases, after, n := p.Phases(), 0, 0
	for i, phase := range phases {
		if !slices.ContainsFunc(phase.MoveResults, func(s rollouts.MoveResult) bool { return s.ReconcilesForever || s.ServiceFlaps }) {
			continue
		}
		if after == 0 && i > 0 {
			out = append(out, p.NewClaim("canary-to", "before the step "+phase.Title+" "+what,
				p.canaryTargetCheck(phases[:i], phases[i-1].Title), rule))
		}
		after, n = i+1, n+1
		in := StepWindow(phase.Title)
		if after == len(phases) {
			in.LastStep = StepQuietPeriod
		}
		if flapsDuringWait(phase) || after == len(phases) && phase.IsHotLooping() {
			out = append(out, p.SelectorFlappingClaim(numberedID("restless", n), in))
		}
	}
	switch {
	case after == 0:
		out = append(out, p.SequenceClaim("canary-to", what+" (1 = v1)", SeriesCanaryTarget, rule))
	case after < len(phases) && !phases[after-1].IsHotLooping():
		out = append(out, p.NewClaim("canary-to-after", "from the step "+phases[after].Title+" on "+what,
			p.canaryTargetCheck(phases[after:], StepQuietPeriod), rule))
	}
	return out
}

// numberedID returns id for n == 1, and id with the suffix "-n" otherwise.
func numberedID(id string, n int) string {
	if n == 1 {
		return id
	}
	return fmt.Sprintf("%s-%d", id, n)
}

// flapsDuringWait reports whether the phase waits while the controller is in a reconcile loop,
// which leaves enough time to count its writes.
func flapsDuringWait(phase rollouts.ScriptPhase) bool {
	for i, next := range phase.MoveResults[1:] {
		if phase.MoveResults[i].ReconcilesForever && next.Move.Kind == rollouts.MoveAdvanceClock {
			return true
		}
	}
	return false
}

// canaryTargetCheck returns a check of the canary target's values from the start of the given
// phases to the end of step to.
func (p *RolloutPlan) canaryTargetCheck(phases []rollouts.ScriptPhase, to string) judge.Check {
	trace := rollouts.Trace{InitialRow: phases[0].InitialRow}
	for _, phase := range phases {
		trace.Rows = append(trace.Rows, phase.Rows...)
	}
	return p.SequenceCheck(trace, series.Window{FirstStep: phases[0].Title, LastStep: to}, SeriesCanaryTarget)
}

// maxIdleReconcilesPerSecond allows for an idle controller's informer resyncs and leftover timers.
// A higher rate indicates a reconcile loop.
const maxIdleReconcilesPerSecond = 1

// steadyStateClaims predicts that nothing changes after the last action of the script.
func (p *RolloutPlan) steadyStateClaims() []judge.Claim {
	unchanged := append(p.ProgressSeries(), SeriesTotalPods, SeriesStableVersion, SeriesCurrentVersion, SeriesPaused, SeriesAbort)
	if p.Spec.HasSecondVirtualService {
		unchanged = append(unchanged, SeriesSecondCanaryWeight)
	}
	if p.usesHeaderRoute() {
		unchanged = append(unchanged, SeriesHeaderRoute)
	}
	switch {
	case p.IsHotLooping():
		return []judge.Claim{p.UnchangedClaim("quiet", "after the end nothing changes but the canary Service: no size, no weight",
			append(unchanged, SeriesStableTarget)...)}
	case !p.isBlueGreen() && !p.IsBasicCanary():
		unchanged = append(unchanged, SeriesCanaryTarget, SeriesStableTarget)
	}
	return []judge.Claim{p.UnchangedClaim("quiet",
		"after the end nothing changes: no size, no selector, no weight, no write of the controller", append(unchanged, SeriesWrites)...), {
		ID: "calm", Sentence: "after the end the controller's passes are few",
		Basis: []string{"a pass that changes nothing is only followed by another where a timer is left"},
		Check: judge.EventCountCheck{SeriesName: SeriesReconciles, Max: maxIdleReconcilesPerSecond * int(p.QuietPeriod/time.Second),
			LivenessSeries: SeriesControllerCPU, MinWindowLength: p.QuietPeriod, Window: StepWindow(StepQuietPeriod)},
	}}
}
