package testplan

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/check"
)

// askFindings reproduces each error that check predicts, once for each cause.
func (s *subject) askFindings() (e entry) {
	for _, p := range findings.MergeByCause(lists.Filter(s.findings, isError)) {
		f := p.Finding
		switch t, isReused := s.trialThatShows(f); {
		case f.Rule == findings.RuleIDUnchecked:
			e.NotTested = joinPhrases(e.NotTested, "check could not evaluate it: "+strings.TrimSuffix(f.Summary, "."))
		case check.RuleOf(f).BlocksDeployment:
			e.Defects = append(e.Defects, f)
		case len(s.rejections) > 0:
			e.NotTested = joinPhrases(e.NotTested, "its other errors cannot happen while it is rejected")
		case s.Problem != "":
			e.NotTested = s.Problem
		case isReused:
			t.Predicted = &f
			e.trials = append(e.trials, t)
		case f.Reproduction == nil:
			e.Defects = append(e.Defects, f)
		default:
			e.trials = append(e.trials, trial{run: s.add(s.reproduction(f)), Trial: scorecard.Trial{Predicted: &f}})
		}
	}
	if len(e.trials)+len(e.Defects) == 0 && e.NotTested == "" {
		e.NotApplicable = "check predicts no error"
	}
	return e
}

// trialThatShows returns the trial of another question in which a finding must show, if there is one.
func (s *subject) trialThatShows(f findings.Finding) (trial, bool) {
	question := check.RuleOf(f).ConfirmedBy
	needsOwnScript := question == scorecard.QuestionRollback && slices.ContainsFunc(f.Violations, func(v findings.Violation) bool { return v.Guard == "" })
	if question == "" || needsOwnScript || len(s.rejections) > 0 {
		return trial{}, false
	}
	e := s.ask(question)
	if len(e.trials) == 0 {
		return trial{}, false
	}
	t := e.trials[0]
	t.Findings = nil
	t.IgnoredGuards = slices.Concat(t.IgnoredGuards, []string{judge.ErrorsGuard}) // failed requests have causes of their own
	return t, true
}

// reproduction returns the run that shows a finding, with the reference that selects all objects of the test.
func (s *subject) reproduction(f findings.Finding) *run {
	r := &run{scenario: f.Reproduction.Scenario, topic: string(f.Rule), workloadParam: f.Reproduction.WorkloadParam,
		params: map[string]string{}, limits: map[string]float64{}}
	switch r.workloadParam {
	case check.RolloutParam:
		r.reference, r.version = s.Reference.String(), s.version
	case check.DeploymentParam:
		r.reference = check.AsDeployment(s.Reference, s.Object).String()
	}
	for _, param := range f.Reproduction.Params {
		r.params[param.Name] = param.Value
	}
	for _, limit := range f.Reproduction.Limits {
		r.limits[limit.Guard] = limit.Value
	}
	return r
}
