// Package scorecard defines the result of "reckon test": for each workload and question, whether
// the real controllers kept the workload safe. A Plan says which runs answer which question, and
// Fill turns it into a Scorecard from their verdicts. It does no I/O.
package scorecard

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
)

// Question is the ID of one column of the scorecard.
type Question string

// The IDs of the questions. Package testplan has their table.
const (
	QuestionUpdate      Question = "update"
	QuestionRollback    Question = "rollback"
	QuestionAbort       Question = "abort"
	QuestionBadRelease  Question = "bad-release"
	QuestionGoodRelease Question = "good-release"
	QuestionDrain       Question = "drain"
	QuestionZone        Question = "zone"
	QuestionFindings    Question = "findings"
	// QuestionBrokenRelease is about pods that never become ready, and QuestionBadRelease about errors.
	QuestionBrokenRelease Question = "broken-release"
	QuestionLoad          Question = "load"
	// QuestionChange is asked only when two revisions are compared.
	QuestionChange Question = "change"
	// QuestionUpgrade is asked only when two controller versions are compared.
	QuestionUpgrade Question = "upgrade"
)

// A Column holds the words with which a scorecard presents a question.
type Column struct {
	Question Question
	// Text is the question in words.
	Text string
	// Event names what happens to the workload: "a rollback". Without it, a problem is described in the
	// words of its finding or scenario.
	Event string
	// CostHeading is set if the question asks for a cost, which a safe answer must then show.
	CostHeading string
	// DecidedBy lists the aspects on which the answer depends. A substitution that can decide one is a caveat.
	DecidedBy []judge.Aspect
}

// A Plan is a scorecard without answers. It is stored with the campaign, so that the scorecard can
// be filled in without the repository.
type Plan struct {
	Scope
	Rows []Row `json:"rows"`
}

// Runs returns the runs of all questions.
func (p Plan) Runs() (out []PlannedRun) {
	for _, row := range p.Rows {
		for _, e := range row.Questions {
			out = append(out, e.Runs...)
		}
	}
	return out
}

// Scope says what a test covers, and what it leaves out.
type Scope struct {
	// Command holds the words of the test's command, apart from its outputs and what it selects.
	Command []string `json:"command,omitempty"`
	// Version is the Argo Rollouts version, or empty if no Rollout is tested. VersionSource is the
	// file or flag that sets it, or empty for the default.
	Version       string `json:"version,omitempty"`
	VersionSource string `json:"versionSource,omitempty"`
	// Against is the Git revision, and From the controller version, whose harm is already known.
	Against string `json:"against,omitempty"`
	From    string `json:"from,omitempty"`
	// MergeBase is the commit that was compared in place of Against, if that has commits that HEAD lacks.
	MergeBase string `json:"mergeBase,omitempty"`
	// Change says what the step from Against does. It is nil without Against, and in plans of earlier releases.
	Change *Change `json:"change,omitempty"`
	// NotSelected counts the workloads that have no row, and Unchanged those that have none because
	// they are the same in Against.
	NotSelected int `json:"notSelected,omitempty"`
	Unchanged   int `json:"unchanged,omitempty"`
	// IsSelectedByName reports that the user named the workloads to test.
	IsSelectedByName bool `json:"selectedByName,omitempty"`
	// Choice is the sentence that says how Reckon chose the workloads or the questions, if it left out any.
	Choice string `json:"choice,omitempty"`
	// FailOn is Caution if that answer fails the test too.
	FailOn Answer `json:"failOn,omitempty"`
	// Unread lists what check could not read. Each item fails the test, as it fails check.
	Unread []findings.Finding `json:"unread,omitempty"`
	// Unchecked lists the warnings about sources that changed since Against and are not rendered.
	Unchecked []findings.Finding `json:"unchecked,omitempty"`
	// Settings is nil if no settings file was read.
	Settings *findings.SettingsEffect `json:"settings,omitempty"`
	// Notes are sentences that limit the result without failing it.
	Notes []string `json:"notes,omitempty"`
}

// A Change describes the step between two revisions.
type Change struct {
	findings.ChangeSummary
	// UnrelatedNotes lists those of the scope's Notes that are about files which the step does not touch.
	UnrelatedNotes []string `json:"unrelatedNotes,omitempty"`
}

// FailsOn reports whether an answer gives the test exit code 1.
func (s Scope) FailsOn(a Answer) bool { return a == Unsafe || a == s.FailOn }

// CommandFor returns the words of the command that asks one question about one workload again. It returns nil if
// the plan was stored without its command.
func (s Scope) CommandFor(w Workload, q Question) []string {
	if s.Command == nil {
		return nil
	}
	out := slices.Clone(s.Command)
	if w.Selector != "" {
		out = append(out, "--workload", w.Selector)
	}
	if q != QuestionUpgrade { // it cannot be selected, and is always asked
		out = append(out, "--question", string(q))
	}
	return out
}

// A Workload identifies a row.
type Workload struct {
	// WorkloadRef has the name as check prints it.
	findings.WorkloadRef
	// Kind is Rollout, Deployment or StatefulSet.
	Kind string `json:"kind"`
	// Selector is the value of --workload that selects it. A removed workload has none, nor has any other object.
	Selector string `json:"selector,omitempty"`
	// Equivalent lists the other workloads that the row's runs stand for.
	Equivalent []findings.WorkloadRef `json:"equivalent,omitempty"`
	// RouterDelay is how many seconds its traffic router can take to apply a weight, or 0 if it has none.
	RouterDelay float64 `json:"routerDelaySeconds,omitempty"`
}

