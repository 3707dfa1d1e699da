package gate

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
)

// A CaseResult is the comparison of all runs of a case whose states are compared.
type CaseResult struct {
	Number             int
	Scenario, Provider string
	Features           []string
	states.Comparison
	// Failure says why a run of the case is incomplete, if one is.
	Failure string
	// HasNoPods is set if the case has run, but no version has created a pod.
	HasNoPods bool
}

// endsAtOnce reports whether both versions end the script with its first move.
func (c CaseResult) endsAtOnce() bool { return c.SharedEnding != "" && c.Moves <= 1 }

func (c CaseResult) isEndedByOneVersion() bool {
	return slices.ContainsFunc(c.Differences(), func(d states.Difference) bool { return d.Changes[0].EndsScript() })
}

// Exercised states what the generated cases of a gate have compared.
type Exercised struct {
	Seed  int64 `json:"seed"`
	Cases int   `json:"cases"`
	// Moves counts the moves that were compared. DivergedMoves counts those that were not, because a change
	// had put the versions at different points of an update.
	Moves         int `json:"moves"`
	DivergedMoves int `json:"divergedMoves"`
	// Races counts the cases in which a version did not agree with itself.
	Races int `json:"races"`
	// Features are those of the cases that were compared to the end. MissingFeatures are the others that the
	// generator has.
	Features        []string `json:"features"`
	MissingFeatures []string `json:"missingFeatures"`
	// Never lists what no seed or budget exercises.
	Never []string `json:"never"`
}

// ExercisedBy returns what generated cases have compared. allFeatures lists what such a case can have.
func ExercisedBy(seed int64, cases []CaseResult, allFeatures, never []string) *Exercised {
	out := &Exercised{Seed: seed, Cases: len(cases), Never: never}
	var features []string
	for _, c := range cases {
		out.Moves += c.Moves
		out.DivergedMoves += c.DivergedMoves
		if c.Race != nil {
			out.Races++
		}
		if c.gap() == "" {
			features = append(features, c.Features...)
		}
	}
	isExercised := func(feature string) bool { return slices.Contains(features, feature) }
	out.Features = lists.Filter(allFeatures, isExercised)
	out.MissingFeatures = slices.DeleteFunc(slices.Clone(allFeatures), isExercised)
	return out
}

// AddCases adds the results of cases, and the changes that they show.
func (d *Decision) AddCases(cases []CaseResult, entries []changes.Entry) {
	d.Changes = entries
	isTested := slices.ContainsFunc(cases, func(c CaseResult) bool { return !c.endsAtOnce() })
	for _, c := range cases {
		isShown := func(e changes.Entry) bool { return slices.Contains(e.Cases, c.Number) }
		cell := classifyCase(c, lists.Filter(entries, isShown))
		if !isTested && cell.Class == Unchanged {
			cell.Class, cell.IsUnfinished = Inconclusive, true
		}
		d.Add(cell)
	}
}

// ClassOf returns the class that a change alone gives a case.
func ClassOf(e changes.Entry) UpgradeEffect {
	switch {
	case e.IsExpected():
		return PredictedChange
	case e.IsUndecided():
		return Inconclusive
	case e.Effect == changes.LessSafe:
		return GuardRegression
	}
	return UnpredictedChange
}

// classifyCase takes the changes that the case shows, the worst first.
func classifyCase(c CaseResult, entries []changes.Entry) CellResult {
	id := compare.CellID{Scenario: c.Scenario, Cell: fmt.Sprint("case ", c.Number), Provider: c.Provider}
	out := CellResult{CellID: id, Class: Unchanged, PairIndex: -1, Case: c.Number, Features: c.Features,
		Difference: c.Difference, Race: c.Race, EndsEarly: c.SharedEnding != "", IsUnfinished: !c.IsComplete}
	for _, e := range entries {
		reason := e.Summary
		if e.IsUndecided() {
			reason = "Not confirmed: " + reason
		}
		out.Reasons = append(out.Reasons, reason)
	}
	if len(entries) > 0 {
		out.Class = ClassOf(entries[0])
	}
	switch {
	case c.SharedEnding != "":
		out.Reasons = append(out.Reasons, "both versions stop before the last move: "+c.SharedEnding)
	case c.IsComplete || out.Class.Fails():
	case c.Failure != "":
		out.Class, out.Reasons = Inconclusive, slices.Insert(out.Reasons, 0, c.Failure)
	default:
		out.Class = Inconclusive
		out.Reasons = slices.Insert(out.Reasons, 0, "this test case has no complete run on each version")
	}
	return out
}
