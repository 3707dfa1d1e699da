package runner

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/disruption"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// DefaultClaims returns the default predictions for a whole run: traffic routing, ReplicaSet sizes,
// Rollout status and the final state.
func (p *RolloutPlan) DefaultClaims() []judge.Claim {
	stable := p.SequenceClaim("stable", "Stable versions", "versions become stable in the predicted order (1 = v1)",
		SeriesStableVersion, p.promotionRules()...)
	if only := []judge.Claim{stable}; p.HasAllWantedClaims(only) {
		return only
	}
	out := p.routingClaims()
	if p.HasAllWantedClaims(append(slices.Clip(out), stable)) {
		return append(out, stable)
	}
	for _, v := range p.Versions {
		out = append(out, p.ReplicaCountsClaim("size-"+v, v))
	}
	pauses := []rollouts.Rule{rollouts.RuleResetStatus, rollouts.RuleRollbackWindowSkipsSteps}
	if p.isBlueGreen() {
		pauses = []rollouts.Rule{rollouts.RuleBlueGreenPause, rollouts.RuleBlueGreenPauseCompleted,
			rollouts.RuleFastTrack, rollouts.RuleScaleUpPreviewCheckPoint}
	}
	out = append(out,
		p.peakPodsClaim("most-pods"),
		p.SequenceClaim("paused", "Pauses", "the Rollout pauses and resumes in the predicted order (1 = paused)", SeriesPaused, pauses...),
		p.AbortStatusClaim("abort"),
		stable,
		p.promotionReasonsClaim("promotions", "the controller logs the predicted reason for each promotion"))
	for _, v := range p.Versions {
		out = append(out, p.FinalValueClaim("final-"+v, "Final available pods of "+v,
			v+" ends with the predicted number of available pods", AvailableSeries(v), rollouts.RuleScaleDownDelay))
	}
	return slices.Concat(out, p.analysisAndRestartClaims(), p.evictionClaims(), p.experimentClaims(), p.steadyStateClaims())
}

// peakPodsClaim claims the highest sum of all ReplicaSet sizes. That is a range if a race can change it.
func (p *RolloutPlan) peakPodsClaim(id string) judge.Claim {
	if !p.WantsClaim(id) {
		return judge.Claim{ID: id}
	}
	low, high := p.PeakRange(rollouts.Row.TotalDesiredPods)
	if p.isBlueGreen() { // has no races, so low and high are equal
		low = max(low, p.peakWithinReconciles())
		high = low
	}
	return p.NewClaim(id, "Peak desired pods", "the desired pods of all ReplicaSets together peak at the predicted number",
		judge.BoundCheck{SeriesName: SeriesTotalPods, Extreme: judge.ExtremumMax, Low: float64(low), High: float64(high),
			Unit: "pods", Window: p.ClaimWindow()},
		p.ReplicaCountRules()...)
}

// peakWithinReconciles returns the highest sum of all ReplicaSet sizes between two rows, if each reconcile
// scales the new ReplicaSet up before it scales old ones down. A blue-green reconcile does that.
func (p *RolloutPlan) peakWithinReconciles() (peak int) {
	before := p.InitialRow.SizeByVersion
	for i := range p.Rows {
		after, pods := p.Rows[i].SizeByVersion, 0
		for _, v := range p.Versions {
			pods += max(before.Of(v), after.Of(v))
		}
		peak, before = max(peak, pods), after
	}
	return peak
}

// analysisAndRestartClaims claims, for each phase, whether an analysis is still running at its end
// and how many pods a restart evicts.
func (p *RolloutPlan) analysisAndRestartClaims() (out []judge.Claim) {
	if !slices.ContainsFunc(p.MoveResults, func(s rollouts.MoveResult) bool {
		return s.FinalRow.RunningAnalyses > 0 || s.Move.Kind == rollouts.MoveRestartPods
	}) {
		return nil
	}
	for _, phase := range p.Phases() {
		n, _, _ := strings.Cut(phase.Title, ":")
		in, last := StepWindow(phase.Title), phase.MoveResults[len(phase.MoveResults)-1]
		if phase.InitialRow.RunningAnalyses+last.FinalRow.RunningAnalyses > 0 && !last.ControllerDown {
			out = append(out, p.NewClaim("analysis-"+n, "Running analyses after move "+n,
				fmt.Sprintf("the predicted number of AnalysisRuns is still running after step %q", phase.Title),
				judge.FinalValueCheck{SeriesName: SeriesRunningAnalyses, ExpectedValue: intValue(&last.FinalRow.RunningAnalyses),
					Window: in}, p.analysisRules()...))
		}
		if slices.ContainsFunc(phase.MoveResults, func(s rollouts.MoveResult) bool { return s.Move.Kind == rollouts.MoveRestartPods }) {
			minAvailable, all := float64(slices.Min(phase.ValueSequence(rollouts.Row.TotalAvailablePods))),
				phase.InitialRow.TotalDesiredPods()
			out = append(out,
				p.NewClaim("restarted-"+n, "Pods restarted by move "+n,
					fmt.Sprintf("the controller evicts every pod during step %q", phase.Title),
					judge.EventCountCheck{SeriesName: SeriesRestartedPods, Min: all, Max: all, LivenessSeries: SeriesLogLines, Window: in},
					rollouts.RuleRestart),
				p.NewClaim("least-"+n, "Minimum available pods during move "+n,
					"the available pods drop to the predicted minimum during the restart",
					judge.BoundCheck{SeriesName: AvailableSeries(phase.InitialRow.CurrentVersion),
						Extreme: judge.ExtremumMin, Low: minAvailable,
						High: minAvailable, Unit: "pods", Window: in}, rollouts.RuleRestart))
		}
	}
	return out
}

