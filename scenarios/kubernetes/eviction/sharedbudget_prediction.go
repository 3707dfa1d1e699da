package eviction

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/disruption"
	"reckon.dev/reckon/harness/model/intorpercent"
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Names of the shared-budget series. podsBelowMinAvailable also names its guard.
const (
	seriesDryRunStatusCode = "answer"
	podsBelowMinAvailable  = "short"
)

// sharedBudgetGuardDescriptions describes the guard on pods missing below minAvailable.
var sharedBudgetGuardDescriptions = map[string]string{
	podsBelowMinAvailable: "ready pods short of the PDB's minAvailable (default limit: 0)",
}

// simulateMidUpdate returns the PDB's status while the last pod of each StatefulSet is unready, and
// the response to evicting the first pod at that time.
func (p *SharedBudgetParams) simulateMidUpdate(rules disruption.ReleaseRules) (disruption.Status, disruption.EvictionResponse) {
	var pods []disruption.Pod
	for i := range p.pods() {
		pods = append(pods, disruption.Pod{Name: fmt.Sprint(i), Phase: disruption.Running, Ready: (i+1)%p.Replicas != 0})
	}
	budget := disruption.Budget{Name: workload.ObjectName, MinAvailable: &intorpercent.IntOrPercent{Value: p.MinAvailable}}
	status := budget.Sync(disruption.Status{}, pods, nil, 0)
	answer, _ := rules.Evict(disruption.EvictionRequest{Pod: pods[0], PDBs: []disruption.MatchingPDB{{Budget: budget, Status: status}},
		DryRun: true})
	return status, answer
}

// predict assumes that each StatefulSet replaces one pod at a time, and evaluates the PDB in that
// state.
func (p *SharedBudgetParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	rules, _ := disruption.RulesFor(in.Versions[scenario.Kubernetes])
	sets, _ := statefulset.RulesFor(scenario.ControllerManagerVersion(in.Versions))
	status, answer := p.simulateMidUpdate(rules)
	lower, updates := status.CurrentHealthy, []string{fmt.Sprint(sets.Basis(statefulset.RuleUpdateHighestOrdinalFirst))}
	claimWindow := series.Window{FirstStep: workload.StepUpdate, LastStep: workload.StepSettle}
	evictionWindow := workload.StepWindow(stepEvictDuringUpdate)
	return judge.Prediction{
		Workload: workload.FormatCount(p.StatefulSetCount, "sample StatefulSets") + " with one PDB", Event: "a simultaneous update",
		Model: "disruption " + rules.ReleaseRange(), SeriesDefinitions: p.definitions(),
		Claims: []judge.Claim{
			{ID: "floor", Title: "Minimum ready pods",
				Sentence: "each StatefulSet takes down one pod at the same time, because updates ignore PDBs", Basis: updates,
				Check: workload.ExpectMinPods(workload.SeriesReadyPods, claimWindow, lower, true)},
			{ID: "allowed", Title: "PDB disruptionsAllowed",
				Sentence: "pods that are down for the update reduce the PDB's disruptionsAllowed",
				Basis:    []string{rules.Basis(disruption.RuleDisruptionsAllowed)},
				Check:    workload.ExpectFinalValue(workload.SeriesDisruptionsAllowed, evictionWindow, status.DisruptionsAllowed)},
			{ID: "answer", Title: "Eviction status code",
				Sentence: "a dry-run eviction during the update returns this status code",
				Basis:    []string{rules.Basis(disruption.RuleIfHealthyBudgetPolicy), rules.Basis(disruption.RuleBudgetExhausted)},
				Check:    workload.ExpectValues(seriesDryRunStatusCode, evictionWindow, answer.Code)},
			{ID: "final-ready", Title: "Final ready pods",
				Sentence: "this many v2 pods are ready at the end", Basis: updates,
				Check: workload.ExpectFinalValue(workload.ReadyPodsSeries(workload.V2), claimWindow, p.pods())},
		},
		Guards: []judge.Guard{{ID: podsBelowMinAvailable, Title: "Ready pods short of minAvailable", Impact: belowMinAvailableImpact,
			Sentence: sharedBudgetGuardDescriptions[podsBelowMinAvailable],
			Basis:    updates, Series: podsBelowMinAvailable, Limit: in.Guards[podsBelowMinAvailable],
			PredictedWorst: new(float64(max(0, p.MinAvailable-lower))), Window: claimWindow}},
		Chart: judge.Chart{Window: claimWindow, EventMarkSeries: []string{seriesDryRunStatusCode}, Panels: []judge.Panel{
			{Title: "pods selected by the PDB", Unit: "pods",
				Lines: []judge.Line{{Series: workload.SeriesReadyPods, Label: "ready"},
					{Series: workload.SeriesDisruptionsAllowed, Label: "disruptionsAllowed"}}},
		}},
	}, nil
}

func belowMinAvailableImpact(p judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbLeave, Object: "the PDB " + workload.FormatCount(p.Value, "ready pods") + " short of minAvailable"}
}

func (p *SharedBudgetParams) definitions() []series.Definition {
	return append(slices.Concat(workload.StatefulSetSeriesDefinitions(0, nil, workload.V2), workload.PDBSeriesDefinitions()),
		workload.DefinePodsBelow(podsBelowMinAvailable, "ready pods short of the PDB's minAvailable",
			workload.SeriesReadyPods, p.MinAvailable),
		call(seriesDryRunStatusCode, "HTTP code of the eviction response", readHTTPCode))
}
