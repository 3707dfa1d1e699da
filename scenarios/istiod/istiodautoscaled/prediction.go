package istiodautoscaled

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/istiod/connections"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// metricsStubNote is a caveat of every report.
const metricsStubNote = "the metrics API is a stub: the drill writes what a storm uses; the autoscaler, istiod and its connections are real"

// seriesWanted is the size that the autoscaler gives.
const seriesWanted = "replicas wanted"

// Predict plays the model with nominal start times; its claims play it with the
// recorded ones.
func (AutoscaledScenario) Predict(in scenario.Input) (judge.Prediction, error) {
	p := in.Params.(*AutoscaledParams)
	n, err := p.Nominal(p.events())
	if err != nil {
		return judge.Prediction{}, err
	}
	rules, _ := hpa.RulesFor(scenario.ControllerManagerVersion(in.Versions))
	a := autoscaling.Key{Rules: rules}
	k := connections.NewKey(p.Fleet, in)
	out := k.Prediction(in.Guards, n)
	storm := series.Window{From: StepStorm, To: connections.StepWatch}
	steady := k.Steady()
	if p.lasts() < p.Lifetime().Shortest() { // none is old enough to end
		steady = slices.DeleteFunc(steady, func(c judge.Claim) bool { return c.ID == "lives" })
	}
	out.Claims = append(steady,
		judge.Claim{
			ID: "sizes", Sentence: "the autoscaler gives istiod exactly these sizes, in this order", Basis: a.Basis(hpa.RuleTolerance, hpa.RuleStabilized),
			Check: judge.Sequence{Of: seriesWanted, Want: judge.Numbers(append(p.up(), p.Replicas)...), Window: storm},
		},
		a.Works(storm),
		judge.Claim{
			ID: "unused", Sentence: "replicas that came and went without ever having a connection", Basis: laws(connmodel.RuleSteadyRate, connmodel.RuleScaleOut),
			Check: unused{fleet: p.Fleet, nominal: p.chance()},
		},
		k.Spread(StepStorm, n.SpreadText(), connmodel.RuleScaleOut, connmodel.RulePlateau),
		k.Reconnects(StepStorm, fmt.Sprintf("%.2f 1/s, and those of replicas that leave", n.Fleet().ReconnectRate()), connmodel.RuleSteadyRate),
		k.Back(n))
	out.Notes = append(out.Notes, metricsStubNote)
	out.Definitions = slices.Concat(out.Definitions, autoscaling.Definitions(autoscaling.Counted), []series.Definition{{
		Name: seriesWanted, Doc: "spec.replicas as the autoscaler writes it", Object: &series.FromObject{Resource: deployments, Value: func(v *series.View) (series.Value, bool) {
			if v.Spec.Replicas == nil {
				return series.Value{}, false
			}
			return series.Number(float64(*v.Spec.Replicas)), true
		}},
	}})
	out.Chart.Panels = slices.Insert(out.Chart.Panels, 0, judge.Panel{Title: "Size of istiod", Unit: "replicas", Lines: []judge.Line{
		{Series: seriesWanted, Label: "wanted by the autoscaler"}, {Series: series.ReadyName, Label: "Ready"},
	}})
	out.Tables = []judge.Table{n.Table("the fleet after the storm")}
	return out, nil
}

func laws(rules ...connmodel.Rule) []string {
	var out []string
	for _, r := range rules {
		if law, ok := connmodel.LawOf(r); ok {
			out = append(out, law.String())
		}
	}
	return out
}
