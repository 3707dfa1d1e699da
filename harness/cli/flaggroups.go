package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

// A flagGroup is a heading in the help of a command.
type flagGroup string

const (
	workloadFlags  flagGroup = "Workload"
	imageFlags     flagGroup = "Real image"
	renderingFlags flagGroup = "Rendering"
	versionFlags   flagGroup = "Version"
	decisionFlags  flagGroup = "Pass or fail"
	fixingFlags    flagGroup = "Fix"
	searchingFlags flagGroup = "Search"
	faultFlags     flagGroup = "Fault"
	executionFlags flagGroup = "Execution"
	outputFlags    flagGroup = "Output"
	localFlags     flagGroup = "Local cluster"
	existingFlags  flagGroup = "Existing cluster"
	inJobFlags     flagGroup = "Job"
	istioFlags     flagGroup = "Istio"
	otherFlags     flagGroup = "Other"
)

// flagGroups lists the groups in the order of the help, with the flags that belong to each unless a
// command calls setFlagGroup. A long help shows only the names of an advanced group's flags.
var flagGroups = []struct {
	group    flagGroup
	advanced bool
	names    []string
}{
	{workloadFlags, false, []string{"workload", "all", "question", "manifests", "rollout", "deployment", "statefulset", "drill", "set",
		"requests", "plugin"}},
	{imageFlags, false, []string{realImagesFlag, "map-image", "with"}},
	{renderingFlags, false, []string{"settings-file", "exclude", "values", "release", "repo", "allow-dir", "render-timeout"}},
	{versionFlags, false, []string{"version", "kubernetes", "from", "to", "component", "good", "bad", "source", "baselines", "recorded"}},
	{decisionFlags, false, []string{"fail-on", "guard", "against", "known-findings", "strict", requireCompleteFlag,
		"allow-not-run"}},
	{fixingFlags, false, nil},
	{searchingFlags, false, []string{"deep", "search", "moves", "most", "confirm"}},
	{faultFlags, false, []string{"chaos", "faults", "budget", "seed"}},
	{executionFlags, false, []string{"parallel", "repeat", "real-time", resumeFlag, "shard", "label-filter", "sem-ver-filter", "plan",
		"for"}},
	{outputFlags, false, []string{"output", "results", "junit", "print-drill", "explain", "basis", "trace", "ginkgo"}},
	{localFlags, false, []string{"provider", "node-image", "keep", "name", "nodes", "workers", "audit"}},
	{existingFlags, true, []string{"context", "kubeconfig", "trust", "allow-drift", "controller-namespace", "subject"}},
	{inJobFlags, true, []string{"on", "image", "namespace", "shards", "cpu", "arch"}},
	{istioFlags, true, []string{"mesh-config", "setting", "old-setting", "new-setting"}},
	{otherFlags, false, nil},
}

// A help with fewer flags than minGroupedFlags has one list, and one with fewer than
// minAbridgedFlags describes every flag.
const (
	minGroupedFlags  = 10
	minAbridgedFlags = 20
)

const flagGroupAnnotation = "reckon-group"

// setFlagGroup moves flags of cmd to another group than the one that flagGroups has for their names.
func setFlagGroup(cmd *cobra.Command, group flagGroup, names ...string) {
	for _, name := range names {
		if err := cmd.Flags().SetAnnotation(name, flagGroupAnnotation, []string{string(group)}); err != nil {
			panic(err) // the flag does not exist
		}
	}
}

func flagGroupOf(f *pflag.Flag) flagGroup {
	if set := f.Annotations[flagGroupAnnotation]; len(set) > 0 {
		return flagGroup(set[0])
	}
	for _, g := range flagGroups {
		if slices.Contains(g.names, f.Name) {
			return g.group
		}
	}
	return otherFlags
}

// visibleFlags returns the flags that cmd's help lists as its own, without --help.
func visibleFlags(cmd *cobra.Command) (out []*pflag.Flag) {
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			out = append(out, f)
		}
	})
	return out
}

// useGroupedHelp makes root and its subcommands list their flags in groups, wrapped at width.
func (a *app) useGroupedHelp(root *cobra.Command, width int) {
	const ownFlags = "Flags:\n{{.LocalFlags.FlagUsagesWrapped %d | trimTrailingWhitespaces}}"
	template := strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages", fmt.Sprintf(".FlagUsagesWrapped %d", width))
	root.SetUsageTemplate(template)
	printHelp := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if len(visibleFlags(cmd)) >= minGroupedFlags {
			// Cobra's template functions are global and cannot see a, so insert the text as a constant.
			groups := fmt.Sprintf("{{%q}}", a.flagsHelp(cmd, width))
			cmd.SetUsageTemplate(strings.Replace(template, fmt.Sprintf(ownFlags, width), groups, 1))
		}
		printHelp(cmd, args)
	})
}

// flagsHelp returns the part of cmd's help that lists its own flags in groups.
func (a *app) flagsHelp(cmd *cobra.Command, width int) string {
	flags := visibleFlags(cmd)
	namesIstio := upgradegate.ComponentName(cmd.Flags().Arg(0)) == scenario.Istiod // as in: reckon gate istio --help
	var sections []string
	var abridged [][]string
	for _, g := range flagGroups {
		members := pflag.NewFlagSet("", pflag.ContinueOnError)
		var names []string
		for _, f := range flags {
			if flagGroupOf(f) == g.group {
				members.AddFlag(f)
				names = append(names, "--"+f.Name)
			}
		}
		isAskedFor := a.verbose || g.group == istioFlags && namesIstio
		switch {
		case len(names) == 0:
		case g.advanced && len(flags) >= minAbridgedFlags && !isAskedFor:
			abridged = append(abridged, []string{string(g.group) + ":", strings.Join(names, ", ")})
		default:
			sections = append(sections, string(g.group)+" flags:\n"+members.FlagUsagesWrapped(width))
		}
	}
	if len(abridged) > 0 {
		var b strings.Builder
		report.NewPrinter(&b, width).PrintSection("More flags (--help -v describes them):", abridged...)
		sections = append(sections, b.String())
	}
	return strings.TrimRight(strings.Join(sections, "\n"), "\n")
}
