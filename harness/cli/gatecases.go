package cli

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

// caseFlags select the generated cases of a gate. The budget and the seed also apply to its chaos sweeps.
type caseFlags struct {
	budget time.Duration
	seed   int64
	only   []int
}

func (f *caseFlags) add(cmd *cobra.Command) {
	cmd.Flags().DurationVar(&f.budget, "budget", 0,
		fmt.Sprintf("generate as many cases as two idle cores run in this time "+
			"(default %.0fm); with --chaos, also end each sweep after it (default: no limit)",
			upgradegate.DefaultBudget.Minutes()))
	cmd.Flags().Int64Var(&f.seed, "seed", 1, "seed of the generated cases, and of the order of a chaos sweep")
	cmd.Flags().IntSliceVar(&f.only, "case", nil,
		"run only the generated cases with these numbers; --budget then limits the runs that shrink them")
	setFlagGroup(cmd, workloadFlags, "budget", "seed", "case")
	addPreRunCheck(cmd, func(*cobra.Command) error {
		if i := slices.IndexFunc(f.only, func(n int) bool { return n < 1 || n > upgradegate.MaxCases }); i >= 0 {
			return fmt.Errorf("--case: invalid number %d, expected 1 to %d", f.only[i], upgradegate.MaxCases)
		}
		return checkBudget(f.budget)
	})
}

// drillFlags give the gate something that only a drill can use.
var drillFlags = []string{"drill", "baselines", "rollout", "deployment", "statefulset", "set", "guard",
	"requests", "plugin"}

// whyNoCases returns the reason why the gate runs a drill, or "" if it generates its cases.
func (f *gateFlags) whyNoCases(given func(flag string) bool) string {
	switch i := slices.IndexFunc(drillFlags, given); {
	case f.Component != scenario.ArgoRollouts:
		return "only argo-rollouts has generated cases"
	case i >= 0:
		return "with --" + drillFlags[i] + ", the gate runs a drill instead of generated cases"
	case f.Provider != "" && f.Provider != cluster.ProviderEmbedded:
		return "generated cases run only on the embedded provider"
	case f.recorded != "" && !upgradegate.HasGeneratedRuns(f.recorded):
		return f.recorded + " has no recording of a generated case"
	}
	return ""
}

// selectCases sets f.Cases, unless the gate runs a drill.
func (f *gateFlags) selectCases(cmd *cobra.Command) error {
	given := func(name string) bool { // an empty value, as from an unset shell variable, is ignored
		return cmd.Flags().Changed(name) && !slices.Contains([]string{"", "[]", "false"}, cmd.Flag(name).Value.String())
	}
	why := f.whyNoCases(given)
	if f.SkipsUpgrade && (f.ManifestsPath != "" || f.ComparesProxyConfig()) {
		return errors.New("--skip-upgrade cannot be combined with --manifests or istio, because it would " +
			"leave them untested")
	}
	if given("case") && f.ManifestsPath != "" {
		return errors.New("--case runs only the cases that it names, so it cannot be combined with --manifests")
	}
	if why == "" {
		f.Cases = &campaign.CaseOptions{Seed: f.cases.seed, Count: upgradegate.CasesWithin(f.cases.budget),
			Only: f.cases.only}
		if given("case") && !given("budget") {
			f.Cases.Count = len(f.cases.only)
		}
		return nil
	}
	for _, flag := range []string{"case", "shard"} {
		if given(flag) {
			return fmt.Errorf("--%s selects generated cases, but %s", flag, why)
		}
	}
	for _, flag := range []string{"budget", "seed"} {
		if given(flag) && f.Chaos == nil {
			return fmt.Errorf("--%s requires --chaos or generated cases, but %s", flag, why)
		}
	}
	return nil
}
