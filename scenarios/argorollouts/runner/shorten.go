package runner

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/steady"
	"reckon.dev/reckon/scenarios/shared/timescale"
)

// shortenTimes implements scenario.Definition.ShortenTimes. It accepts only durations with which
// every modelled release line goes through the same states as with the real ones.
func shortenTimes[P DrillParams](params P, defaults func() P, in scenario.ShorteningInput) P {
	user := params.Source().UserRollout
	if user != nil && params.Source().File == "" { // without a file, the Rollout is on an existing cluster
		return params
	}
	params, ramp := shortenRamp(params, in)
	if user == nil { // the other durations of the built-in Rollout are short already
		params.Shortening().ShortenedTimes = ramp
		return params
	}
	var releases []Environment
	var real []*RolloutPlan
	for _, group := range rollouts.Groups() {
		on := Environment{scenario.PredictionInput{Capabilities: in.Capabilities, ForRun: true}, "", rollouts.RulesForGroup(group)}
		if plan := coveredPlan(params, on); plan.ValidationErr == nil && params.Check(on) == nil {
			releases, real = append(releases, on), append(real, plan)
		}
	}
	if len(real) == 0 {
		return params
	}
	policy := newTimerPolicy(params, real, in.Capabilities)
	o := timescale.Options[P]{Rule: policy.rule, FieldPathByParam: user.FieldPathByParam, Verify: func(short P) bool {
		for i, on := range releases {
			if scenario.CheckBounds(short) != nil || short.Check(on) != nil || !coveredPlan(short, on).behavesLike(real[i]) {
				return false
			}
		}
		return true
	}}
	if policy.hasDefaultDelays {
		o.UnsetParams = []string{"abortScaleDownDelaySeconds"}
	}
	out := timescale.Shorten(params, defaults, o)
	changes := slices.Concat(scenario.ShortenedTimes(out), ramp)
	if len(changes) > 0 && slices.ContainsFunc(real, (*RolloutPlan).hasFailingReconciles) {
		changes = append(changes, judge.Substitution{Object: "Rollout " + path.Base(user.Name),
			Field: wakeField, Reason: judge.DecidesNothing(wakeReason.With())})
	}
	out.Shortening().ShortenedTimes = changes
	return out
}

// Stored format: these describe the substitution that allows skipBackoff. Plans hold both, so they are part
// of a plan's hash. Only wakeField identifies the substitution. To reword the reason, set its Shown.
var (
	wakeField  = "metadata.annotations." + wakeAnnotation
	wakeReason = scenario.RegisterText(scenario.StoredText{
		Stored: "time is shortened, so an annotation may trigger a reconcile that the controller's retry backoff would delay"})
)

// maySkipBackoff reports whether shortenTimes allowed a run with params to use skipBackoff.
func maySkipBackoff(params DrillParams) bool {
	return slices.ContainsFunc(scenario.ShortenedTimes(params), func(s judge.Substitution) bool { return s.Field == wakeField })
}

func (p *RolloutPlan) hasFailingReconciles() bool {
	return slices.ContainsFunc(slices.Collect(p.allStops), func(stop *rollouts.MoveResult) bool { return stop.FinalRow.Err != "" })
}

// skipBackoff shortens the wait for stop, a move that ends a series of failed reconciles. before is the
// Rollout's resourceVersion during that series.
//
// The first reconcile that succeeds writes the status. The event for that write can be queued before the
// retry backoff is reset, which delays the next reconcile by 10 s (utils/controller/controller.go,
// v1.8.2). A later event is not delayed.
func (s *Executor) skipBackoff(ctx context.Context, stop *rollouts.MoveResult, before string, limit time.Duration) error {
	err := s.Driver.WaitFor(ctx, "a successful reconcile", recording.ResourceRollouts, limit,
		func(v *series.ObjectView) bool { return v.Metadata.ResourceVersion != before })
	if err != nil {
		return err
	}
	err = s.waitForState(ctx, idlePeriod, func(now observedState) differences { return now.diff(s.RolloutPlan, stop) })
	if errors.Is(err, driver.ErrNotReached) {
		return s.triggerReconcile(ctx)
	}
	return err
}

