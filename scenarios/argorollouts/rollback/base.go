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

// MostPods returns the peak pod count: both versions at full size.
func (Base) MostPods(params any) int { return 2 * shared(params).Replicas }

// Components adds istiod on clusters that can carry traffic, because istiod delivers the weights to
// the client.
func (Base) Components(on cluster.Capabilities) []string {
	if on.Has(cluster.Traffic) {
		return []string{scenario.ArgoRollouts, scenario.Istiod}
	}
	return []string{scenario.ArgoRollouts}
}

var guards = runner.Guards{{Name: runner.Overload, Is: runner.CanaryOverload}}

func (Base) Guards() map[string]string {
	names := guards.Names()
	maps.Copy(names, requestGuardNames())
	return names
}

// stepBefore is the step that sends requests before the rollback, as a baseline for comparison.
const stepBefore, before = "before", 5 * time.Second

// Script applies the moves, and sends requests meanwhile if the cluster supports it.
func (Base) Script(ctx context.Context, params any, st *driver.Stage) error {
	p, s := shared(params), runner.NewScript(params, st)
	if !p.Sends(st.On) {
		return s.Run(ctx)
	}
	load := driver.Load{Client: driver.GRPC, Service: requests{Plan: s.Plan}.target(runner.StableService, runner.Name), Port: driver.GRPCPort, Rate: p.Rate, Limit: scenario.AnswerLimit}
	err := s.Run(ctx, runner.Step{Name: "requests begin", Do: func(ctx context.Context) error { return st.Traffic.Start(ctx, load) }},
		runner.Step{Name: stepBefore, Do: func(ctx context.Context) error { return st.Pass(ctx, before) }})
	if err != nil {
		return err
	}
	return st.Step(ctx, "requests end", st.Traffic.Stop)
}
