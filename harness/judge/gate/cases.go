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

// Exercised states what the generated cases of a gate have compared.
type Exercised struct {
	Seed  int64 `json:"seed"`
	Cases int   `json:"cases"`
	// Moves counts the moves that were compared, and MissingMoves those that were not.
	Moves        int `json:"moves"`
	MissingMoves int `json:"divergedMoves"`
	// Races counts the cases in which a version did not agree with itself.
	Races int `json:"races"`
	// Features are those of the cases that were compared. MissingFeatures are the others that the generator has.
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
		out.MissingMoves += c.MissingMoves
		if c.Race != nil {
			out.Races++
		}
		if c.IsComplete && !c.HasNoPods && c.FirstEnding == "" && !c.hasTooFewMoves() {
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
	compared, missing := 0, 0
	for _, c := range lists.Filter(cases, func(c CaseResult) bool { return !c.isRepaired() }) {
		compared, missing = compared+c.Moves, missing+c.MissingMoves
	}
	isTooFew := missing*comparedPerMissing > compared
	for _, c := range cases {
		isShown := func(e changes.Entry) bool { return slices.Contains(e.Cases, c.Number) }
		cell := classifyCase(c, lists.Filter(entries, isShown))
		if isTooFew && c.MissingMoves > 0 && !cell.Class.Fails() {
			cell.Class, cell.IsUnfinished = Inconclusive, true
			cell.Reasons = lists.Unique(slices.Insert(cell.Reasons, 0, c.gap()))
		}
		d.Add(cell)
	}
}

// comparedPerMissing is the number of moves that a gate must compare for each that it cannot, to come to a decision.
const comparedPerMissing = 3

func (c CaseResult) hasTooFewMoves() bool { return c.MissingMoves*comparedPerMissing > c.Moves }

// isRepaired reports whether only the new version can deploy the workload at all. It then cannot be worse.
func (c CaseResult) isRepaired() bool { return c.FirstEnding != "" && !c.IsEndingShared }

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
		Race: c.Race, EndsEarly: c.IsEndingShared, IsUnfinished: !c.IsComplete}
	if len(c.Differences) > 0 {
		out.Difference = &c.Differences[0]
	}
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
	case c.FirstEnding != "":
		out.Reasons = append(out.Reasons, c.gap())
	case c.IsComplete || out.Class.Fails():
	case c.Failure != "":
		out.Class, out.Reasons = Inconclusive, slices.Insert(out.Reasons, 0, c.Failure)
	default:
		out.Class = Inconclusive
		out.Reasons = slices.Insert(out.Reasons, 0, "this test case has no complete run on each version")
	}
	return out
}
