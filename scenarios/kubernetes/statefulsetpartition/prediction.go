package statefulsetpartition

import (
	"fmt"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// claimBuilder builds the claims from one run of the model.
type claimBuilder struct {
	*Params
	rules                statefulset.ReleaseRules
	spec                 statefulset.Spec
	sim                  simulation
	storesMaxUnavailable bool // the API server keeps the field
}

// predict simulates the script once. The deletion order, each ordinal's revisions and the minimum
// number of ready pods are the same in all runs, as a randomized test verifies.
func (p *Params) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	rules, spec := p.ModelRulesAndSpec(in.Versions)
	k := claimBuilder{p, rules, spec, p.simulate(rules, spec, settleInOrder), workload.StoresMaxUnavailable(in.Versions)}
	out := p.BasePrediction(in.Versions)
	out.Event = p.event()
	out.SeriesDefinitions = append(workload.StatefulSetSeriesDefinitions(p.Replicas, p.protectedPartitions(), workload.V1, workload.V2),
		workload.DefineMissingPods(UnreadyGuard, "StatefulSet pods that are missing or unready", workload.SeriesReadyPods))
	out.Chart, out.Tables = chart(), []judge.Table{k.table()}
	if p.Replicas > 0 { // without pods there is no series of pods
		out.Claims = append(out.Claims, k.deletionOrderClaim())
		out.Claims = append(out.Claims, k.ordinalClaims()...)
		out.Claims = append(out.Claims, k.partitionClaims()...)
		out.Claims = append(out.Claims, k.minReadyClaim())
		out.Guards = append(out.Guards, k.guard(in.Guards))
	}
	out.Claims = append(out.Claims, k.noSurgeClaim(), k.controllerActionsClaim())
	if p.MaxUnavailable.Value > 0 {
		out.Claims = append(out.Claims, k.maxUnavailableClaim())
	}
	out.Claims = append(out.Claims, k.statusClaims("staged", "after the first phase", k.firstPhaseWindow(), k.sim.afterUpdate)...)
	if p.NeverReadyOrdinal != notSet {
		out.Claims = append(out.Claims, k.stuckPodClaims()...)
	}
	out.Claims = append(out.Claims, k.statusClaims("final", "at the end", workload.UpdateWindow, k.sim.final)...)
	out.Claims = append(out.Claims, k.steadyStateClaim())
	return out, nil
}

// event names what the script does to the StatefulSet.
func (p *Params) event() string {
	switch {
	case p.NeverReadyOrdinal != notSet:
		return "a stuck update with its rollback"
	case p.Partition > 0:
		return "a partitioned update"
	}
	return "a rolling update"
}

func (k claimBuilder) basis(rules ...statefulset.Rule) []string {
	var out []string
	for _, r := range rules {
		if b := k.rules.Basis(r).String(); b != "" {
			out = append(out, b)
		}
	}
	return out
}

// updateRules returns the model rules that delete pods during an update.
func (k claimBuilder) updateRules() []statefulset.Rule {
	if k.isOrdered() {
		return []statefulset.Rule{statefulset.RuleOrderedReadyWaits, statefulset.RuleUpdateHighestOrdinalFirst}
	}
	return []statefulset.Rule{statefulset.RuleReplaceUnavailableFirst, statefulset.RuleUpdateParallel}
}

// firstPhaseWindow covers the update until it reaches the partition or gets stuck.
func (k claimBuilder) firstPhaseWindow() series.Window {
	w := series.Window{FirstStep: workload.StepUpdate, LastStep: stepReachPartition}
	if k.NeverReadyOrdinal != notSet {
		w.LastStep = stepPodStuckUnready
	}
	return w
}

func chart() judge.Chart {
	versions := []string{workload.V1, workload.V2}
	return judge.Chart{Window: workload.UpdateWindow, Panels: []judge.Panel{
		workload.PodsByVersionPanel("ready pods", versions, workload.ReadyPodsSeries,
			judge.Line{Series: workload.SeriesReadyPods, Label: "total"}),
		workload.PodsByVersionPanel("non-terminating pods", versions, workload.NonTerminatingPodsSeries,
			judge.Line{Series: workload.SeriesExistingPods, Label: "existing"}),
		{Title: "status", Unit: "pods", Lines: []judge.Line{
			{Series: workload.SeriesUpdatedReplicas, Label: "updatedReplicas"}, {Series: workload.SeriesPartition, Label: "partition"},
		}},
	}}
}

// table returns a report table of the simulated StatefulSet update, with one row for each event.
func (k claimBuilder) table() judge.Table {
	t := judge.Table{
		Title: "Simulated update (? marks an unready pod, - a terminating pod)",
		Head:  []string{"event", "reason", "pods", "ready"},
	}
	add := func(event string, row statefulset.Row) {
		t.Rows = append(t.Rows, []string{event, string(row.Reason), row.PodsString(), fmt.Sprint(row.ReadyPods())})
	}
	add("start", k.sim.trace.InitialRow)
	for _, row := range k.sim.trace.Rows {
		add(row.Event.String(), row)
	}
	return t
}
