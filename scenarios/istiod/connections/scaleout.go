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
	To       int               `json:"to" min:"2" max:"40" doc:"replicas of istiod after the scale-out"`
	Grow     int               `json:"grow" min:"0" max:"5000" doc:"proxies that come with it"`
	GrowOver scenario.Duration `json:"growOver" max:"6h" doc:"over how long they come, evenly"`
}

// StepScale is the step that adds the replicas.
const StepScale = "scale istiod out"

// ScaleOutScenario defines istiod-scale-out: istiod gets more replicas, but connections move to
// them only when they reach their maximum age.
var ScaleOutScenario = scenario.Definition[*ScaleOutParams]{
	Name:    "istiod-scale-out",
	Summary: "give istiod more replicas: when do they carry their share of the connections?",

	Guards:           GuardDescriptions(),
	Defaults:         defaultScaleOutParams,
	Needs:            (*ScaleOutParams).needs,
	Components:       scenario.Always[cluster.Capabilities]([]string{scenario.Istiod}),
	Check:            (*ScaleOutParams).validate,
	Predict:          (*ScaleOutParams).predict,
	Script:           (*ScaleOutParams).runScript,
	ExpectedDuration: (*ScaleOutParams).expectedDuration,
}

func (p *ScaleOutParams) needs() cluster.Capabilities {
	return p.MeshParams.Needs()
}

func defaultScaleOutParams() *ScaleOutParams {
	return &ScaleOutParams{MeshParams: DefaultMeshParams(3, 300), To: 6}
}

func (p *ScaleOutParams) validate(map[string]string) error {
	if p.To <= p.Replicas {
		return scenario.NewFieldError("to", "%d replicas are no more than the %d there are at the begin", p.To, p.Replicas)
	}
	if p.Grow == 0 && p.GrowOver > 0 {
		return scenario.NewFieldError("growOver", "%s for no proxy: set grow too", p.GrowOver)
	}
	return p.MeshParams.Check()
}

func (p *ScaleOutParams) expectedDuration() time.Duration {
	return p.GrowOver.Std() + p.MeshParams.Expected(p.SettleTime(p.events()))
}

// events returns the model's events, timed from the scale-out.
func (p *ScaleOutParams) events() []connmodel.Event {
	ready := slices.Repeat([]time.Duration{NominalStartTime}, p.To-p.Replicas)
	return append(connmodel.Ready(ready...), connmodel.Arrive(p.Grow, 0, p.GrowOver.Std())...)
}

// runScript scales istiod out and optionally adds proxies at the same time.
func (p *ScaleOutParams) runScript(ctx context.Context, st *driver.Driver) error {
	return p.MeshParams.Script(ctx, st, Action{
		Step: StepScale, Replicas: p.To, SettleTime: p.SettleTime(p.events()),
		Do: func(ctx context.Context, st *driver.Driver) error {
			if err := st.ControlPlane.Scale(ctx, p.To); err != nil || p.Grow == 0 {
				return err
			}
			return st.ControlPlane.Grow(ctx, p.Grow, p.GrowOver.Std())
		},
	})
}

// predict simulates the scenario with nominal startup times. Its claims are evaluated with the
// recorded times.
func (p *ScaleOutParams) predict(in scenario.Input) (judge.Prediction, error) {
	n, err := p.SimulateNominal(p.events())
	if err != nil {
		return judge.Prediction{}, err
	}
	k := NewClaimBuilder(p.MeshParams, in)
	out := k.Prediction(in.Guards, n)
	out.Claims = append(k.SteadyClaims(),
		k.SpreadClaim(StepScale, n.SpreadText(), connmodel.RuleScaleOut, connmodel.RuleHardEnd, connmodel.RuleGrowth),
		k.ReconnectsClaim(StepScale, fmt.Sprintf("%.2f 1/s throughout", n.FinalState().ReconnectRate()), connmodel.RuleSteadyRate),
		k.EvenAgainClaim(StepScale, n.EvenText(), connmodel.RuleHardEnd),
		k.AllConnectedClaim(n))
	out.Tables = []judge.Table{p.formulaTable(), n.Table("the fleet after the scale-out")}
	return out, nil
}

func (p *ScaleOutParams) formulaTable() judge.Table {
	s := connmodel.ScaleOut{Connections: p.Connections, From: p.Replicas, To: p.To, Joining: p.Grow, Lifetime: p.Lifetime()}
	f := s.FinalPool()
	life := p.Lifetime()
	rate, chance := EquilibriumRows(f, " at the end")
	return FormulaTable(
		rate, chance,
		[2]string{"CoV when the new replicas are Ready", fmt.Sprintf("%.0f %%", 100*s.CoV(0))},
		[2]string{"and half a mean life later", fmt.Sprintf("%.0f %%", 100*s.CoV(life.Mean()/2))},
		[2]string{"nine in ten connections have chosen anew after", FormatSeconds(life.Shortest())},
		[2]string{"all of them after", FormatSeconds(life.Longest())},
	)
}
