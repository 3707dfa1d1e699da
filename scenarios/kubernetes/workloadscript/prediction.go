package workloadscript

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/application"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// predict returns the claims about the moves that the model covers, and the guards on the whole script.
// If obstacle is set, it predicts no move.
func predict(p scenarioParams, in scenario.PredictionInput, obstacle error) (judge.Prediction, error) {
	c, coverage, err := simulateUnless(obstacle, p, in.Versions)
	if err != nil {
		return judge.Prediction{}, err
	}
	script := p.scriptParams().Script
	all := series.Window{FirstStep: moveStep(script, 0), LastStep: workload.StepQuietPeriod}
	versions := possibleVersions(script)
	out := p.basePrediction(in, versions)
	out.Event, out.Coverage = moves.Describe("script", lists.Map(script, moves.Move.String)), coverage
	out.Substitutions = slices.Concat(out.Substitutions, p.scriptParams().Manifests.Substitutions(script, out.Substitutions))
	guards := guardBuilder{scenarioParams: p, in: in, phases: c.phases}
	switch n := len(c.phases); {
	case coverage == nil:
		out.Claims, guards.predicted = c.scriptClaims(in, c.versions, all), c
	case n > 0:
		out.Claims = c.scriptClaims(in, c.versions, series.Window{FirstStep: all.FirstStep, LastStep: readyStep(n - 1)})
	default:
		out.Notes = slices.DeleteFunc(out.Notes, workload.IsModelNote)
	}
	for i, l := range c.phases {
		out.Claims = append(out.Claims, l.claims(script, i)...)
	}
	addLoadClaims(&out, p, c.phases)
	if coverage == nil {
		out.Claims = append(out.Claims,
			workload.StaysUnchangedClaim(podCountsCheck{want: c.podCounts()}.Series(), p.scriptParams().QuietPeriod.AsTimeDuration()))
		if last := c.phaseFromEnd(0); last.isStuck() {
			out.Notes = append(out.Notes, "stuck: "+last.describeStuck())
		}
	}
	out.Chart = judge.Chart{Window: all, Panels: []judge.Panel{
		workload.PodsByVersionPanel("ready pods", versions, workload.ReadyPodsSeries,
			judge.Line{Series: workload.SeriesReadyPods, Label: "total"}),
		workload.PodsByVersionPanel("non-terminating pods", versions, workload.NonTerminatingPodsSeries),
	}}
	out.KeySeries = []judge.KeySeries{{Title: "Minimum ready pods", Series: workload.SeriesReadyPods, Reduce: judge.Minimum}}
	err = guards.addTo(&out)
	guards.addNodeLoss(&out)
	application.AddTo(&out, p.origin().UserObjects(), p.RequestSettings(), in.Guards)
	return out, err
}

// possibleVersions returns v1, and one more version for each move that may change the pod template.
func possibleVersions(script moves.Script) []string {
	out := []string{workload.V1}
	for _, m := range script {
		switch m.Definition().Name {
		case moves.Update, moves.BadUpdate, moves.UpdateAndScale, moves.Apply, moves.Sync, moves.Patch, moves.RestartPods:
			out = append(out, version(len(out)))
		}
	}
	return out
}

// lowestReady returns the lowest number of ready pods between this script action and the next.
func (l phase) lowestReady() int {
	n := min(l.afterMove.ready(), l.settled.ready())
	if l.lowPoint.source.Line > 0 {
		return min(n, l.lowPoint.ready)
	}
	return n
}

func (l phase) claims(script moves.Script, i int) []judge.Claim {
	steps := series.Window{FirstStep: moveStep(script, i), LastStep: readyStep(i)}
	id := strings.ReplaceAll(steps.FirstStep, " ", "-")
	name := fmt.Sprintf("move %d (%s)", i+1, script[i])
	basis := []string{l.source.String()}
	return []judge.Claim{
		{ID: id + "-answer", Title: "Pods right after " + name,
			Sentence: "each version has these ready/total pods once the controller has reacted, before new pods become ready",
			Basis:    basis, Check: podCountsCheck{l.afterMove, workload.StepWindow(steps.FirstStep)}},
		{ID: id + "-rest", Title: "Settled pods after " + name,
			Sentence: "each version has these ready/total pods once all healthy pods are ready", Basis: basis,
			Check: podCountsCheck{l.settled, steps}},
	}
}

// podCountsCheck checks the ready and existing pods of each version at the end of a window.
type podCountsCheck struct {
	want   podCounts
	window series.Window
}

func (p podCountsCheck) Predicted() string        { return p.want.String() }
func (p podCountsCheck) Expected() []series.Value { return p.want.values() }

func (p podCountsCheck) Series() (out []string) {
	for i := range p.want {
		out = append(out, workload.ReadyPodsSeries(version(i)), workload.NonTerminatingPodsSeries(version(i)))
	}
	return out
}

func (p podCountsCheck) Eval(set *series.Set) (out judge.Finding, err error) {
	got := make(podCounts, len(p.want))
	for i, name := range p.Series() {
		want, into := p.want[i/2].ready, &got[i/2].ready
		if i%2 == 1 {
			want, into = p.want[i/2].live, &got[i/2].live
		}
		one, err := workload.ExpectFinalValue(name, p.window, want).Eval(set)
		if err != nil || one.Status != judge.StatusHeld && one.Status != judge.StatusBroken {
			return one, err
		}
		*into = int(one.Values[0].Num)
		if out.Status != judge.StatusBroken {
			out = one
		}
	}
	out.Observed, out.Values = got.String(), got.values()
	return out, nil
}

// values returns three numbers for each pod template version that has pods: the version's index,
// its ready pods and its existing pods.
func (c podCounts) values() []series.Value {
	out := []series.Value{}
	for i, n := range c {
		if n.live > 0 {
			out = append(out, judge.IntsToValues(i, n.ready, n.live)...)
		}
	}
	return out
}
