package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/harness/workflow/upgradegate"
	"reckon.dev/reckon/scenarios/istiod/istioconfig"
)

// envOutput is the output format that prints the resolved version queries as an environment variable.
const envOutput = "env"

func newPlan(a *app) *cobra.Command {
	var o plan.Overrides
	var live liveDrillFlags
	var output string
	var shards int
	cmd := &cobra.Command{
		Use:   "plan DRILL|SCENARIO",
		Short: "Show what a drill would run, without running it",
		Long: `Show a drill's cells (test cases), versions, clusters and expected duration.
-o env prints the variable RECKON_RESOLVED, which makes other commands, such as
shards, use the same releases for "latest" and lines such as v1.9.x.

With --context and --rollout, show each write that the drill would make to your
Rollout, its predicted effect, and what would be left if Reckon crashed then.
This needs only read access. -o role prints the RBAC objects for the run.

` + exitCodes{
			exit.CodeUsage:   "invalid arguments or input, or a version cannot be resolved",
			exit.CodeRefused: "the cluster is not trusted, or the Rollout is not ready for a drill",
		}.help(exit.CodePass),
		Example: examples("reckon plan default", "reckon plan my-drill.yaml -o json", "reckon plan default --shards 4 -o github",
			"sed s/v1.8.2/v1.9.2/ my-drill.yaml | reckon plan -",
			"reckon plan staged-rollback --context stage --rollout shop/checkout"),
		Args:              requireDrillArg,
		ValidArgsFunction: completeDrills,
		RunE: func(cmd *cobra.Command, args []string) error {
			if live.context != "" || output == roleOutput {
				return a.planLiveDrill(cmd.Context(), args[0], live, o, output)
			}
			o.Resolver = a.newResolver(cmd.Context(), false)
			p, err := resolve.PlanDrill(cmd.Context(), args[0], o)
			if err != nil {
				return err
			}
			if output == envOutput {
				_, err := fmt.Fprintf(a.Out, "%s=%s\n", resolve.ResolvedEnvVar, resolve.FormatResolved(p.Resolved))
				return err
			}
			if shards != 0 {
				return a.printShardPlan(p, shards, output)
			}
			return a.outputPlan(p, output)
		},
	}
	cmd.AddCommand(interruptible(newGatePlan(a)))
	addOverrideFlags(cmd, &o)
	addRealTimeFlag(cmd, &o.RealTime)
	addRealImageFlags(cmd, &o.RealImageOverrides)
	addParallelFlag(cmd, &o.Parallel)
	addFailOnFlag(cmd, &o.FailOn, failOnUsage)
	live.add(cmd)
	live.rbac.add(cmd)
	live.rbac.addControllerNamespace(cmd)
	addAllowDriftFlag(cmd, &live.allowDrift)
	cmd.Flags().IntVar(&shards, "shards", 0, "split the cells across this many machines; -o github or -o gitlab prints the CI matrix")
	addOutputFlag(cmd, &output, "text", "json", "github", "gitlab", envOutput, roleOutput)
	addPreRunCheck(cmd, func(*cobra.Command) error {
		if shards == 0 && (output == "github" || output == "gitlab") {
			return fmt.Errorf("-o %s requires --shards", output)
		}
		if output == envOutput && live.context != "" {
			return errors.New("-o env cannot be combined with --context")
		}
		return nil
	})
	setFlagGroup(cmd, executionFlags, "shards")
	return cmd
}

// planView is a plan as `reckon plan` prints it.
type planView struct {
	*plan.Plan
	Hash  string   `json:"hash"`
	Notes []string `json:"notes,omitempty"`
	// UserManifests maps the cells that use the user's manifests to their path, and manifestsSummary
	// counts them. Only a gate's plan has them.
	UserManifests    map[string]string `json:"userManifests,omitzero"`
	manifestsSummary string
}

