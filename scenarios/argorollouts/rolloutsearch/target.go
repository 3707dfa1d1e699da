package rolloutsearch

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// IDs of the problems that a search reports in addition to exceeded safety limits.
const (
	// ViolationStuck means that the Rollout never reaches the state that the user requested.
	ViolationStuck = "stuck"
	// ViolationOppositeEffect means that a command has the opposite of its intended effect.
	ViolationOppositeEffect = "opposite"
)

// DefaultLimits returns the violations to search for by default, with their limits. It omits the
// guard on missing pods, because every update is missing the pods that maxUnavailable allows.
func DefaultLimits() map[string]float64 {
	return map[string]float64{routing.GuardOverload: routing.OverloadLimit, routing.GuardNoReadyPodTraffic: routing.NoReadyPodTrafficLimit,
		ViolationStuck: 0, ViolationOppositeEffect: 0}
}

// SearchTarget is the Rollout spec and controller release to search.
type SearchTarget struct {
	Rules rollouts.ReleaseRules
	Spec  rollouts.Spec
	// Router is the row of the Rollout's router.
	Router routers.Router
	// ViolationLimits enables violations by ID and sets their limits. The values for ViolationStuck and
	// ViolationOppositeEffect are ignored.
	ViolationLimits map[string]float64
	// MinReplicas and MaxReplicas are the bounds of an autoscaler, which no move leaves. MaxReplicas is 0
	// if there is none.
	MinReplicas, MaxReplicas int
}

// allowsSize reports whether a move may set the replica count to n.
func (r *SearchTarget) allowsSize(n int) bool {
	return n > 0 && (r.MaxReplicas == 0 || r.MinReplicas <= n && n <= r.MaxReplicas)
}

// otherSize returns the replica count that scaling alternates with: 50 % more, or else a count from
// which the way back adds up to 50 %.
func (r *SearchTarget) otherSize() int {
	replicas := r.Spec.Replicas
	if more := replicas + (replicas+1)/2; r.allowsSize(more) {
		return more
	}
	return max(replicas-replicas/3, r.MinReplicas)
}

// apply applies a move. It returns the states in which the next move can happen, and the violations
// that would not have occurred without the move.
func (r *SearchTarget) apply(from *state, move rolloutscript.ScriptMove, known func(ruleViolation) bool) outcome[*state] {
	if from.awaitsAnalysis != endsBlockingAnalysis(move) { // a simplified script that no longer fits
		return outcome[*state]{}
	}
	s := from.clone()
	w := r.monitor(s)
	s.applyMove(move)
	out := outcome[*state]{stops: []branchPoint[*state]{{then: whenIdle, at: s}}}
	passes := 0
	s.sim.BeforeAnalysisPasses = func(position rollouts.AnalysisPosition) {
		if position == rollouts.PositionExperiment {
			return
		}
		if at := s.heldAtAnalysis(); at.machine().BlockingAnalysis() != "" {
			out.stops = append(out.stops, branchPoint[*state]{duringAnalysis - moveTiming(passes), at, passes})
		}
		passes++
	}
	meanwhile := func(then moveTiming) {
		if s.sim.IsTransient() {
			return
		}
		at := s.clone()
		at.sim.FreezeReadiness()
		out.stops = append(out.stops, branchPoint[*state]{then, at, passes})
	}
	meanwhile(atOnce)
	for _, weight := range r.weights() {
		s.sim.AdvanceUntilInputNeeded(&weight)
		meanwhile(moveTiming(weight))
	}
	s.settle()
	out.stops[0].passes, s.sim.BeforeAnalysisPasses = passes, nil
	s.sim.FreezeReadiness()
	s.machine().OnStateChange(unwatched)
	if s.sim.ReconcilesForever { // a real run could never wait out a reconcile loop
		return outcome[*state]{}
	}
	out.violations = r.causedViolations(from, s, move, w, known)
	return out
}

// weights returns the distinct positive weights of the canary steps.
func (r *SearchTarget) weights() []int {
	var out []int
	for _, s := range r.Spec.Steps {
		if s.SetWeight != nil && *s.SetWeight > 0 && !slices.Contains(out, *s.SetWeight) {
			out = append(out, *s.SetWeight)
		}
	}
	return out
}

// guardMonitor records which guards exceed their limits while a state changes.
type guardMonitor struct {
	*SearchTarget
	meter  runner.GuardMeter
	of     *state
	broken []ruleViolation
}

func (r *SearchTarget) newMeter() runner.GuardMeter {
	return runner.GuardMeter{Spec: r.Spec, Router: &r.Router}
}

