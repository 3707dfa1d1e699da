package gate

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/text"
)

// A CaseResult is the comparison of all runs of a generated case.
type CaseResult struct {
	Number             int
	Scenario, Provider string
	Features           []string
	states.Comparison
	// IsConfirmed is set if reruns have confirmed the Difference.
	IsConfirmed bool
	// Failure says why a run of the case is incomplete, if one is.
	Failure string
}

// Exercised states what the generated cases of a gate have compared.
type Exercised struct {
	Seed  int64 `json:"seed"`
	Cases int   `json:"cases"`
	// Moves counts the moves after which the versions were compared and agreed.
	Moves int `json:"moves"`
	// Races counts the cases in which a version did not agree with itself.
	Races int `json:"races"`
	// Features are those of the cases in which the versions agreed to the end, or differed.
	// MissingFeatures are the others that the generator has.
	Features        []string `json:"features"`
	MissingFeatures []string `json:"missingFeatures"`
	// Never lists what no seed or budget exercises.
	Never []string `json:"never"`
}

// These limit the changes of a case that its reasons list. The Difference has all of them.
const (
	maxChanges     = 20
	maxValueLength = 300
)

// AddCases adds the results of generated cases. allFeatures lists what such a case can have.
func (d *Decision) AddCases(seed int64, cases []CaseResult, allFeatures, never []string) {
	d.Exercised = &Exercised{Seed: seed, Cases: len(cases), Never: never}
	var features []string
	for _, c := range cases {
		d.Exercised.Moves += c.Moves
		if c.Race != nil {
			d.Exercised.Races++
		}
		if c.IsConfirmed || c.IsComplete && c.SharedEnding == "" {
			features = append(features, c.Features...)
		}
		d.Add(classifyCase(c))
	}
	isExercised := func(feature string) bool { return slices.Contains(features, feature) }
	d.Exercised.Features = lists.Filter(allFeatures, isExercised)
	d.Exercised.MissingFeatures = slices.DeleteFunc(slices.Clone(allFeatures), isExercised)
}

func classifyCase(c CaseResult) CellResult {
	id := compare.CellID{Scenario: c.Scenario, Cell: fmt.Sprint("case ", c.Number), Provider: c.Provider}
	out := CellResult{CellID: id, Class: Unchanged, PairIndex: -1, Case: c.Number, Features: c.Features,
		Difference: c.Difference, Race: c.Race}
	switch {
	case c.IsConfirmed:
		out.Class, out.Reasons = UnpredictedChange, describeDifference(c.Difference)
	case c.Difference != nil:
		out.Class, out.Reasons = Inconclusive, describeDifference(c.Difference)
		out.Reasons[0] += fmt.Sprintf("; this was seen in only %s of each version",
			plural.Count(c.Difference.Runs, "run"))
	case c.SharedEnding != "":
		out.Reasons = []string{"the script ends early on both versions: " + c.SharedEnding}
	case c.Failure != "" && !c.IsComplete:
		out.Class, out.Reasons = Inconclusive, []string{c.Failure}
	case !c.IsComplete:
		out.Class, out.Reasons = Inconclusive, []string{"this test case has no complete run on each version"}
	}
	return out
}

// describeDifference returns one clause for each change. The first one names the move.
func describeDifference(diff *states.Difference) []string {
	out := lists.Map(diff.Changes[:min(len(diff.Changes), maxChanges)], func(c states.Change) string {
		subject := c.Object
		if c.Field != "" {
			subject = c.Object + ": " + c.Field
		}
		return fmt.Sprintf("%s is %s on the new version, but %s on the old one", subject,
			text.Truncate(c.New, maxValueLength), text.Truncate(c.Old, maxValueLength))
	})
	switch {
	case diff.Changes[0].Object == states.RequestsObject:
		out[0] = "over the whole script, " + out[0]
	case diff.Move == 0:
		out[0] = "before the first move, " + out[0]
	default:
		out[0] = fmt.Sprintf("after move %s, %s", diff.MoveName, out[0])
	}
	return out
}
