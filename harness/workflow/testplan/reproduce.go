package testplan

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/check/rules"
)

// askFindings reproduces each error that check predicts, once for each cause.
func (w *testedWorkload) askFindings() (e draftQuestion) {
	for _, p := range findings.MergeByCause(w.errorsToReproduce()) {
		f := p.Finding
		switch t, isReused := w.runThatShows(f); {
		case f.Rule == findings.RuleIDUnchecked:
			e.NotTested = joinPhrases(e.NotTested, "check could not evaluate it: "+strings.TrimSuffix(f.Summary, "."))
		case rules.RuleOf(f).BlocksDeployment:
			e.CertainProblems = append(e.CertainProblems, f)
		case len(w.rejections) > 0:
			e.NotTested = joinPhrases(e.NotTested, "its other errors cannot happen while it is rejected")
		case w.Problem != "":
			e.NotTested = w.Problem
		case isReused:
			t.Predicted = &f
			e.runs = append(e.runs, t)
		case f.Reproduction == nil, w.isShownBy(e.runs, f):
			e.CertainProblems = append(e.CertainProblems, f)
		default:
			e.runs = append(e.runs, draftRun{run: w.add(w.reproduction(f)),
				PlannedRun: scorecard.PlannedRun{Predicted: &f, IgnoredGuards: unrelatedTo(f)}})
		}
	}
	if len(e.runs)+len(e.CertainProblems) == 0 && e.NotTested == "" {
		e.NotApplicable = "check predicts no error"
	}
	return e
}

// unrelatedTo returns the guards that do not count in the run that reproduces a finding.
func unrelatedTo(f findings.Finding) []string {
	return lists.Filter(unrelatedGuards, func(guard string) bool {
		return !slices.ContainsFunc(f.Violations, func(v findings.Violation) bool { return v.Guard == guard })
	})
}

// isShownBy reports whether one of the runs already stands for a finding of the same rule, from which no guard
// tells f apart. Of two broken metrics, for example, a run shows only the one that aborts the update first.
func (w *testedWorkload) isShownBy(runs []draftRun, f findings.Finding) bool {
	return !slices.ContainsFunc(f.Violations, func(v findings.Violation) bool { return v.Guard != "" || v.OutcomeClaim != "" }) &&
		slices.ContainsFunc(runs, func(t draftRun) bool { return t.Predicted.Rule == f.Rule && t.run.isSameAs(w.reproduction(f)) })
}

// reproduceWarnings returns a run for each warning of a rule. Only the guards that the warning names count.
func (w *testedWorkload) reproduceWarnings(rule findings.RuleID) (out []draftRun) {
	for _, f := range w.findingsOf(rule) {
		if f.Reproduction != nil {
			guards := lists.Map(f.Violations, func(v findings.Violation) string { return v.Guard })
			out = append(out, draftRun{run: w.add(w.reproduction(f)), PlannedRun: scorecard.PlannedRun{Predicted: &f, Guards: guards}})
		}
	}
	return out
}

// runThatShows returns the run of another question in which a finding must show, if there is one.
func (w *testedWorkload) runThatShows(f findings.Finding) (draftRun, bool) {
	question := rules.ConfirmingQuestion(f)
	if question == "" || len(w.rejections) > 0 {
		return draftRun{}, false
	}
	e := w.ask(question)
	if len(e.runs) == 0 {
		return draftRun{}, false
	}
	t := e.runs[0]
	t.Findings = nil
	t.IgnoredGuards = slices.Concat(t.IgnoredGuards, []string{judge.ErrorsGuard}) // failed requests have causes of their own
	return t, true
}

// reproduction returns the run that shows a finding, with the reference that selects all objects of the test.
func (w *testedWorkload) reproduction(f findings.Finding) *run {
	r := &run{scenario: f.Reproduction.Scenario, topic: string(f.Rule), workloadParam: f.Reproduction.WorkloadParam,
		params: map[string]string{}, limits: map[string]float64{}}
	switch r.workloadParam {
	case rules.RolloutParam:
		r.reference, r.version = w.Reference.String(), w.version
	case rules.DeploymentParam:
		r.reference = rules.AsDeployment(w.Reference, w.Object).String()
	}
	for _, param := range f.Reproduction.Params {
		r.params[param.Name] = param.Value
	}
	for _, limit := range f.Reproduction.Limits {
		r.limits[limit.Guard] = limit.Value
	}
	return r
}
