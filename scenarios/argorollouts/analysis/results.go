package analysis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/metriceval"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// A caseResult is the recorded outcome of one case.
type caseResult struct {
	// updates is empty if the run did not complete the case.
	updates []*recordedUpdate
	// sentence is a clause such as "a healthy canary is promoted".
	sentence string
	// caveat explains why the sentence may not hold in production, or is "".
	caveat string
}

// isDecided reports whether the controller has ended each update of the case for a known reason, so
// that another run would have the same caveat.
func (r caseResult) isDecided() bool {
	return len(r.updates) > 0 && !slices.ContainsFunc(r.updates, func(u *recordedUpdate) bool {
		_, stopped := u.stoppedBy()
		return u.ending != promoted && !stopped
	})
}

// resultOf returns the result of a case.
func (p *Params) resultOf(set *series.Set, c Case) caseResult {
	if c == CaseSmallestErrorRate {
		return p.searchErrorRates(set).caseResult
	}
	u := p.readUpdate(set, c.Step())
	if u == nil {
		return caseResult{caveat: fmt.Sprintf("the run did not complete the case %s", c)}
	}
	return caseResult{[]*recordedUpdate{u}, p.describe(c, u) + p.inferenceRemark(c, u) + p.providerRemark(c, u),
		p.inconclusiveReason(set, c, u)}
}

// describe returns what happened to the update of a case, and why.
func (p *Params) describe(c Case, u *recordedUpdate) string {
	if u.ending == rejected {
		return "the manifests cannot be deployed, because " + u.message
	}
	noun := "canary"
	if p.rollout().Spec.Strategy.BlueGreen != nil {
		noun = "version"
	}
	text := map[Case]string{
		CaseHealthy:        "a healthy " + noun,
		CaseErrors:         fmt.Sprintf("a %s with %g %% errors", noun, p.ErrorPercent),
		CaseLateErrors:     fmt.Sprintf("a canary with %g %% errors", p.ErrorPercent),
		CaseSlow:           fmt.Sprintf("a %s that responds in %s instead of %s", noun, p.SlowLatency, p.Latency),
		CaseCrashes:        "a " + noun + " whose pods keep crashing",
		CaseNoTraffic:      "without traffic, a " + noun,
		CasePrometheusDown: "while Prometheus is down, a " + noun,
		CaseRollback:       fmt.Sprintf("a rollback to a version with %g %% errors", p.ErrorPercent),
	}[c]
	outcome := p.scriptedOutcomeOf(c)
	if outcome == providersDown {
		text = "while the metrics' providers are down, a " + noun
	} else if outcome == measurementsFail && c != CaseRollback {
		text = "a " + noun + " that fails every simulated measurement"
	}
	if steps := p.canarySteps(); c == CaseLateErrors {
		text += fmt.Sprintf(" from weight %d %% on", steps.Percent(steps.WeightBefore(LateStep(steps)+1)))
	}
	text += " is " + string(u.ending)
	switch {
	case u.ending != promoted && c.hasVisibleFault() && !u.isCaught() && u.ending != undecided:
		return text + ", but not for that reason," + u.describeStop() + u.describeFalseAlarm(c)
	case c.hasVisibleFault() && u.lateBy > 0:
		return fmt.Sprintf("%spromoted unless its last pods take more than %s to start: the analysis fails only %s (in this test%s)",
			strings.TrimSuffix(text, string(u.ending)), formatSimulated(u.lateBy), afterLastWait, u.describeStop())
	case u.ending != promoted:
		return text + u.describeStop() + u.describeFalseAlarm(c)
	}
	return p.describePromotion(c, u, text)
}

// describePromotion completes text, which ends in "is promoted", with the reason.
func (p *Params) describePromotion(c Case, u *recordedUpdate, text string) string {
	switch {
	case c == CaseHealthy:
		return text + " after " + formatSimulated(u.length)
	case p.scriptedOutcomeOf(c) == providersDown, c == CaseFailedMeasurements:
		return text + ": " + u.whyPromoted(symptomScripted, 0)
	case c == CaseCrashes: // in production, the unready pods may still stall the update
		return strings.TrimSuffix(text, string(promoted)) + "not stopped by the analysis: " + u.whyPromoted(symptomCrashes, 0)
	case c == CaseLateErrors:
		return text + ": " + p.whyPromotedLate(u)
	case c == CaseSlow:
		return text + ": " + u.whyPromoted(symptomLatency, 0)
	case c == CaseRollback && len(u.runs) == 0 && p.HasRollbackWindow():
		return text + ": no analysis runs inside rollbackWindow"
	case c == CaseNoTraffic, c == CasePrometheusDown:
		return text + " untested: " + u.whyPromoted(symptomAny, 0)
	}
	return text + ": " + p.whyPromotedWithErrors(u)
}

