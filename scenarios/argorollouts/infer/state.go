package infer

import (
	"errors"
	"strconv"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// RolloutState describes a live Rollout's current state in the model's terms.
type RolloutState struct {
	// Params holds parameters for the rollout scenario that start from this state and contain no
	// moves.
	Params *rolloutscript.Params
	// Rules holds the model rules of the controller's release.
	Rules rollouts.ReleaseRules
	// ResourceVersion is the Rollout's resourceVersion.
	ResourceVersion uint64
	// SpecObserved reports whether the controller has observed the current spec.
	SpecObserved bool
	// Idle reports whether the controller has nothing left to do without user input.
	Idle bool
	// Updating reports whether an update is in progress. If Idle is also set, the update is waiting
	// for a user.
	Updating bool
	// CanaryWeight is the traffic percentage that the canary has reached.
	CanaryWeight int
	// StableHash and DesiredHash are the pod template hashes of the stable and the current version.
	StableHash, DesiredHash string
	Aborted                 bool
}

// StateAt returns the Rollout's state at offset at, for the given controller release. base is the
// wall time at offset 0.
func (r *MoveDetector) StateAt(version string, base time.Time, at time.Duration) (*RolloutState, error) {
	ro := r.now.rollout
	if ro == nil {
		return nil, errors.New("the Rollout has not been observed yet")
	}
	t, err := newScriptBuilder(r.now, at, nameVersions(r.now, nil), version, base)
	if err != nil {
		return nil, err
	}
	out := &RolloutState{Params: t.Params, Rules: t.rules, Updating: isUpdating(ro), StableHash: ro.Status.StableRS,
		DesiredHash: ro.Status.CurrentPodHash, Aborted: ro.Status.Abort}
	out.Idle, out.CanaryWeight = t.Params.IsSettled(t.rules, t.LiveRollout.InitialState)
	out.ResourceVersion, out.SpecObserved = r.now.rv,
		r.pendingIndex() < 0 && ro.Status.ObservedGeneration == strconv.FormatInt(ro.Generation, 10)
	out.Idle = out.Idle && out.SpecObserved
	return out, nil
}
