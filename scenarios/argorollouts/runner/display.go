package runner

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/routing"
)

func (p *RolloutPlan) chart(limits map[string]float64) judge.Chart {
	out := judge.Chart{Window: p.DrillWindow(), EventMarkSeries: []string{SeriesEvents}}
	panel := func(title, unit string, lines ...judge.Line) {
		out.Panels = append(out.Panels, judge.Panel{Title: title, Unit: unit, Lines: lines})
	}
	switch {
	case p.isBlueGreen():
		panel("selected version", "", p.predictedLine(SeriesActiveVersion, "active"),
			judge.Line{Series: SeriesPreviewVersion, Label: "preview"})
	case !p.IsBasicCanary():
		panel("canary weight", "%", p.predictedLine(SeriesCanaryWeight, "VirtualService"))
		if p.PodReadyInterval == 0 { // plans with an interval do not predict the selected versions
			panel("version that receives traffic", "", judge.Line{Series: SeriesCanaryTarget, Label: "canary"},
				judge.Line{Series: SeriesStableTarget, Label: "stable"})
		}
	}
	for _, v := range p.Versions {
		panel("pods of "+v, "pods", p.predictedLine(SizeSeries(v), "desired"),
			judge.Line{Series: AvailableSeries(v), Label: "available"})
	}
	panel("load per available pod", "x", judge.Line{Series: p.Guards.selected(limits)[0].Name, Label: "load per pod"})
	for i, panel := range out.Panels {
		if first := panel.Lines[0].Series; first == SeriesActiveVersion || first == SeriesCanaryTarget {
			out.Panels[i].Categories = append([]string{"none"}, p.Versions...) // as numbered by versionNumber
		}
	}
	return out
}

func (p *RolloutPlan) predictedLine(of, label string) judge.Line {
	return judge.Line{Series: of, Label: label, Predicted: p.predictedValues(of)}
}

// predictedValues returns the successive values of a series in the simulation.
func (p *RolloutPlan) predictedValues(of string) []float64 {
	return lists.Map(p.ValueSequence(p.modelValue(of)), func(n int) float64 { return float64(n) })
}

// table formats the trace for display. It has one row for each move and for each reconcile that
// changed something. It omits rows in which only one more of a version's missing pods became
// available.
func (p *RolloutPlan) table() judge.Table {
	head, _ := p.routingColumns(&p.InitialRow)
	t := judge.Table{
		Title: fmt.Sprintf("simulated reconciles of Argo Rollouts %s (pod counts: available of desired)", p.Rules.Group),
		Head:  slices.Concat([]string{"trigger"}, p.Versions, head, []string{"source line", "events"}),
	}
	var before []string
	last := p.InitialRow
	for _, r := range append([]rollouts.Row{p.InitialRow}, p.Rows...) {
		cells, moved := []string{r.Trigger},
			!slices.Contains([]string{"", "own", "ready", "elapse", "edited"}, strings.Split(r.Trigger, " ")[0]) &&
				r.Trigger != last.Trigger
		for _, v := range p.Versions {
			cells = append(cells, fmt.Sprintf("%d of %d", r.AvailableByVersion.Of(v), r.SizeByVersion.Of(v)))
			moved = moved || r.AvailableByVersion.Of(v) < last.AvailableByVersion.Of(v) ||
				r.AvailableByVersion.Of(v) > last.AvailableByVersion.Of(v) && r.AvailableByVersion.Of(v) == r.SizeByVersion.Of(v)
		}
		events := r.Events
		if r.Phase == rollouts.PhaseDegraded && last.Phase != r.Phase {
			events = append(slices.Clip(events), "phase "+r.Phase)
		}
		if r.RunningExperiment != last.RunningExperiment {
			text := "experiment finished"
			if e := r.RunningExperiment; e != nil {
				text = fmt.Sprintf("experiment started with %s and %d %% of the traffic", plural.Count(e.Pods(), "more pod"), e.Weight())
			}
			events = append(slices.Clip(events), text)
		}
		if more := r.RunningAnalyses - last.RunningAnalyses; more != 0 {
			events = append(slices.Clip(events), map[bool]string{true: "analysis started", false: "analysis finished"}[more > 0])
		}
		_, routes := p.routingColumns(&r)
		if moved || len(events) > 0 || r.Err != last.Err || r.Abort != last.Abort || !slices.Equal(r.SizeByVersion, last.SizeByVersion) ||
			!slices.Equal(routes, before) {
			t.Rows = append(t.Rows,
				slices.Concat(cells, routes, []string{decidedBy(&r, r.CanaryWeight != last.CanaryWeight), strings.Join(events, "; ")}))
		}
		last, before = r, routes
	}
	return t
}

