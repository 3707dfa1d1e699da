package campaignrun

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// A versionDifference is how the controller version changed a run, apart from harm.
type versionDifference struct {
	text string
	// isUnexplained is set if no model predicts it, so that the answer cannot be trusted.
	isUnexplained bool
}

// addVersionDifferences adds to a scorecard what the gate's comparison finds between two controller
// versions. A predicted change is a caveat. One that is not predicted makes the answer inconclusive.
func (t *TestResult) addVersionDifferences(card *scorecard.Scorecard, planned scorecard.Plan) {
	if planned.From == "" {
		return
	}
	t.resultsByCell = lists.IndexBy(t.results, func(r scheduler.Result) string { return r.Cell.Name })
	for i, row := range planned.Rows {
		for k, e := range row.Questions {
			for _, plannedRun := range e.Runs {
				t.differenceOf(planned.Scope, e.Question, plannedRun).addTo(&card.Rows[i].Results[k])
			}
		}
	}
}

func (d versionDifference) addTo(r *scorecard.Result) {
	switch {
	case d.text == "" || r.Answer == scorecard.Unsafe || !r.Answer.IsDecided():
	case d.isUnexplained:
		r.Answer, r.Detail = scorecard.Inconclusive, d.text
	default:
		r.Caveats = lists.Unique(append(r.Caveats, d.text))
	}
}

// differenceOf caches its results, because each needs the recordings.
func (t *TestResult) differenceOf(scope scorecard.Scope, question scorecard.Question, plannedRun scorecard.PlannedRun) versionDifference {
	if question == scorecard.QuestionUpgrade {
		return t.unpredictedUpgradeEffect(plannedRun.Cell)
	}
	if plannedRun.OldCell == "" || plannedRun.OldCell == plannedRun.Cell {
		return versionDifference{}
	}
	key := [2]string{plannedRun.OldCell, plannedRun.Cell}
	if _, ok := t.differences[key]; !ok {
		if t.differences == nil {
			t.differences = map[[2]string]versionDifference{}
		}
		d, err := t.compareVersions(scope, plannedRun)
		if err != nil {
			d = versionDifference{"the runs of the two versions cannot be compared: " + err.Error(), true}
		}
		t.differences[key] = d
	}
	return t.differences[key]
}

func (t *TestResult) unpredictedUpgradeEffect(cell string) versionDifference {
	for _, r := range t.resultsByCell[cell] {
		if r.Outcome == nil {
			continue
		}
		for _, c := range r.Outcome.Run.Verdict.Claims {
			if c.Status != judge.StatusHeld {
				return versionDifference{c.Name() + ": " + c.Why, true}
			}
		}
	}
	return versionDifference{}
}

func (t *TestResult) compareVersions(scope scorecard.Scope, plannedRun scorecard.PlannedRun) (versionDifference, error) {
	before, err := t.runsWithSeries(plannedRun.OldCell)
	if err != nil {
		return versionDifference{}, err
	}
	after, err := t.runsWithSeries(plannedRun.Cell)
	if err != nil {
		return versionDifference{}, err
	}
	c, err := resolve.CompareRunSets(scope.From, before, scope.Version, after, compare.Options{})
	if err != nil || len(c.Cells) == 0 { // runs with different parameters are compared only by their harm
		return versionDifference{}, err
	}
	pair := &c.Cells[0]
	// The scorecard has compared the guards already, and allows for chance in failed requests.
	pair.Differences = slices.DeleteFunc(pair.BehaviourDifferences(), func(d compare.Difference) bool { return d.Kind == compare.KindGuard })
	switch result := gate.Decide(scenario.ArgoRollouts, scope.From, scope.Version, c, nil).Cells[0]; result.Class {
	case gate.UnpredictedChange:
		return versionDifference{"the versions differ unexpectedly: " + result.Reasons[0], true}, nil
	case gate.PredictedChange:
		return versionDifference{text: "as expected of " + scope.Version + ", " + pair.Differences[0].Describe()}, nil
	}
	return versionDifference{}, nil
}

// runsWithSeries returns the valid runs of a cell, judged again to get their time series.
func (t *TestResult) runsWithSeries(cell string) (out []report.RunData, err error) {
	for _, r := range t.resultsByCell[cell] {
		if r.Outcome == nil || slices.Contains([]judge.Outcome{"", judge.Invalid}, r.Outcome.Run.Verdict.Outcome) {
			continue
		}
		run, err := engine.Judge(r.Outcome.Dir, engine.PredictFromHeader)
		if err != nil {
			return nil, err
		}
		out = append(out, run)
	}
	return out, nil
}