// A Row holds the questions about one workload. Those that it does not list were not asked.
type Row struct {
	Workload
	Questions []PlannedQuestion `json:"entries"`
}

// A PlannedQuestion says how one question about one workload is answered. It has runs, or a reason why it
// has none. With both, the question is tested only in part, and the answer is never safe.
type PlannedQuestion struct {
	Question Question     `json:"question"`
	Runs     []PlannedRun `json:"trials,omitempty"`
	// NotApplicable and NotTested are reasons, as phrases: "the Rollout has no analysis".
	NotApplicable string `json:"notApplicable,omitempty"`
	NotTested     string `json:"notTested,omitempty"`
	// CertainProblems are findings that count without a run, such as a Rollout that the controller rejects.
	// They make the answer unsafe, or a caution if they are marked as one.
	CertainProblems []findings.Finding `json:"defects,omitempty"`
	// HasKnownProblems reports that Scope.Against or Scope.From has the same CertainProblems.
	HasKnownProblems bool `json:"knownDefects,omitempty"`
	// LacksRealRun reports that the user's own images were to run, and that NotTested says why they cannot.
	LacksRealRun bool `json:"lacksRealRun,omitempty"`
}

// Applies reports whether the question is one for the workload.
func (e PlannedQuestion) Applies() bool {
	return e.NotApplicable == "" || e.NotTested != "" || len(e.Runs)+len(e.CertainProblems) > 0
}

func (e PlannedQuestion) needsRealImages() bool {
	return e.LacksRealRun || slices.ContainsFunc(e.Runs, func(t PlannedRun) bool { return t.Application != nil })
}

// A PlannedRun is one cell whose runs answer a question. Several questions may have the same cell.
type PlannedRun struct {
	Cell string `json:"cell"`
	// OldCell asks the same of Scope.Against or Scope.From. Harm that it has too is known.
	OldCell string `json:"oldCell,omitempty"`
	// KnownFindings reports that the old side has the Predicted finding too, so that it needs no run.
	KnownFindings bool `json:"knownFindings,omitempty"`
	// Args are the arguments of "reckon run" that repeat the run as a drill.
	Args []string `json:"args,omitempty"`
	// Guards lists the IDs of the guards that answer the question; a run must have at least one. If
	// it is empty, all guards do, except IgnoredGuards. An ID also matches "ID/SERVICE".
	Guards        []string `json:"guards,omitempty"`
	IgnoredGuards []string `json:"ignoredGuards,omitempty"`
	// Predicted is the finding of check that the run must reproduce, if any.
	Predicted *findings.Finding `json:"predicted,omitempty"`
	// Findings may explain a problem, the most likely first. One does if it names an exceeded guard.
	// One that names no guard explains what no other does, apart from failed requests, which only
	// early-stop and shutdown-delay explain. An accepted finding makes the harm that it explains accepted.
	Findings []findings.Finding `json:"findings,omitempty"`
	// Event, if set, replaces that of the question's Column.
	Event string `json:"event,omitempty"`
	// Caveat is a phrase that limits any answer: "no real requests, because Istio routes the traffic".
	Caveat string `json:"caveat,omitempty"`
	// Assumption holds the sentences that follow a loss of requests: what it assumes, and the remedy.
	// With them, a loss that no finding explains is a caution.
	Assumption string `json:"assumption,omitempty"`
	// Premises make some harm of the run a caution, unless an error of check explains it.
	Premises []Premise `json:"premises,omitempty"`
	// Application is set if the run's pods run the user's own images.
	Application *PlannedApplication `json:"application,omitempty"`
}

// A PlannedApplication holds what the repository says about a workload whose own images run.
type PlannedApplication struct {
	// Name selects the workload in the settings file. Path is set if that takes a file too.
	Name string `json:"name"`
	Path string `json:"path,omitempty"`
	// Containers is keyed by name. Strategy is the line of the workload's strategy, or else of its replicas.
	Containers map[string]PlannedContainer `json:"containers,omitempty"`
	Strategy   findings.Location           `json:"strategy,omitzero"`
	// Proxy names the last proxy to notice that a pod is deleted, which takes it ProxyDelaySec.
	Proxy              string  `json:"proxy"`
	ProxyDelaySec      float64 `json:"proxyDelaySeconds"`
	IsProxyDelayStated bool    `json:"proxyDelayStated,omitempty"`
	// ShiftGapSec is the shortest time for which a release keeps pods after it has taken their traffic.
	ShiftGapSec float64 `json:"shiftGapSeconds,omitempty"`
	// Findings holds those that assume what the run measures, including accepted ones.
	Findings []findings.Finding `json:"findings,omitempty"`
}

// A PlannedContainer holds the lines of a container's fields. That of an absent field is the line of its parent.
type PlannedContainer map[judge.ContainerField]findings.Location

// A Premise is a reason why harm is only a caution: the run assumes something that neither the manifests nor
// the settings state, or every workload with default settings has the harm.
type Premise struct {
	// Guards lists the IDs of the guards whose harm rests on the premise. Empty means all.
	Guards []string `json:"guards,omitempty"`
	// Text holds the sentences that follow the harm: "This assumes 3 nodes."
	Text string `json:"text"`
	// IsAboutNodes limits the premise to a run in which a pod may wait for a node.
	IsAboutNodes bool `json:"aboutNodes,omitempty"`
}
