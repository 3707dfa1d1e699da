// Package predict implements "reckon predict": it simulates the cells of a plan and prints the results.
package predict

import (
	"cmp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
)

// CellResult is the prediction for one cell, as `reckon predict` prints it.
type CellResult struct {
	Cell     string `json:"cell"`
	Workload string `json:"workload,omitempty"`
	Event    string `json:"event,omitempty"`
	// Summary is the first sentence of the text output.
	Summary  string            `json:"summary"`
	Model    string            `json:"model"`
	Notes    []string          `json:"notes,omitempty"`
	Warnings []string          `json:"warnings,omitempty"`
	Claims   []claimPrediction `json:"claims"`
	Guards   []guardPrediction `json:"guards"`
	Tables   []judge.Table     `json:"tables"`
	// Coverage is nil if the whole script is predicted. Otherwise RunCommand may hold the command that
	// answers the rest.
	Coverage   *judge.Coverage `json:"coverage,omitempty"`
	RunCommand string          `json:"runCommand,omitempty"`

	// Label is the first word of the text output, such as "PREDICTED UNSAFE".
	Label string `json:"-"`

	versions string
	// tablesAreResult is set if the tables state the result, instead of tracing how it comes about.
	tablesAreResult bool
	changed         []string
	decisive        []judge.DecisiveParam
}

type claimPrediction struct {
	ID        string   `json:"id"`
	Title     string   `json:"title,omitempty"`
	Unit      string   `json:"unit,omitempty"`
	Sentence  string   `json:"sentence"`
	Predicted string   `json:"predicted"`
	Basis     []string `json:"basis"`
}

type guardPrediction struct {
	ID       string   `json:"id"`
	Title    string   `json:"title,omitempty"`
	Unit     string   `json:"unit,omitempty"`
	Limit    float64  `json:"limit"`
	Expected *float64 `json:"expected"`

	meaning string
}

// ForCell returns the prediction for a cell. withAlternatives also searches for parameter values
// that change the result, which is slow: it repeats the prediction dozens of times.
func ForCell(c plan.Cell, withAlternatives bool) (CellResult, error) {
	s, params, err := c.LoadScenario()
	if err != nil {
		return CellResult{}, err
	}
	in := scenario.PredictionInput{Versions: plan.ModelVersions(c.Versions),
		Capabilities: cluster.CapabilitiesOf(c.Provider), Guards: c.GuardLimits}
	p, err := scenario.Predict(s, params, in)
	if err != nil {
		return CellResult{}, err
	}
	k := CellResult{
		Cell: c.Name, Workload: p.Workload, Event: p.Event, Model: p.Model, Notes: p.Notes, Tables: p.Tables, Coverage: p.Coverage,
		versions: describeVersions(c), tablesAreResult: p.TablesFirst || len(p.Guards) == 0,
		changed: scenario.ChosenParams(s.Defaults(), params), Warnings: p.Warnings,
	}
	k.Label, k.Summary = report.PredictedHeadline(p)
	for _, cl := range p.Claims {
		k.Claims = append(k.Claims, claimPrediction{cl.ID, cl.Title, p.ClaimUnit(cl), cl.Sentence, cl.Check.Predicted(), cl.Basis})
	}
	for _, g := range p.Guards {
		k.Guards = append(k.Guards, guardPrediction{g.ID, g.Title, p.GuardUnit(g), g.Limit, g.PredictedWorst,
			cmp.Or(p.SeriesDescription(g.Series), g.Sentence)})
	}
	if withAlternatives {
		k.decisive = scenario.FindDecisiveParams(s, params, in, p)
	}
	return k, nil
}

// describeVersions lists a cell's component versions. It omits Kubernetes if the cell tests Argo
// Rollouts.
func describeVersions(c plan.Cell) string {
	out := slices.DeleteFunc(c.DescribeComponents(), func(text string) bool {
		return strings.HasPrefix(text, scenario.Kubernetes+" ") && c.Versions[scenario.ArgoRollouts] != ""
	})
	return strings.Join(out, ", ")
}