// inconclusiveReason returns why an update does not show what would happen in production, or "".
func (p *Params) inconclusiveReason(set *series.Set, c Case, u *recordedUpdate) string {
	unknown := lists.Filter(set.UnknownSelectors, func(s recording.UnknownSelector) bool {
		return c != CasePrometheusDown && p.mistakeIn(u, s.Query) == "" &&
			slices.ContainsFunc(u.queries, func(q series.Query) bool { return q.Text == s.Query })
	})
	_, stopped := u.stoppedBy()
	switch {
	case u.ending == rejected, u.runError() != "", p.isStoppedByBrokenCondition(u), u.ending == aborted && !stopped && p.HasInvalidAnalysis:
		return "" // no series and no timing can change this
	case len(unknown) > 0:
		return describeUnknownSeries(unknown)
	case c != CasePrometheusDown && p.ambiguityOf(u) != "":
		return p.ambiguityOf(u)
	case u.ending == undecided || u.ending != promoted && !stopped:
		return "the update was " + string(u.ending) + ", and no metric decided that"
	case u.ending != promoted && c != CaseSmallestErrorRate && u.isTimingOpen(c):
		return "the update was " + string(u.ending) + " only " + afterLastWait + ", which shortened time prolongs; use --real-time"
	case u.ending == promoted && len(u.runs) > 0 && c.hasVisibleFault():
		return cmp.Or(p.untestedProviders(c, u), p.standInCaveat(c, u))
	}
	return p.standInCaveat(c, u)
}

// isTimingOpen reports whether the recording leaves open how a stopped update ends in real time.
func (u *recordedUpdate) isTimingOpen(c Case) bool {
	if c.hasVisibleFault() {
		return u.mayBeLate && u.isCaught() // otherwise the fault is missed either way
	}
	return u.mayBeLate || u.lateBy > 0
}

// hasQueryFor reports whether a Prometheus metric of the update is meant to detect the fault of a case.
func (u *recordedUpdate) hasQueryFor(c Case) bool {
	s, ok := map[Case]symptom{CaseErrors: symptomErrors, CaseSmallestErrorRate: symptomErrors, CaseSlow: symptomLatency,
		CaseLateErrors: symptomErrors, CaseCrashes: symptomCrashes}[c]
	return ok && len(u.metricsFor(s)) > 0
}

// providerRemark returns the end of the sentence about an update: what it assumes of the other providers.
func (p *Params) providerRemark(c Case, u *recordedUpdate) string {
	switch {
	case len(u.scripted) == 0:
		return ""
	case c.hasErrors() && p.LeavesErrorsToProviders:
		return "; no query looks at errors, so the test assumes that " + listMetrics(p.failableMetrics()) + " would notice them"
	case u.ending == promoted && u.hasQueryFor(c) && len(p.failableMetrics()) > 0:
		return "; only " + listMetrics(p.failableMetrics()) + ", which the test lets pass, might still stop it"
	}
	return ""
}

// untestedProviders returns why a metric of another provider might stop a version that the run has promoted, or "".
func (p *Params) untestedProviders(c Case, u *recordedUpdate) string {
	passed := p.alwaysPassingMetrics()
	if p.scriptedOutcomeOf(c) == measurementsPass && !u.hasQueryFor(c) {
		passed = append(passed, p.failableMetrics()...)
	}
	if len(passed) > 0 {
		return "metrics of other providers were not run and might have stopped it: " + listMetrics(passed)
	}
	for _, m := range u.scripted {
		count := limitOf(m.spec.EffectiveCount())
		if m.spec.Provider.Job != nil && m.isTerminated && !m.DryRun && p.SimulatedSecondsPerSecond() > 1 &&
			(count == 0 || count > limitOf(m.spec.FailureLimit)) {
			return fmt.Sprintf("the update ended before enough Jobs of metric %s had failed, and shortened time prolongs each; use --real-time", m.Name)
		}
	}
	return ""
}

// describeUnknownSeries names each metric once for each reason. Both halves of a ratio usually have
// the same mistake, and the reason names the label.
func describeUnknownSeries(selectors []recording.UnknownSelector) string {
	names := lists.Map(selectors, func(s recording.UnknownSelector) string {
		metric, _, _ := strings.Cut(s.Selector, "{")
		return cmp.Or(metric, s.Selector) + " (" + s.Reason + ")"
	})
	return "the analysis selects series that the test does not export: " + strings.Join(lists.Unique(names), ", ") +
		"; correct the query, or, if production has these series, declare them in the parameter metrics"
}

const (
	maxNames      = 5
	afterLastWait = "after its last pause or analysis step"
)

// errorRateSearch is the result of CaseSmallestErrorRate.
type errorRateSearch struct {
	caseResult
	// highestMissed is the highest error rate that was tried and not caught, in percent.
	highestMissed float64
}

