package runner

// A mode says how an Executor decides that the controller is ready for the next move. A run starts in
// the mode that initialMode returns. The only change is to modeDiverged, from either of the first two.
//
// A mode applies to the simulated moves. Those of a user's script that lie beyond the plan's Gap always
// wait for the observed steady state.
type mode int

const (
	// modePredicted waits for the state that the release's model predicts. Missing it is an error.
	modePredicted mode = iota
	// modeNearestModel is for a release that is not modelled. The simulation of the nearest one paces the
	// moves but predicts nothing, so missing a state is not an error. With another pace, the same behavior
	// would differ from a modelled release's.
	modeNearestModel
	// modeUnpredicted waits for the observed steady state, because not even the first move has a prediction.
	modeUnpredicted
	// modeDiverged waits for the observed steady state, because the controller missed a simulated one.
	modeDiverged
)

// initialMode returns the plan to execute, and the mode in which its run starts.
func initialMode(params DrillParams, on Environment) (*RolloutPlan, mode) {
	plan, start := coveredPlan(params, on), modePredicted
	if plan.Gap != nil && plan.Gap.isRelease {
		plan, start = planOf(params, on), modeNearestModel
	}
	if plan.isUnpredicted() {
		return plan, modeUnpredicted
	}
	return plan, start
}

// followsSimulation reports whether a move is followed by a wait for its simulated result.
func (m mode) followsSimulation() bool { return m == modePredicted || m == modeNearestModel }

// endsAsSimulated reports whether the run follows the simulation up to and including its last move.
func (s *Executor) endsAsSimulated() bool { return s.mode.followsSimulation() && s.Gap == nil }
