package runner

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
)

// A Gap is the first part of a plan that the model does not cover.
type Gap struct {
	// PredictedMoves counts the moves before the gap.
	PredictedMoves int
	// Param names the parameter that causes the gap, such as "script[2]".
	Param  string
	Reason string
	// EndsInLoop reports that the gap is a loop of the simulated controller after the script's last
	// move, so the Rollout is predicted to be stuck.
	EndsInLoop bool
	// isRelease reports that the gap is a release outside the modelled lines.
	isRelease bool
}

// Err returns the gap as an error, for callers that need a prediction of the whole script.
func (g *Gap) Err() error {
	if g == nil {
		return nil
	}
	return scenario.NewFieldError(g.Param, "%s", g.Reason)
}

// LoopGap returns the gap after a move to which the simulated controller never stops reacting.
func LoopGap(param string, predictedMoves int, move fmt.Stringer) *Gap {
	return &Gap{PredictedMoves: predictedMoves, Param: param,
		Reason: fmt.Sprintf("after %q, the simulated controller loops and never reaches a steady state", move)}
}

// gapFinder is implemented by parameters that have values which can be run but not simulated.
type gapFinder interface{ FindGap() *Gap }

// inputGap returns the gap that the user's manifest or the controller's release causes, or nil.
// Unlike other gaps, these do not stop a simulation, so `check` answers in spite of them.
func inputGap(p DrillParams, plan *RolloutPlan, on Environment) *Gap {
	if uncovered := plan.UncoveredFields(); len(uncovered) > 0 && (on.ForRun || p.Source().UserRollout.CheckSimulated() != nil) {
		return &Gap{Reason: "the model does not cover " + strings.Join(lists.Unique(uncovered), ", ")}
	}
	if reason := scenario.UnmodelledReason(scenario.ArgoRollouts, on.Version); reason != "" && on.ForRun && !plan.TestsUpgrade {
		return &Gap{Reason: reason, isRelease: true}
	}
	return nil
}

// SetUpGap returns a gap if the simulated controller does not fully promote the version of the
// set-up, and nil otherwise.
func (p *RolloutPlan) SetUpGap(param, version string) *Gap {
	if p.InitialRow.StableVersion == p.InitialRow.CurrentVersion {
		return nil
	}
	return &Gap{Param: param,
		Reason: fmt.Sprintf("by the model, Argo Rollouts %s never promotes %s during the set-up", version, p.InitialRow.CurrentVersion)}
}

// firstLoop returns the gap of a plan in which the simulated controller loops, and nil otherwise.
func (p *RolloutPlan) firstLoop(param string) *Gap {
	for stop := range p.allStops {
		if stop.FinalRow.ReconcileNumber < 0 {
			return LoopGap(param, 0, stop.Move)
		}
	}
	return nil
}

// isUnpredicted reports whether not even the first move has a prediction.
func (p *RolloutPlan) isUnpredicted() bool { return p.Gap != nil && p.Gap.PredictedMoves == 0 }

// predictedPhases returns the leading phases that have a prediction.
func (p *RolloutPlan) predictedPhases() []rollouts.ScriptPhase {
	if p.isUnpredicted() {
		return nil
	}
	return p.Phases()
}

// ClaimWindow returns the part of the run that claims cover: DrillWindow up to the plan's gap.
func (p *RolloutPlan) ClaimWindow() series.Window {
	out := p.DrillWindow()
	if n := len(p.MoveResults); p.Gap != nil && n > 0 {
		out.LastStep = p.MoveResults[n-1].PhaseTitle
	}
	return out
}

// limitToCoverage removes from out what the plan's gap leaves unpredicted.
func (p *RolloutPlan) limitToCoverage(out *judge.Prediction) {
	if p.Gap == nil {
		return
	}
	total := p.ScriptLength
	if p.Script == nil {
		total = len(p.Phases())
	}
	out.ComparedSeries = append(out.ComparedSeries, SeriesStableVersion, SeriesStepIndex, SeriesPaused, SeriesAbort)
	out.LimitTo(judge.Coverage{PredictedMoves: p.Gap.PredictedMoves, TotalMoves: total, Reason: p.Gap.Reason})
}