func newPlanView(p *plan.Plan) planView {
	return planView{Plan: p, Hash: p.Hash(), Notes: slices.Concat(planVersionNotes(p), p.ScenarioNotes())}
}

func (a *app) outputPlan(p *plan.Plan, output string) error {
	view := newPlanView(p)
	return a.printJSONOrText(output, view, view.print)
}

func (a *app) outputGatePlan(g *upgradegate.Gate, p *plan.Plan, output string) error {
	view := newPlanView(p)
	view.UserManifests, view.manifestsSummary = g.UserManifests(p), g.DescribeManifests(p)
	return a.printJSONOrText(output, view, view.print)
}

func (v planView) print(page *report.Printer) {
	p := v.Plan
	page.PrintParagraph("", fmt.Sprintf("drill %s: %s, about %s with %d at a time, hash %s", p.Drill, plural.Count(len(p.Cells), "cell"),
		p.ExpectedDuration().Round(time.Second), p.ConcurrentRuns(), v.Hash))
	if v.UserManifests != nil {
		page.PrintParagraph("", v.manifestsSummary)
	}
	page.PrintParagraph("", "")
	var rows [][]string
	for _, c := range p.Cells {
		rows = append(rows, []string{c.Name, strings.Join(c.DescribeComponents(), ", "), c.Provider, clusterOf(c),
			strconv.Itoa(c.Repetitions),
			c.ExpectedDuration().Round(time.Second).String(), fmt.Sprintf("claims %s, guards %s", c.Gate.Claims, c.Gate.Guards)})
	}
	head := []string{"CELL", "VERSIONS", "PROVIDER", "CLUSTER", "REPEAT", "DURATION", "GATE"}
	if v.UserManifests != nil {
		head = slices.Insert(head, 1, "MANIFESTS")
		for i, c := range p.Cells {
			rows[i] = slices.Insert(rows[i], 1, v.manifestsOf(c))
		}
	}
	page.PrintTable(head, rows...)
	page.PrintParagraph("", "")
	for _, note := range slices.Concat(v.Notes, p.ShorteningNotes()) {
		page.PrintParagraph("note: ", note)
	}
	for _, line := range resourceNotes(p) {
		page.PrintParagraph("", line)
	}
}

func (v planView) manifestsOf(c plan.Cell) string {
	if v.UserManifests[c.Name] != "" {
		return "yours"
	}
	return "sample"
}

func clusterOf(c plan.Cell) string {
	if c.SharesCluster {
		return "shared"
	}
	return "own"
}

// resourceNotes returns sentences for `reckon plan` that describe the clusters that running the
// plan creates.
func resourceNotes(p *plan.Plan) []string {
	var out []string
	for _, name := range cluster.Providers() {
		provider, _ := cluster.Describe(name) // cannot fail: name comes from Providers
		on := slices.DeleteFunc(slices.Clone(p.Cells), func(c plan.Cell) bool { return c.Provider != name })
		if slices.ContainsFunc(on, func(c plan.Cell) bool { return !c.SharesCluster }) {
			out = append(out, "own: each run creates, and afterwards removes, "+provider.CreatedResourcesText)
		}
		if slices.ContainsFunc(on, func(c plan.Cell) bool { return c.SharesCluster }) {
			out = append(out, "shared: runs with the same versions use separate namespaces in "+provider.CreatedResourcesText)
		}
	}
	return append(out, "No other cluster or kubeconfig is changed.")
}

// planVersionNotes returns a warning for each component version in the plan that Reckon's
// controller models have not been verified against.
func planVersionNotes(p *plan.Plan) []string {
	used := scenario.VersionSet{}
	for _, c := range p.Cells {
		if c.Scenario == istioconfig.Name || c.IsRepeatable() { // they use no model
			continue
		}
		for component, version := range c.Versions {
			used.Add(component, version)
			used.Add(component, c.UpgradeVersions[component]...)
		}
	}
	return used.CoverageNotes()
}
