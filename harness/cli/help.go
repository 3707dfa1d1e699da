package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

// helpWidth is the width of the help text when standard output is not a terminal.
const helpWidth = 80

// detailsHeading starts the part of a command's description that only the full help has. That part
// ends at the exit codes.
const detailsHeading = "Details:"

// shortHelpExamples is how many examples the short help has, so the common ones must come first.
const shortHelpExamples = 4

// commonCommands are the commands on the first page of the help.
var commonCommands = []string{"check", "test", "gate", "run", "drills", "report", "doctor", "clean"}

// commonFlags has the flags in the short help of a command, in order. A command without an entry
// shows all its own flags.
var commonFlags = map[string][]string{
	"reckon":       {"version"},
	"reckon check": {"against", "fix", "diff", "fail-on", "values", "exclude", "explain", "output"},
	"reckon test":  {"against", "workload", "question", "all", "fail-on", "real-images", "output"},
	"reckon gate":  {"manifests", "budget", "accept", resumeFlag, "output"},
	istioGatePath:  {"manifests", "against", "mesh-config", "fail-on", "accept", "output"},
	"reckon run":   {"set", "version", "rollout", "fail-on", "repeat", resumeFlag, "junit", "output"},

	"reckon predict":   {"set", "version", "rollout", "deployment", "statefulset", "trace", "output"},
	"reckon plan":      {"set", "version", "rollout", "shards", "context", "output"},
	"reckon plan gate": {"manifests", "budget", "drill", "output"},
	"reckon search":    {"rollout", "deployment", "statefulset", "moves", "from", "to", "confirm", "output"},
	"reckon chaos":     {"rollout", "set", "version", "budget", "faults", resumeFlag, "output"},
	"reckon bisect":    {"good", "bad", "component", "set", "rollout", "output"},
	"reckon watch":     {"context", "namespace", "all", "for", "fail-on", "output"},
}

// istioGatePath is the key of `reckon gate istio --help`, where istio is an argument.
const istioGatePath = "reckon gate istio"

// useShortHelp makes root and its subcommands print the short help, and with -v the full one, which
// lists the flags in groups. Flags are wrapped at width.
func (a *app) useShortHelp(root *cobra.Command, width int) {
	const ownFlags = "Flags:\n{{.LocalFlags.FlagUsagesWrapped %d | trimTrailingWhitespaces}}"
	template := strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages", fmt.Sprintf(".FlagUsagesWrapped %d", width))
	root.SetUsageTemplate(template)
	printFullHelp := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if !a.verbose {
			fmt.Fprintln(cmd.OutOrStdout(), shortHelp(cmd, width))
			return
		}
		if len(visibleFlags(cmd)) >= minGroupedFlags {
			// Cobra's template functions are global, so insert the text as a constant.
			groups := fmt.Sprintf("{{%q}}", groupedFlagsHelp(cmd, width))
			cmd.SetUsageTemplate(strings.Replace(template, fmt.Sprintf(ownFlags, width), groups, 1))
		}
		printFullHelp(cmd, args)
	})
}

// shortHelp returns the help of cmd without details, and without rare examples, commands and flags.
func shortHelp(cmd *cobra.Command, width int) string {
	description := cmp.Or(cmd.Long, cmd.Short)
	if start, details, ok := strings.Cut(description, detailsHeading); ok {
		_, codes, _ := strings.Cut(details, exitCodesHeading)
		description = start + exitCodesHeading + codes
	}
	usage, more := cmd.UseLine(), "all flags and details"
	if cmd.HasSubCommands() && cmd.Use == cmd.Name() { // it takes no arguments of its own
		usage = cmd.CommandPath() + " COMMAND [flags]"
	}
	if !cmd.HasParent() {
		more = `all commands, and "reckon COMMAND --help" for one`
	}
	sections := []string{strings.TrimSpace(description), "Usage:\n  " + usage}
	if cmd.HasExample() {
		lines := strings.Split(cmd.Example, "\n")
		sections = append(sections, "Examples:\n"+strings.Join(lines[:min(len(lines), shortHelpExamples)], "\n"))
	}
	if cmd.HasAvailableSubCommands() {
		sections = append(sections, shortCommandsHelp(cmd))
	}
	sections = append(sections, "Flags:\n"+strings.TrimRight(shortHelpFlags(cmd).FlagUsagesWrapped(width), "\n"),
		fmt.Sprintf("Use \"%s --help -v\" for %s.", cmd.CommandPath(), more))
	return strings.Join(sections, "\n\n")
}

func shortCommandsHelp(parent *cobra.Command) string {
	text := "Commands:"
	for _, cmd := range parent.Commands() {
		if cmd.IsAvailableCommand() && (parent.HasParent() || slices.Contains(commonCommands, cmd.Name())) {
			text += fmt.Sprintf("\n  %-*s %s", cmd.NamePadding(), cmd.Name(), cmd.Short)
		}
	}
	return text
}

func shortHelpFlags(cmd *cobra.Command) *pflag.FlagSet {
	path := cmd.CommandPath()
	if path == "reckon gate" && upgradegate.ComponentName(cmd.Flags().Arg(0)) == scenario.Istiod {
		path = istioGatePath
	}
	flags := visibleFlags(cmd)
	if names, ok := commonFlags[path]; ok {
		flags = lists.Map(names, cmd.Flag)
	}
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	set.SortFlags = false
	for _, f := range append(flags, cmd.Flag("verbose")) {
		set.AddFlag(f)
	}
	return set
}
