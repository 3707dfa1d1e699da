// Package history follows cells over many campaigns. It separates regressions from flaky cells, and
// lists what changed since the previous night. It does no I/O.
package history

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// Format names the schema of a History as JSON.
const Format = "reckon/history/v1"

// History is the analysis of many campaigns.
type History struct {
	// Nights is ordered from oldest to newest.
	Nights []Night `json:"nights"`
	// Changes lists what is new in the last night, most important first.
	Changes []Change `json:"changes"`
	// Cells is ordered by drill, and then by first appearance.
	Cells []Cell `json:"cells"`
	// Entries holds what gates have found, in order of first appearance.
	Entries []Entry `json:"entries,omitempty"`
	// Skipped lists the input that could not be used, in the order in which it was read.
	Skipped []Skipped `json:"skipped"`
}

// Skipped is a line of a summary file, or a campaign directory, that the history leaves out.
type Skipped struct {
	Path string `json:"path"`
	// Line is 0 for a directory.
	Line int `json:"line,omitempty"`
	// Reason states the problem and the remedy.
	Reason string `json:"reason"`
	// NotAfter is the latest time at which the campaign can have begun. It is zero if that is unknown.
	NotAfter time.Time `json:"-"`
	// Notify reports that the input may belong to the last night, or to a later one. Analyze sets it.
	Notify bool `json:"notify"`
}

func (s Skipped) String() string {
	if s.Line == 0 {
		return fmt.Sprintf("%s was skipped: %s", s.Path, s.Reason)
	}
	return fmt.Sprintf("%s: line %d was skipped: %s", s.Path, s.Line, s.Reason)
}

// HasChanged reports whether the last night has a change that is worth a notification, or may have one
// in input that was skipped.
func (h *History) HasChanged() bool {
	return slices.ContainsFunc(h.Changes, func(c Change) bool { return c.Notify }) ||
		slices.ContainsFunc(h.Skipped, func(s Skipped) bool { return s.Notify })
}

// HasOnlyTests reports whether the history has campaigns, and all are those of `reckon test`.
func (h *History) HasOnlyTests() bool {
	found := false
	for _, n := range h.Nights {
		for _, r := range n.Campaigns {
			if !r.IsTest {
				return false
			}
			found = true
		}
	}
	return found
}

// Night is a group of campaigns that ran at about the same time, and in which no cell ran twice.
type Night struct {
	// Label is unique: "2026-03-14", or "2026-03-14 #2" for a further night on the same date (UTC).
	Label     string    `json:"label"`
	Began     time.Time `json:"began"`
	Campaigns []*Record `json:"-"`
}

// Status classifies the results of a cell over time.
type Status string

// The statuses, ordered by how much attention they need.
const (
	Regression Status = "regression"
	TooEarly   Status = "too early to tell"
	Flaky      Status = "flaky"
	NoResult   Status = "no result"  // no night has a conclusive result
	Unfinished Status = "incomplete" // the last result is Incomplete
	Fixed      Status = "fixed"
	Steady     Status = "steady"
	Removed    Status = "removed" // the drill's latest campaign does not have the cell
)

// Statuses lists all statuses, ordered by how much attention they need.
var Statuses = []Status{Regression, TooEarly, Flaky, NoResult, Unfinished, Fixed, Steady, Removed}

// Cell is the history of one cell.
type Cell struct {
	// Drill is that of the cell's latest campaign. Reports show its Title.
	Drill string `json:"drill"`
	// Name includes versions only if the drill runs the cell with several.
	Name   string `json:"cell"`
	Status Status `json:"status"`
	// Latest is the label of the cell's last result.
	Latest string `json:"result"`
	// FailsJob reports that the last result failed its job, and that the cell was not removed.
	FailsJob bool `json:"failsJob"`
	// LacksResult reports that the last run was not conclusive, and that the cell was not removed.
	LacksResult bool `json:"lacksResult"`
	// IsIncomplete reports that the last result is Incomplete, and that the cell was not removed.
	IsIncomplete bool `json:"incomplete,omitempty"`
	// Explanation gives the evidence for Status, as a clause.
	Explanation string `json:"explanation"`
	// Since is the change that a regression, a fix or an early result began with. Otherwise it is nil.
	Since *Transition `json:"since,omitempty"`
	// Transitions lists every night on which the conclusive result changed.
	Transitions []Transition `json:"-"`
	// Points has one entry for each of History.Nights.
	Points []Point `json:"-"`
}

