package testplan

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/check/rules"
)

// addChange adds the question named "change" to a row, with its runs.
func (d *draft) addChange(q Request, c change, row *draftRow) {
	e := c.apply(len(q.Questions) == 0 || slices.Contains(q.Questions, scorecard.QuestionFindings))
	e.Question = scorecard.QuestionChange
	for _, t := range e.runs {
		t.run.label = c.now.label(t.run.topic)
		d.runs = append(d.runs, t.run)
	}
	row.questions = slices.Insert(row.questions, 0, e)
}

// asksChange reports whether the request selects the question change.
func (r Request) asksChange() bool {
	return r.Against != "" && (len(r.Questions) == 0 || slices.Contains(r.Questions, scorecard.QuestionChange))
}

// addsObjectRows reports whether the question change is also asked of what cannot be selected by name.
func (r Request) addsObjectRows() bool { return r.asksChange() && len(r.Workloads) == 0 }

// addObjectRows adds a row for each object that is not a workload and has new findings, and for each removed workload.
func (d *draft) addObjectRows(in *check.Inspection) {
	add := func(kind string, problems ...findings.Finding) {
		e := draftQuestion{PlannedQuestion: scorecard.PlannedQuestion{Question: scorecard.QuestionChange, CertainProblems: problems}}
		d.rows = append(d.rows, draftRow{Workload: scorecard.Workload{WorkloadRef: problems[0].Workload(), Kind: kind}, questions: []draftQuestion{e}})
	}
	added := newObjectFindings(in)
	for _, same := range lists.GroupBy(added, findings.Finding.Workload) {
		add(rules.KindOf(same[0].Workload()), same...)
	}
	for _, w := range removedWorkloads(in) {
		if !slices.ContainsFunc(added, func(f findings.Finding) bool { return f.Workload() == w.Ref }) {
			add(w.GetKind(), removal(w))
		}
	}
}

// noteUntestedEdits names what a change edits and no run tests, and the new findings that no answer would show.
func (d *draft) noteUntestedEdits(c change, row *draftRow) {
	edited := c.editedAddresses()
	var shown, explained []findings.Finding
	for _, e := range row.questions {
		if len(e.runs) > 0 || e.NotTested == "" {
			shown = append(shown, e.CertainProblems...)
		}
		isAboutTraffic := slices.Contains(questionOf(e.Question).DecidedBy, judge.AspectTraffic)
		for i, t := range e.runs {
			explained = append(explained, t.Findings...)
			if t.Predicted != nil {
				shown = append(shown, *t.Predicted)
			}
			if len(edited) > 0 && isAboutTraffic && !t.run.isReal {
				e.runs[i].Caveat = joinPhrases(t.Caveat, "a port, host or path of "+strings.Join(edited, " and ")+
					" changed, which simulated pods do not test")
			}
		}
	}
	for _, f := range c.newFindings() {
		switch {
		case containsFinding(shown, f):
		case containsFinding(explained, f): // a run may show it, or may miss it
			d.scope.Notes = append(d.scope.Notes,
				fmt.Sprintf("check reports a new problem for %s: %s", f.WorkloadName, f.Sentence()))
		default:
			d.scope.Notes = append(d.scope.Notes, describeUntested(f))
		}
	}
}
