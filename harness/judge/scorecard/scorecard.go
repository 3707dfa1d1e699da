package scorecard

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
)

// Answer is the result of one question about one workload.
type Answer string

// The answers, from the one that needs the most attention to the one that needs the least.
const (
	Unsafe        Answer = "unsafe"
	Invalid       Answer = "invalid" // the test itself failed
	Inconclusive  Answer = "inconclusive"
	Caution       Answer = "caution"        // harm that rests on an assumption, or that default settings cause
	NotReproduced Answer = "not-reproduced" // an error of check did not happen in its run
	Known         Answer = "known"          // the old revision or version has the same harm
	Accepted      Answer = "accepted"
	NotTested     Answer = "not-tested"
	PartlyTested  Answer = "partly-tested" // no harm was observed, but something was skipped
	Safe          Answer = "safe"
	NotApplicable Answer = "not-applicable"
)

// Answers lists all answers, the worst first.
var Answers = []Answer{Unsafe, Invalid, Inconclusive, Caution, NotReproduced, Known, Accepted, NotTested, PartlyTested, Safe, NotApplicable}

func (a Answer) rank() int { return slices.Index(Answers, a) }

// Words returns the answer as people read it. JSON and JUnit have the value itself.
func (a Answer) Words() string {
	switch a {
	case Caution:
		return "warning"
	case Known:
		return "existing"
	case PartlyTested: // a note says which part
		return NotTested.Words()
	}
	return strings.ReplaceAll(string(a), "-", " ")
}

// IsDecided reports whether the question got an answer.
func (a Answer) IsDecided() bool {
	return slices.Contains([]Answer{Unsafe, Caution, NotReproduced, Known, Accepted, PartlyTested, Safe}, a)
}

// A Run is the outcome of one run of a cell.
type Run struct {
	Cell string
	// Verdict is nil if the run has none. Err then says why it failed, or NotRun why it was left out
	// on purpose. With neither, its result is missing, which is inconclusive.
	Verdict *judge.Verdict
	Err     string
	NotRun  string
	// Report is the URL of the run's HTML page, relative to the scorecard's page. It may be empty.
	Report string
	// Dir is the path of the run's directory.
	Dir string
}

// A Scorecard is the result of a test.
type Scorecard struct {
	Scope
	// Questions lists the columns.
	Questions []Question `json:"questions"`
	Rows      []Scores   `json:"workloads"`
	// Problems lists each cause of harm once, those that fail the test first, and among them outages.
	Problems []Problem `json:"failures"`
	// HasNoRealAnswer reports that the test ran the user's own images, and none of these runs tested anything.
	HasNoRealAnswer bool `json:"noRealAnswer,omitempty"`
	// HasUnstartedChange reports that the pods of a change did not start, although those of the old state did.
	HasUnstartedChange bool `json:"unstartedChange,omitempty"`
	// Columns describes all questions, in order.
	Columns []Column `json:"-"`
}

// ColumnOf returns the column of a question.
func (s Scorecard) ColumnOf(q Question) Column {
	if i := slices.IndexFunc(s.Columns, func(c Column) bool { return c.Question == q }); i >= 0 {
		return s.Columns[i]
	}
	return Column{Question: q}
}

// Scores holds the results of one workload.
type Scores struct {
	Workload
	Results []Result `json:"results"`
	// Application holds the measurements of the user's own images, if they ran. Assume states them as an
	// item of the list "assume" in the settings file.
	Application *judge.ApplicationResult `json:"application,omitempty"`
	Assume      string                   `json:"assume,omitempty"`
}

// Pods says what ran in the pods that answered a question.
type Pods string

// The kinds of pods. A question with RealPods also has a run with simulated ones.
const (
	RealPods      Pods = "real-images"
	SimulatedPods Pods = "simulated"
)

// Worst returns the answer that needs the most attention.
func (s Scores) Worst() Answer {
	worst := NotApplicable
	for _, r := range s.Results {
		if r.Answer.rank() < worst.rank() {
			worst = r.Answer
		}
	}
	return worst
}

// A Result answers one question about one workload.
type Result struct {
	Question Question `json:"question"`
	Answer   Answer   `json:"answer"`
	// Pods is set only in a test that runs the user's own images.
	Pods Pods `json:"pods,omitempty"`
	// Detail is a phrase that says what was observed, or why there is no answer.
	Detail string `json:"detail,omitempty"`
	// Caveats are phrases that say what the answer does not cover.
	Caveats []string `json:"caveats,omitempty"`
	// Problems holds the numbers of the problems that cause the answer.
	Problems []int `json:"failures,omitempty"`
	// Untested holds the reasons why all or part of the question was not tested, whatever the answer.
	Untested []string `json:"untested,omitempty"`
	// RepeatReason says why the run that decided the answer was repeated alone, if it was.
	RepeatReason string `json:"repeatReason,omitempty"`
	// Report and Args belong to the run that decided the answer.
	Report string   `json:"report,omitempty"`
	Args   []string `json:"args,omitempty"`
}

// A Problem is one cause of harm, with everywhere that it showed.
type Problem struct {
	// Number counts from 1.
	Number int `json:"number"`
	// Answer is Unsafe, Caution, Known or Accepted.
	Answer Answer `json:"answer"`
	// IsMinor marks a warning as in findings.Finding.
	IsMinor bool `json:"minor,omitempty"`
	// Rule is the rule of check that explains the harm, if any.
	Rule findings.RuleID `json:"rule,omitempty"`
	// Location is the line that causes the harm, or else the start of the manifest.
	Location findings.Location `json:"location"`
	// Assumption holds the sentences that say what the harm depends on, and what prevents it.
	Assumption string `json:"assumption,omitempty"`
	// FixedInVersion is the first release of Argo Rollouts without the fault, if the release causes it.
	FixedInVersion string         `json:"fixedIn,omitempty"`
	Fixes          []findings.Fix `json:"fixes,omitempty"`
	AcceptReason   string         `json:"acceptReason,omitempty"`
	// Affected has the worst one first.
	Affected []AffectedAnswer `json:"occurrences"`
}

// An AffectedAnswer is a problem as one question about one workload showed it.
type AffectedAnswer struct {
	Workload findings.WorkloadRef `json:"workload"`
	Question Question             `json:"question"`
	// Sentence says what happened, with units.
	Sentence string `json:"sentence"`
	// Seconds is how long the run exceeded the limit, or 0 if the harm has no duration.
	Seconds float64 `json:"seconds,omitempty"`
	// Location is the line to edit for this workload, if it is not that of the problem.
	Location findings.Location `json:"location,omitzero"`
	Report   string            `json:"report,omitempty"`
	Args     []string          `json:"args,omitempty"`
}

// Count returns how many questions have the answer.
func (s Scorecard) Count(a Answer) (n int) {
	for _, row := range s.Rows {
		for _, r := range row.Results {
			if r.Answer == a {
				n++
			}
		}
	}
	return n
}

// Fails reports whether any answer fails the test, or anything could not be read.
func (s Scorecard) Fails() bool {
	return len(s.Unread) > 0 || slices.ContainsFunc(Answers, func(a Answer) bool { return s.FailsOn(a) && s.Count(a) > 0 })
}

// HasAnswer reports whether any question got an answer.
func (s Scorecard) HasAnswer() bool {
	return slices.ContainsFunc(Answers, func(a Answer) bool { return a.IsDecided() && s.Count(a) > 0 })
}
