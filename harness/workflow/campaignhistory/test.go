package campaignhistory

import (
	"cmp"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/history"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
)

var resultOfAnswer = map[scorecard.Answer]history.Result{
	scorecard.Unsafe: history.Unsafe, scorecard.Known: history.Unsafe, scorecard.Accepted: history.Unsafe, scorecard.Caution: history.Caution,
	scorecard.Invalid: history.Invalid, scorecard.Inconclusive: history.Inconclusive, scorecard.NotTested: history.NotRun,
	scorecard.NotReproduced: history.Safe, scorecard.Safe: history.Safe, scorecard.PartlyTested: history.Incomplete,
}

// addTest adds one result for each question about each workload. They come from the stored scorecard
// rather than from the verdicts, because only the scorecard knows which harm counts.
func (b *recordBuilder) addTest() error {
	var card scorecard.Scorecard
	if err := b.readResult(campaign.ScorecardFile, &card); err != nil {
		return err
	}
	planned := b.manifest.Test.Scorecard
	b.IsTest, b.OnlyChanged = true, planned.Against != ""
	if len(planned.Rows)+len(planned.Unread) == 0 && (planned.Against != "" || planned.From != "") {
		b.UpToDate, b.Progress = true, 1
		return nil
	}
	cells := lists.IndexBy(b.manifest.Plan.Cells, func(c plan.Cell) string { return c.Name })
	for i, row := range planned.Rows {
		name := uniqueName(planned, row)
		for _, e := range row.Questions {
			result := scorecard.Result{Answer: scorecard.NotTested, Detail: "the test has no stored scorecard"}
			if i < len(card.Rows) {
				results := card.Rows[i].Results
				if at := slices.IndexFunc(results, func(r scorecard.Result) bool { return r.Question == e.Question }); at >= 0 {
					result = results[at]
				}
			}
			if result.Answer != scorecard.NotApplicable {
				b.addAnswer(name, e, result, cells)
			}
		}
	}
	read := history.CellRecord{Name: "reading the manifests", Variant: variantOf(planned.Scope), Result: history.Passed}
	if len(planned.Unread) > 0 {
		read.Result, read.FailsJob, read.Reason = history.Failed, true, planned.Unread[0].Summary
	}
	b.add(read, history.Setup{})
	return nil
}

// variantOf returns the versions of a test, which tell apart jobs that differ in nothing else.
func variantOf(s scorecard.Scope) string {
	if s.From != "" {
		return s.From + " → " + s.Version
	}
	return s.Version
}

// uniqueName returns the name of a row, with its kind and source if another row has the same name.
func uniqueName(planned scorecard.Plan, row scorecard.Row) string {
	if lists.Count(planned.Rows, func(r scorecard.Row) bool { return r.Name == row.Name }) == 1 {
		return row.Name
	}
	return fmt.Sprintf("%s %s (%s)", row.Kind, row.Name, cmp.Or(row.DeployedAs, row.Manifest.File))
}

// addAnswer adds the result of one question, with the values and the inputs of its first run.
func (b *recordBuilder) addAnswer(name string, e scorecard.PlannedQuestion, r scorecard.Result, cells map[string][]plan.Cell) {
	var out history.CellRecord
	var setup history.Setup
	scope := b.manifest.Test.Scorecard.Scope
	for _, plannedRun := range e.Runs[:min(1, len(e.Runs))] {
		for _, cell := range cells[plannedRun.Cell] {
			record, verdicts := b.recordCell(cell)
			out = history.CellRecord{Params: record.Params, Measures: record.Measures, Values: record.Values, Report: record.Report}
			setup = setupOf(b.manifest, cell, verdicts)
			if scope.From != "" {
				setup.Versions[scenario.ArgoRollouts], setup.Versions["old "+scenario.ArgoRollouts] = scope.Version, scope.From
			}
		}
	}
	out.Name, out.Result = name+" "+string(e.Question), cmp.Or(resultOfAnswer[r.Answer], history.Inconclusive)
	out.Variant, out.RepeatReason = variantOf(scope), shortReason(r.RepeatReason)
	out.FailsJob, out.Mispredicted = scope.FailsOn(r.Answer), r.Answer == scorecard.NotReproduced
	if r.Answer == scorecard.Accepted || r.Answer == scorecard.Known {
		out.Tolerated = string(r.Answer)
	}
	if r.Answer != scorecard.Safe {
		out.Reason = r.Detail
	}
	if r.Answer.IsDecided() {
		b.Progress++
	}
	b.add(out, setup)
}
