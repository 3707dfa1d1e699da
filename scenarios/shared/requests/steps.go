// Package requests adds real requests to a scenario: the script steps that send them, and the guards,
// statistics and charts that report them. The requests go to real pods, or through Traefik to simulated ones.
package requests

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// Names of the script steps.
const (
	StepStart = "requests begin"
	// StepBaseline sends requests before anything changes, for comparison.
	StepBaseline = "before"
	// stepCatchUp sends requests until the proxy has applied the script's last change.
	stepCatchUp = "proxy catches up"
	StepStop    = "requests end"
)

// baselineDuration fills the guards' window of one second before the first move. It also lets
// the throttle after Traefik's first configuration end, which would otherwise delay the first change.
const baselineDuration = 2 * time.Second

// proxyStartTime is how long Traefik typically takes from its start to the first response.
const proxyStartTime = 3 * time.Second

// CheckReplicas rejects requests to a workload that starts without pods.
func CheckReplicas(s scenario.RequestSettings, replicas int) error {
	if s.UsesTraefik && replicas == 0 {
		return scenario.NewFieldError("replicas", "requests start once a pod answers, and there are 0 replicas; set replicas to 1 or more")
	}
	return nil
}

// ExtraDuration returns how much longer a script takes because it sends requests through Traefik.
func ExtraDuration(s scenario.RequestSettings) time.Duration {
	if !s.UsesTraefik {
		return 0
	}
	return proxyStartTime + baselineDuration
}

// StartSteps returns the steps that start requests through Traefik, or nil if the run sends none. They
// belong after the step that creates the workload.
func StartSteps(st *driver.Driver, workload recording.Workload, s scenario.RequestSettings) []driver.Step {
	if !s.UsesTraefik {
		return nil
	}
	config := driver.TrafficConfig{Client: driver.HTTPClient, Workload: workload, RequestsPerSecond: s.RequestsPerSecond,
		Timeout: scenario.RequestTimeout, Concurrency: s.Concurrency, WorkPerRequest: s.WorkPerRequest, Shutdown: s.Shutdown, PreStop: s.PreStop,
		DropsEmptyServices: s.DropsEmptyServices, RefusalTime: s.RefusalTime}
	return []driver.Step{
		{Name: StepStart, Do: func(ctx context.Context) error { return st.Traffic.Start(ctx, config) }},
		{Name: StepBaseline, Do: func(ctx context.Context) error { return st.Sleep(ctx, baselineDuration) }},
	}
}

// StopSteps returns the steps that end the requests of StartSteps. They belong at the end of a script
// that has changed nothing for at least quiet.
func StopSteps(st *driver.Driver, s scenario.RequestSettings, quiet time.Duration) []driver.Step {
	if !s.UsesTraefik {
		return nil
	}
	remaining := max(0, routers.Of(routers.Traefik).Delay+scenario.RequestTimeout-quiet)
	return []driver.Step{
		{Name: stepCatchUp, Do: func(ctx context.Context) error { return st.Sleep(ctx, remaining) }},
		{Name: StepStop, Do: func(ctx context.Context) error { return st.Traffic.Stop(ctx) }},
	}
}