// shortenRamp makes the simulated pods of a large Rollout become ready faster, unless the user set the
// interval. The script still waits for the controller's reaction to each pod.
func shortenRamp[P DrillParams](params P, in scenario.ShorteningInput) (P, []judge.Substitution) {
	const param, longestRamp, shortestInterval = scenario.RampParam, 6 * time.Second, 200 * time.Millisecond
	if !slices.Contains(scenario.ParamNames(params), param) || slices.Contains(in.GivenParams, param) ||
		!in.Capabilities.Has(cluster.CapabilityScriptedReadiness) {
		return params, nil
	}
	if sender, ok := any(params).(scenario.RequestSender); ok && sender.RequestSettings().UsesTraefik {
		return params, nil // the number of failed requests depends on how long pods are missing
	}
	real := scenario.ParamValue(params, param).(scenario.Duration).AsTimeDuration()
	replicas := time.Duration(max(1, scenario.ParamValue(params, "replicas").(int)))
	short := max(shortestInterval, (longestRamp / replicas).Truncate(100*time.Millisecond))
	if short >= real {
		return params, nil
	}
	out := scenario.CopyParams(params).(P)
	scenario.AssignParam(out, param, scenario.Duration(short))
	return out, []judge.Substitution{{Object: judge.ParamsObject, Field: param, Original: real.String(), Applied: short.String(),
		Reason: scenario.ShortenedReason}}
}

// TimerNeeds holds what a user's script requires of the Rollout's timers.
type TimerNeeds struct {
	// MinPause is the shortest duration that a timed pause may have.
	MinPause time.Duration
	// ChangesStrategy reports whether a move may switch to a strategy that treats a delay that is set
	// differently from the default.
	ChangesStrategy bool
	// EndsAnalyses reports whether a move must find an analysis or experiment still running.
	EndsAnalyses bool
	// SkipsPauses reports whether the run ends pauses itself. It then waits for every scale-down delay.
	SkipsPauses bool
}

// A TimerUser is a set of parameters that limits how far timers are shortened.
type TimerUser interface{ TimerNeeds() TimerNeeds }

// timerPolicy holds what limits the shortening of a Rollout's timers, apart from the simulation.
type timerPolicy struct {
	TimerNeeds
	// longestWait is the longest time for which the simulated script waits at once.
	longestWait time.Duration
	// minDeadline covers the time without progress that the simulation does not count.
	minDeadline time.Duration
	// hasDefaultDelays reports whether the Rollout's strategy uses scale-down delays without setting them.
	hasDefaultDelays bool
	// hasGap reports whether the model does not cover all moves, so that it cannot verify a mapping.
	hasGap bool
	// interruption is how long a timer must last if a move may be made while it runs. It is 0 if each move
	// waits for the steady state.
	interruption time.Duration
}

// Upper bounds for the time that a real run needs, about twice what EstimateDuration expects.
const (
	timerMargin = 10 * time.Second
	timePerPod  = 800 * time.Millisecond
	timePerMove = 2 * time.Second
)

// realTimeOf returns how long mv can take in a real run, beyond what the simulated clock counts.
func (p *RolloutPlan) realTimeOf(mv rollouts.RolloutMove) time.Duration {
	switch mv.Kind {
	case rollouts.MoveAdvanceClock:
		return 0
	case rollouts.MoveAllowReadyPods:
		return timePerPod + p.PodReadyInterval
	case rollouts.MoveReplaceController:
		return moveLimit
	}
	return timePerMove
}

// safeDeadline returns the shortest progress deadline that does not expire unless the simulation
// predicts it. It covers the longest real time for which the script keeps an update from making progress.
func (p *RolloutPlan) safeDeadline() time.Duration {
	var stall, longest time.Duration
	var previous rollouts.Row
	for stop := range p.allStops {
		if previous.Phase != rollouts.PhaseProgressing && !stop.ControllerDown {
			stall = 0
		}
		stall += p.realTimeOf(stop.Move)
		if p.Spec.ProgressDeadlineSeconds == 0 && !p.hasUserScript() && previous.Phase == rollouts.PhaseProgressing &&
			stop.Move.Kind == rollouts.MoveAdvanceClock { // the model does not know the manifest's deadline
			stall += p.moveDuration(stop.Move)
		}
		longest = max(longest, stall)
		if stop.FinalRow.TotalAvailablePods() > previous.TotalAvailablePods() {
			stall = 0
		}
		previous = stop.FinalRow
	}
	if previous.Phase == rollouts.PhaseProgressing {
		longest = max(longest, stall+timerMargin+p.QuietPeriod)
	}
	return moveLimit + longest
}

