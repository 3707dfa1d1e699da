// Package chaos compares runs that had one injected fault with undisturbed runs of the same script,
// and groups the failures by cause. It uses no clock, cluster or network.
//
// A caller reads the undisturbed runs with ReadRun, makes a Case for each fault and each of their
// Writes, passes the runs of a case to Case.AddRun until NeedsRerun is false, and calls Sweep.Finish.
package chaos

import (
	"cmp"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
)

// Format names the schema of a sweep's JSON report.
const Format = "reckon/chaos/v1"

// Result is the result of one case.
type Result string

// The results of a case.
const (
	// NotRun means that the time budget, the shard or an interruption left the case out.
	NotRun Result = "not-run"
	Passed Result = "passed"
	// Failed means that two runs differed from the undisturbed run in the same way.
	Failed Result = "failed"
	// Unconfirmed means that a run differed, and no rerun repeated the difference.
	Unconfirmed Result = "unconfirmed"
	// Inconclusive means that the fault had no effect, or that the run could not be compared.
	Inconclusive Result = "inconclusive"
)

// A Case is one fault at one of the controller's writes.
type Case struct {
	// Fault names the kind of fault, such as "crash". It is a column of the matrix.
	Fault string `json:"fault"`
	// Point is the write of the undisturbed run at which the fault is injected. It is a row of the matrix.
	Point Write `json:"point"`
	// DrillFile is the drill that reproduces a failure, relative to the directory of the reports.
	DrillFile string `json:"drillFile,omitempty"`
	// Result is set by AddRun and Sweep.Finish.
	Result Result       `json:"result"`
	Runs   []Comparison `json:"runs,omitempty"`
}

// AddRun compares a run of the case with the undisturbed runs, and updates the result.
func (c *Case) AddRun(undisturbed []Run, run Run) {
	c.Runs = append(c.Runs, compare(undisturbed, run, c.Point))
	switch compared := c.comparedRuns(); {
	case len(compared) == 0:
		c.Result = Inconclusive
	case len(c.confirmedDifferences()) > 0:
		c.Result = Failed
	case slices.ContainsFunc(compared, func(r Comparison) bool { return len(r.Differences) > 0 }):
		c.Result = Unconfirmed
	default:
		c.Result = Passed
	}
}

func (c Case) comparedRuns() []Comparison {
	return lists.Filter(c.Runs, func(r Comparison) bool { return r.Inconclusive == "" })
}

// DecisiveRun returns the run that shows the result: the first with a difference, or else the first
// that was compared, or else the last.
func (c Case) DecisiveRun() (out Comparison) {
	for _, r := range c.Runs {
		if len(r.Differences) > 0 {
			return r
		}
		if out.RunID == "" || out.Inconclusive != "" {
			out = r
		}
	}
	return out
}

// confirmedDifferences returns the differences of the decisive run that another run repeats.
func (c Case) confirmedDifferences() (out []Difference) {
	for _, d := range c.DecisiveRun().Differences {
		times := 0
		for _, r := range c.Runs {
			if i := slices.IndexFunc(r.Differences, d.resembles); i >= 0 {
				times, d.Recovery = times+1, cmp.Or(d.Recovery, r.Differences[i].Recovery)
			}
		}
		if times > 1 {
			out = append(out, d)
		}
	}
	return out
}

// resembles reports whether two differences concern the same guard, or share a field after the same move.
func (d Difference) resembles(other Difference) bool {
	return d.Guard == other.Guard && d.Move == other.Move && (len(d.Changes)+len(other.Changes) == 0 ||
		slices.ContainsFunc(d.Changes, func(c Change) bool { return slices.ContainsFunc(other.Changes, c.hasSameField) }))
}

func (c Change) hasSameField(other Change) bool {
	return c.Object == other.Object && c.Field == other.Field
}

// maxRuns limits the runs of a case whose reruns are inconclusive.
const maxRuns = 3

// NeedsRerun reports whether the case has a difference that no rerun has checked yet. The rerun should
// have ResyncMove after the script's move resyncAfter, counted from 1 without fault moves. resyncAfter
// is 0 if a resync would show nothing.
func (c *Case) NeedsRerun() (resyncAfter int, needed bool) {
	if c.Result != Unconfirmed || len(c.comparedRuns()) > 1 || len(c.Runs) >= maxRuns {
		return 0, false
	}
	return c.DecisiveRun().Differences[0].Move, true
}

