package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// A flagGroup is a heading in the full help of a command.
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
// command calls setFlagGroup.
var flagGroups = []struct {
	group flagGroup
	names []string
}{
	{workloadFlags,
		[]string{"workload", "all", "question", "manifests", "rollout", "deployment", "statefulset", "drill", "set",
			"requests", "plugin"}},
	{imageFlags, []string{realImagesFlag, "map-image", "with"}},
	{renderingFlags, []string{"settings-file", "exclude", "values", "release", "repo", "allow-dir", "render-timeout"}},
	{versionFlags,
		[]string{"version", "kubernetes", "from", "to", "component", "good", "bad", "source", "baselines", "recorded"}},
	{decisionFlags, []string{"fail-on", "guard", "against", "known-findings", "strict", requireCompleteFlag,
		"allow-not-run"}},
	{fixingFlags, nil},
	{searchingFlags, []string{"deep", "search", "moves", "most", "confirm"}},
	{faultFlags, []string{"chaos", "faults", "budget", "seed"}},
	{executionFlags,
		[]string{"parallel", "repeat", "real-time", resumeFlag, "shard", "label-filter", "sem-ver-filter", "plan",
			"for"}},
	{outputFlags, []string{"output", "results", "junit", "print-drill", "explain", "basis", "trace", "ginkgo"}},
	{localFlags, []string{"provider", "node-image", "keep", "name", "nodes", "workers", "audit"}},
	{existingFlags, []string{"context", "kubeconfig", "trust", "allow-drift", "controller-namespace", "subject"}},
	{inJobFlags, []string{"on", "image", "namespace", "shards", "cpu", "arch"}},
	{istioFlags, []string{"mesh-config", "setting", "old-setting", "new-setting"}},
	{otherFlags, nil},
}

// A help with fewer flags than minGroupedFlags has one list.
const minGroupedFlags = 10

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

// groupedFlagsHelp returns the part of cmd's full help that lists its own flags in groups.
func groupedFlagsHelp(cmd *cobra.Command, width int) string {
	var sections []string
	for _, g := range flagGroups {
		members := pflag.NewFlagSet("", pflag.ContinueOnError)
		for _, f := range visibleFlags(cmd) {
			if flagGroupOf(f) == g.group {
				members.AddFlag(f)
			}
		}
		if members.HasFlags() {
			sections = append(sections, string(g.group)+" flags:\n"+members.FlagUsagesWrapped(width))
		}
	}
	return strings.TrimRight(strings.Join(sections, "\n"), "\n")
}