// evictionClaims claims, for each move that evicts the Rollout's pods, how many of them stay available.
func (p *RolloutPlan) evictionClaims() (out []judge.Claim) {
	rules, _ := disruption.RulesFor(p.kubernetes)
	for i := range p.MoveResults {
		result := &p.MoveResults[i]
		if result.Move.Kind != rollouts.MoveEvictPods || result.Move.Version == "" {
			continue
		}
		phase, _ := p.PhaseByTitle(result.PhaseTitle)
		n, _, _ := strings.Cut(phase.Title, ":")
		available := AvailableSeries(result.Move.Version)
		lowest := float64(slices.Min(phase.ValueSequence(p.modelValue(available))))
		out = append(out, judge.Claim{ID: "evicted-" + n, Title: "Minimum available pods during move " + n,
			Sentence: "the API server grants the predicted number of evictions, so the available pods of " +
				result.Move.Version + " drop to the predicted minimum",
			Basis: []string{rules.Basis(disruption.RuleDisruptionsAllowed), rules.Basis(disruption.RuleBudgetExhausted)},
			Check: judge.BoundCheck{SeriesName: available, Extreme: judge.ExtremumMin, Low: lowest, High: lowest, Unit: "pods",
				Window: StepWindow(phase.Title)}})
	}
	return out
}

// analysisRules returns the model rules behind the Rollout's analyses.
func (p *RolloutPlan) analysisRules() []rollouts.Rule {
	switch b := p.Spec.BlueGreen; {
	case b != nil && b.HasPostPromotionAnalysis:
		return []rollouts.Rule{rollouts.RulePrePromotionAnalysis, rollouts.RulePostPromotionAnalysis}
	case b != nil:
		return []rollouts.Rule{rollouts.RulePrePromotionAnalysis}
	case p.Spec.BackgroundAnalysisFromStep != nil:
		return []rollouts.Rule{rollouts.RuleStepAnalysis, rollouts.RuleBackgroundAnalysis, rollouts.RuleNeedsNewAnalysisRun}
	}
	return []rollouts.Rule{rollouts.RuleStepAnalysis}
}

// routingClaims returns the claims about weights and about which versions receive traffic.
func (p *RolloutPlan) routingClaims() []judge.Claim {
	switch {
	case p.isBlueGreen():
		return slices.DeleteFunc([]judge.Claim{
			p.SequenceClaim("active", "Active Service versions", "the active Service selects the predicted versions, in order (1 = v1)",
				SeriesActiveVersion, rollouts.RuleActiveService, rollouts.RuleFastTrack),
			p.SequenceClaim("preview", "Preview Service versions", "the preview Service selects the predicted versions, in order (1 = v1)",
				SeriesPreviewVersion, rollouts.RulePreviewService),
			p.noReadyPodClaim(rollouts.RuleActiveService),
		}, func(c judge.Claim) bool { return c.ID == "preview" && !p.hasPreviewService() })
	case p.Spec.TrafficEntersStableService:
		return []judge.Claim{p.StepIndexClaim(), p.SequenceClaim("stable-to", "Stable traffic targets",
			"the stable Service selects the predicted versions, in order (1 = v1)", SeriesStableTarget, rollouts.RuleServiceSelectors)}
	case p.IsBasicCanary():
		return []judge.Claim{p.StepIndexClaim()}
	}
	target, rule := "Service", rollouts.RuleServiceSelectors
	if p.RoutesBySubsets() {
		target, rule = "subset", rollouts.RuleSubsetGuard
	} else if p.Spec.PingPong {
		rule = rollouts.RulePingPong
	}
	selects := target + " selects the predicted versions, in order (1 = v1)"
	out := []judge.Claim{p.CanaryWeightsClaim(), p.StepIndexClaim()}
	if p.HasAllWantedClaims(out) {
		return out
	}
	out = append(out, p.canaryTargetClaims("the canary "+selects, rule)...)
	out = append(out, p.SequenceClaim("stable-to", "Stable traffic targets", "the stable "+selects, SeriesStableTarget, rule),
		p.noReadyPodClaim(rollouts.RuleWeightWithoutCanaryPods, rollouts.RuleWeightBeforeSubsets, rollouts.RuleSubsetGuard))
	if p.Spec.HasSecondVirtualService {
		out = append(out, p.SequenceClaim("weights-second", "Canary weights of the second VirtualService",
			"the canary weight in the second VirtualService follows the predicted sequence", SeriesSecondCanaryWeight,
			rollouts.RuleWriteRouteWeight))
	}
	if !p.usesHeaderRoute() {
		return out
	}
	rules := []rollouts.Rule{rollouts.RuleSetHeaderRoute, rollouts.RuleRemoveManagedRoutes, rollouts.RuleWaitForStablePods}
	out = append(out, p.SequenceClaim("header", "Header route",
		"the managed header route is added and removed in the predicted order (1 = present)", SeriesHeaderRoute, rules...))
	if i := slices.IndexFunc(p.MoveResults, func(s rollouts.MoveResult) bool { return s.Move.Kind == rollouts.MovePromote }); i > 0 {
		out = append(out, p.NewClaim("header-at-pause", "Header route at the first pause",
			"the managed header route is present or absent as predicted before the first promotion (1 = present)",
			judge.FinalValueCheck{SeriesName: SeriesHeaderRoute,
				ExpectedValue: BoolToSeriesValue(p.MoveResults[i-1].FinalRow.HasHeaderRoute),
				Window:        series.Window{FirstStep: p.ClaimWindow().FirstStep, LastStep: p.MoveResults[i-1].PhaseTitle}}, rules...))
	}
	return out
}

