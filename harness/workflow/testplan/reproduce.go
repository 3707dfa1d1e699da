package testplan

import (
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
)

// askFindings reproduces each error that check predicts, once for each cause.
func (s *subject) askFindings() (e entry) {
	for _, p := range findings.MergeByCause(lists.Filter(s.findings, isError)) {
		f := p.Finding
		switch t, isReused := s.trialThatShows(f); {
		case f.Rule == findings.RuleIDUnchecked:
			e.NotTested = joinPhrases(e.NotTested, "check could not evaluate it: "+strings.TrimSuffix(f.Summary, "."))
		case slices.Contains(rejectionRules, f.Rule):
			e.Defects = append(e.Defects, f)
		case len(s.rejections) > 0:
			e.NotTested = joinPhrases(e.NotTested, "its other errors cannot happen while it is rejected")
		case s.Problem != "":
			e.NotTested = s.Problem
		case isReused:
			t.Predicted = &f
			e.trials = append(e.trials, t)
		case len(f.ReproduceArgs) == 0:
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

// questionOfRule holds the question whose run also reproduces a rule's findings.
var questionOfRule = map[string]scorecard.Question{
	"update": scorecard.QuestionUpdate, "restart": scorecard.QuestionUpdate,
	"rollback": scorecard.QuestionRollback, "blue-green-rollback": scorecard.QuestionRollback,
	"abort": scorecard.QuestionAbort, "drain": scorecard.QuestionDrain, "drain-spread": scorecard.QuestionDrain,
}

// trialThatShows returns the trial of another question in which a finding must show, if there is one.
func (s *subject) trialThatShows(f findings.Finding) (trial, bool) {
	question, ok := questionOfRule[f.Rule]
	needsOwnScript := question == scorecard.QuestionRollback && slices.ContainsFunc(f.Violations, func(v findings.Violation) bool { return v.Guard == "" })
	if !ok || needsOwnScript || len(s.rejections) > 0 {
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

// reproduction returns the run that a finding's command describes.
func (s *subject) reproduction(f findings.Finding) *run {
	r := &run{scenario: strings.TrimPrefix(f.ReproduceArgs[1], drills.ScenarioPrefix), topic: f.Rule,
		params: map[string]string{}, limits: map[string]float64{}}
	for option := range slices.Chunk(f.ReproduceArgs[2:], 2) {
		name, value, _ := strings.Cut(option[1], "=")
		switch option[0] {
		case "--rollout":
			r.workloadParam, r.reference, r.version = "rollout", s.Reference.String(), s.version
		case "--deployment":
			r.workloadParam, r.reference = "deployment", s.referenceWithKind()
		case "--set":
			r.params[name] = value
		case "--guard":
			r.limits[name], _ = strconv.ParseFloat(value, 64) // check wrote it
		}
	}
	return r
}

// referenceWithKind returns the reference for a scenario that simulates any workload with a Deployment.
func (s *subject) referenceWithKind() string {
	ref := s.Reference
	if s.GetKind() != "Deployment" {
		ref.Name = s.GetKind() + ":" + ref.Name
	}
	return ref.String()
}
