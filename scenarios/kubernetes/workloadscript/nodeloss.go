package workloadscript

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// addNodeLoss adapts the guards to a script that switches nodes off. Call it after addTo. The load is
// the only limit on how many pods a lost node may take, so it is measured without a Service too.
func (b guardBuilder) addNodeLoss(out *judge.Prediction) {
	script := b.scriptParams().Script
	if !script.LosesNodes() {
		return
	}
	step := func(i int) string { return moveStep(script, i) }
	o := routing.Options{Workload: b.Workload(), Limits: b.in.Guards, EntryService: b.entryService(),
		Window: series.Window{FirstStep: step(0), LastStep: workload.StepQuietPeriod},
		Guards: []routing.GuardAlias{{Name: routing.GuardOverload, Metric: routing.GuardOverload}},
		Demand: script.Demand(step, b.origin().UserObjects())}
	sizes, _ := b.sizes()
	scalesUp := script.HasLoad() || !slices.IsSortedFunc(b.demands(sizes), func(a, b int) int { return b - a })
	if out.MeasureRouting == nil && !scalesUp {
		routing.AddGuards(out, o)
	}
	routing.AddNodeLoss(out, o, workload.SeriesAvailabilityShortfall)
}
