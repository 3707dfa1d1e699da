package upgrademidflight

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// runScript starts the update under the old controller, replaces the controller, and completes the
// update.
func (p *Params) runScript(ctx context.Context, st *driver.Driver) error {
	s := &upgradeScript{Executor: runner.NewExecutor(p, st), p: p}
	return s.WithAnalysesPassing(ctx, s.run)
}

func (s *upgradeScript) run(ctx context.Context) error {
	p, st := s.p, s.Driver
	// Install the newer CRDs first, because a cluster has them during any switch between the two
	// releases.
	if scenario.IsNewerRelease(p.ToVersion, p.FromVersion) {
		if err := st.RunStep(ctx, "CRDs of "+p.ToVersion,
			func(ctx context.Context) error { return st.InstallCRDs(ctx, p.ToVersion) }); err != nil {
			return err
		}
	}
	if err := s.RunSetUp(ctx); err != nil {
		return err
	}
	for _, phase := range s.Phases() {
		err := st.RunStep(ctx, phase.Title, func(ctx context.Context) error { return s.runPhase(ctx, phase) })
		if err != nil || phase.Title == p.stepStart() && !s.started { // no controller is running to complete the update
			return err
		}
	}
	return st.RunStep(ctx, runner.StepQuietPeriod, func(ctx context.Context) error {
		return cmp.Or(st.WaitQuietPeriod(ctx, s.QuietPeriod), st.Controller.CheckRunning())
	})
}

// upgradeScript holds the state of an upgrade-mid-flight run.
type upgradeScript struct {
	*runner.Executor
	p *Params
	// started reports whether the new controller has started.
	started bool
	// leader is the Lease holder before the old controller stopped.
	leader string
}

func (s *upgradeScript) runPhase(ctx context.Context, phase rollouts.ScriptPhase) (err error) {
	switch phase.Title {
	case s.p.stepEnd():
		return s.stopController(ctx, phase)
	case stepNoController:
		return cmp.Or(s.RunPhase(ctx, phase), s.Driver.WaitQuietPeriod(ctx, s.p.Downtime.AsTimeDuration(), argorollouts.ComponentName))
	case s.p.stepStart():
		err = s.Driver.Controller.Start(ctx, s.p.ToVersion)
		s.started = err == nil
	case s.p.stepTakeover():
		err = s.Driver.WaitForInNamespace(ctx, argorollouts.Namespace, "waiting for the new leader", leases,
			2*(leaseDuration+maxRetryInterval), func(v *series.ObjectView) bool {
				return v.Metadata.Name == argorollouts.LeaseName && v.Spec.HolderIdentity != "" && v.Spec.HolderIdentity != s.leader
			})
	}
	if err != nil {
		return err
	}
	return s.RunPhase(ctx, phase)
}

// writeLimit is how long the old controller may take to write a weight.
const writeLimit = 15 * time.Second

// stopController stops the old controller, either immediately or as soon as it has written the
// weight for the phase's first move.
func (s *upgradeScript) stopController(ctx context.Context, phase rollouts.ScriptPhase) error {
	s.leader = s.leaseHolder()
	if err := s.ApplyMove(ctx, phase.MoveResults[0]); err != nil || s.p.StopPoint == stopWhenIdle {
		return err
	}
	if err := s.WaitForWeight(ctx, writeLimit, func(weight int) bool { return weight == phase.FinalRow().CanaryWeight }); err != nil {
		return err
	}
	return s.ApplyMove(ctx, phase.MoveResults[len(phase.MoveResults)-1])
}

// leaseHolder returns the most recently recorded holder of the leader election Lease.
func (s *upgradeScript) leaseHolder() string {
	for _, o := range s.Driver.Recorder.Objects(leases, argorollouts.Namespace) {
		var v series.ObjectView
		if json.Unmarshal(o.Body, &v) == nil && v.Metadata.Name == argorollouts.LeaseName {
			return v.Spec.HolderIdentity
		}
	}
	return ""
}