func newTimerPolicy(params DrillParams, real []*RolloutPlan, on cluster.Capabilities) timerPolicy {
	spec := real[0].Spec
	out := timerPolicy{hasDefaultDelays: spec.BlueGreen != nil || spec.Routing != rollouts.RoutingNone && !spec.DynamicStableScale}
	if user, ok := params.(TimerUser); ok {
		out.TimerNeeds = user.TimerNeeds()
	}
	for _, plan := range real {
		for stop := range plan.allStops {
			if stop.Move.Kind == rollouts.MoveAdvanceClock {
				out.longestWait = max(out.longestWait, plan.moveDuration(stop.Move))
			}
		}
		out.minDeadline = max(out.minDeadline, plan.safeDeadline())
		if !on.Has(cluster.CapabilityScriptedReadiness) { // real pods take time to start
			out.minDeadline = max(out.minDeadline, timescale.Background+time.Duration(spec.Replicas)*plan.PodReadyInterval)
		}
		if plan.Gap != nil && plan.hasUserScript() {
			out.hasGap, out.longestWait = true, max(out.longestWait, steady.MaxDelay)
		}
		if slices.ContainsFunc(plan.Script, func(m ScriptedMove) bool { return m.UntilWeight != nil || m.SkipWait }) {
			out.interruption = moveLimit + time.Duration(spec.Replicas)*timePerPod
		}
	}
	return out
}

func (p timerPolicy) rule(t timescale.Timer) timescale.Rule {
	out := timescale.DefaultRule(t)
	switch t.Kind {
	case timescale.Pause:
		out.Min = p.MinPause
	case timescale.ProgressDeadline:
		out.Min, out.Passive = p.minDeadline, t.Duration > p.longestWait
	case timescale.ScaleDownDelay:
		if t.IsDefault && p.ChangesStrategy {
			out.Min = t.Duration
		}
		out.Passive = t.Duration > p.longestWait
		out.Ignore = t.Param == "scaleDownDelaySeconds" && !p.hasDefaultDelays && !p.ChangesStrategy
	case timescale.Experiment:
		out.Min = p.interruption
		if p.EndsAnalyses {
			out.Min = max(out.Min, timescale.Background)
		}
	}
	if p.SkipsPauses && t.Kind != timescale.ProgressDeadline {
		out.Passive, out.Ignore = false, out.Ignore || t.Kind == timescale.Pause
		return out
	}
	if !p.hasGap || t.Kind == timescale.Wait || t.Kind == timescale.Scaling || t.Kind == timescale.Startup {
		return out
	}
	// Without a prediction, a timer must outlast any move that may interrupt it, and one that the run
	// would not wait for must stay too long for that.
	out.Min = max(out.Min, p.interruption)
	if t.Kind == timescale.ProgressDeadline || t.Kind == timescale.ScaleDownDelay && t.Duration > steady.MaxDelay {
		out.Min, out.Passive = max(out.Min, timescale.Background), t.Duration > steady.MaxDelay
	}
	return out
}

// behavesLike reports whether p, which has shortened times, makes the same moves and goes through the
// same states as real. Guards and claims are derived from those states.
//
// The simulation makes moves in no time, but a real run does not. A pause or scale-down delay must
// therefore also outlast the moves that are made while it runs.
func (p *RolloutPlan) behavesLike(real *RolloutPlan) bool {
	stops, realStops := slices.Collect(p.allStops), slices.Collect(real.allStops)
	if p.ValidationErr != nil || (p.Gap == nil) != (real.Gap == nil) || !slices.EqualFunc(p.Rows, real.Rows, sameRowApartFromTime) ||
		!slices.EqualFunc(stops, realStops, sameResultApartFromTime) {
		return false
	}
	if p.mayMissDeadline() != real.mayMissDeadline() { // it depends on the sum of the waits
		return false
	}
	needed := timerMargin
	for i, stop := range stops {
		switch {
		case stop.SecondsToNextTimer == 0:
			needed = timerMargin
			continue
		case i == len(stops)-1:
			needed += timerMargin + p.QuietPeriod
		case stops[i+1].Move.Kind == rollouts.MoveAdvanceClock:
			continue
		default:
			needed += p.realTimeOf(stops[i+1].Move)
		}
		if left := stop.SecondsToNextTimer; left < realStops[i].SecondsToNextTimer && time.Duration(left)*time.Second < needed {
			return false
		}
	}
	return true
}

func sameRowApartFromTime(a, b rollouts.Row) bool {
	for _, r := range []*rollouts.Row{&a, &b} { // triggers and event messages name durations
		r.Trigger, r.Events = "", lists.Map(r.Events, func(event string) string {
			reason, _, _ := strings.Cut(event, ":")
			return reason
		})
		r.RunningExperiment, r.RoutedExperiment = withoutDuration(r.RunningExperiment),
			withoutDuration(r.RoutedExperiment)
	}
	return sameState(a, b)
}

func withoutDuration(e *rollouts.Experiment) *rollouts.Experiment {
	if e == nil {
		return nil
	}
	out := *e
	out.Seconds = 0
	return &out
}

func sameResultApartFromTime(a, b *rollouts.MoveResult) bool {
	return a.Move.Kind == b.Move.Kind && a.TraceLength == b.TraceLength && sameRowApartFromTime(a.FinalRow, b.FinalRow)
}
