package rolloutscript

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// hpaSync is the simulated result of a load move. Each pod carries load in proportion to its traffic.
// All usages are percentages of the HPA's target.
type hpaSync struct {
	*autoscaling.SyncPrediction
	// title is the name of the script step.
	title string
	// usage is the usage of each ready pod, by version.
	usage   map[string]int
	busiest int
	// load is the usage per replica if the load were spread evenly over replicas.
	load, replicas int
}

// The guards on the busiest pod's usage.
const (
	podUsageGuardID  = "usage"
	usageDescription = "usage of the busiest pod during a \"load\" move, as a percentage of the HPA target"
	// LastingUsageGuard is the ID of the guard on the usage that remains once the HPA has reacted.
	LastingUsageGuard       = "lasting-usage"
	lastingUsageDescription = "usage of the busiest pod at the end of a script with a \"load\" move, as a percentage of the HPA target; " +
		"checked only if a limit is set"
	// UsageLimit is the HPA's target plus the 10 % tolerance.
	UsageLimit = 110
)

// guardDescriptions returns the common Rollout guards and those of this scenario.
func guardDescriptions() map[string]string {
	out := runner.DefaultGuardDescriptions()
	out[podUsageGuardID], out[LastingUsageGuard] = usageDescription, lastingUsageDescription
	out[routing.GuardUnreplacedPods] = routing.UnreplacedPodsDescription
	out[routing.GuardNoHealthyUpstream] = routing.NoHealthyUpstreamDescription
	return out
}

// autoscaler returns the HPA that load moves run.
func (p *Params) autoscaler() *autoscaling.HPA {
	if set := p.UserObjects(); p.LoadsOwnHPA && set != nil {
		return autoscaling.FindHPA(set, recording.Workload{Kind: recording.KindRollout, Name: set.Workload().GetName()})
	}
	return autoscaling.SampleHPA(recording.Workload{Kind: recording.KindRollout})
}

// load simulates one HPA sync.
func (c *Simulation) load(m ScriptMove) {
	if c.params != nil && c.endPredictionIf(c.params.UserObjects().ScaledObject() != nil, autoscaling.UnpredictedReason) {
		return
	}
	w, meter := c.Machine().World(), runner.GuardMeter{Spec: c.Machine().Spec()}
	l := hpaSync{title: c.simulator.PhaseTitle, usage: map[string]int{}, load: *m.LoadPercent, replicas: meter.Spec.Replicas}
	load, total, autoscaler := autoscaling.Load{Percent: l.load, Replicas: l.replicas}, 0, c.params.autoscaler()
	meter.Measure(&w, l.replicas, func(rs *rollouts.ReplicaSet) int { return rs.Available })
	for i, rs := range w.ReplicaSets {
		each := int(meter.TrafficShares()[i] / 100 * float64(l.load*l.replicas) / float64(max(rs.Available, 1)))
		l.usage[rs.Version], l.busiest, total = each, max(l.busiest, each), total+each*rs.Available
		load.AddPods(rs.SpecReplicas, rs.Available, each)
	}
	rules, _ := hpa.RulesFor(c.kubernetes)
	var err error
	l.SyncPrediction, err = autoscaler.Predict(rules, load)
	if c.endPredictionIf(meter.Spec.BlueGreen != nil,
		"the model does not cover the HPA of a blue-green Rollout, which sees only the active pods") ||
		c.endPredictionIf(c.hpaSync != nil, "the model covers only the first \"load\" move") ||
		c.endPredictionIf(total == 0 && !c.params.LoadsOwnHPA, "no ready pod receives traffic at this point, so the HPA has nothing to measure") ||
		c.endPredictionIf(!autoscaler.IsSample && (c.applied != nil || c.templateEdited), "an earlier move may have changed the HPA or the requests") ||
		c.endPredictionIf(err != nil, "%v", err) {
		return
	}
	if autoscaler.IsSample && total > 0 {
		c.note("the busiest pods are at %d %% of the HPA target and the mean of all %d pods is %d %%, so the HPA requests %d replicas. "+
			"The sample HPA scales to at most twice the size (or 4), and has maxReplicas %d",
			l.busiest, len(load.Pods), total/len(load.Pods), l.Replicas, autoscaler.Spec.MaxReplicas)
	} else {
		c.note("%s", l.Explain())
	}
	c.hpaSync = &l
	c.do(rollouts.Scale(l.Replicas))
}

