package upgradegate

import (
	"context"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/chaos"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// planSweeps plans the chaos sweeps of the old and the new version. They test the user's workload with
// the default script, because --set and --guard refer to the gate's drill.
func (f *Gate) planSweeps(ctx context.Context) ([]campaign.Manifest, error) {
	o := chaos.Options{ChaosOptions: *f.Chaos,
		Overrides: plan.Overrides{KubernetesVersion: f.KubernetesVersion, Parallel: f.Parallel, Resolver: f.Resolver}}
	switch f.Component {
	case scenario.ArgoRollouts:
		o.RolloutPath, o.Plugins = f.RolloutPath, f.Plugins
	case scenario.Kubernetes, scenario.ControllerManager:
		o.DefaultScenario, o.DeploymentPath, o.StatefulSetPath = "deployment", f.DeploymentPath, f.StatefulSetPath
	default:
		return nil, fmt.Errorf("--chaos is not supported for %s; it works only for argo-rollouts and kubernetes", f.Component)
	}
	var sweeps []campaign.Manifest
	for _, version := range []string{f.OldVersion, f.NewVersion} {
		o.Versions = append(slices.Clone(f.Versions), f.Component+"="+version)
		m, err := chaos.Plan(ctx, o)
		if err != nil {
			return nil, fmt.Errorf("--chaos: %w", err)
		}
		sweeps = append(sweeps, m)
	}
	return sweeps, nil
}

// runSweeps runs the gate's chaos sweeps, if it has any, and returns their results and exit codes.
func (f *Gate) runSweeps(ctx context.Context, x *campaignrun.Executor, p GatePlan) ([]gate.CellResult, []int, error) {
	if p.sweeps == nil || ctx.Err() != nil {
		return nil, nil, nil
	}
	results, codes, err := chaos.RunUpgrade(ctx, x, x.CampaignID(), p.sweeps[0], p.sweeps[1])
	if slices.Contains(codes, exit.CodeAborted) {
		x.Printf("the chaos sweeps are incomplete; continue with `reckon gate --resume %s`", x.CampaignID())
	}
	return results, codes, err
}
