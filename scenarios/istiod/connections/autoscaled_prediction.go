package connections

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// metricsStubNote is a caveat shown in every istiod-autoscaled report.
const metricsStubNote = "Reckon simulates the load through a stub metrics API; the HPA, istiod and its connections are real"

// seriesDesired is the series of the HPA's desired replica count.
const seriesDesired = "replicas wanted"

// predict returns the scenario's claims, guards and tables. The values shown assume
// AssumedReplicaStartupTime, but the claims are checked with the recorded startup times.
func (p *AutoscaledParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k, err := newClaimBuilder(p.MeshParams, in, p.events())
	if err != nil {
		return judge.Prediction{}, err
	}
	rules, _ := hpa.RulesFor(scenario.ControllerManagerVersion(in.Versions))
	a := autoscaling.ClaimBuilder{Rules: rules}
	out := k.BasePrediction("autoscaling during a push storm", in.Guards)
	storm := series.Window{FirstStep: StepPushStorm, LastStep: StepObserveAfterChange}
	steady := k.SteadyStateClaims()
	if p.scaleInTime() < p.ConnectionLifetime().Shortest() { // no connection reaches its maximum age
		steady = slices.DeleteFunc(steady, func(c judge.Claim) bool { return c.ID == "lives" })
	}
	out.Claims = append(steady,
		judge.Claim{
			ID: "sizes", Title: "Replica counts", Unit: "replicas",
			Sentence: "the HPA scales istiod to exactly these replica counts, in this order",
			Basis:    a.SourceRefs(hpa.RuleTolerance, hpa.RuleStabilizationWindow),
			Check: judge.SequenceCheck{SeriesName: seriesDesired,
				ExpectedValues: judge.IntsToValues(append(p.scaleUpSizes(), p.Replicas)...), Window: storm},
		},
		a.ScalingActiveClaim(storm),
		judge.Claim{
			ID: "unused", Title: "Added replicas that stayed unused", Unit: "replicas",
			Sentence: "the number of added replicas that never get a connection is within the predicted range",
			Basis:    basis(connmodel.RuleSteadyReconnectRate, connmodel.RuleScaleOut),
			Check:    p.unusedReplicasCheck(storm),
		},
		k.ImbalanceClaim(StepPushStorm, connmodel.RuleScaleOut, connmodel.RuleImbalancePlateau),
		k.ReconnectsClaim(StepPushStorm, expectSteadyRate(k.nominal.FinalState(), ", plus the proxies of removed replicas"),
			connmodel.RuleSteadyReconnectRate),
		k.AllConnectedClaim())
	out.Notes = append(out.Notes, metricsStubNote)
	out.SeriesDefinitions = slices.Concat(out.SeriesDefinitions, autoscaling.HPASeriesDefinitions(autoscaling.HeartbeatValue),
		[]series.Definition{desiredReplicasDefinition()})
	out.Chart.Panels = slices.Insert(out.Chart.Panels, 0, replicasPanel())
	out.Tables = []judge.Table{k.nominal.TimelineTable("Connections after the push storm")}
	return out, nil
}

func desiredReplicasDefinition() series.Definition {
	return series.Definition{
		Name: seriesDesired, Description: "istiod replicas desired by the HPA",
		Object: &series.FromObject{Resource: deployments, Value: func(v *series.ObjectView) (series.Value, bool) {
			if v.Spec.Replicas == nil {
				return series.Value{}, false
			}
			return series.Number(float64(*v.Spec.Replicas)), true
		}},
	}
}

func replicasPanel() judge.Panel {
	return judge.Panel{Title: "istiod replicas", Unit: "replicas", Lines: []judge.Line{
		{Series: seriesDesired, Label: "desired by the HPA"}, {Series: series.ReadyIstiodReplicasSeries, Label: "Ready"},
	}}
}

// unusedReplicasCheck checks how many replicas were added and removed without ever getting a
// connection. A proxy picks a random Ready replica only when its connection expires, so a replica's
// connection count is Poisson distributed.
func (p *AutoscaledParams) unusedReplicasCheck(storm series.Window) judge.Custom {
	chances, sum := p.unusedProbabilities(), 0.0
	for _, chance := range chances {
		sum += chance
	}
	return judge.Custom{
		Text: fmt.Sprintf("%.1f of %d on average", sum, len(chances)), Values: judge.FloatValues(chances...),
		Window: storm, Judge: p.judgeUnusedReplicas,
	}
}

// judgeUnusedReplicas judges the replicas that became Ready after the storm began and were removed
// before the end.
func (p *AutoscaledParams) judgeUnusedReplicas(set *series.Set, in series.Interval) (judge.Finding, error) {
	if set.ConnectionHistory == nil {
		return judge.Inconclusivef("the recording has no proxy connections"), nil
	}
	landed := map[string]int{}
	for i := range set.ConnectionHistory.Connections {
		landed[set.ConnectionHistory.Connections[i].Replica]++
	}
	var chances []float64
	empty, total := 0, 0
	for _, r := range set.ConnectionHistory.Replicas {
		n := len(r.ReadyIntervals)
		if n == 0 || r.ReadyIntervals[0].From <= in.From || r.ReadyIntervals[n-1].To >= in.To {
			continue
		}
		chances = append(chances, noConnectionBetween(p.MeshParams, set.ConnectionHistory, r.ReadyIntervals[0].From, r.ReadyIntervals[n-1].To))
		total += landed[r.Name]
		if landed[r.Name] == 0 {
			empty++
		}
	}
	if len(chances) == 0 {
		return judge.Inconclusivef("the HPA did not add and then remove any replica"), nil
	}
	f := judge.Finding{Status: judge.StatusHeld, SampleCount: len(chances), Values: judge.IntsToValues(empty, len(chances), int(total)),
		Observed: fmt.Sprintf("%d of %d unused; the added replicas got %d connections in total", empty, len(chances), total)}
	if lower, upper := likelyRange(chances); empty < lower || empty > upper {
		f.Status, f.Reason = judge.StatusBroken,
			fmt.Sprintf("%d of %d added replicas never got a connection; expected %d to %d (chance of a false alarm: %.1f %%)",
				empty, len(chances), lower, upper, 100*significance)
	}
	return f, nil
}