func (r *SearchTarget) monitor(s *state) *guardMonitor {
	w := &guardMonitor{SearchTarget: r, meter: r.newMeter(), of: s}
	s.machine().OnStateChange(w.observe)
	return w
}

func (w *guardMonitor) observe(at *rollouts.World) {
	w.meter.IsIdle = w.of.machine().IsIdle()
	for id, value := range w.meter.Measure(at, w.of.replicas, w.of.effectiveReady).All() {
		if w.isEnabled(id) && judge.Exceeds(value, w.ViolationLimits[id]) && !containsViolation(w.broken, id) {
			w.broken = append(w.broken, ruleViolation{id: id, rules: w.of.machine().DecidingRules()})
		}
	}
}

func containsViolation(all []ruleViolation, what string) bool {
	return slices.ContainsFunc(all, func(f ruleViolation) bool { return f.id == what })
}

// causedViolations returns the violations that follow the move and would not have occurred without
// it.
func (r *SearchTarget) causedViolations(from, to *state, move rolloutscript.ScriptMove, w *guardMonitor,
	known func(ruleViolation) bool) []ruleViolation {
	annotate := func(f ruleViolation) (ruleViolation, bool) {
		f.rules = append(f.rules, commandRules(from, move, f.id)...)
		return f, !known(f)
	}
	all := r.collectViolations(to, w, annotate)
	// Only an abort that is lost because of rollbackWindow depends on the spec.
	general := move.Keyword == moves.RollBack || from.machine().Status().PromoteFull
	if f, news := annotate(ruleViolation{id: ViolationOppositeEffect, general: general}); news &&
		r.isEnabled(ViolationOppositeEffect) &&
		to.hadOppositeEffect(from, move) {
		all = append(all, f)
	}
	if len(all) == 0 {
		return nil
	}
	without := from.clone()
	other := r.monitor(without)
	without.settle()
	anyway := r.collectViolations(without, other, func(f ruleViolation) (ruleViolation, bool) { return f, containsViolation(all, f.id) })
	return slices.DeleteFunc(all, func(f ruleViolation) bool { return containsViolation(anyway, f.id) })
}

// commandRules returns the model rules that explain a command's surprising effect.
func commandRules(from *state, move rolloutscript.ScriptMove, what string) []rollouts.Rule {
	switch {
	case move.Keyword == rolloutscript.MovePromote && !from.machine().Status().Paused && from.machine().Spec().BlueGreen == nil:
		return []rollouts.Rule{rollouts.RulePromoteSkipsStep}
	case move.Keyword == moves.RollBack && what == ViolationOppositeEffect:
		return []rollouts.Rule{rollouts.RuleUndo}
	case move.Keyword == rolloutscript.MoveRetry && what == ViolationOppositeEffect:
		return []rollouts.Rule{rollouts.RuleSkipAnalysis, rollouts.RuleNeedsNewAnalysisRun}
	case move.EndsAnalysis() && what == ViolationOppositeEffect:
		return []rollouts.Rule{rollouts.RuleNeedsNewAnalysisRun}
	case move.Keyword == rolloutscript.MoveAbort && what == ViolationOppositeEffect:
		if from.machine().Spec().BlueGreen != nil {
			return []rollouts.Rule{rollouts.RuleBlueGreenRemoveAbort}
		}
		return []rollouts.Rule{rollouts.RuleRemoveAbort}
	}
	return nil
}

func (r *SearchTarget) isEnabled(what string) bool {
	_, enabled := r.ViolationLimits[what]
	return enabled
}

// collectViolations returns the violations in the idle state s and those that the monitor saw on the
// way to it. The annotate callback can add causes to a violation or exclude it.
func (r *SearchTarget) collectViolations(s *state, w *guardMonitor, annotate func(ruleViolation) (ruleViolation, bool)) []ruleViolation {
	var out []ruleViolation
	for _, f := range w.broken {
		if f, include := annotate(f); include {
			out = append(out, f)
		}
	}
	here := s.machine().DecidingRules()
	if f, include := annotate(ruleViolation{id: routing.GuardNoReadyPodTraffic, rules: here}); include && r.isEnabled(routing.GuardNoReadyPodTraffic) &&
		!containsViolation(w.broken, routing.GuardNoReadyPodTraffic) &&
		judge.Exceeds(r.strandedTraffic(s), r.ViolationLimits[routing.GuardNoReadyPodTraffic]) {
		out = append(out, f)
	}
	if f, include := annotate(ruleViolation{id: ViolationStuck, rules: here}); include && r.isEnabled(ViolationStuck) &&
		!s.reachedGoal() && s.isStuck() {
		out = append(out, f)
	}
	return out
}