// noReadyPodClaim claims the highest percentage of traffic that is routed to a version without an
// available pod.
func (p *RolloutPlan) noReadyPodClaim(rules ...rollouts.Rule) judge.Claim {
	if !p.WantsClaim("to-nobody") {
		return judge.Claim{ID: "to-nobody"}
	}
	check := judge.BoundCheck{SeriesName: routing.GuardNoReadyPodTraffic, Extreme: judge.ExtremumMax, Unit: "%", Window: p.ClaimWindow()}
	p.forEachLoad(func(l *trafficLoad, sure bool) {
		check.High = max(check.High, l.noReadyPodTraffic())
		if sure {
			check.Low = max(check.Low, l.noReadyPodTraffic())
		}
	})
	if p.routesToExperiment() {
		check.High = 100
	}
	return p.NewClaim("to-nobody", "Peak traffic with no ready pod",
		"the share of traffic that is routed to a version with no ready pod peaks at the predicted percentage", check, rules...)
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
			out = append(out, p.NewClaim("canary-to", "Canary traffic targets", fmt.Sprintf("before step %q, %s", phase.Title, what),
				p.canaryTargetCheck(phases[:i], phases[i-1].Title), rule))
		}
		after, n = i+1, n+1
		in := StepWindow(phase.Title)
		if after == len(phases) {
			in.LastStep = p.ClaimWindow().LastStep
		}
		if flapsDuringWait(phase) || after == len(phases) && p.Gap == nil && phase.IsHotLooping() {
			out = append(out, p.SelectorFlappingClaim(numberedID("restless", n), in))
		}
	}
	switch {
	case after == 0:
		out = append(out, p.SequenceClaim("canary-to", "Canary traffic targets", what, SeriesCanaryTarget, rule))
	case after < len(phases) && !phases[after-1].IsHotLooping():
		out = append(out, p.NewClaim("canary-to-after", "Canary traffic targets after flapping",
			fmt.Sprintf("from step %q onward, %s", phases[after].Title, what),
			p.canaryTargetCheck(phases[after:], p.ClaimWindow().LastStep), rule))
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
	if p.Gap != nil {
		return nil
	}
	unchanged := append(p.ProgressSeries(), SeriesTotalPods, SeriesStableVersion, SeriesCurrentVersion, SeriesPaused, SeriesAbort)
	if p.Spec.HasSecondVirtualService {
		unchanged = append(unchanged, SeriesSecondCanaryWeight)
	}
	if p.usesHeaderRoute() {
		unchanged = append(unchanged, SeriesHeaderRoute)
	}
	switch {
	case p.IsHotLooping():
		return []judge.Claim{p.UnchangedClaim("quiet", "Steady state",
			"after the last scripted action, only the canary Service changes; replica counts and weights stay the same",
			append(unchanged, SeriesStableTarget)...)}
	case !p.isBlueGreen() && !p.IsBasicCanary():
		unchanged = append(unchanged, SeriesCanaryTarget, SeriesStableTarget)
	}
	if !p.hasExperiments() { // the pods of a finished Experiment are scaled down later, with the same log lines
		unchanged = append(unchanged, SeriesWrites)
	}
	return []judge.Claim{p.UnchangedClaim("quiet", "Steady state",
		"after the last scripted action, the controller changes no replica count, selector, weight or status",
		unchanged...), {
		ID: "calm", Title: "Idle reconciles",
		Sentence: "after the last scripted action, the controller reconciles at most once per second on average",
		Basis:    []string{"after a reconcile that changes nothing, only a pending timer triggers another"},
		Check: judge.EventCountCheck{SeriesName: SeriesReconciles, Max: maxIdleReconcilesPerSecond * int(p.QuietPeriod/time.Second),
			LivenessSeries: SeriesControllerCPU, MinWindowLength: p.QuietPeriod, Window: StepWindow(StepQuietPeriod)},
	}}
}
