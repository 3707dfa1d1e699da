// Package testplan implements the planning of "reckon test". It turns the result of a check into an
// ordinary drill that asks each workload the questions that apply to it, and into the plan that says
// which run answers which question.
package testplan

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// A Request specifies the files to test, and which workloads and questions.
type Request struct {
	check.Request
	// Workloads holds patterns for NAME or NAMESPACE/NAME. Without any, and unless All is set, a test covers
	// those with the most at stake. With real images it covers all, because check cannot know what those do.
	Workloads []string
	All       bool
	// Questions defaults to those that are not optional.
	Questions []scorecard.Question
	// FailsOnCaution makes a caution fail the test.
	FailsOnCaution bool
	Overrides      plan.Overrides
	// WhyNoProxy, if set, is called if a run would send real requests. It returns why none can, or "".
	WhyNoProxy func() string

	images userobjects.ImageMap
}

// Generated is a planned test.
type Generated struct {
	// Drill is nil, and Text, its YAML, is empty, if no question needs a run. Plan then has no cells.
	Drill     *drills.Drill
	Text      []byte
	Plan      *plan.Plan
	Scorecard scorecard.Plan
}

// Generate checks the requested files and plans their test. A question that cannot be planned is marked
// as not tested, and is no error. Errors carry an exit code.
func Generate(ctx context.Context, q Request) (*Generated, error) {
	in, err := check.Inspect(ctx, q.Request)
	if err != nil {
		return nil, err
	}
	q.PrometheusVersion = in.PrometheusVersion
	if q.images, err = q.parseImageMap(in); err != nil {
		return nil, exit.UsageError(err)
	}
	d, err := exit.CallInterruptibly(ctx, func() (*draft, error) { return build(q, in) })
	if err != nil {
		return nil, err
	}
	q.dropRequestsWithoutProxy(d.runs) // an interrupt must not abandon a download
	return exit.CallInterruptibly(ctx, func() (*Generated, error) {
		out, err := planRuns(q, d.runs)
		if err != nil {
			return nil, err
		}
		out.Scorecard = d.scorecardPlan()
		out.Scorecard.IsSelectedByName = len(q.Workloads) > 0
		if q.FailsOnCaution {
			out.Scorecard.FailOn = scorecard.Caution
		}
		return out, nil
	})
}

// A draft is a scorecard.Plan whose runs are not planned yet.
type draft struct {
	scope scorecard.Scope
	rows  []draftRow
	runs  []*run
}

type draftRow struct {
	scorecard.Workload
	questions []draftQuestion
}

// A draftQuestion is a scorecard.PlannedQuestion whose runs have no cells yet.
type draftQuestion struct {
	scorecard.PlannedQuestion
	runs []draftRun
}

type draftRun struct {
	scorecard.PlannedRun
	run *run
	// oldRun asks the same of the old revision or version. It may be nil, or run itself.
	oldRun *run
}

// build drafts the test of the selected workloads.
func build(q Request, in *check.Inspection) (*draft, error) {
	if q.Against == "" && slices.Contains(q.Questions, scorecard.QuestionChange) {
		return nil, exit.UsageError(errors.New("--question change needs an older state to start from; add --against, as in --against origin/main"))
	}
	if in.Old != nil {
		return buildComparison(q, in)
	}
	all := q.workloadsOf(in)
	selected, err := q.selectFrom(all, in.Report)
	if err != nil {
		return nil, exit.UsageError(err)
	}
	var choice string
	if len(q.Workloads) == 0 && !q.All && !q.Overrides.RealImages {
		selected, choice = chooseByStake(all)
	}
	d := &draft{scope: scopeOf(in.Report, selected)}
	d.scope.NotSelected, d.scope.Choice = len(all)-len(selected), choice
	for _, same := range lists.GroupBy(selected, (*testedWorkload).fingerprint) {
		d.addRow(q, in.Report, same)
	}
	return d, nil
}

