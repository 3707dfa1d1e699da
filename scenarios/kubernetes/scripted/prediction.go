package scripted

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// guardDescriptions describes the outage and shortfall guards.
func guardDescriptions() map[string]string {
	return map[string]string{
		workload.OutageGuard: workload.OutageDescription,
		workload.SeriesAvailabilityShortfall: "ready pods short of replicas - maxUnavailable, at the script's " +
			"lowest replica count (default limit: 0)",
	}
}

// predict simulates the script on the model.
func predict[P scenarioParams](p P, in scenario.PredictionInput) (judge.Prediction, error) {
	c, err := simulate(p, in.Versions)
	if err != nil {
		return judge.Prediction{}, err
	}
	all := series.Window{FirstStep: c.phases[0].steps(0).FirstStep, LastStep: workload.StepQuietPeriod}
	out := c.basePrediction(in, c, all)
	out.Event = "the script [" + strings.Join(p.scriptParams().Script, ", ") + "]"
	floor, lower := c.start.minReady, c.start.settled.ready()
	for i, l := range c.phases {
		out.Claims = append(out.Claims, l.claims(i)...)
		floor, lower = min(floor, l.minReady), min(lower, l.lowestReady())
	}
	out.Claims = append(out.Claims,
		workload.StaysUnchangedClaim(podCountsCheck{want: c.podCounts()}.Series(), p.scriptParams().QuietPeriod.AsTimeDuration()))
	out.SeriesDefinitions = append(out.SeriesDefinitions, workload.DefineOutageSeries(),
		workload.DefinePodsBelow(workload.SeriesAvailabilityShortfall, "ready pods short of replicas - maxUnavailable",
			workload.SeriesReadyPods, floor))
	guard := func(id, title string, impact func(judge.Peak) judge.Impact, worst int) judge.Guard {
		return judge.Guard{ID: id, Title: title, Impact: impact,
			Sentence: guardDescriptions()[id], Basis: []string{"the simulated number of ready pods across all versions"}, Series: id,
			Limit: judge.GuardLimit(in.Guards, id, 0), PredictedWorst: new(float64(max(0, worst))), Window: all}
	}
	out.Guards = []judge.Guard{
		guard(workload.OutageGuard, workload.OutageTitle, workload.OutageImpact, 1-lower),
		guard(workload.SeriesAvailabilityShortfall, workload.ShortfallTitle, workload.ShortfallImpact, floor-lower),
	}
	if last := c.phaseFromEnd(0); last.isStuck() {
		out.Notes = append(out.Notes, "stuck: "+last.describeStuck())
	}
	out.Chart = judge.Chart{Window: all, Panels: []judge.Panel{
		workload.PodsByVersionPanel("ready pods", c.versions, workload.ReadyPodsSeries,
			judge.Line{Series: workload.SeriesReadyPods, Label: "total"}),
		workload.PodsByVersionPanel("non-terminating pods", c.versions, workload.NonTerminatingPodsSeries),
	}}
	return out, nil
}

// lowestReady returns the lowest number of ready pods between this script action and the next.
func (l phase) lowestReady() int {
	n := min(l.afterMove.ready(), l.settled.ready())
	if l.lowPoint.source.Line > 0 {
		return min(n, l.lowPoint.ready)
	}
	return n
}

func (l phase) claims(i int) []judge.Claim {
	id, steps := strings.ReplaceAll(l.steps(i).FirstStep, " ", "-"), l.steps(i)
	name := fmt.Sprintf("move %d (%s)", i+1, l.move)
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