// addTo adds the claims on the HPA's decision and the guard on pod usage to out.
func (l hpaSync) addTo(p *runner.RolloutPlan, limits map[string]float64, out *judge.Prediction) {
	if p.Gap != nil && l.Replicas == l.replicas && !slices.ContainsFunc(p.MoveResults, func(r rollouts.MoveResult) bool {
		return r.FinalRow.CurrentVersion != rollouts.V1
	}) { // the predicted moves may not wake the controller, whose silent log then proves nothing
		out.Claims = slices.DeleteFunc(out.Claims, func(c judge.Claim) bool { return slices.Contains(c.Check.Series(), runner.SeriesLogLines) })
	}
	if step := runner.StepWindow(l.title); l.HPA.IsSample {
		out.Claims = append(out.Claims, judge.Claim{
			ID: "desired", Title: "HPA desired replicas",
			Sentence: "the HPA computes the predicted replica count from the mean usage of all pods", Basis: l.Basis(),
			Check: judge.FinalValueCheck{SeriesName: autoscaling.SeriesDesiredReplicas, ExpectedValue: series.Number(float64(l.Replicas)), Window: step},
		})
		out.SeriesDefinitions = slices.Concat(out.SeriesDefinitions, autoscaling.HPASeriesDefinitions(autoscaling.HeartbeatValue))
	} else {
		out.Claims = append(out.Claims, l.Claims("", "move "+l.title, step)...)
		out.SeriesDefinitions = slices.Concat(out.SeriesDefinitions, autoscaling.LoadSeriesDefinitions())
	}
	out.Claims = append(out.Claims, p.SequenceClaim("replicas", "Rollout replicas", "spec.replicas follows the predicted sequence",
		runner.SeriesReplicas, rollouts.RuleScaleStatus))
	if !l.HPA.HasPerPodTarget() {
		return
	}
	demand := runner.SeriesReplicas
	if p.Demand != nil {
		demand = routing.SeriesDemand
	}
	out.SeriesDefinitions = append(out.SeriesDefinitions,
		runner.DefineDerivedSeries(podUsageGuardID, "%", usageDescription, func(in []float64) float64 {
			return float64(int(in[0] * float64(l.load*l.replicas) / max(in[1], 1)))
		}, routing.GuardOverload, demand))
	out.Guards = append(out.Guards,
		judge.Guard{ID: podUsageGuardID, Title: "Usage of the busiest pod", Sentence: usageDescription,
			Basis: []string{"load x overload"}, Series: podUsageGuardID, Impact: usageImpact,
			Limit: judge.GuardLimit(limits, podUsageGuardID, UsageLimit), PredictedWorst: new(float64(l.busiest)),
			Window: runner.StepWindow(l.title)})
	if limit, requested := limits[LastingUsageGuard]; requested {
		out.Guards = append(out.Guards, judge.Guard{ID: LastingUsageGuard, Title: "Usage of the busiest pod at the end",
			Sentence: lastingUsageDescription, Series: podUsageGuardID, Impact: lastingUsageImpact, Limit: limit,
			Window: runner.StepWindow(runner.StepQuietPeriod)})
	}
}

func lastingUsageImpact(peak judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbLeave, Object: fmt.Sprintf("the busiest pod at %.0f %% of the HPA target after the HPA had run", peak.Value)}
}

func usageImpact(peak judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbRaise, Object: fmt.Sprintf("the busiest pod's usage to %.0f %% of the HPA target", peak.Value)}
}
