package scorecard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

// Fill answers the questions of a plan from the runs of its cells.
func Fill(plan Plan, columns []Column, runs []Run) Scorecard {
	f := filler{runsByCell: map[string][]Run{}}
	for _, r := range runs {
		f.runsByCell[r.Cell] = append(f.runsByCell[r.Cell], r)
	}
	card := Scorecard{Scope: plan.Scope, Questions: applicable(columns, plan), Columns: columns,
		Rows: make([]Scores, len(plan.Rows))}
	f.hasRealRuns = slices.ContainsFunc(plan.Rows, func(row Row) bool {
		return slices.ContainsFunc(row.Questions, PlannedQuestion.needsRealImages)
	})
	card.HasNoRealAnswer = f.hasRealRuns
	var harms []harm
	for i, row := range plan.Rows {
		results := make([]Result, len(row.Questions))
		var realRuns []judgedRun
		for k, e := range row.Questions {
			judged := f.runsOf(row.WorkloadRef, e, card.ColumnOf(e.Question))
			harms = append(harms, f.answer(&results[k], row.WorkloadRef, e, judged)...)
			realRuns = append(realRuns, lists.Filter(judged, func(t judgedRun) bool { return t.Application != nil })...)
		}
		card.Rows[i] = Scores{Workload: row.Workload, Results: results}
		card.Rows[i].addMeasurements(realRuns)
		if slices.ContainsFunc(realRuns, func(t judgedRun) bool { return t.Verdict == nil || t.outcome().Answer != NotTested }) {
			card.HasNoRealAnswer = false
		}
		card.HasUnstartedChange = card.HasUnstartedChange || slices.ContainsFunc(realRuns, judgedRun.onlyOldSideStarted)
	}
	card.Problems = mergeByCause(harms)
	return card
}

// applicable returns the questions that apply to at least one row.
func applicable(columns []Column, plan Plan) []Question {
	applies := map[Question]bool{}
	for _, row := range plan.Rows {
		for _, e := range row.Questions {
			applies[e.Question] = applies[e.Question] || e.Applies()
		}
	}
	return slices.DeleteFunc(lists.Map(columns, func(c Column) Question { return c.Question }), func(q Question) bool { return !applies[q] })
}

type filler struct {
	runsByCell  map[string][]Run
	hasRealRuns bool
}

// An outcome is what one run, or one certain problem, contributes to a Result.
type outcome struct {
	Result
	harms []harm
}

// answer fills in the result of a question from the worst of its outcomes, and returns the harm in all of them.
func (f filler) answer(result *Result, workload findings.WorkloadRef, e PlannedQuestion, runs []judgedRun) (harms []harm) {
	if !e.Applies() {
		*result = Result{Question: e.Question, Answer: NotApplicable, Detail: e.NotApplicable}
		return nil
	}
	outcomes := outcomesOf(e, runs)
	*result = slices.MinFunc(outcomes, func(a, b outcome) int { return cmp.Compare(a.Answer.rank(), b.Answer.rank()) }).Result
	var caveats, untested []string
	for _, o := range outcomes {
		caveats, untested = append(caveats, o.Caveats...), append(untested, o.Untested...)
		result.Report = cmp.Or(result.Report, o.Report)
		for _, h := range o.harms {
			h.result, h.Workload, h.Question = result, workload, e.Question
			harms = append(harms, h)
		}
	}
	harms, lesser := splitLesserCautions(harms)
	for _, h := range lesser {
		caveats = append(caveats, fmt.Sprintf("the rule %s also warns: %s", h.finding.Rule, h.finding.Sentence()))
	}
	result.Question, result.Caveats, result.Untested = e.Question, lists.Unique(caveats), lists.Unique(untested)
	if result.Answer == NotTested && slices.ContainsFunc(outcomes, func(o outcome) bool { return o.Answer.IsDecided() }) {
		result.Answer = PartlyTested
	}
	if slices.ContainsFunc(runs, func(t judgedRun) bool { return t.measured() != nil }) {
		result.Pods = RealPods
	} else if f.hasRealRuns && result.Answer.IsDecided() && slices.ContainsFunc(runs, judgedRun.hasVerdict) {
		result.Pods = SimulatedPods
	}
	if result.Answer == NotTested || result.Answer == PartlyTested {
		result.Detail = strings.Join(result.Untested, "; ")
	}
	return harms
}

// runsOf returns the runs of a question. Those of the user's own images come first, so that they describe an
// answer that others share.
func (f filler) runsOf(workload findings.WorkloadRef, e PlannedQuestion, column Column) (out []judgedRun) {
	for _, t := range e.Runs {
		runs := f.runsByCell[t.Cell]
		if len(runs) == 0 {
			runs = []Run{{}}
		}
		judged := lists.Map(runs, func(r Run) judgedRun {
			return judgedRun{PlannedRun: t, Run: r, column: column, manifest: workload.Manifest, oldRuns: f.runsByCell[t.OldCell]}
		})
		if t.Application != nil {
			out, judged = judged, out
		}
		out = append(out, judged...)
	}
	return out
}

