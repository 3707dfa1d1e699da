package cli

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios"
)

// TestPages checks that the generated pages in docs are up to date. `make pages` regenerates them.
func TestPages(t *testing.T) {
	t.Parallel()
	for name, write := range map[string]func(*testing.T, io.Writer){
		"commands.md": commandsPage, "scenarios.md": scenariosPage, "shipped-drills.md": drillsPage,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var b strings.Builder
			write(t, &b)
			golden.Check(t, "../"+root+"/docs/"+name, []byte(b.String()))
		})
	}
}

const generatedNotice = "Made of the code by `make pages`; a test fails where it is stale."

func commandsPage(_ *testing.T, w io.Writer) {
	top := newRoot(&app{Environment: Environment{Out: io.Discard, Err: io.Discard, Getenv: func(string) string { return "" },
		Clock: clock.RealClock{}}})
	fmt.Fprintf(w, "# Commands\n\nWhat `reckon COMMAND --help` says. What exit codes mean in full: [exit-codes.md](exit-codes.md).\n%s\n\n",
		generatedNotice)
	fmt.Fprint(w, "| command | does |\n|---|---|\n")
	var all []*cobra.Command
	var collect func(*cobra.Command)
	collect = func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			if sub.Name() == "help" || sub.Name() == "completion" || sub.Hidden {
				continue
			}
			if sub.Name() != "cluster" { // it only groups subcommands
				all = append(all, sub)
			}
			collect(sub)
		}
	}
	collect(top)
	for _, c := range all {
		name := strings.TrimPrefix(c.CommandPath(), "reckon ")
		fmt.Fprintf(w, "| [`%s`](#%s) | %s |\n", name, strings.ReplaceAll(name, " ", "-"), escapeCell(c.Short))
	}
	fmt.Fprint(w, "| `completion SHELL` | Print completion for bash, zsh, fish or powershell |\n\n")
	fmt.Fprintf(w, "Every command takes these flags:\n\n```text\n%s```\n", top.PersistentFlags().FlagUsages())
	for _, c := range all {
		c.InitDefaultHelpFlag()
		_ = c.Flags().MarkHidden("help")
		fmt.Fprintf(w, "\n## %s\n\n```text\n%s\n\nUsage:\n  %s\n", strings.TrimPrefix(c.CommandPath(), "reckon "),
			strings.TrimSpace(orShort(c)), c.UseLine())
		if c.HasExample() {
			fmt.Fprintf(w, "\nExamples:\n%s\n", c.Example)
		}
		if flags := c.LocalNonPersistentFlags().FlagUsages(); flags != "" {
			fmt.Fprintf(w, "\nFlags:\n%s", flags)
		}
		fmt.Fprint(w, "```\n")
	}
}

func orShort(c *cobra.Command) string {
	if c.Long != "" {
		return c.Long
	}
	return c.Short
}

func scenariosPage(t *testing.T, w io.Writer) {
	fmt.Fprintf(w, `# Scenarios

What can be asked of a controller. Each is answered by `+"`reckon predict NAME`"+` without a cluster and by `+
		"`reckon run NAME`"+` with a real
controller; the page behind a name says what happens, what is predicted and from which lines of source, and what real controllers did.
%s

| scenario | asks | clusters |
|---|---|---|
`, generatedNotice)
	for _, s := range scenarios.All() {
		// A package with several scenarios has a page for each.
		dir := strings.TrimPrefix(reflect.TypeOf(s.Defaults()).Elem().PkgPath(), "reckon.dev/reckon/")
		page := path.Join(dir, s.Name+".md")
		if _, err := os.Stat(path.Join(root, page)); err != nil {
			page = path.Join(dir, "README.md")
		}
		if _, err := os.Stat(path.Join(root, page)); err != nil {
			t.Errorf("%s has no page: %v", s.Name, err)
		}
		var on []string
		for _, provider := range cluster.Providers() {
			if len(cluster.CapabilitiesOf(provider).Missing(s.RequiredCapabilities(s.Defaults()))) == 0 {
				on = append(on, provider)
			}
		}
		fmt.Fprintf(w, "| [`%s`](../%s) | %s | %s |\n", s.Name, page, escapeCell(s.Summary), strings.Join(on, ", "))
	}
	fmt.Fprint(w, `
## Parameters and guards

Set with `+"`--set NAME=VALUE`"+`, or below `+"`params`, `matrix` and `guards`"+
		` of a [drill file](drills.md). Durations are text with a unit.
`)
	for _, s := range scenarios.All() {
		fmt.Fprintf(w, "\n### %s\n\n| parameter | type | default | bounds | meaning |\n|---|---|---|---|---|\n", s.Name)
		for _, p := range scenario.DescribeParams(s.Defaults()) {
			fmt.Fprintf(w, "| `%s` | %s | `%s` | %s | %s |\n", p.Name, p.Type, escapeCell(p.Default),
				escapeCell(p.Bounds), escapeCell(p.Doc))
		}
		if len(s.Guards) > 0 {
			fmt.Fprint(w, "\n| guard | meaning |\n|---|---|\n")
			for _, name := range slices.Sorted(maps.Keys(s.Guards)) {
				fmt.Fprintf(w, "| `%s` | %s |\n", name, escapeCell(s.Guards[name]))
			}
		}
	}
}

func drillsPage(t *testing.T, w io.Writer) {
	fmt.Fprintf(w, "# Shipped drills\n\n`reckon run NAME` runs one, `reckon plan NAME` says what that would be. Each is a [drill file](drills.md) to copy from.\n%s\n\n",
		generatedNotice)
	fmt.Fprint(w, "| drill | plays | runs | on |\n|---|---|---:|---|\n")
	for _, name := range drills.BuiltInNames() {
		d, err := drills.LoadBuiltIn(name)
		if err != nil {
			t.Fatal(err)
		}
		p, err := plan.New(d, plan.Overrides{})
		if err != nil {
			t.Fatal(err)
		}
		runs := 0
		for _, c := range p.Cells {
			runs += c.Repetitions
		}
		fmt.Fprintf(w, "| [`%s`](../drills/%s.yaml) | %s | %d | %s |\n", name, name, escapeCell(d.Metadata.Summary),
			runs, p.Cells[0].Provider)
	}
}

// escapeCell escapes text for a Markdown table cell.
func escapeCell(text string) string {
	return strings.NewReplacer("|", `\|`, "\n", " ", "<", "&lt;").Replace(text)
}