// A Sweep is the result of all cases for one workload, script and controller version.
type Sweep struct {
	// The caller sets the following fields.
	Seed int64 `json:"seed"`
	// WallSeconds is the wall time that all runs took.
	WallSeconds float64 `json:"wallSeconds"`
	// Cases holds every planned case, including those that were not run.
	Cases []Case `json:"cases"`
	// RequireComplete makes the outcome of an incomplete sweep inconclusive.
	RequireComplete bool `json:"requireComplete,omitempty"`

	// Finish sets the remaining fields.
	Format     string                `json:"format"`
	Workload   string                `json:"workload"`
	Components []recording.Component `json:"components"`
	Cluster    recording.Cluster     `json:"cluster"`
	Moves      []MoveTime            `json:"moves"`
	// UndisturbedLinks holds the Link of each undisturbed run.
	UndisturbedLinks []string       `json:"undisturbedLinks"`
	Counts           map[Result]int `json:"counts"`
	Causes           []Cause        `json:"causes"`
}

// A MoveTime is a move of the script with its time to reconverge in the first undisturbed run.
type MoveTime struct {
	Number  int      `json:"number"`
	Move    string   `json:"move"`
	Seconds *float64 `json:"reconvergeSeconds,omitempty"`
}

// A Cause is a group of failed cases with the same difference.
type Cause struct {
	Difference Difference `json:"difference"`
	// Others holds further differences that the cases share, such as guards.
	Others []Difference `json:"others,omitempty"`
	// Cases holds indexes of Sweep.Cases. The first is the one to write as a drill file.
	Cases []int `json:"cases"`
}

// Finish counts the results and groups the failures.
func (s *Sweep) Finish(undisturbed []Run) {
	s.Format, s.Counts, s.Causes, s.Moves = Format, map[Result]int{}, []Cause{}, nil
	s.UndisturbedLinks = lists.Map(undisturbed, func(r Run) string { return r.Link })
	if len(undisturbed) > 0 {
		v := undisturbed[0].Verdict
		s.Workload, s.Components, s.Cluster = v.Workload, v.Components, v.Cluster
		s.Moves = lists.Map(undisturbed[0].moves, func(m move) MoveTime { return MoveTime{m.number, m.text, m.seconds()} })
	}
	var failed []int
	for i := range s.Cases {
		c := &s.Cases[i]
		c.Result = cmp.Or(c.Result, NotRun)
		s.Counts[c.Result]++
		if c.Result == Failed {
			failed = append(failed, i)
		}
	}
	for _, group := range lists.GroupBy(failed, func(i int) string { return s.Cases[i].causeKey() }) {
		differences := s.Cases[group[0]].confirmedDifferences()
		s.Causes = append(s.Causes, Cause{Difference: differences[0], Others: differences[1:], Cases: group})
	}
	slices.SortStableFunc(s.Causes, func(a, b Cause) int { return len(b.Cases) - len(a.Cases) })
}

// causeKey is equal for failed cases with the same differences.
func (c Case) causeKey() (key string) {
	for _, d := range c.confirmedDifferences() {
		key += fmt.Sprintln(d.Guard, d.Move, d.Changes, d.Recovery)
	}
	return key
}

// Status is the result of a sweep as a whole.
type Status string

// The statuses of a sweep.
const (
	SweepPassed Status = "passed"
	SweepFailed Status = "failed"
	// SweepIncomplete means that the cases that ran would pass the sweep, but others were not run.
	SweepIncomplete   Status = "incomplete"
	SweepInconclusive Status = "inconclusive"
)

// Status returns SweepFailed if a failure was confirmed. Most sweeps have a few cases without a result,
// because the number of writes varies with timing, so those decide only if they outnumber the passed ones.
// A difference that still awaits its rerun is never a pass.
func (s Sweep) Status() Status {
	switch {
	case s.Counts[Failed] > 0:
		return SweepFailed
	case s.Counts[Passed] == 0 || s.Counts[Unconfirmed]+s.Counts[Inconclusive] > s.Counts[Passed],
		slices.ContainsFunc(s.Cases, func(c Case) bool { _, needed := c.NeedsRerun(); return needed }):
		return SweepInconclusive
	case s.Counts[NotRun] > 0:
		return SweepIncomplete
	}
	return SweepPassed
}

// Outcome returns the outcome that determines the exit code.
func (s Sweep) Outcome() judge.Outcome {
	switch status := s.Status(); {
	case status == SweepFailed:
		return judge.Fail
	case status == SweepInconclusive, status == SweepIncomplete && s.RequireComplete:
		return judge.OutcomeInconclusive
	}
	return judge.Pass
}

// Coverage says how many of a sweep's planned cases ran.
type Coverage struct {
	Ran     int `json:"ran"`
	Planned int `json:"planned"`
}

// CoverageOf returns the coverage of a sweep with the given Counts.
func CoverageOf(counts map[Result]int) (out Coverage) {
	for _, n := range counts {
		out.Planned += n
	}
	out.Ran = out.Planned - counts[NotRun]
	return out
}

// String returns a phrase such as "2 of 180 cases".
func (c Coverage) String() string {
	return fmt.Sprintf("%d of %s", c.Ran, plural.Count(c.Planned, "case"))
}
