package rolloutsearch

import (
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// analysisMoves returns the moves that end the analysis at a position badly. The controller treats an
// error like a failure, so that outcome is not tried.
func analysisMoves(position rollouts.AnalysisPosition) []rolloutscript.ScriptMove {
	return []rolloutscript.ScriptMove{
		rolloutscript.AnalysisMove(position, rolloutscript.MoveAnalysisFails), rolloutscript.AnalysisMove(position, rolloutscript.MoveAnalysisInconclusive),
	}
}

// blockingAnalysisMoves returns the moves that end the analysis that the update waits for. They name
// its position if they could otherwise end an Experiment.
func blockingAnalysisMoves(spec rollouts.Spec) []rolloutscript.ScriptMove {
	if slices.ContainsFunc(spec.Steps, func(s rollouts.CanaryStep) bool { return s.Experiment != nil }) {
		return analysisMoves(rollouts.PositionStep)
	}
	return analysisMoves("")
}

func endsBlockingAnalysis(move rolloutscript.ScriptMove) bool {
	return move.EndsAnalysis() && move.AnalysisPosition != rollouts.PositionBackground
}

// heldAtAnalysis returns a copy of the state in which the running analysis waits for the next move.
func (s *state) heldAtAnalysis() *state {
	out := s.clone()
	out.sim.HoldAnalyses(true)
	out.settle()
	out.sim.HoldAnalyses(false)
	out.sim.FreezeReadiness()
	out.awaitsAnalysis = true
	return out
}

// explicitPasses returns the moves that pass the analyses after steps[i]. A script needs them if a later
// move ends an analysis, because the earlier ones then no longer pass by themselves.
func explicitPasses(steps []timedMove, i int) rolloutscript.Script {
	for _, later := range steps[i+1:] {
		if endsBlockingAnalysis(later.move) {
			return slices.Repeat(rolloutscript.Script{rolloutscript.AnalysisMove(later.move.AnalysisPosition, rolloutscript.MoveAnalysisSucceeds)}, steps[i].passes)
		}
	}
	return nil
}
