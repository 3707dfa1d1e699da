package infer

import (
	"errors"
	"strconv"
	"time"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
)

// A Standing is how a Rollout stands, as the model sees it.
type Standing struct {
	// Params are those of the scenario for a Rollout that was found so. They have no script.
	Params *rollout.Params
	// Rules are those of the controller's version.
	Rules rollouts.Rules
	// RV is the version of the Rollout.
	RV uint64
	// Answered: the controller has seen the spec.
	Answered bool
	// Rest: the controller has nothing left to do by itself.
	Rest bool
	// Waits: an update is under way, which waits for somebody if there is rest.
	Waits bool
	// Weight is what the canary has come to, percent.
	Weight int
	// Stable and Wanted are the hashes of the versions' templates.
	Stable, Wanted string
	Aborted        bool
}

// Standing says how the Rollout stands at a time, on a version of the controller. Base is
// the wall time at 0.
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
