package rolloutscript

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// analyses returns the analyses that the run performs as the manifest declares them. If it is nil,
// analysis and experiment steps are replaced: see Script.endsAnalyses.
func (p *Params) analyses() *rolloutspec.Analyses {
	if p.UserRollout == nil || p.LiveRollout != nil {
		return nil
	}
	return p.UserRollout.Analyses
}

// addAnalyses adds the manifest's analyses and Experiments to the model's spec.
func (p *Params) addAnalyses(out *rollouts.Spec) {
	switch a := p.analyses(); {
	case a == nil:
	case out.BlueGreen != nil:
		out.BlueGreen.HasPrePromotionAnalysis, out.BlueGreen.HasPostPromotionAnalysis = a.PrePromotion, a.PostPromotion
	default:
		out.Steps, out.BackgroundAnalysisFromStep = a.ModelSteps(p.steps()), a.BackgroundFromStep
	}
}

// AnalysisMove returns the move that ends the analysis at a position. keyword is its outcome, such as
// MoveAnalysisFails.
func AnalysisMove(position rollouts.AnalysisPosition, keyword string) ScriptMove {
	return ScriptMove{Keyword: keyword, AnalysisPosition: position}
}

// EndsAnalysis reports whether the move ends an analysis.
func (m ScriptMove) EndsAnalysis() bool { return strings.HasPrefix(m.Keyword, "analysis ") }

// HoldsAnalysis reports whether one of the moves can end the analysis at a position. An analysis that
// blocks the update passes by itself unless the rest of the script holds it.
func (s Script) HoldsAnalysis(position rollouts.AnalysisPosition) bool {
	return slices.ContainsFunc(s, func(m ScriptMove) bool {
		return m.EndsAnalysis() && (m.AnalysisPosition == "" || m.AnalysisPosition == position)
	})
}

// cutAnalysisPosition splits "background analysis fails" into the position and the move.
func cutAnalysisPosition(text string) (rollouts.AnalysisPosition, string) {
	word, rest, _ := strings.Cut(text, " ")
	if at := rollouts.AnalysisPosition(word); strings.HasPrefix(rest, "analysis ") && slices.Contains(rollouts.AnalysisPositions(), at) {
		return at, rest
	}
	return "", text
}

// analysisPositionPattern is a regular expression for the optional position before an analysis move.
func analysisPositionPattern() string {
	return "((" + strings.Join(lists.Map(rollouts.AnalysisPositions(), func(p rollouts.AnalysisPosition) string { return string(p) }), "|") + ") )?"
}

// expectAnalysis warns the script's author if a move ends an analysis while none is running.
func (c *Simulation) expectAnalysis(move ScriptMove) {
	at := c.Machine().RunningAnalysis(move.AnalysisPosition)
	if at == "" {
		c.noteNoOp("no %s is running at this point, so this script action has no effect%s",
			strings.TrimSpace(string(move.AnalysisPosition)+" analysis"), c.finishedUpdateHint())
	}
	c.endPredictionIf(at == rollouts.PositionExperiment && move.Keyword == MoveAnalysisInconclusive,
		"the model does not cover an inconclusive Experiment, which pauses the Rollout and starts again")
}

// HoldAnalyses keeps every analysis running until a move ends it, or stops doing so.
func (c *Simulation) HoldAnalyses(hold bool) {
	c.laterMoves = nil
	if hold {
		c.laterMoves = anyAnalysisMove
	}
}

var anyAnalysisMove = Script{{Keyword: MoveAnalysisSucceeds}}

// passAnalysis passes the analysis that blocks the update, unless a later move ends it. It reports
// whether it did.
func (c *Simulation) passAnalysis() bool {
	at := c.Machine().BlockingAnalysis()
	if at == "" || c.laterMoves.HoldsAnalysis(at) || c.Machine().IsControllerDown() {
		return false
	}
	if c.BeforeAnalysisPasses != nil {
		c.BeforeAnalysisPasses(at)
	}
	c.do(rollouts.RolloutMove{Kind: rollouts.MoveAnalysisPasses, Position: at})
	return true
}

// secondsToExperimentEnd returns when the running Experiment ends, unless a later move ends it first.
func (c *Simulation) secondsToExperimentEnd() (seconds int, ok bool) {
	seconds, ok = c.Machine().SecondsToExperimentEnd()
	return seconds, ok && (c.Machine().RunningAnalysis(rollouts.PositionExperiment) == "" ||
		!c.laterMoves.HoldsAnalysis(rollouts.PositionExperiment))
}
