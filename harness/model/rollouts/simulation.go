package rollouts

import "reckon.dev/reckon/harness/util/lists"

// MoveResult is the steady state that the controller reaches after a move.
type MoveResult struct {
	Move RolloutMove
	// PhaseTitle is the title of the phase that the move belongs to.
	PhaseTitle string
	// FinalRow is the state after the controller's last reconcile. Its ReconcileNumber is -1 if the
	// controller did not settle, and its Err is set if every further reconcile fails.
	FinalRow Row
	// TraceLength is the number of trace rows recorded up to the end of this move.
	TraceLength int
	// ReconcilesForever is true if the controller keeps writing without effect. See Trace.IsHotLooping.
	ReconcilesForever bool
	// ServiceFlaps is true if the canary Service switched back to stable while the aborted version
	// still had pods. The real controller flips the selector back and forth while such pods exist;
	// the rows do not show that.
	ServiceFlaps bool
	// ControllerDown is true if no controller runs.
	ControllerDown bool
	// SecondsToNextTimer is the time until a pause or scale-down delay ends, or 0 if none is running.
	SecondsToNextTimer int
}

// Simulation holds what the model predicts for each move of a drill and of the preparation before
// it.
type Simulation struct {
	// SetUpResults holds one result for each set-up move, and MoveResults one for each move of the drill.
	SetUpResults, MoveResults []MoveResult
	// Trace covers the drill, without the set-up.
	Trace

	buffers *buffers
}

// ScriptPhase holds consecutive moves with the same title and the controller's reaction to them. It
// corresponds to one script step of a run.
type ScriptPhase struct {
	Title       string
	MoveResults []MoveResult
	Trace
}

// FirstMove returns the move that starts the phase.
func (l ScriptPhase) FirstMove() RolloutMove { return l.MoveResults[0].Move }

// SplitResultsByPhase splits move results into runs of consecutive results that have the same phase title.
func SplitResultsByPhase(stops []MoveResult) (out [][]MoveResult) {
	for from, to := 0, 1; from < len(stops); to++ {
		if to == len(stops) || stops[to].PhaseTitle != stops[from].PhaseTitle {
			out, from = append(out, stops[from:to]), to
		}
	}
	return out
}

// Phases returns the phases of the drill, without the set-up.
func (p *Simulation) Phases() []ScriptPhase {
	var out []ScriptPhase
	trace, from := p.Trace, 0
	for _, stops := range SplitResultsByPhase(p.MoveResults) {
		last := &stops[len(stops)-1]
		trace.Rows = p.Rows[from:last.TraceLength]
		out = append(out, ScriptPhase{last.PhaseTitle, stops, trace})
		trace.InitialRow, from = last.FinalRow, last.TraceLength
	}
	return out
}

// PhaseByTitle returns the first phase with the given title.
func (p *Simulation) PhaseByTitle(title string) (ScriptPhase, bool) {
	legs := p.Phases()
	return lists.Find(legs, func(l ScriptPhase) bool { return l.Title == title })
}