// addRow adds the row and the runs of equivalent workloads. The result is valid until the next call.
func (d *draft) addRow(q Request, checked *findings.Report, same []*testedWorkload) *draftRow {
	w := same[0]
	w.nameIgnoredFields()
	w.findRejections()
	row := draftRow{Workload: scorecard.Workload{WorkloadRef: w.Ref, Kind: w.GetKind(), Selector: w.QualifiedName()}}
	for _, other := range same[1:] {
		row.Equivalent = append(row.Equivalent, other.Ref)
	}
	for _, question := range lists.Filter(questions, q.asks) {
		e := draftQuestion{PlannedQuestion: scorecard.PlannedQuestion{Question: question.Question}}
		if w.isUnaffected(e.Question) {
			e.NotApplicable = "not asked, because the change cannot affect it"
			d.scope.Choice = "Only the questions that the change can affect are asked; --question asks any other."
		} else {
			e = w.ask(e.Question)
		}
		row.questions = append(row.questions, e)
	}
	w.reportRejections(row.questions)
	row.RouterDelay = w.routerDelay().Seconds()
	for _, r := range w.runs {
		r.label = w.label(r.topic)
	}
	if w.isRollout() {
		d.scope.Version, d.scope.VersionSource = checked.ArgoRolloutsVersion, checked.VersionSource
	}
	d.rows, d.runs = append(d.rows, row), append(d.runs, w.runs...)
	return &d.rows[len(d.rows)-1]
}

// scopeOf returns what a test of the selected workloads leaves out.
func scopeOf(r *findings.Report, selected []*testedWorkload) scorecard.Scope {
	out := scorecard.Scope{Unread: lists.Filter(r.Findings, func(f findings.Finding) bool {
		isAbout := func(w *testedWorkload) bool { return w.Ref == f.Workload() }
		isRejectedObject := f.Rule == findings.RuleIDInvalidSpec && r.Diff == nil && // a change has rows for those
			!slices.Contains(r.Rollouts, f.Workload()) && !slices.Contains(r.Workloads, f.Workload())
		return isAboutInput(f) || isRejectedObject || f.Rule == findings.RuleIDUnchecked &&
			slices.ContainsFunc(selected, isAbout)
	})}
	if r.Settings != nil {
		out.Settings, out.Notes = r.Settings, []string{"settings from " + r.Settings.String()}
	}
	out.Notes = append(out.Notes, lists.Filter(r.Notes, sets.New(r.SettingsNotes...).Has)...)
	isRelevant := map[findings.Location]bool{} // by the manifest of each workload
	for _, ref := range slices.Concat(r.Rollouts, r.Workloads) {
		isRelevant[ref.Manifest] = false
	}
	for _, w := range selected {
		isRelevant[w.Ref.Manifest] = true
	}
	for _, c := range r.Caveats {
		if relevant, isAboutWorkload := isRelevant[c.Location]; relevant || !isAboutWorkload {
			out.Notes = append(out.Notes, c.Text)
		}
	}
	if external := lists.Filter(r.Coverage.Unrendered, func(s findings.UnrenderedSource) bool { return s.Risk == findings.RiskExternal }); len(external) > 0 {
		out.Notes = append(out.Notes, fmt.Sprintf("not tested: %s that cannot be rendered from this repository; reckon check -v has the list",
			plural.Count(len(external), "source")))
	}
	return out
}

// isAboutInput reports whether a finding is about a file or source, which may hide any workload.
func isAboutInput(f findings.Finding) bool { return f.Source != nil || f.WorkloadName == "" }

// scorecardPlan returns the plan of the scorecard. The runs must have been planned.
func (d *draft) scorecardPlan() scorecard.Plan {
	out := scorecard.Plan{Scope: d.scope}
	for _, row := range d.rows {
		planned := lists.Map(row.questions, draftQuestion.planned)
		if len(planned) > 0 && !slices.ContainsFunc(planned, scorecard.PlannedQuestion.Applies) {
			planned[0].NotTested = "no selected question applies, because " + planned[0].NotApplicable
		}
		out.Rows = append(out.Rows, scorecard.Row{Workload: row.Workload, Questions: planned})
	}
	return out
}

func (e draftQuestion) planned() scorecard.PlannedQuestion {
	out := e.PlannedQuestion
	for _, t := range e.runs {
		if t.run.problem != "" {
			out.NotTested, out.LacksRealRun = joinPhrases(out.NotTested, t.run.problem), out.LacksRealRun || t.run.isReal
			continue
		}
		t.Cell, t.Args, t.Caveat = t.run.cell, t.run.args(), joinPhrases(t.Caveat, t.run.caveat)
		if t.oldRun != nil {
			t.OldCell = t.oldRun.cell
		}
		if t.run.sendsRequests() {
			t.Assumption = t.run.assumption
		}
		out.Runs = append(out.Runs, t.PlannedRun)
	}
	return out
}

func joinPhrases(a, b string) string {
	switch {
	case a == "" || a == b:
		return b
	case b == "":
		return a
	}
	return a + "; " + b
}
