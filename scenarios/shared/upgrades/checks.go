package upgrades

import (
	"fmt"
	"regexp"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/suggest"
)

// StepDeploy names the script step that creates the objects.
const StepDeploy = "deploy the fleet"

// SeriesRejected names the series of the objects that the API server rejected.
const SeriesRejected = "rejected"

// RejectedObjectsSeries defines SeriesRejected.
var RejectedObjectsSeries = series.Definition{Name: SeriesRejected,
	Log: &series.FromLog{Component: RejectionLogName, Match: regexp.MustCompile(`^(.*)$`)}}

// FormatNameList joins the first ten names and counts the rest.
func FormatNameList(names []string) string { return suggest.List(names, 10) }

// FormatCounts returns a summary such as "4 untouched, 3 restarted", in the given order.
func FormatCounts[Effect ~string](counts map[string]int, order ...Effect) string {
	var out []string
	for _, effect := range order {
		if n := counts[string(effect)]; n > 0 {
			out = append(out, fmt.Sprintf("%d %s", n, effect))
		}
	}
	return strings.Join(out, ", ")
}

// Loading is what is known, before a run, about loading the user's manifests.
type Loading struct {
	// Problems lists the documents that could not be read.
	Problems []manifest.Remark
	// Objects counts the objects under test, and Invalid those that are predicted to be rejected.
	Objects, Invalid int
	// Detailed adds the number of problems and a table of them to the finding.
	Detailed bool
}

// Check checks that every manifest was read and that the API server accepted every object.
func (c Loading) Check() judge.Custom {
	text, n := "all objects", len(c.Problems)+c.Invalid
	if n > 0 {
		text = fmt.Sprintf("all objects except %d", n)
	}
	return judge.Custom{
		Text: text, Values: judge.IntsToValues(n),
		Reads: []string{SeriesRejected}, Window: series.Window{FirstStep: StepDeploy, LastStep: StepDeploy}, Judge: c.judge,
	}
}

func (c Loading) judge(set *series.Set, in series.Interval) (judge.Finding, error) {
	rejected, err := set.Get(SeriesRejected)
	if err != nil {
		return judge.Finding{}, err
	}
	var texts []string
	for _, p := range c.Problems {
		texts = append(texts, p.String())
	}
	for _, p := range rejected.Changes(in) {
		texts = append(texts, p.Value.Text)
	}
	if len(texts) == 0 {
		return judge.Finding{Status: judge.StatusHeld, Observed: "all objects", SampleCount: c.Objects}, nil
	}
	f := judge.Inconclusivef("%s", FormatNameList(texts))
	if c.Detailed {
		f.Observed, f.Detail = fmt.Sprintf("%d problems", len(texts)),
			&judge.Table{Title: "Manifests that could not be loaded", Head: []string{"problem"}}
		for _, text := range texts {
			f.Detail.Rows = append(f.Detail.Rows, []string{text})
		}
	}
	return f, nil
}
