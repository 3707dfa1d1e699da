package rollback

import (
	"context"
	"maps"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/requests"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// rollbackParams is implemented by parameters that embed Params.
type rollbackParams interface {
	runner.DrillParams
	scenario.RequestSender
	shared() *Params
}

func (p *Params) shared() *Params { return p }

// define fills in the parts of a scenario definition that both rollback scenarios share.
func define[P rollbackParams](d scenario.Definition[P]) scenario.Definition[P] {
	d = runner.DefineScenario(d)
	d.RequiredCapabilities = scenario.ConstantFunc[P](cluster.Capabilities{cluster.CapabilityStartupTime, cluster.CapabilityMesh})
	d.MaxPods = func(p P) int { return 2 * p.shared().Replicas } // both versions at full size
	d.IsHeavy = func(p P) bool { return scenario.IsLargeWorkload(p.shared().Replicas) }
	d.Components, d.Guards, d.Script = components, defaultGuards.Descriptions(), runScript[P]
	d.OptionalComponents = map[string]func(P) bool{scenario.Traefik: scenario.NeedsTraefik[P]}
	maps.Copy(d.Guards, requests.GuardDescriptions())
	return d
}

// components returns the controllers to install: Argo Rollouts, and istiod if the cluster can carry
// real requests, because istiod delivers the traffic weights to the client.
func components(on cluster.Capabilities) []string {
	if on.Has(cluster.CapabilityTraffic) {
		return []string{scenario.ArgoRollouts, scenario.Istiod}
	}
	return []string{scenario.ArgoRollouts}
}

var defaultGuards = runner.GuardSet{{Name: routing.GuardOverload, Metric: routing.GuardCanaryOverload}}

// baselineDuration is how long requests are sent to real pods before the rollback.
const baselineDuration = 5 * time.Second

// runScript applies the moves, and sends gRPC requests meanwhile if the pods are real.
func runScript[P rollbackParams](params P, ctx context.Context, st *driver.Driver) error {
	p, s := params.shared(), runner.NewExecutor(params, st)
	if !p.SendsRequests(st.Capabilities) {
		return s.Run(ctx)
	}
	load := driver.TrafficConfig{Client: driver.GRPCClient,
		Service: requestPredictor{RolloutPlan: s.RolloutPlan}.target(runner.StableService, runner.RolloutName),
		Port:    driver.GRPCPort, RequestsPerSecond: p.RequestsPerSecond, Timeout: scenario.RequestTimeout}
	err := s.Run(ctx, driver.Step{Name: requests.StepStart, Do: func(ctx context.Context) error { return st.Traffic.Start(ctx, load) }},
		driver.Step{Name: requests.StepBaseline, Do: func(ctx context.Context) error { return st.Sleep(ctx, baselineDuration) }})
	if err != nil {
		return err
	}
	return st.RunStep(ctx, requests.StepStop, st.Traffic.Stop)
}

// WindowScenario defines rollback-window: it rolls a canary Rollout back, inside rollbackWindow,
// to a version whose ReplicaSet is scaled to zero.
var WindowScenario = define(scenario.Definition[*Params]{
	Name:    "rollback-window",
	Summary: "how much traffic do the first pods get when a canary is rolled back inside rollbackWindow?",

	Defaults: defaultParams,
})

func defaultParams() *Params { return new(DefaultParams()) }
