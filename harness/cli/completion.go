package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/upgradegate"
	"reckon.dev/reckon/scenarios"
)

// complete registers fixed shell completions for a flag.
func complete(cmd *cobra.Command, flag string, values []string) {
	completeBy(cmd, flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}

func completeBy(cmd *cobra.Command, flag string, by cobra.CompletionFunc) {
	if err := cmd.RegisterFlagCompletionFunc(flag, by); err != nil {
		panic(err) // the flag does not exist or already has a completion
	}
}

// completeDrills provides shell completion for a drill argument: built-in drills, scenarios and
// file names.
func completeDrills(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	names := append(drills.BuiltInNames(), scenarios.Names()...)
	slices.Sort(names)
	return slices.Compact(names), cobra.ShellCompDirectiveDefault
}

// completeSet provides shell completion for --set: the parameters of the drill in args, or of all
// scenarios if there is none. For an enumerated parameter it also offers the values.
func completeSet(_ *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	var out []string
	for _, s := range scenariosOf(args) {
		for _, p := range scenario.DescribeParams(s.Defaults()) {
			out = append(out, p.Name+"=")
			if strings.HasPrefix(typed, p.Name+"=") {
				for _, value := range p.Enum {
					out = append(out, p.Name+"="+value)
				}
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out), cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
}

func scenariosOf(args []string) []scenario.Scenario {
	if len(args) == 0 || args[0] == drills.StdinName {
		return scenarios.All()
	}
	d, err := drills.Find(args[0])
	if err != nil {
		return scenarios.All()
	}
	var out []scenario.Scenario
	for _, named := range d.Spec.Scenarios {
		if s, err := scenarios.Get(named.Name); err == nil {
			out = append(out, s)
		}
	}
	return out
}

// completeVersion provides shell completion for --version: COMPONENT=VERSION for each release that
// is known to build.
func completeVersion(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	var names []string
	for _, s := range scenariosOf(args) {
		names = append(names, scenario.VersionedComponents(s, cluster.AllCapabilities())...)
	}
	slices.Sort(names)
	return versionsOfComponents(slices.Compact(names)), cobra.ShellCompDirectiveNoFileComp
}

func versionsOfComponents(names []string) []string {
	var out []string
	for _, name := range names {
		for _, version := range toolchain.ComponentByName(name).Known {
			out = append(out, name+"="+version)
		}
	}
	return out
}

// completeCampaigns returns a shell completion function that offers the campaign IDs in the results
// directory, newest first.
func completeCampaigns(results *string, others cobra.ShellCompDirective) cobra.CompletionFunc {
	return func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		all, err := campaign.List(*results)
		if err != nil {
			return nil, others
		}
		var out []string
		for _, m := range slices.Backward(all) {
			out = append(out, m.ID)
		}
		return out, others | cobra.ShellCompDirectiveKeepOrder
	}
}

// completeGate provides shell completion for `reckon gate`: first a component, then its known
// releases.
func completeGate(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return []string{scenario.ArgoRollouts, scenario.Kubernetes, "istio"}, cobra.ShellCompDirectiveNoFileComp
	}
	return toolchain.ComponentByName(upgradegate.ComponentName(args[0])).Known, cobra.ShellCompDirectiveNoFileComp
}
