package connections

import (
	"context"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// ScaleOutParams are the parameters of istiod-scale-out.
type ScaleOutParams struct {
	MeshParams
	TargetReplicas int               `json:"to" min:"2" max:"40" doc:"number of istiod replicas after the scale-out"`
	AddedProxies   int               `json:"grow" min:"0" max:"5000" doc:"number of proxies to add during the scale-out"`
	AddProxiesOver scenario.Duration `json:"growOver" max:"6h" doc:"period over which the added proxies connect"`
}

// StepScale is the step that adds the replicas.
const StepScale = "scale istiod out"

// ScaleOutScenario defines istiod-scale-out: istiod gets more replicas, but connections move to
// them only when they reach their maximum age.
var ScaleOutScenario = scenario.Definition[*ScaleOutParams]{
	Name:    "istiod-scale-out",
	Summary: "scale istiod out: how long until the new replicas carry their share of the connections?",

	Guards:               GuardDescriptions(),
	Defaults:             defaultScaleOutParams,
	RequiredCapabilities: (*ScaleOutParams).needs,
	Components:           scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.Istiod}),
	Check:                (*ScaleOutParams).validate,
	Predict:              (*ScaleOutParams).predict,
	Script:               (*ScaleOutParams).runScript,
	ExpectedDuration:     (*ScaleOutParams).expectedDuration,
}

func defaultScaleOutParams() *ScaleOutParams {
	return &ScaleOutParams{MeshParams: defaultMeshParams(3, 300), TargetReplicas: 6}
}

func (p *ScaleOutParams) validate(map[string]string) error {
	if p.TargetReplicas <= p.Replicas {
		return scenario.NewFieldError("to",
			"the replica count after the scale-out (%d) must be higher than the replicas parameter (%d)", p.TargetReplicas, p.Replicas)
	}
	if p.AddedProxies == 0 && p.AddProxiesOver > 0 {
		return scenario.NewFieldError("growOver",
			"a period of %s for adding proxies has no effect when none are added; set grow to the number of proxies to add",
			p.AddProxiesOver)
	}
	return p.MeshParams.validateMesh()
}

func (p *ScaleOutParams) expectedDuration() time.Duration {
	return p.AddProxiesOver.AsTimeDuration() + p.MeshParams.estimateDuration(p.rebalanceTime(p.events()))
}

// events returns the model's events, timed from the scale-out.
func (p *ScaleOutParams) events() []connmodel.Event {
	ready := slices.Repeat([]time.Duration{AssumedReplicaStartupTime}, p.TargetReplicas-p.Replicas)
	return append(connmodel.ReplicaReadyEvents(ready...),
		connmodel.ConnectionArrivalEvents(p.AddedProxies, 0, p.AddProxiesOver.AsTimeDuration())...)
}

// runScript scales istiod out and optionally adds proxies at the same time.
func (p *ScaleOutParams) runScript(ctx context.Context, st *driver.Driver) error {
	return p.MeshParams.runWithChange(ctx, st, istiodChange{
		StepName: StepScale, ReplicasAfter: p.TargetReplicas, SettleTime: p.rebalanceTime(p.events()),
		Do: func(ctx context.Context, st *driver.Driver) error {
			if err := st.ControlPlane.Scale(ctx, p.TargetReplicas); err != nil || p.AddedProxies == 0 {
				return err
			}
			return st.ControlPlane.Grow(ctx, p.AddedProxies, p.AddProxiesOver.AsTimeDuration())
		},
	})
}

// predict returns the scenario's claims, guards and tables. The values shown assume
// AssumedReplicaStartupTime, but the claims are checked with the recorded startup times.
func (p *ScaleOutParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k, err := newClaimBuilder(p.MeshParams, in, p.events())
	if err != nil {
		return judge.Prediction{}, err
	}
	out := k.BasePrediction(fmt.Sprintf("a scale-out to %d replicas", p.TargetReplicas), in.Guards)
	out.Claims = append(k.SteadyStateClaims(),
		k.ImbalanceClaim(StepScale, connmodel.RuleScaleOut, connmodel.RuleRebalanceDeadline,
			connmodel.RuleProxyGrowth),
		k.ReconnectsClaim(StepScale, expectSteadyRate(k.nominal.FinalState(), " throughout"), connmodel.RuleSteadyReconnectRate),
		k.RebalanceTimeClaim(StepScale),
		k.AllConnectedClaim())
	out.Tables = []judge.Table{p.formulaTable(), k.nominal.TimelineTable("Connections after the scale-out")}
	return out, nil
}

func (p *ScaleOutParams) formulaTable() judge.Table {
	s := connmodel.ScaleOut{Connections: p.Connections, ReplicasBefore: p.Replicas, ReplicasAfter: p.TargetReplicas,
		JoiningConnections: p.AddedProxies, Lifetime: p.ConnectionLifetime()}
	f := s.FinalPool()
	life := p.ConnectionLifetime()
	rate, chance := equilibriumRows(f, " at the end")
	return newFormulaTable(
		rate, chance,
		[2]string{"imbalance (CoV) once the new replicas are Ready", fmt.Sprintf("%.0f %%", 100*s.CoV(0))},
		[2]string{"imbalance (CoV) half a connection lifetime later", fmt.Sprintf("%.0f %%", 100*s.CoV(life.Mean()/2))},
		[2]string{"time until about 90 % of proxies have reconnected", formatSeconds(life.Shortest())},
		[2]string{"time until all proxies have reconnected", formatSeconds(life.Longest())},
	)
}
