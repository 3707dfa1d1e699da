package connections

import (
	"cmp"
	"context"
	"time"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// Timeouts and margins of the script.
const (
	// readyLimit is the timeout for all replicas to become Ready. Twenty at once took 10 s on two
	// cores.
	readyLimit = 3 * time.Minute
	// margin is the extra observation time after the model rebalances. It covers the five samples
	// needed to confirm that, and replicas that start more slowly than nominal.
	margin = 15 * time.Second
)

// istiodChange is the change that a scenario makes to istiod, run as its own script step.
type istiodChange struct {
	StepName string
	// Do starts the change to istiod. It need not wait for the replicas to become Ready; the next
	// step does.
	Do func(ctx context.Context, st *driver.Driver) error
	// ReplicasAfter is the number of replicas after the change.
	ReplicasAfter int
	// AwaitReady, if set, replaces the wait for ReplicasAfter Ready replicas.
	AwaitReady func(ctx context.Context) error
	// SettleTime is how long the simulated connections take to rebalance after the change.
	SettleTime time.Duration
}

// StepWaitForReplicasReady is the step that waits for istiod's replicas to be Ready after the scenario has changed
// them.
const StepWaitForReplicasReady = "replicas get ready"

// runWithChange starts istiod and the proxies, applies the given change to istiod, and observes until the
// connections should be balanced again.
func (f MeshParams) runWithChange(ctx context.Context, st *driver.Driver, s istiodChange) error {
	cp := st.ControlPlane
	watch := f.watchTime(s.SettleTime)
	err := st.Steps(ctx, []driver.Step{
		{Name: StepDeploy, Do: func(ctx context.Context) error { return cp.Deploy(ctx, f.IstiodSpec()) }},
		{Name: StepConnectProxies, Do: func(ctx context.Context) error { return cp.Connect(ctx, f.ProxyConfig()) }},
		{Name: StepObserveSteadyState, Do: func(ctx context.Context) error { return st.Sleep(ctx, f.BaselineDuration.AsTimeDuration()) }},
		{Name: s.StepName, Do: func(ctx context.Context) error { return s.Do(ctx, st) }},
		{Name: StepWaitForReplicasReady, Do: func(ctx context.Context) error {
			if s.AwaitReady != nil {
				return s.AwaitReady(ctx)
			}
			return cp.AwaitReady(ctx, s.ReplicasAfter, st.AdjustTimeout(readyLimit))
		}},
		{Name: StepObserveAfterChange, Do: func(ctx context.Context) error { return st.Sleep(ctx, watch) }},
	})
	if err != nil {
		return err
	}
	return cp.Disconnect(ctx)
}

// estimateDuration estimates how long a run takes with assumed replica startup times. It is a few seconds
// short, because it omits half of the proxies' ramp-up. Correcting that would change the plan hash
// that pipelines pin.
func (f MeshParams) estimateDuration(settled time.Duration) time.Duration {
	return 2*AssumedReplicaStartupTime + f.AdmissionTime() + f.BaselineDuration.AsTimeDuration() + AssumedReplicaStartupTime + f.watchTime(settled)
}

// watchTime returns how long the script observes after the change to istiod. Unless the user sets
// it, that is the time that the simulated connections need to rebalance, plus a margin.
func (f MeshParams) watchTime(settle time.Duration) time.Duration {
	return cmp.Or(f.WatchDuration.AsTimeDuration(), settle+margin)
}

// Steps that all connection scenarios share.
const (
	StepDeploy             = "start istiod"
	StepConnectProxies     = "connect the proxies"
	StepObserveSteadyState = "steady"
	StepObserveAfterChange = "watch"
)

// window returns the part of the run that the model simulates. With StartTogether it includes the
// initial connects. An equilibrium does not change over time, so it starts at the steady step.
func (f MeshParams) window() series.Window {
	if f.InitialDistribution == StartTogether {
		return series.Window{FirstStep: StepConnectProxies, LastStep: StepObserveAfterChange}
	}
	return series.Window{FirstStep: StepObserveSteadyState, LastStep: StepObserveAfterChange}
}
