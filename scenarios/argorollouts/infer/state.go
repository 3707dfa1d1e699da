package infer

import (
	"errors"
	"strconv"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
)

// RolloutState describes a live Rollout's current state in the model's terms.
type Standing struct {
	// Params holds scenario parameters that start from this state. Their script is empty.
	Params *rollout.Params
	// Rules holds the model rules of the controller's release.
	Rules rollouts.Rules
	// RV is the Rollout's resourceVersion.
	RV uint64
	// SpecObserved reports whether the controller has observed the current spec.
	Answered bool
	// Idle reports whether the controller has nothing left to do without user input.
	Rest bool
	// Updating reports whether an update is in progress. If Idle is also set, the update is waiting
	// for a user.
	Waits bool
	// Weight is the traffic percentage that the canary has reached.
	Weight int
	// Stable and Desired are the pod template hashes of the stable and the current version.
	Stable, Wanted string
	Aborted        bool
}

// StateAt returns the Rollout's state at offset at, for the given controller release. base is the
// wall time at offset 0.
func (r *Reader) Standing(version string, base time.Time, at time.Duration) (*Standing, error) {
	ro := r.now.rollout
	if ro == nil {
		return nil, errors.New("the Rollout was not seen yet")
	}
	t, err := newTeller(r.now, at, namesOf(r.now, nil), version, base)
	if err != nil {
		return nil, err
	}
	out := &Standing{Params: t.Params, Rules: t.rules, Waits: waits(ro), Stable: ro.Status.StableRS, Wanted: ro.Status.CurrentPodHash, Aborted: ro.Status.Abort}
	out.Rest, out.Weight = t.Params.At(t.rules, t.Found.World)
	out.RV, out.Answered = r.now.rv, r.open() < 0 && ro.Status.ObservedGeneration == strconv.FormatInt(ro.Generation, 10)
	out.Rest = out.Rest && out.Answered
	return out, nil
}
