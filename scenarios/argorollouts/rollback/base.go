package rollback

import (
	"context"
	"maps"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Base implements the shared methods of scenarios whose parameters embed Params.
type Base struct{ runner.Base }

func (p *Params) shared() *Params { return p }

func shared(params any) *Params { return params.(interface{ shared() *Params }).shared() }

// Needs requires a service mesh and pods that take time to become ready.
func (Base) Needs(any) cluster.Capabilities {
	return cluster.Capabilities{cluster.StartupTime, cluster.Mesh}
}

// MaxPods returns the peak pod count: both versions at full size.
func (Base) MaxPods(params any) int { return 2 * shared(params).Replicas }

// Components adds istiod on clusters that can carry traffic, because istiod delivers the weights to
// the client.
func (Base) Components(on cluster.Capabilities) []string {
	if on.Has(cluster.Traffic) {
		return []string{scenario.ArgoRollouts, scenario.Istiod}
	}
	return []string{scenario.ArgoRollouts}
}

var defaultGuards = runner.GuardSet{{Name: runner.Overload, Metric: runner.CanaryOverload}}

func (Base) Guards() map[string]string {
	names := defaultGuards.Descriptions()
	maps.Copy(names, requestGuardNames())
	return names
}

// stepBefore is the step that sends requests before the rollback, as a baseline for comparison.
const stepBefore, baselineDuration = "before", 5 * time.Second

// Script applies the moves, and sends requests meanwhile if the cluster supports it.
func (Base) Script(ctx context.Context, params any, st *driver.Driver) error {
	p, s := shared(params), runner.NewExecutor(params, st)
	if !p.SendsRequests(st.Capabilities) {
		return s.Run(ctx)
	}
	load := driver.TrafficConfig{Client: driver.GRPCClient,
		Service: requestPredictor{RolloutPlan: s.RolloutPlan}.target(runner.StableService, runner.RolloutName),
		Port:    driver.GRPCPort, Rate: p.Rate, Timeout: scenario.RequestTimeout}
	err := s.Run(ctx, runner.ScriptStep{Name: "requests begin", Do: func(ctx context.Context) error { return st.Traffic.Start(ctx, load) }},
		runner.ScriptStep{Name: stepBefore, Do: func(ctx context.Context) error { return st.Sleep(ctx, baselineDuration) }})
	if err != nil {
		return err
	}
	return st.RunStep(ctx, "requests end", st.Traffic.Stop)
}
