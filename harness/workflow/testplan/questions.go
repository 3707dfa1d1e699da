package testplan

import (
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/check/rules"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// A question is one row of the table of questions.
type question struct {
	scorecard.Column
	// isOptional is set if the question is asked only when a user selects it.
	isOptional bool
	// whyNotApplicable returns why the question does not apply to a workload, or "". It may be nil.
	whyNotApplicable func(*testedWorkload) string
	// whyNotTested returns why planRun cannot answer the question although it applies, or "". It may be nil.
	whyNotTested func(*testedWorkload) string
	// Each question but change has one of these functions. planRun drafts the run that answers it, and plan all of its
	// answer. planUpgrade does that if the controller's version changes, whichever questions are selected.
	planRun     func(*testedWorkload) draftRun
	plan        func(*testedWorkload) draftQuestion
	planUpgrade func(change) draftQuestion
	// realScript returns the moves that also run on the user's own images, if the user asks for that. It may be nil.
	realScript func(*testedWorkload) rolloutscript.Script
	// reproduces names a rule whose warnings get a run of their own beside that of planRun.
	reproduces findings.RuleID
}

// questions holds all questions, in the order of the scorecard's columns. It is set by init, because the
// answer about findings refers to other questions.
var questions []question

func init() {
	type column = scorecard.Column
	var (
		analysis    = []judge.Aspect{judge.AspectAnalysis}
		traffic     = []judge.Aspect{judge.AspectTraffic}
		replacement = []judge.Aspect{judge.AspectStartup, judge.AspectInit, judge.AspectPlacement}
		release     = slices.Concat(replacement, traffic, []judge.Aspect{judge.AspectScaling})
	)
	questions = []question{
		{Column: column{Question: scorecard.QuestionChange, Text: "Can this change be deployed, aborted and reverted?", Event: "the change",
			DecidedBy: release}},
		{Column: column{Question: scorecard.QuestionUpdate, Text: "Does an update complete without losing requests?", Event: "an update",
			DecidedBy: release}, whyNotApplicable: (*testedWorkload).whyNoUpdate, planRun: (*testedWorkload).update,
			realScript: (*testedWorkload).realUpdate},
		{Column: column{Question: scorecard.QuestionRollback, Text: "Is a rollback safe?", Event: "a rollback",
			DecidedBy: release}, whyNotApplicable: (*testedWorkload).whyNoUpdate, planRun: (*testedWorkload).rollback,
			realScript: (*testedWorkload).realRollback},
		{Column: column{Question: scorecard.QuestionAbort, Text: "Is an abort safe?", Event: "an abort",
			DecidedBy: release}, whyNotApplicable: (*testedWorkload).whyNoRollout, planRun: (*testedWorkload).abort,
			realScript: (*testedWorkload).realAbort},
		{Column: column{Question: scorecard.QuestionBrokenRelease, Text: "Does it survive releases that never become ready?", Event: "a broken release",
			DecidedBy: release}, whyNotApplicable: (*testedWorkload).whyNoUpdate, planRun: (*testedWorkload).brokenRelease},
		{Column: column{Question: scorecard.QuestionBadRelease, Text: "Is a bad release stopped?", Event: "the test",
			DecidedBy: analysis}, whyNotApplicable: (*testedWorkload).whyNoAnalysis, planRun: (*testedWorkload).badRelease,
			reproduces: rules.RuleAnalysisCancelled},
		{Column: column{Question: scorecard.QuestionGoodRelease, Text: "Is a good release let through?", Event: "the test",
			DecidedBy: analysis}, whyNotApplicable: (*testedWorkload).whyNoAnalysis, planRun: (*testedWorkload).goodRelease},
		{Column: column{Question: scorecard.QuestionDrain, Text: "Can a node be drained?", Event: "a node drain",
			DecidedBy: replacement}, planRun: (*testedWorkload).drain,
			realScript: (*testedWorkload).realDrain},
		{Column: column{Question: scorecard.QuestionZone, Text: "What does a lost zone cost?", Event: "a lost zone",
			CostHeading: "What a lost zone costs", DecidedBy: replacement}, isOptional: true, planRun: (*testedWorkload).loseZone},
		{Column: column{Question: scorecard.QuestionLoad, Text: "Does the autoscaler follow traffic that grows during a canary?",
			Event: "traffic that grew during a canary", DecidedBy: release}, isOptional: true,
			whyNotApplicable: (*testedWorkload).whyNoLoad, whyNotTested: (*testedWorkload).whyLoadUnmeasured, planRun: (*testedWorkload).load},
		{Column: column{Question: scorecard.QuestionFindings, Text: "Does each error that check predicts really happen?"},
			plan: (*testedWorkload).askFindings},
		{Column: column{Question: scorecard.QuestionUpgrade, Text: "Does upgrading the controller leave the workload alone?",
			DecidedBy: traffic}, planUpgrade: change.upgrade},
	}
}

// Columns returns the columns of all questions.
func Columns() []scorecard.Column { return lists.Map(questions, question.column) }

// SelectableColumns returns the columns of the questions that a user can select.
func SelectableColumns() []scorecard.Column {
	return lists.Map(lists.Filter(questions, question.isSelectable), question.column)
}

// OptionalQuestions returns the questions that are asked only if a user selects them.
func OptionalQuestions() (out []scorecard.Question) {
	for _, q := range questions {
		if q.isOptional {
			out = append(out, q.Question)
		}
	}
	return out
}

func questionOf(id scorecard.Question) question {
	return questions[slices.IndexFunc(questions, func(q question) bool { return q.Question == id })]
}

func (q question) column() scorecard.Column { return q.Column }

func (q question) isSelectable() bool { return q.planUpgrade == nil }

// asks reports whether the request selects a question about one state of a workload.
func (r Request) asks(q question) bool {
	return q.isSelectable() && q.Question != scorecard.QuestionChange && (slices.Contains(r.Questions, q.Question) || len(r.Questions) == 0 && !q.isOptional)
}

// ask returns how a selectable question about the workload is answered, and adds the runs that this needs.
func (w *testedWorkload) ask(id scorecard.Question) (e draftQuestion) {
	q := questionOf(id)
	if q.whyNotApplicable != nil {
		e.NotApplicable = q.whyNotApplicable(w)
	}
	switch {
	case e.NotApplicable != "":
	case q.plan != nil:
		e = q.plan(w)
	case len(w.rejections) > 0:
		e.NotTested = rejectedReason
	case w.Problem != "":
		e.NotTested = w.Problem
	case w.MaxReplicas == 0:
		e.NotTested = w.noReplicasReason()
	case id != scorecard.QuestionUpdate && w.hasRefusedPods():
		e.NotTested = "its pods never become ready, which the question update shows"
	case q.whyNotTested != nil && q.whyNotTested(w) != "":
		e.NotTested = q.whyNotTested(w)
	default:
		t := q.planRun(w)
		if id == scorecard.QuestionRollback {
			t.Caveat = joinPhrases(t.Caveat, w.movingImageCaveat())
		}
		if w.runsRealImages && q.realScript != nil && !w.hasRefusedPods() {
			leaveRequestsToRealRun(&t)
			real := w.realRun(string(id), q.realScript(w))
			real.run = w.add(real.run)
			e.runs = []draftRun{real}
		}
		w.applyLimits(t.run)
		t.run = w.add(t.run)
		e.runs = slices.Concat(e.runs, []draftRun{t}, w.reproduceWarnings(q.reproduces))
		e.CertainProblems = w.unobservable(id)
	}
	e.Question = id
	return e
}

func (w *testedWorkload) noReplicasReason() string {
	if w.spec("workloadRef") != nil {
		return "it has 0 replicas, and the workload in its workloadRef is not tested on its own"
	}
	return "it has 0 replicas"
}

func (w *testedWorkload) whyNoUpdate() string {
	if w.spec("updateStrategy")["type"] == "OnDelete" {
		return "its strategy is OnDelete, so the controller replaces no pods"
	}
	return ""
}

func (w *testedWorkload) whyNoRollout() string {
	if !w.isRollout() {
		return "it is not a Rollout"
	}
	return ""
}

func (w *testedWorkload) whyNoAnalysis() string {
	canary, blueGreen := w.spec("strategy", "canary"), w.spec("strategy", "blueGreen")
	hasAnalysis := canary["analysis"] != nil || blueGreen["prePromotionAnalysis"] != nil || blueGreen["postPromotionAnalysis"] != nil ||
		w.CanarySteps().Has(func(step v1alpha1.CanaryStep) bool {
			return step.Analysis != nil || step.Experiment != nil && len(step.Experiment.Analyses) > 0
		})
	if w.isRollout() && !hasAnalysis {
		return "it has no analysis"
	}
	return w.whyNoRollout()
}

// Fill answers the questions of a plan from the runs of its cells.
func Fill(plan scorecard.Plan, runs []scorecard.Run) scorecard.Scorecard {
	return scorecard.Fill(plan.WithTraits(rules.TraitsOf), Columns(), runs)
}

// NeededOldCells returns the cells of the old state that decide whether the harm in some runs is new.
func NeededOldCells(plan scorecard.Plan, runs []scorecard.Run) sets.Set[string] {
	return scorecard.NeededOldCells(plan.WithTraits(rules.TraitsOf), runs)
}
