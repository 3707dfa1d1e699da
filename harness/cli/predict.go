package cli

import (
	"cmp"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/lookup"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios"
)

func newPredict(a *app) *cobra.Command {
	var o plan.Overrides
	var output string
	var basis bool
	cmd := &cobra.Command{
		Use:   "predict SCENARIO|DRILL",
		Short: "Print the answer key, without a cluster",
		Example: examples("reckon predict rollback-window --version argo-rollouts=v1.9.2 --set replicas=7",
			"reckon predict canary-abort --set \"steps=$(yq .spec.strategy.canary.steps rollout.yaml)\""),
		Args:              requireDrillArg,
		ValidArgsFunction: completeDrills,
		RunE: func(cmd *cobra.Command, args []string) error {
			defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
			name := args[0]
			if slices.Contains(scenarios.Names(), name) { // prefer the scenario to a drill of the same name
				name = drills.ScenarioPrefix + name
			}
			p, err := lookup.PlanDrill(cmd.Context(), name, o)
			if err != nil {
				return err
			}
			return a.predict(p, output, basis)
		},
	}
	addOverrideFlags(cmd, &o)
	cmd.Flags().BoolVar(&basis, "basis", false, "also print the lines of source that each claim rests on")
	addOutputFlag(cmd, &output, "text", "json")
	return cmd
}

// cellPrediction is the prediction for one cell, as `reckon predict` prints it.
type cellPrediction struct {
	Cell   string            `json:"cell"`
	Model  string            `json:"model"`
	Notes  []string          `json:"notes,omitempty"`
	Claims []claimPrediction `json:"claims"`
	Guards []guardPrediction `json:"guards"`
	Tables []judge.Table     `json:"tables"`

	tablesFirst bool
	changed     []string
	turns       []judge.DecisiveParam
}

type claimPrediction struct {
	ID        string   `json:"id"`
	Sentence  string   `json:"sentence"`
	Predicted string   `json:"predicted"`
	Basis     []string `json:"basis"`
}

type guardPrediction struct {
	ID       string   `json:"id"`
	Limit    float64  `json:"limit"`
	Expected *float64 `json:"expected"`

	meaning string
}

func (a *app) predict(p *plan.Plan, output string, basis bool) error {
	var keys []cellPrediction
	for _, c := range p.Cells {
		s, params, err := c.LoadScenario()
		if err != nil {
			return exit.UsageError(err)
		}
		in := scenario.PredictionInput{Versions: plan.ModelVersions(c.Versions),
			Capabilities: cluster.CapabilitiesOf(c.Provider), Guards: c.GuardLimits}
		prediction, err := scenario.Predict(s, params, in)
		if err != nil {
			return exit.UsageError(err)
		}
		key := newCellPrediction(c.Name, prediction)
		if output == "text" {
			key.Claims, key.changed = collapseClaims(key.Claims), scenario.ChangedParams(s.Defaults(), params)
			if a.verbose || len(p.Cells) <= report.MaxDetailedRuns { // slow: it repeats the prediction for dozens of parameter values
				key.turns = scenario.FindDecisiveParams(s, params, in, prediction)
			}
		}
		keys = append(keys, key)
	}
	return a.printJSONOrText(output, keys, func(page *report.Printer) {
		for i, k := range keys {
			if i > 0 {
				page.PrintParagraph("", "")
			}
			printPrediction(page, k, p.Cells[i], basis)
		}
	})
}

func newCellPrediction(cell string, p judge.Prediction) cellPrediction {
	k := cellPrediction{Cell: cell, Model: p.Model, Notes: p.Notes, Tables: p.Tables, tablesFirst: p.TablesFirst}
	for _, c := range p.Claims {
		k.Claims = append(k.Claims, claimPrediction{c.ID, c.Sentence, c.Check.Predicted(), c.Basis})
	}
	for _, g := range p.Guards {
		k.Guards = append(k.Guards, guardPrediction{g.ID, g.Limit, g.PredictedWorst, cmp.Or(p.SeriesDescription(g.Series), g.Sentence)})
	}
	return k
}

func printPrediction(page *report.Printer, k cellPrediction, c plan.Cell, basis bool) {
	if len(k.changed) == 0 {
		k.changed = []string{"defaults"}
	}
	page.PrintParagraph("", fmt.Sprintf("%s, %s, model %s", k.Cell, describeVersions(c), k.Model))
	page.PrintParagraph("parameters: ", strings.Join(k.changed, " "))
	if k.tablesFirst {
		printTables(page, k.Tables)
		page.PrintParagraph("", "")
	}
	for _, n := range k.Notes {
		page.PrintParagraph("note: ", n)
	}
	var rows [][]string
	for _, cl := range k.Claims {
		rows = append(rows, []string{cl.ID, cl.Predicted, cl.Sentence})
		if basis {
			for _, b := range cl.Basis {
				rows = append(rows, []string{"", "", "basis: " + b})
			}
		}
	}
	if len(k.Notes) > 0 || !k.tablesFirst {
		page.PrintParagraph("", "")
	}
	page.PrintTable([]string{"CLAIM", "PREDICTED", "MEANING"}, rows...)
	if len(k.Guards) > 0 {
		page.PrintParagraph("", "")
		page.PrintTable([]string{"GUARD", "LIMIT", "PREDICTED WORST", "MEANING"}, guardRows(k.Guards)...)
	}
	for _, t := range k.turns {
		page.PrintParagraph(t.Guard+": ", t.String())
	}
	if !k.tablesFirst {
		printTables(page, k.Tables)
	}
}

func printTables(page *report.Printer, tables []judge.Table) {
	for _, t := range tables {
		page.PrintParagraph("", "")
		page.PrintParagraph("", t.Title)
		page.PrintTable(lists.Map(t.Head, strings.ToUpper), t.Rows...)
	}
}

func guardRows(guards []guardPrediction) [][]string {
	var rows [][]string
	for _, g := range guards {
		expected := "-"
		if g.Expected != nil {
			expected = fmt.Sprintf("%.4g", *g.Expected)
			if *g.Expected > g.Limit {
				expected += " (unsafe)"
			}
		}
		rows = append(rows, []string{g.ID, fmt.Sprintf("%.4g", g.Limit), expected, g.meaning})
	}
	return rows
}

// describeVersions lists a cell's component versions. It omits Kubernetes if the cell tests Argo
// Rollouts.
func describeVersions(c plan.Cell) string {
	out := slices.DeleteFunc(c.DescribeComponents(), func(text string) bool {
		return strings.HasPrefix(text, scenario.Kubernetes+" ") && c.Versions[scenario.ArgoRollouts] != ""
	})
	return strings.Join(out, ", ")
}
