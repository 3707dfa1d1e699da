package statefulsetpartition

import (
	"fmt"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// ClaimWindow is the part of a run that the claims cover: from the update to the quiet period.
var Drilled = series.Window{From: workload.StepUpdate, To: workload.StepQuiet}

// claimBuilder builds the claims from one run of the model.
type key struct {
	*Params
	rules  statefulset.Rules
	spec   statefulset.Spec
	played played
	stores bool // the API server keeps the field
}

// Predict simulates the script once. The deletion order, each ordinal's revisions and the minimum
// number of ready pods are the same in all runs, as a randomized test verifies.
func (Scenario) Predict(in scenario.Input) (judge.Prediction, error) {
	p := in.Params.(*Params)
	rules, spec := p.Model(in.Versions)
	k := key{p, rules, spec, p.play(rules, spec, inOrder), workload.StoresMaxUnavailable(in.Versions)}
	out := p.Prediction(in.Versions)
	out.Definitions = append(workload.StatefulDefinitions(p.Replicas, p.kept(), workload.V1, workload.V2), unready())
	out.Chart, out.Tables = chart(), []judge.Table{k.table()}
	if p.Replicas > 0 { // without pods there is no series of pods
		out.Claims = append(out.Claims, k.order())
		out.Claims = append(out.Claims, k.ordinals()...)
		out.Claims = append(out.Claims, k.below()...)
		out.Claims = append(out.Claims, k.leastReady())
		out.Guards = append(out.Guards, k.guard(in.Guards))
	}
	out.Claims = append(out.Claims, k.most(), k.moves())
	if p.MaxUnavailable.Value > 0 {
		out.Claims = append(out.Claims, k.field())
	}
	out.Claims = append(out.Claims, k.rest("staged", k.staging(), k.played.staged)...)
	if p.Stuck != None {
		out.Claims = append(out.Claims, k.stuck()...)
	}
	out.Claims = append(out.Claims, k.rest("final", Drilled, k.played.final)...)
	out.Claims = append(out.Claims, k.quiet())
	return out, nil
}

func (k key) basis(rules ...statefulset.Rule) []string {
	var out []string
	for _, r := range rules {
		if b := k.rules.Basis(r).String(); b != "" {
			out = append(out, b)
		}
	}
	return out
}

// updateRules returns the model rules that delete pods during an update.
func (k key) updating() []statefulset.Rule {
	if k.ordered() {
		return []statefulset.Rule{statefulset.RuleOrdered, statefulset.RuleUpdate}
	}
	return []statefulset.Rule{statefulset.RuleBroken, statefulset.RuleUpdateParallel}
}

// firstPhaseWindow covers the update until it reaches the partition or gets stuck.
func (k key) staging() series.Window {
	w := series.Window{From: workload.StepUpdate, To: StepStaged}
	if k.Stuck != None {
		w.To = StepStuck
	}
	return w
}

func chart() judge.Chart {
	return judge.Chart{
		Window: series.Window{From: workload.StepUpdate, To: workload.StepQuiet},
		Panels: []judge.Panel{
			{Title: "ready", Unit: "pods", Lines: []judge.Line{
				{Series: workload.ReadyOf(workload.V1), Label: "v1"}, {Series: workload.ReadyOf(workload.V2), Label: "v2"}, {Series: workload.Ready, Label: "total"},
			}},
			{Title: "live", Unit: "pods", Lines: []judge.Line{
				{Series: workload.LiveOf(workload.V1), Label: "v1"}, {Series: workload.LiveOf(workload.V2), Label: "v2"}, {Series: workload.Existing, Label: "existing"},
			}},
			{Title: "status", Unit: "pods", Lines: []judge.Line{{Series: workload.Updated, Label: "updatedReplicas"}, {Series: workload.Partition, Label: "partition"}}},
		},
	}
}

// table shows the model's run, with one row per event.
func (k key) table() judge.Table {
	t := judge.Table{
		Title: "one run of the model: ? is a pod that is not ready, - one that terminates",
		Head:  []string{"event", "why", "pods", "ready"},
	}
	add := func(event string, row statefulset.Row) {
		t.Rows = append(t.Rows, []string{event, string(row.Why), row.PodsString(), fmt.Sprint(row.ReadyPods())})
	}
	add("start", k.played.trace.Start)
	for _, row := range k.played.trace.Rows {
		add(row.Event.String(), row)
	}
	return t
}
