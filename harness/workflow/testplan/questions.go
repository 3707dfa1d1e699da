package testplan

import (
	"slices"

	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// A question is one row of the table of questions.
type question struct {
	scorecard.Column
	// isOptional is set if the question is asked only when a user selects it.
	isOptional bool
	// whyNotApplicable returns why the question does not apply to a workload, or "". It may be nil.
	whyNotApplicable func(*subject) string
	// A question has one of these functions. planRun drafts the run that answers it, and plan all of its
	// answer. planUpgrade does that if the controller's version changes, whichever questions are selected.
	planRun     func(*subject) trial
	plan        func(*subject) entry
	planUpgrade func(change) entry
}

// questions holds all questions, in the order of the scorecard's columns. It is set by init, because the
// answer about findings refers to other questions.
var questions []question

func init() {
	type column = scorecard.Column
	questions = []question{
		{Column: column{Question: scorecard.QuestionUpdate, Text: "Does an update complete without losing requests?", Event: "an update"},
			whyNotApplicable: (*subject).whyNoUpdate, planRun: (*subject).update},
		{Column: column{Question: scorecard.QuestionRollback, Text: "Is a rollback safe?", Event: "a rollback"},
			whyNotApplicable: (*subject).whyNoUpdate, planRun: (*subject).rollback},
		{Column: column{Question: scorecard.QuestionAbort, Text: "Is an abort safe?", Event: "an abort"},
			whyNotApplicable: (*subject).whyNoRollout, planRun: (*subject).abort},
		{Column: column{Question: scorecard.QuestionBadRelease, Text: "Is a bad release stopped?", Event: "the test"},
			whyNotApplicable: (*subject).whyNoAnalysis, planRun: (*subject).badRelease},
		{Column: column{Question: scorecard.QuestionGoodRelease, Text: "Is a good release let through?", Event: "the test"},
			whyNotApplicable: (*subject).whyNoAnalysis, planRun: (*subject).goodRelease},
		{Column: column{Question: scorecard.QuestionDrain, Text: "Can a node be drained?", Event: "a node drain"},
			planRun: (*subject).drain},
		{Column: column{Question: scorecard.QuestionZone, Text: "What does a lost zone cost?", Event: "a lost zone",
			CostHeading: "What a lost zone costs"}, isOptional: true, planRun: (*subject).loseZone},
		{Column: column{Question: scorecard.QuestionFindings, Text: "Does each error that check predicts really happen?"},
			plan: (*subject).askFindings},
		{Column: column{Question: scorecard.QuestionUpgrade, Text: "Does upgrading the controller leave the workload alone?"},
			planUpgrade: change.upgrade},
	}
}

// Columns returns the columns of all questions.
func Columns() []scorecard.Column { return lists.Map(questions, question.column) }

// SelectableColumns returns the columns of the questions that a user can select.
func SelectableColumns() []scorecard.Column {
	return lists.Map(lists.Filter(questions, question.isSelectable), question.column)
}

func (q question) column() scorecard.Column { return q.Column }

func (q question) isSelectable() bool { return q.planUpgrade == nil }

// asks reports whether the request selects a question.
func (r Request) asks(q question) bool {
	return q.isSelectable() && (slices.Contains(r.Questions, q.Question) || len(r.Questions) == 0 && !q.isOptional)
}

// ask returns how a selectable question about the workload is answered, and adds the runs that this needs.
func (s *subject) ask(id scorecard.Question) (e entry) {
	q := questions[slices.IndexFunc(questions, func(q question) bool { return q.Question == id })]
	if q.whyNotApplicable != nil {
		e.NotApplicable = q.whyNotApplicable(s)
	}
	switch {
	case e.NotApplicable != "":
	case q.plan != nil:
		e = q.plan(s)
	case len(s.rejections) > 0:
		e.Defects = s.rejections
	case s.Problem != "":
		e.NotTested = s.Problem
	case s.MaxReplicas == 0:
		e.NotApplicable = "it has 0 replicas"
	default:
		t := q.planRun(s)
		t.run = s.add(t.run)
		e.trials = []trial{t}
	}
	e.Question = id
	return e
}

func (s *subject) whyNoUpdate() string {
	if s.spec("updateStrategy")["type"] == "OnDelete" {
		return "its strategy is OnDelete, so the controller replaces no pods"
	}
	return ""
}

func (s *subject) whyNoRollout() string {
	if !s.isRollout() {
		return "it is not a Rollout"
	}
	return ""
}

func (s *subject) whyNoAnalysis() string {
	canary, blueGreen := s.spec("strategy", "canary"), s.spec("strategy", "blueGreen")
	hasAnalysis := canary["analysis"] != nil || blueGreen["prePromotionAnalysis"] != nil || blueGreen["postPromotionAnalysis"] != nil ||
		slices.ContainsFunc(tree.MapsAt(canary, "steps"), func(step map[string]any) bool {
			return step["analysis"] != nil || len(tree.MapsAt(step, "experiment", "analyses")) > 0
		})
	if s.isRollout() && !hasAnalysis {
		return "it has no analysis"
	}
	return s.whyNoRollout()
}
