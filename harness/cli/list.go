package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/scenarios"
)

func scenarioEntry(s scenario.Scenario) listEntry {
	return listEntry{Name: s.Name, Summary: s.Summary, Group: scenarios.GroupOf(s.Name),
		Featured: slices.Contains(scenarioListing.featured, s.Name), SharesName: slices.Contains(drills.BuiltInNames(), s.Name)}
}

func drillEntry(name string, d *drills.Drill) listEntry {
	return listEntry{Name: name, Summary: d.Metadata.Summary, Group: scenarios.GroupOf(d.Spec.Scenarios[0].Name),
		Featured: slices.Contains(drillListing.featured, name), SharesName: slices.Contains(scenarios.Names(), name)}
}

func newScenarios(a *app) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:               "scenarios [NAME]",
		Short:             "List scenarios, or show the parameters of one",
		Example:           examples("reckon scenarios", "reckon scenarios rollback-window"),
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: cobra.FixedCompletions(scenarios.Names(), cobra.ShellCompDirectiveNoFileComp),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 1 {
				return a.describe(args[0], output)
			}
			return a.list(scenarioListing, lists.Map(scenarios.All(), scenarioEntry), output)
		},
	}
	addOutputFlag(cmd, &output, "text", "json")
	return cmd
}

// newPrinter returns a writer for text and tables on standard output.
func (a *app) newPrinter() *report.Printer { return report.NewPrinter(a.Out, a.textOptions().Width) }

// printJSONOrText prints v as JSON if output is "json", and otherwise calls printText.
func (a *app) printJSONOrText(output string, v any, printText func(*report.Printer)) error {
	if output == "json" {
		return report.EncodeJSON(a.Out, v)
	}
	page := a.newPrinter()
	printText(page)
	return page.Err()
}

func (a *app) list(l listing, all []listEntry, output string) error {
	return a.printJSONOrText(output, all, func(page *report.Printer) {
		if a.writesToTerminal() {
			l.printGroups(page, all)
			return
		}
		// Omit all headings, because scripts read the first column.
		page.PrintColumns(lists.Map(all, func(e listEntry) []string { return []string{e.Name, e.Summary} })...)
	})
}

// scenarioDescription lists a scenario's requirements, components, parameters and guards.
type scenarioDescription struct {
	listEntry
	Needs      []string            `json:"needs"`
	Components map[string][]string `json:"components"` // by provider
	Parameters []parameter         `json:"parameters"`
	Guards     map[string]string   `json:"guards,omitempty"`
	Moves      []scenario.MoveHelp `json:"moves,omitempty"`
}

// parameter is the JSON form of a scenario.Param.
type parameter struct {
	Name    string `json:"name"`
	Type    string `json:"type"`
	Default string `json:"default"`
	Bounds  string `json:"bounds,omitempty"`
	Doc     string `json:"meaning"`
	// shortDoc replaces Doc in text, if it is set.
	shortDoc string
}

func (a *app) describe(name, output string) error {
	s, err := scenarios.Get(name)
	if err != nil {
		return exit.UsageError(fmt.Errorf("%w; available scenarios: %s", err, strings.Join(scenarios.Names(), ", ")))
	}
	needs := s.RequiredCapabilities(s.Defaults())
	d := scenarioDescription{listEntry: scenarioEntry(s), Components: map[string][]string{}}
	for _, p := range scenario.DescribeParams(s.Defaults()) {
		described := parameter{Name: p.Name, Type: p.Type, Default: p.Default, Bounds: p.Bounds, Doc: p.Doc}
		if p.Moves != nil {
			d.Moves, described.shortDoc = p.Moves, p.ShortDoc+"; see the moves below"
		}
		d.Parameters = append(d.Parameters, described)
	}
	for _, need := range needs {
		d.Needs = append(d.Needs, string(need))
	}
	for _, provider := range cluster.Providers() {
		if on := cluster.CapabilitiesOf(provider); len(on.Missing(needs)) == 0 {
			d.Components[provider] = append([]string{scenario.Kubernetes}, s.Components(on)...)
		}
	}
	d.Guards = s.Guards
	return a.printJSONOrText(output, d, func(page *report.Printer) { d.print(page, needs.String()) })
}

func (d scenarioDescription) print(page *report.Printer, needs string) {
	page.PrintParagraph("", d.Name+": "+d.Summary)
	page.PrintParagraph("needs: ", needs)
	for _, provider := range cluster.Providers() {
		if components, ok := d.Components[provider]; ok {
			page.PrintParagraph("components on "+provider+": ", strings.Join(components, ", "))
		}
	}
	page.PrintParagraph("", "")
	var rows [][]string
	for _, p := range d.Parameters {
		rows = append(rows, []string{p.Name, p.Type, p.Default, p.Bounds, cmp.Or(p.shortDoc, p.Doc)})
	}
	page.PrintTable([]string{"PARAMETER", "TYPE", "DEFAULT", "ALLOWED", "MEANING"}, rows...)
	printMoves(page, d.Moves)
	if len(d.Guards) > 0 {
		page.PrintParagraph("", "")
		rows = nil
		for _, name := range slices.Sorted(maps.Keys(d.Guards)) {
			rows = append(rows, []string{name, d.Guards[name]})
		}
		page.PrintTable([]string{"GUARD", "MEANING"}, rows...)
	}
}

func newDrills(a *app) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "drills",
		Short: "List the built-in drills",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			var all []listEntry
			for _, name := range drills.BuiltInNames() {
				d, err := drills.LoadBuiltIn(name)
				if err != nil {
					return err
				}
				all = append(all, drillEntry(name, d))
			}
			return a.list(drillListing, all, output)
		},
	}
	addOutputFlag(cmd, &output, "text", "json")
	return cmd
}