// Point is a cell's result in one night. Both fields are nil if the night does not have the cell.
type Point struct {
	*CellRecord
	Campaign *Record
}

// Transition is a night on which a cell's result differs from its previous conclusive one.
type Transition struct {
	// Index is an index into History.Nights, and Night is that night's label.
	Index int    `json:"-"`
	Night string `json:"night"`
	From  string `json:"from"`
	To    string `json:"to"`
	// Worse reports that the cell became unsafe, mispredicted or failing.
	Worse       bool        `json:"worse"`
	Differences Differences `json:"differences"`
}

// Difference is an input that differs between two nights. From or To is empty if it was not set.
type Difference struct {
	Name string `json:"name"`
	From string `json:"from"`
	To   string `json:"to"`
	// IsVersion distinguishes a component's version from a digest or setting.
	IsVersion bool `json:"isVersion"`
}

func (d Difference) String() string {
	text := func(value string) string {
		if value == "" {
			return "none"
		}
		return value
	}
	return d.Name + " " + text(d.From) + " → " + text(d.To)
}

// Differences lists the inputs that differ between two nights.
type Differences []Difference

// String returns "argo-rollouts v1.8.3 → v1.9.2, ...", or "nothing recorded differs".
func (ds Differences) String() string {
	if len(ds) == 0 {
		return "nothing recorded differs"
	}
	parts := make([]string, len(ds))
	for i, d := range ds {
		parts[i] = d.String()
	}
	return strings.Join(parts, ", ")
}

// ChangeKind is the kind of a Change.
type ChangeKind string

// The kinds of changes.
const (
	ChangeFailure     ChangeKind = "new failure"
	ChangeEntry       ChangeKind = "new entry"
	ChangeNoResult    ChangeKind = "no result"
	ChangeIncomplete  ChangeKind = "incomplete"
	ChangeMissing     ChangeKind = "missing"
	ChangeFixed       ChangeKind = "fixed"
	ChangeFlaky       ChangeKind = "flaky"
	ChangeGuard       ChangeKind = "guard value"
	ChangeVersion     ChangeKind = "version"
	ChangeAdded       ChangeKind = "added"
	ChangeDuration    ChangeKind = "reconvergence time"
	ChangeInput       ChangeKind = "input"
	ChangeResultAgain ChangeKind = "has a result again"
)

// ChangeKinds lists all kinds, most important first.
var ChangeKinds = []ChangeKind{ChangeFailure, ChangeEntry, ChangeNoResult, ChangeIncomplete, ChangeMissing, ChangeFixed,
	ChangeFlaky, ChangeGuard, ChangeVersion, ChangeAdded, ChangeResultAgain, ChangeDuration, ChangeInput}

// Change is something that is new in the last night.
type Change struct {
	Kind  ChangeKind `json:"kind"`
	Drill string     `json:"drill"`
	// Cell is empty if the change concerns the drill as a whole.
	Cell string `json:"cell,omitempty"`
	// Description is a clause: "was safe, now unsafe (argo-rollouts v1.8.3 → v1.9.2)".
	Description string `json:"description"`
	// Notify is false for a change that is only listed, such as another flip of a flaky cell.
	Notify bool `json:"notify"`
}

// Series holds one measure of a cell over all nights. Its Limit is the latest one.
type Series struct {
	Measure
	// Values has one entry for each of History.Nights. It is NaN where nothing was measured.
	Values []float64
}

// Series returns the cell's guard values and reconvergence times, in order of first appearance.
func (c *Cell) Series() []Series {
	var out []Series
	for night, p := range c.Points {
		if p.CellRecord == nil {
			continue
		}
		for i, index := range p.Measures {
			m := p.Campaign.Measures[index]
			at := slices.IndexFunc(out, func(s Series) bool { return s.isSame(m) })
			if at < 0 {
				at, out = len(out), append(out, Series{Values: slices.Repeat([]float64{math.NaN()}, len(c.Points))})
			}
			out[at].Measure, out[at].Values[night] = m, p.Values[i]
		}
	}
	return out
}

func (m Measure) isSame(other Measure) bool {
	return m.ID == other.ID && m.Kind == other.Kind && m.Unit == other.Unit
}
