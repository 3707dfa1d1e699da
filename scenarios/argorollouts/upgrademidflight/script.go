package upgrademidflight

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Script begins the update under the first version, puts the other in its place, and
// sees the update to its end.
func (Scenario) Script(ctx context.Context, params any, st *driver.Stage) error {
	p := params.(*Params)
	s := &script{Script: runner.NewScript(p, st), p: p}
	if runner.Newer(p.To, p.From) { // before anything is there, as in a cluster before and after any change between the two
		if err := st.Step(ctx, "CRDs of "+p.To, func(ctx context.Context) error { return st.Install(ctx, p.To) }); err != nil {
			return err
		}
	}
	if err := s.Prepare(ctx); err != nil {
		return err
	}
	for _, leg := range s.Legs() {
		err := st.Step(ctx, leg.Title, func(ctx context.Context) error { return s.make(ctx, leg) })
		if err != nil || leg.Title == p.stepStart() && !s.started { // then nobody is there to see the update to its end
			return err
		}
	}
	return st.Step(ctx, stepQuiet, func(ctx context.Context) error { return cmp.Or(st.Quiet(ctx, s.Quiet), st.Controller.Ended()) })
}

// script is the script under way.
type script struct {
	*runner.Script
	p *Params
	// started: the other version was.
	started bool
	// leader is who had the lease before the first version ended.
	leader string
}

func (s *script) make(ctx context.Context, leg rollouts.Leg) (err error) {
	switch leg.Title {
	case s.p.stepEnd():
		return s.end(ctx, leg)
	case stepAway:
		return cmp.Or(s.Make(ctx, leg), s.Stage.Quiet(ctx, s.p.Away.Std(), argorollouts.Name))
	case s.p.stepStart():
		err = s.Stage.Controller.Start(ctx, s.p.To)
		s.started = err == nil
	case s.p.stepTakes():
		err = s.Stage.UntilIn(ctx, argorollouts.Namespace, "another leader", leases, 2*(leaseDuration+retryMost), func(v *series.View) bool {
			return v.Metadata.Name == argorollouts.Lock && v.Spec.HolderIdentity != "" && v.Spec.HolderIdentity != s.leader
		})
	}
	if err != nil {
		return err
	}
	return s.Make(ctx, leg)
}

// writeLimit is how long the first version may take to write a weight.
const writeLimit = 15 * time.Second

// end ends the first version: at once, or as soon as the weight that follows on a move is seen.
func (s *script) end(ctx context.Context, leg rollouts.Leg) error {
	s.leader = s.holder()
	if err := s.Act(ctx, leg.Stops[0]); err != nil || s.p.At == AtRest {
		return err
	}
	if err := s.Weighs(ctx, writeLimit, func(weight int) bool { return weight == leg.Final().Weight }); err != nil {
		return err
	}
	return s.Act(ctx, leg.Stops[len(leg.Stops)-1])
}

// holder is who has the lease of the leader as it was recorded last.
func (s *script) holder() string {
	for _, o := range s.Stage.Recorder.Objects(leases, argorollouts.Namespace) {
		var v series.View
		if json.Unmarshal(o.Body, &v) == nil && v.Metadata.Name == argorollouts.Lock {
			return v.Spec.HolderIdentity
		}
	}
	return ""
}