func (p *Params) searchErrorRates(set *series.Set) (out errorRateSearch) {
	var caught []float64
	var lastMissed *recordedUpdate
	for _, percent := range slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(ErrorPercentLadder), p.ErrorPercent)))) {
		u := p.readUpdate(set, SearchStep(percent))
		if u == nil && percent == p.ErrorPercent {
			u = p.readUpdate(set, CaseErrors.Step())
		}
		if u == nil {
			continue
		}
		out.updates = append(out.updates, u)
		if u.isCaught() && !p.isStoppedLate(u.highestStep) {
			caught = append(caught, percent)
		} else {
			out.highestMissed, lastMissed = percent, u
		}
		if caveat := p.inconclusiveReason(set, CaseSmallestErrorRate, u); caveat != "" {
			out.caveat = caveat
		}
	}
	caught = lists.Filter(caught, func(percent float64) bool { return percent > out.highestMissed })
	switch {
	case len(out.updates) == 0:
		out.caveat = "the run tried no error rate"
	case lastMissed != nil && lastMissed.isCaught():
		out.sentence = fmt.Sprintf("an error rate of %g %% is caught only %s, if the last pods start slowly", out.highestMissed, afterLastWait)
		if len(caught) > 0 {
			out.sentence = fmt.Sprintf("the smallest error rate that is caught is %g %%; %s", caught[0], out.sentence)
		}
	case len(caught) == 0 && lastMissed.ending == promoted:
		out.sentence = fmt.Sprintf("no error rate up to %g %% is caught: %s", out.highestMissed,
			lastMissed.whyPromoted(symptomErrors, out.highestMissed))
	case len(caught) == 0:
		out.sentence = fmt.Sprintf("no error rate up to %g %% is caught: the update is %s%s", out.highestMissed, lastMissed.ending,
			lastMissed.describeStop())
	case lastMissed == nil:
		out.sentence = fmt.Sprintf("an error rate of %g %%, the smallest that was tried, is caught", caught[0])
	default:
		out.sentence = fmt.Sprintf("the smallest error rate that is caught is %g %%; %g %% is not", caught[0], out.highestMissed)
	}
	return out
}

// isStoppedByAccident reports whether missing data aborted the update although no condition asks for that.
func (u *recordedUpdate) isStoppedByAccident() bool {
	return u.ending == aborted && slices.ContainsFunc(u.metrics, func(m recordedMetric) bool {
		return !m.DryRun && (m.Phase == v1alpha1.AnalysisPhaseError || m.Phase == v1alpha1.AnalysisPhaseFailed &&
			strings.Contains(m.lastMeasurement().Value, "NaN") && !FailsWithoutDataOnPurpose(&metriceval.Evaluator{}, m.spec))
	})
}

// FailsWithoutDataOnPurpose reports whether a metric that fails on NaN was written to do so: it calls
// isNaN, or it also fails on an empty result.
func FailsWithoutDataOnPurpose(e *metriceval.Evaluator, m v1alpha1.Metric) bool {
	onEmpty := e.Phase([]float64{}, m)
	return onEmpty == v1alpha1.AnalysisPhaseFailed || strings.Contains(m.SuccessCondition+m.FailureCondition, "isNaN")
}

// summarize returns the first sentence of the result, and a table of all cases. The sentence is about
// the first case that exceeds a limit, or else the first that is inconclusive, or else the errors.
func (p *Params) summarize(set *series.Set, results []judge.GuardResult) judge.Summary {
	lead := p.Case
	if lead == CaseAll || lead == CaseBasic {
		lead = CaseErrors
	}
	isInconclusive := false
	var out judge.Summary
	for _, status := range []judge.Status{judge.Inconclusive, judge.StatusBroken} {
		for _, r := range slices.Backward(results) {
			if i := slices.IndexFunc(caseGuards, func(g caseGuard) bool { return g.id == r.ID }); i >= 0 && r.Status == status {
				lead, isInconclusive = caseGuards[i].of, status == judge.Inconclusive
			}
		}
	}
	table := judge.Table{Title: "What the analysis did (times are simulated)", Head: []string{"case", "outcome"}}
	for _, c := range p.Cases() {
		r := p.resultOf(set, c)
		if r.sentence == "" || c == CaseSmallestErrorRate && p.searchSkipReason(set) != "" {
			continue
		}
		if r.caveat != "" {
			r.sentence = "inconclusive; in this test, " + r.sentence
		} else if c == lead {
			out.Sentence = r.sentence
		}
		table.Rows = append(table.Rows, []string{string(c), r.sentence})
	}
	if isInconclusive {
		out.Sentence = "this test cannot tell whether its analysis works"
	}
	isRejected := set.Step(stepRejected) != nil // every row would repeat the sentence
	if len(table.Rows) > 1 && !isRejected || len(table.Rows) == 1 && isInconclusive {
		out.Table = &table
	}
	return out
}

// searchSkipReason returns why the script did not search for the smallest error rate, or "".
func (p *Params) searchSkipReason(set *series.Set) string {
	if u := p.readUpdate(set, CaseHealthy.Step()); u != nil && u.ending != promoted {
		return "a healthy version is not promoted either"
	}
	return ""
}