// outcomesOf returns at least one outcome.
func outcomesOf(e PlannedQuestion, runs []judgedRun) (out []outcome) {
	hasRun := slices.ContainsFunc(runs, judgedRun.hasVerdict)
	var replaced []findings.RuleID
	for _, t := range runs {
		replaced = append(replaced, t.replacedRules()...)
	}
	ranImages := slices.ContainsFunc(runs, func(t judgedRun) bool { return t.measured() != nil })
	for _, t := range runs {
		t.column.DecidedBy = lists.Filter(t.column.DecidedBy, func(a judge.Aspect) bool {
			return a != judge.AspectInit || !ranImages
		})
		out = append(out, t.without(replaced).outcome())
	}
	for _, d := range lists.Filter(e.CertainProblems, func(d findings.Finding) bool { return !slices.Contains(replaced, d.Rule) }) {
		if d.IsCaution && !hasRun && (len(e.Runs) > 0 || e.NotTested != "") { // it would make the question look tested
			continue
		}
		h := harm{finding: &d, cause: causeOf(d), magnitude: d.Magnitude(), AffectedAnswer: AffectedAnswer{Sentence: d.Sentence(), Args: d.ReproduceArgs}}
		h.answer = answerFor(&d, e.HasKnownProblems)
		out = append(out, outcome{Result{Answer: h.answer, Detail: h.Sentence, Args: h.Args}, []harm{h}})
	}
	if e.NotTested != "" || len(out) == 0 {
		out = append(out, outcome{Result: notTested(cmp.Or(e.NotTested, "no run was planned"))})
	}
	if e.LacksRealRun || slices.ContainsFunc(runs, judgedRun.hasNotStarted) {
		return lists.Map(out, outcome.withoutApplication)
	}
	return out
}

// withoutApplication returns what remains of an outcome if the application does not start: certain harm, and no
// answer that passes.
func (o outcome) withoutApplication() outcome {
	o.harms = lists.Filter(o.harms, func(h harm) bool { return h.answer != Caution })
	if o.Answer != Unsafe && o.Answer.IsDecided() {
		o.Result = notTested()
	}
	return o
}

func notTested(reasons ...string) Result { return Result{Answer: NotTested, Untested: reasons} }

// mergeByCause returns one problem for each cause, and adds its number to the results that show it.
func mergeByCause(harms []harm) []Problem {
	type key struct {
		cause   cause
		answer  Answer
		isMinor bool
	}
	slices.SortStableFunc(harms, func(a, b harm) int {
		return cmp.Or(cmp.Compare(a.answer.rank(), b.answer.rank()), cmp.Compare(b.urgency(), a.urgency()))
	})
	first := map[cause]Answer{}
	for _, h := range harms {
		first[h.cause] = cmp.Or(first[h.cause], h.answer)
	}
	keyOf := func(h harm) key {
		if h.isMeasured && h.answer == Caution { // a run that won the race shows the same problem as one that lost it
			return key{h.cause, first[h.cause], false}
		}
		return key{h.cause, h.answer, h.isMinor()}
	}
	out := []Problem{}
	for _, same := range lists.GroupBy(harms, keyOf) {
		slices.SortStableFunc(same, func(a, b harm) int { return cmp.Compare(b.magnitude, a.magnitude) })
		if i := slices.IndexFunc(same, harm.hasDiff); i > 0 && same[i].traits().IsCommon { // few have a diff
			same[0], same[i] = same[i], same[0]
		}
		problem := newProblem(len(out)+1, same)
		for _, h := range same {
			if !slices.Contains(h.result.Problems, problem.Number) { // a result may have several runs
				h.result.Problems = append(h.result.Problems, problem.Number)
				if h.finding != nil && locationOf(*h.finding) != problem.Location {
					h.Location = locationOf(*h.finding)
				}
				problem.Affected = append(problem.Affected, h.AffectedAnswer)
			}
		}
		out = append(out, problem)
	}
	return out
}

// newProblem describes the cause of the harms, of which the worst comes first.
func newProblem(number int, same []harm) Problem {
	out := Problem{Number: number, Answer: same[0].answer, Location: cmp.Or(same[0].cause.at, same[0].Workload.Manifest),
		Assumption: same[0].assumption, IsMinor: same[0].isMinor()}
	for _, h := range same {
		if f := h.finding; f != nil && out.Rule == "" && out.Fixes == nil {
			out.Rule, out.Location, out.Fixes = f.Rule, locationOf(*f), f.Fixes
			out.AcceptReason, out.FixedInVersion = f.AcceptReason, f.FixedInVersion
		}
	}
	return out
}
