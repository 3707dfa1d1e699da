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
		"generate as many cases as two idle cores run in this time (default: 8m, and 2m for kubernetes); "+
			"with --chaos, also end each sweep after it (default: no limit)")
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
var drillFlags = []string{"drill", "baselines", "deployment", "statefulset", "set", "guard", "requests", "plugin"}

// whyNoCases returns the reason why the gate runs a drill, or "" if it generates its cases.
func (f *gateFlags) whyNoCases(given func(flag string) bool) string {
	switch i := slices.IndexFunc(drillFlags, given); {
	case !upgradegate.HasCases(f.Component):
		return "only argo-rollouts and kubernetes have generated cases"
	case given("rollout") && (f.Component != scenario.ArgoRollouts || f.ManifestsPath != ""):
		return "with --rollout beside --manifests or another component, the gate runs a drill instead"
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
	runsManifests := why == "" && f.Component == scenario.ArgoRollouts
	if f.SkipsUpgrade && (f.ManifestsPath != "" && !runsManifests || f.ComparesProxyConfig()) {
		return errors.New("--skip-upgrade cannot be combined with istio, or with --manifests that only the upgrade " +
			"uses, because it would leave them untested")
	}
	if why == "" && given("case") && f.ManifestsPath != "" && !runsManifests {
		return errors.New("--case leaves out the upgrade, so for this gate it cannot be combined with --manifests")
	}
	if why == "" {
		f.Cases = &campaign.CaseOptions{Seed: f.cases.seed, Count: upgradegate.CasesWithin(f.Component, f.cases.budget),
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
