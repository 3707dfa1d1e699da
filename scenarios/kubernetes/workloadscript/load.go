package workloadscript

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// autoscalerOf returns the HPA that load moves run.
func autoscalerOf(s scenarioParams) *autoscaling.HPA {
	return autoscaling.FindHPA(s.origin().UserObjects(), s.Workload())
}

// minReplicasAfterLoad returns the lowest replica count that a load move without a prediction can leave.
func minReplicasAfterLoad(s scenarioParams, current, percent int) int {
	if o := autoscaling.FindScaledObject(s.origin().UserObjects()); o != nil {
		return o.MinReplicasAfterLoad(current, percent)
	}
	return autoscalerOf(s).MinReplicasAfterLoad(current)
}

// applyLoad simulates one HPA sync, with the load spread evenly over the ready pods, and the scaling that follows.
func (c *simulation) applyLoad(autoscaler *autoscaling.HPA, versions map[string]string, percent, replicas int) error {
	load, pods := autoscaling.Load{Percent: percent, Replicas: replicas}, c.podCounts()
	for _, n := range pods {
		load.AddPods(n.live, n.ready, percent*replicas/max(pods.ready(), 1))
	}
	rules, _ := hpa.RulesFor(scenario.ControllerManagerVersion(versions))
	sync, err := autoscaler.Predict(rules, load)
	if err != nil {
		return uncoveredError{err}
	}
	if err := c.applyMove(move{moveScale, sync.Replicas}); err != nil {
		return err
	}
	c.phases[len(c.phases)-1].sync = sync
	return nil
}

// addLoadClaims adds the claims and notes about the script's load moves.
func addLoadClaims(out *judge.Prediction, s scenarioParams, phases []phase) {
	script := s.scriptParams().Script
	if !script.HasLoad() {
		return
	}
	if o := autoscaling.FindScaledObject(s.origin().UserObjects()); o != nil {
		out.Notes = append(out.Notes, o.Notes()...)
		return
	}
	out.SeriesDefinitions = append(out.SeriesDefinitions, autoscaling.LoadSeriesDefinitions()...)
	for i, l := range phases {
		if step, name := moveStep(script, i), fmt.Sprintf("move %d (%s)", i+1, script[i]); l.sync != nil {
			out.Claims = append(out.Claims, l.sync.Claims(strings.ReplaceAll(step, " ", "-")+"-", name, workload.StepWindow(step))...)
			out.Notes = append(out.Notes, name+": "+l.sync.Explain())
		}
	}
	out.Notes = append(out.Notes, autoscalerOf(s).Notes()...)
}