// routingColumns returns the headers of the traffic routing columns and their values for row r.
func (p *RolloutPlan) routingColumns(r *rollouts.Row) (head, cells []string) {
	switch {
	case p.isBlueGreen():
		return []string{"active", "preview"}, []string{r.ActiveSelector, r.PreviewSelector}
	case p.IsBasicCanary():
		return []string{"step"}, []string{strconv.Itoa(r.StepIndex)}
	}
	to := p.targets(r)
	return []string{"weight", "canary", "stable", "step"},
		[]string{strconv.Itoa(r.CanaryWeight), to.Canary, to.Stable, strconv.Itoa(r.StepIndex)}
}

// decidedBy returns the upstream source locations that explain what a reconcile did or withheld.
func decidedBy(r *rollouts.Row, moved bool) string {
	var by []string
	if s := r.Basis.String(); s != "" && (moved || !isWeightWithheld(r)) {
		by = append(by, s)
	}
	switch held := r.BlockingCheckSource.String(); {
	case r.Err != "":
		by = append(by, "reconcile fails: "+cmp.Or(held, r.Err))
	case isWeightWithheld(r):
		by = append(by, "routing update blocked: "+held)
	case r.WeightBlockedBy != "":
		by = append(by, "subset update blocked: "+held)
	}
	return strings.Join(by, "; ")
}

// workloadName returns the namespace and name of the user's Rollout, or describes the built-in one.
func (p *RolloutPlan) workloadName() string {
	for _, ro := range []*rolloutspec.UserRollout{p.UserRollout, p.paramSource} {
		if ro != nil {
			return ro.Name
		}
	}
	return fmt.Sprintf("sample Rollout (%s)", plural.Count(p.Spec.Replicas, "replica"))
}

// summary returns the numbers from which the impact of a predicted violation is described.
func (l *trafficLoad) summary() routing.Load {
	out := routing.Load{
		Replicas: l.replicas, Withdrawn: l.withdrawn, ReadyPods: l.totalAvailable(), ServingPods: l.replicas - l.withdrawn - l.missingPods(),
		Busiest: routing.Share{Percent: 100, Pods: l.totalAvailable()}, Canary: routing.Share{Percent: l.weight, Pods: l.available[0]},
		NoEndpointPercent: l.noReadyPodTraffic(), Outage: l.outage,
	}
	if !l.spreadsEvenly {
		busiest := 0
		for i := range l.share {
			if l.loadPerPod(i) > l.loadPerPod(busiest) {
				busiest = i
			}
		}
		out.Busiest = routing.Share{Percent: l.share[busiest], Pods: l.available[busiest]}
	}
	return out
}

// DescribeControllerChange names the replacement of the controller as a noun phrase, such as "a
// controller upgrade from v1.8.3 to v1.9.2".
func DescribeControllerChange(from, to string) string {
	kind := "change" // for example, to a fork of the same release
	switch {
	case from == to:
		return "a controller restart"
	case scenario.IsNewerRelease(to, from):
		kind = "upgrade"
	case scenario.IsNewerRelease(from, to):
		kind = "downgrade"
	}
	return fmt.Sprintf("a controller %s from %s to %s", kind, from, to)
}
