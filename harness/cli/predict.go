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
	var show predictionDetails
	cmd := &cobra.Command{
		Use:   "predict SCENARIO|DRILL",
		Short: "Predict whether a change is safe, from a simulation and without a cluster",
		Long: `Predict what a scenario or drill would do to a workload. The prediction comes from a
simulation of the controller version, so it needs no cluster. "reckon run" with the
same arguments checks it against the real controller.

` + exitCodes{exit.CodePass: "the prediction was printed, whether safe or unsafe", exit.CodeUsage: "invalid arguments or input"}.help(),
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
			return a.predict(p, output, show)
		},
	}
	addOverrideFlags(cmd, &o)
	cmd.Flags().BoolVar(&show.basis, "basis", false, "also print the controller source lines that each claim is derived from")
	cmd.Flags().BoolVar(&show.trace, "trace", false, "also print the simulation's details, such as each reconcile")
	addOutputFlag(cmd, &output, "text", "json")
	return cmd
}

// predictionDetails selects the optional parts of a prediction's text.
type predictionDetails struct{ basis, trace, meanings bool }

// cellPrediction is the prediction for one cell, as `reckon predict` prints it.
type cellPrediction struct {
	Cell     string `json:"cell"`
	Workload string `json:"workload,omitempty"`
	Event    string `json:"event,omitempty"`
	// Summary is the first sentence of the text output.
	Summary string            `json:"summary"`
	Model   string            `json:"model"`
	Notes   []string          `json:"notes,omitempty"`
	Claims  []claimPrediction `json:"claims"`
	Guards  []guardPrediction `json:"guards"`
	Tables  []judge.Table     `json:"tables"`

	label, versions string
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

func (a *app) predict(p *plan.Plan, output string, show predictionDetails) error {
	show.trace, show.meanings = show.trace || a.verbose, show.basis || a.verbose
	var all []cellPrediction
	for _, c := range p.Cells {
		k, err := predictCell(c, output == "text" && (a.verbose || len(p.Cells) <= report.MaxDetailedRuns))
		if err != nil {
			return exit.UsageError(err)
		}
		all = append(all, k)
	}
	return a.printJSONOrText(output, all, func(page *report.Printer) {
		page.SetColor(a.textOptions().Color)
		if len(all) > 1 {
			printPredictionOverview(page, all)
		}
		for _, k := range all {
			printPrediction(page, k, show)
			page.PrintParagraph("", "")
		}
		if !show.trace && slices.ContainsFunc(all, func(k cellPrediction) bool { return len(k.Tables) > 0 && !k.tablesAreResult }) {
			page.PrintParagraph("", "Use --trace to see the simulation's details, and -v to also explain each claim.")
		}
		page.PrintParagraph("", "Exit code 0: this is only a prediction. `reckon run` checks it on a real controller.")
	})
}

// predictCell returns the prediction for a cell. withAlternatives also searches for parameter values
// that change the result, which is slow: it repeats the prediction dozens of times.
func predictCell(c plan.Cell, withAlternatives bool) (cellPrediction, error) {
	s, params, err := c.LoadScenario()
	if err != nil {
		return cellPrediction{}, err
	}
	in := scenario.PredictionInput{Versions: plan.ModelVersions(c.Versions),
		Capabilities: cluster.CapabilitiesOf(c.Provider), Guards: c.GuardLimits}
	p, err := scenario.Predict(s, params, in)
	if err != nil {
		return cellPrediction{}, err
	}
	k := cellPrediction{
		Cell: c.Name, Workload: p.Workload, Event: p.Event, Model: p.Model, Notes: p.Notes, Tables: p.Tables,
		versions: describeVersions(c), tablesAreResult: p.TablesFirst || len(p.Guards) == 0,
		changed: scenario.ChangedParams(s.Defaults(), params),
	}
	k.label, k.Summary = report.PredictedHeadline(p)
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

// printPredictionOverview prints the worst prediction, followed by one row for each cell.
func printPredictionOverview(page *report.Printer, all []cellPrediction) {
	unsafe := lists.Filter(all, func(k cellPrediction) bool { return k.label == report.LabelPredictedUnsafe })
	unknown := lists.Filter(all, func(k cellPrediction) bool { return k.label != report.LabelPredictedSafe })
	worst := slices.Concat(unsafe, unknown, all)[0]
	page.PrintHeadline(worst.label, worst.Summary,
		fmt.Sprintf("Cells predicted to be unsafe: %d of %d. The first line describes %s.", len(unsafe), len(all), worst.Cell))
	page.PrintParagraph("", "")
	page.PrintTable([]string{"RESULT", "CELL", "WHAT WOULD HAPPEN"},
		lists.Map(all, func(k cellPrediction) []string { return []string{k.label, k.Cell, k.Summary} })...)
	page.PrintParagraph("", "")
}

func printPrediction(page *report.Printer, k cellPrediction, show predictionDetails) {
	details := []string{fmt.Sprintf("%s, %s; not run, only simulated (%s)", k.Cell, k.versions, k.Model)}
	if len(k.changed) > 0 {
		details = append(details, "Parameters: "+strings.Join(k.changed, " "))
	}
	page.PrintHeadline(k.label, k.Summary, details...)
	for _, n := range k.Notes {
		page.PrintParagraph("  Note: ", n)
	}
	printPredictedGuards(page, k, show)
	if k.tablesAreResult {
		printTables(page, k.Tables)
	}
	printPredictedClaims(page, collapseClaims(k.Claims), show)
	if !k.tablesAreResult && show.trace {
		printTables(page, k.Tables)
	}
}

func printPredictedGuards(page *report.Printer, k cellPrediction, show predictionDetails) {
	var rows [][]string
	var alternatives []string
	for _, g := range k.Guards {
		result := "ok"
		if g.Expected == nil {
			result = "not predicted"
		} else if *g.Expected > g.Limit {
			result = "EXCEEDED"
		}
		rows = append(rows, []string{show.name(g.Title, g.ID), report.FormatOptional(g.Expected, g.Unit),
			report.FormatValue(g.Limit, g.Unit), result, g.meaning})
		for _, t := range k.decisive {
			if t.Guard == g.ID {
				alternatives = append(alternatives, cmp.Or(g.Title, g.ID)+": "+t.Describe(g.Unit))
			}
		}
	}
	show.printTable(page, []string{"SAFETY", "PREDICTED", "LIMIT", "RESULT", "MEANING"}, rows)
	if len(alternatives) > 0 {
		page.PrintParagraph("", "")
	}
	for _, text := range alternatives {
		page.PrintParagraph("- ", text)
	}
}

func printPredictedClaims(page *report.Printer, claims []claimPrediction, show predictionDetails) {
	var rows [][]string
	for _, c := range claims {
		rows = append(rows, []string{show.name(c.Title, c.ID), judge.FormatClaimValue(c.Predicted, c.Unit), c.Sentence})
		if show.basis {
			for _, b := range c.Basis {
				rows = append(rows, []string{"", "", "basis: " + b})
			}
		}
	}
	show.printTable(page, []string{"CLAIM", "PREDICTED", "MEANING"}, rows)
}

// name returns the title of a claim or guard. Detailed output adds the ID, which drill files and JSON use.
func (show predictionDetails) name(title, id string) string {
	if show.meanings && title != "" && title != id {
		return title + " (" + id + ")"
	}
	return cmp.Or(title, id)
}

// printTable prints a table whose last column, the meaning, appears only in detailed output.
func (show predictionDetails) printTable(page *report.Printer, head []string, rows [][]string) {
	if len(rows) == 0 {
		return
	}
	if !show.meanings {
		head = head[:len(head)-1]
		rows = lists.Map(rows, func(row []string) []string { return row[:len(head)] })
	}
	page.PrintParagraph("", "")
	page.PrintTable(head, rows...)
}

func printTables(page *report.Printer, tables []judge.Table) {
	for _, t := range tables {
		page.PrintParagraph("", "")
		page.PrintParagraph("", t.Title)
		page.PrintTable(lists.Map(t.Head, strings.ToUpper), t.Rows...)
	}
}

// describeVersions lists a cell's component versions. It omits Kubernetes if the cell tests Argo
// Rollouts.
func describeVersions(c plan.Cell) string {
	out := slices.DeleteFunc(c.DescribeComponents(), func(text string) bool {
		return strings.HasPrefix(text, scenario.Kubernetes+" ") && c.Versions[scenario.ArgoRollouts] != ""
	})
	return strings.Join(out, ", ")
}
