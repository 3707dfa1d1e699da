package istiodcost

import (
	"context"
	"errors"
	"time"

	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/istiod/syntheticmesh"
)

// Names of the steps that the scenario's script runs, in order. Recordings store them.
const (
	StepCreateMesh         = "write the mesh"
	StepStartIstiod        = "start istiod"
	StepIdle               = "no connections"
	StepMeasureIdleHeap    = "live heap without connections"
	StepConnectOneByOne    = "connect one by one"
	StepMeasureRampHeap    = "live heap with the connections"
	StepFullPush           = "push everything to all"
	StepStartSecondIstiod  = "start a second istiod"
	StepReconnectAllAtOnce = "lose the first, all connect to the second"
	StepMeasureBurstHeap   = "live heap after the burst"
)

// The two istiod replicas. The proxies move to the second when the first is removed.
const (
	first  = "istiod-0"
	second = "istiod-1"
	both   = 2
)

// Labels of the live heap samples in the recording.
const (
	heapIdle  = "idle"
	heapRamp  = "after the slow ramp"
	heapBurst = "after the burst"
)

const (
	// readyLimit and quietLimit are timeouts, far above what a busy machine needs.
	readyLimit = 3 * time.Minute
	quietLimit = 5 * time.Minute
	// quietPeriod is how long istiod must send nothing for a phase to end. A push starts 0.1 s
	// after a change (PILOT_DEBOUNCE_AFTER), or about a second on a busy machine.
	quietPeriod = 3 * time.Second
	// sampleDelay is how long it takes for a phase's cost to show in the samples.
	sampleDelay = 3 * time.Second
)

// errUnexpectedReplicas reports replicas with unexpected names. The run cannot continue, because
// the series select replicas by name.
var errUnexpectedReplicas = errors.New("expected the istiod replicas to be named istiod-0 and istiod-1")

// runScript uses one fresh istiod for the ramp and the push, and another for the burst, because a
// process's earlier memory peak would hide a later one.
func (p *Params) runScript(ctx context.Context, st *driver.Driver) error {
	cp := st.ControlPlane
	limit := st.AdjustTimeout(quietLimit)
	settle := func(ctx context.Context) error { return cp.AwaitQuiet(ctx, quietPeriod, limit) }
	err := st.Steps(ctx, []driver.Step{
		{Name: StepCreateMesh, Do: func(ctx context.Context) error { return p.mesh().Create(ctx, st.Client) }},
		{Name: StepStartIstiod, Do: func(ctx context.Context) error { return cp.Deploy(ctx, p.istiod()) }},
		{Name: StepIdle, Do: settle},
		{Name: StepMeasureIdleHeap, Do: func(ctx context.Context) error { return forceGC(ctx, st, first, heapIdle) }},
		{Name: StepConnectOneByOne, Do: then(func(ctx context.Context) error {
			return cp.Connect(ctx, driver.ProxyConfig{Proxies: p.Connections, StartTogether: true, RampUp: p.rampTime()})
		}, settle)},
		{Name: StepMeasureRampHeap, Do: func(ctx context.Context) error { return forceGC(ctx, st, first, heapRamp) }},
		{Name: StepFullPush, Do: then(func(ctx context.Context) error { return st.Client.Create(ctx, syntheticmesh.FullPushFilter()) }, settle)},
		{Name: StepStartSecondIstiod, Do: then(func(ctx context.Context) error {
			if err := cp.Scale(ctx, both); err != nil {
				return err
			}
			return cp.AwaitReady(ctx, both, readyLimit)
		}, settle)},
		{Name: StepReconnectAllAtOnce, Do: then(func(ctx context.Context) error {
			if _, err := cp.Evict(ctx, []string{first}, component.Eviction{Method: "SIGKILL", ReplacementDelay: -1}); err != nil {
				return err
			}
			return cp.AwaitConnected(ctx, limit)
		}, settle)},
		{Name: StepMeasureBurstHeap, Do: func(ctx context.Context) error { return forceGC(ctx, st, second, heapBurst) }},
	})
	if err != nil {
		return err
	}
	return cp.Disconnect(ctx)
}

// then returns a function that runs do and, if it succeeds, after.
func then(do, after func(ctx context.Context) error) func(ctx context.Context) error {
	return func(ctx context.Context) error {
		if err := do(ctx); err != nil {
			return err
		}
		return after(ctx)
	}
}

// forceGC triggers a garbage collection in a replica and waits until its CPU cost has been sampled.
func forceGC(ctx context.Context, st *driver.Driver, replica, occasion string) error {
	if there := st.ControlPlane.Replicas(); len(there) != 1 || there[0] != replica {
		return errUnexpectedReplicas
	}
	if err := st.ControlPlane.CollectGarbage(ctx, replica, occasion); err != nil {
		return err
	}
	return st.Sleep(ctx, sampleDelay)
}
