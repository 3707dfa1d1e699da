package analysis

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
)

// IDs of the claims. Each reads the series of the same name, which is 0 until the claim is violated.
const (
	claimMetricPhases  = "metric-phases"
	claimFailureAborts = "failure-aborts"
	claimRollbackSkips = "rollback-skips-analysis"
)

// predict returns the claims and guards. Query results are not predicted, so the claims only
// specify what the controller must do with the recorded measurements.
func (p *Params) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	out := judge.Prediction{
		Workload: "sample Rollout", Event: "a test of its analysis", Model: "analysis limits",
		Substitutions:      p.objectsFor(in.Capabilities).Substitutions,
		SeriesDefinitions:  []series.Definition{{Name: "objects", Replay: objectChanges}},
		ComputeExtraSeries: p.computeSeries, Summarize: p.summarizeWithPremises, Claims: p.claims(), Chart: p.chart(),
		Guards: lists.Map(p.caseGuards(), func(g caseGuard) judge.Guard { return p.guard(g, in.Guards) }),
	}
	if p.UserRollout != nil {
		out.Workload = p.UserRollout.Name
	}
	if scripted := p.failableMetrics(); len(scripted) > 0 {
		out.Notes = append(out.Notes, "the measurements of "+listMetrics(scripted)+" are scripted: the controller applies "+
			"their conditions and limits, but whether the provider notices a bad version is not tested")
	}
	if untested := p.alwaysPassingMetrics(); len(untested) > 0 {
		out.SkippedGuards = []judge.SkippedGuard{{ID: "other-providers", Title: "Metrics of other providers",
			Reason: "only Prometheus is real, and these metrics were set to pass: " + listMetrics(untested)}}
	}
	if slices.ContainsFunc(p.Cases(), Case.hasErrors) && p.scriptedOutcomeOf(CaseErrors) == measurementsFail {
		out.SkippedGuards = append(out.SkippedGuards, judge.SkippedGuard{ID: "errors-noticed", Title: "Providers notice errors",
			Reason: "the measurements of " + listMetrics(p.failableMetrics()) +
				" were set to fail, and no query looks at errors"})
	}
	if k := p.SimulatedSecondsPerSecond(); k > 1 {
		out.Notes = append(out.Notes,
			fmt.Sprintf("time ran %d times faster; the outcomes are in simulated time, the timeline in real time", k))
	}
	return out, nil
}

func (p *Params) claims() (out []judge.Claim) {
	add := func(id, title, sentence, basis string) {
		out = append(out, judge.Claim{ID: id, Title: title, Sentence: sentence, Basis: []string{basis},
			Check: judge.AlwaysHoldsCheck{Cond: judge.Cond{Series: id, Op: judge.Equal}}})
	}
	skipsAnalysis := p.HasRollbackWindow() && slices.Contains(p.Cases(), CaseRollback)
	if !skipsAnalysis || len(p.Cases()) > 1 {
		add(claimMetricPhases, "Metrics with a wrong phase",
			"A metric is Failed, Inconclusive or Error exactly when its measurements exceed the corresponding limit.",
			"analysis/analysis.go:658 (v1.8.2)")
		add(claimFailureAborts, "Promotions after a failed analysis",
			"An update is not promoted after one of its AnalysisRuns has ended as Failed or Error, "+
				"except that an Experiment that ends can ignore an analysis without requiredForCompletion.",
			"rollout/analysis.go:321 and 374 (v1.8.2)")
	}
	if skipsAnalysis {
		add(claimRollbackSkips, "AnalysisRuns during a rollback", "A rollback inside rollbackWindow creates no AnalysisRun.",
			"rollout/analysis.go:78 (v1.8.2)")
	}
	return out
}

func (p *Params) chart() (out judge.Chart) {
	if c := p.rollout().Spec.Strategy.Canary; c != nil && c.TrafficRouting != nil {
		out.Panels = []judge.Panel{{Title: "Canary weight", Unit: "%", Lines: []judge.Line{{Series: seriesWeight, Label: "canary"}}}}
	}
	for _, m := range metricsOf(p.UserObjects().OfKind(kindTemplate)...) {
		name := fmt.Sprint(m.get("name"))
		if title := "Metric " + name; !m.isScripted() &&
			!slices.ContainsFunc(out.Panels, func(other judge.Panel) bool { return other.Title == title }) {
			out.Panels = append(out.Panels,
				judge.Panel{Title: title, Unit: "last value from Prometheus",
					Lines: []judge.Line{{Series: seriesMeasuredPrefix + name, Label: name}}})
		}
	}
	out.Panels = append(out.Panels, judge.Panel{Title: "Bad measurements in the latest AnalysisRun", Unit: "measurements",
		Lines: []judge.Line{{Series: seriesFailed, Label: "failed"}, {Series: seriesErrored, Label: "error"}}})
	return out
}
