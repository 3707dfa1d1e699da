package runner

import (
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// keySeries returns the canary weight, if a router has one, and the available pods of each version.
func (p *RolloutPlan) keySeries() (out []judge.KeySeries) {
	if !p.isBlueGreen() && !p.IsBasicCanary() {
		out = append(out, judge.KeySeries{Title: "Canary weight", Series: SeriesCanaryWeight,
			Predicted: p.predictedValues(SeriesCanaryWeight)})
	}
	for _, v := range p.Versions {
		out = append(out, judge.KeySeries{Title: "Available pods of " + v, Series: AvailableSeries(v),
			Predicted: p.predictedValues(AvailableSeries(v)), Reduce: judge.TurningPoints})
	}
	return out
}

// timedMoves returns the moves of the plan, with the predicted time to reconverge after each.
func (p *RolloutPlan) timedMoves() (out []outcome.TimedMove) {
	if p.hasUserScript() {
		predicted := p.predictedPhases()
		for i, move := range p.Script {
			timed := outcome.TimedMove{Step: move.Title,
				IsOmitted: move.SkipWait || move.UntilWeight != nil || move.Shared.Wait != nil}
			if i < len(predicted) {
				timed.Predicted = p.predictTime(predicted[i])
			}
			out = append(out, timed)
		}
		return out
	}
	for _, phase := range joinReactions(p.Phases()) {
		last := phase.MoveResults[len(phase.MoveResults)-1]
		timed := outcome.TimedMove{Step: phase.Title, IsOmitted: last.Move.UntilWeight != nil}
		if p.Gap == nil {
			timed.Predicted = p.predictTime(phase)
		}
		out = append(out, timed)
	}
	return out
}

// joinReactions appends each phase in which only pods start or time passes to the phase before it.
func joinReactions(phases []rollouts.ScriptPhase) (out []rollouts.ScriptPhase) {
	for _, phase := range phases {
		kind := phase.FirstMove().Kind
		isReaction := kind == rollouts.MoveNone || kind == rollouts.MoveAllowReadyPods || kind == rollouts.MoveAdvanceClock
		if !isReaction || len(out) == 0 {
			out = append(out, rollouts.ScriptPhase{Title: phase.Title, Trace: rollouts.Trace{InitialRow: phase.InitialRow}})
		}
		joined := &out[len(out)-1]
		joined.MoveResults = append(joined.MoveResults, phase.MoveResults...)
	}
	return out
}

// Allowances for what a predicted time leaves out.
const (
	// reactionTime covers the controllers' reactions to a move, on a busy machine.
	reactionTime = 3 * time.Second
	// podReactionTime covers their reaction to one pod, and the wait until they are idle again.
	podReactionTime = 600 * time.Millisecond
	// timerPrecision is how early or late a timer can end, because deadlines are stored in whole seconds.
	timerPrecision = time.Second
)

// predictTime returns the time from a phase's first move to its last change. It returns nil unless
// start-up times and timers that are known to the simulation determine that time.
func (p *RolloutPlan) predictTime(phase rollouts.ScriptPhase) *judge.SecondsRange {
	if p.capabilities.Has(cluster.CapabilityKubelet) || p.TemplateHashByVersion != nil || p.hasRunningTimerAt(phase.Title) {
		return nil
	}
	var waited, early, late, timerElapsed time.Duration
	var out *judge.SecondsRange
	before := &rollouts.MoveResult{FinalRow: phase.InitialRow}
	for i := range phase.MoveResults {
		result := &phase.MoveResults[i]
		mv := result.Move
		switch {
		case mv.Kind == rollouts.MoveAdvanceClock:
			waited += max(0, p.moveDuration(mv)-timerElapsed)
			timerElapsed = 0
			if before.SecondsToNextTimer > 0 || before.FinalRow.RunningExperiment != nil {
				early += timerPrecision
				late += timerPrecision
			}
		case mv.Kind == rollouts.MoveAllowReadyPods && mv.Count > before.FinalRow.AvailableByVersion.Of(mv.Version):
			waited += p.PodReadyInterval
			late += max(0, podReactionTime-p.PodReadyInterval)
			if before.SecondsToNextTimer > 0 { // the model's clock stands still while pods start
				timerElapsed += p.PodReadyInterval
			}
		}
		if before.FinalRow.Err != "" { // the controller retries failed reconciles with a backoff
			return nil
		}
		if waited > 0 && !sameState(before.FinalRow, result.FinalRow) {
			out = judge.NewSecondsRange(waited-early, waited+late+reactionTime)
		}
		before = result
	}
	return out
}

// hasRunningTimerAt reports whether a timer runs when the named phase starts. An unknown part of it has
// then passed.
func (p *RolloutPlan) hasRunningTimerAt(phase string) (isRunning bool) {
	for result := range p.allStops {
		if result.PhaseTitle == phase {
			break
		}
		isRunning = result.SecondsToNextTimer > 0
	}
	return isRunning
}
