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

// Script starts the update under the old controller, replaces the controller, and completes the
// update.
func (Scenario) Script(ctx context.Context, params any, st *driver.Stage) error {
	p := params.(*Params)
	s := &script{Script: runner.NewScript(p, st), p: p}
	// install the newer CRDs first, as a cluster has them during any switch between the two
	// releases
	if runner.Newer(p.To, p.From) {
		if err := st.Step(ctx, "CRDs of "+p.To, func(ctx context.Context) error { return st.Install(ctx, p.To) }); err != nil {
			return err
		}
	}
	if err := s.Prepare(ctx); err != nil {
		return err
	}
	for _, leg := range s.Legs() {
		err := st.Step(ctx, leg.Title, func(ctx context.Context) error { return s.make(ctx, leg) })
		if err != nil || leg.Title == p.stepStart() && !s.started { // no controller is running to complete the update
			return err
		}
	}
	return st.Step(ctx, stepQuiet, func(ctx context.Context) error { return cmp.Or(st.Quiet(ctx, s.Quiet), st.Controller.Ended()) })
}

// upgradeScript holds the state of an upgrade-mid-flight run.
type script struct {
	*runner.Script
	p *Params
	// started reports whether the new controller has started.
	started bool
	// leader is the Lease holder before the old controller stopped.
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

// writeLimit is how long the old controller may take to write a weight.
const writeLimit = 15 * time.Second

// stopController stops the old controller, either immediately or as soon as it has written the
// weight for the phase's first move.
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

// leaseHolder returns the most recently recorded holder of the leader election Lease.
func (s *script) holder() string {
	for _, o := range s.Stage.Recorder.Objects(leases, argorollouts.Namespace) {
		var v series.View
		if json.Unmarshal(o.Body, &v) == nil && v.Metadata.Name == argorollouts.Lock {
			return v.Spec.HolderIdentity
		}
	}
	return ""
}
