package deployments

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// tableSizes are the replica counts for which the report shows the effect of maxSurge and
// maxUnavailable. 4 is the smallest count at which the default of 25% makes a pod unavailable.
var tableSizes = []int{1, 2, 3, 4, 10}

// predict explores all rollouts that the model allows and simulates one of them for the report.
func (p *RollingUpdateParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k := workload.NewClaimBuilder(p.DeploymentParams, in, p.versions()...)
	if in.Capabilities.Has(cluster.CapabilityKubelet) {
		k.TerminationTime = p.TerminationTime()
	}
	k.NoPods = p.Replicas == 0 && p.ChangeDuringUpdate != duringUpdateScale
	trace, err := deployment.Simulate(p.ModelSpec(), p.moves()...)
	if err != nil {
		return judge.Prediction{}, fmt.Errorf("simulating the Deployment update: %w", err)
	}
	out := k.BasePrediction()
	out.Event = p.event()
	lower, upper := p.overallPodBounds()
	out.SeriesDefinitions = append(out.SeriesDefinitions, workload.DefineShortfallSeries(lower))
	if p.ChangeDuringUpdate == duringUpdateRollover {
		out.Guards = k.PodBoundGuards(in.Guards, upper, workload.UpdateWindow)
	} else {
		out.Guards = k.ConfiguredPodBoundGuards(in.Guards, upper, workload.UpdateWindow)
		out.Claims = append(out.Claims, k.MaxPodsClaim(upper, workload.UpdateWindow))
		out.Claims = append(out.Claims, k.MinAvailableClaims(lower, workload.UpdateWindow)...)
	}
	out.Claims = append(out.Claims, k.ScalingStepsClaim(workload.UpdateWindow, min(1, p.Replicas)))
	out.Claims = append(out.Claims, k.PodCountClaims(workload.UpdateWindow)...)
	if p.RevisionHistoryLimit >= len(p.versions()) { // otherwise the oldest ReplicaSets are cleaned up
		out.Claims = append(out.Claims,
			k.RevisionClaims(workload.UpdateWindow, map[string][]int{workload.V1: {1}, workload.V2: {0, 2}, workload.V3: {0, 3}})...)
	}
	if p.ChangeDuringUpdate == duringUpdateNothing {
		out.Claims = append(out.Claims, k.SizeSequenceClaims(workload.UpdateWindow)...)
	} else {
		out.Claims = append(out.Claims, p.sizeClaimsAfter(k, "held", stepHoldUpdate, 1)...)
	}
	if p.ChangeDuringUpdate == duringUpdateScale {
		out.Claims = append(out.Claims, p.sizeClaimsAfter(k, "scaled", stepScale, 2)...)
	}
	if p.TerminationDelay > 0 {
		out.Claims = append(out.Claims, k.ExistingPodsClaim(upper, p.maxReplicas(), workload.UpdateWindow),
			k.OldPodShutdownTimeClaim(workload.UpdateWindow))
	}
	final := trace.FinalRow()
	out.Claims = append(out.Claims, k.FinalStateClaims(p.finalVersion(), final.TotalReplicas, len(p.versions()), workload.UpdateWindow)...)
	out.Claims = append(out.Claims, k.SteadyStateClaim(p.QuietPeriod.AsTimeDuration()))
	if serving := p.serving(); serving.SendsRequests(in.Capabilities) {
		k.AddRequestPredictions(&out, serving, p.PodStartupTime.AsTimeDuration(), in.Guards, workload.UpdateWindow)
	}
	if p.Strategy == workload.RollingUpdate {
		sizes := append([]int{p.Replicas}, tableSizes...)
		slices.Sort(sizes)
		out.Tables = append(out.Tables, k.PodBoundsTable(slices.Compact(sizes)...))
	}
	out.Tables = append(out.Tables, k.SimulatedRolloutTable(trace))
	return out, nil
}

// event names what the script does to the Deployment.
func (p *RollingUpdateParams) event() string {
	switch {
	case p.ChangeDuringUpdate == duringUpdateScale:
		return "scaling to " + workload.FormatCount(p.ScaleTo, "replicas") + " during a rolling update"
	case p.ChangeDuringUpdate == duringUpdateRollover:
		return "a second update during a rolling update"
	case p.Strategy == workload.Recreate:
		return "an update with the Recreate strategy"
	}
	return "a rolling update"
}

func (p *RollingUpdateParams) versions() []string {
	if p.ChangeDuringUpdate == duringUpdateRollover {
		return []string{workload.V1, workload.V2, workload.V3}
	}
	return []string{workload.V1, workload.V2}
}

// moves returns the changes that the script makes to the Deployment, as input for the simulation.
func (p *RollingUpdateParams) moves() []deployment.DeploymentMove {
	switch p.ChangeDuringUpdate {
	case duringUpdateScale:
		return []deployment.DeploymentMove{deployment.DeployWithReadyLimit(workload.V2, p.HoldAtReadyPods), deployment.ScaleTo(p.ScaleTo),
			deployment.LiftReadyLimit(workload.V2)}
	case duringUpdateRollover:
		return []deployment.DeploymentMove{deployment.DeployWithReadyLimit(workload.V2, p.HoldAtReadyPods),
			deployment.DeployVersion(workload.V3)}
	}
	return []deployment.DeploymentMove{deployment.DeployVersion(workload.V2)}
}

// overallPodBounds returns the minimum available pods and the maximum desired pods over the whole
// run. If the script scales the Deployment, the bounds cover the replica counts before and after
// that, because pods that were never created do not count as lost.
func (p *RollingUpdateParams) overallPodBounds() (lower, upper int) {
	lower, upper = p.PodBounds()
	if p.ChangeDuringUpdate == duringUpdateScale {
		after := p.DeploymentParams
		after.Replicas = p.ScaleTo
		l, m := after.PodBounds()
		lower, upper = min(lower, l), max(upper, m)
	}
	return lower, upper
}

// maxReplicas returns the largest replica count of the run.
func (p *RollingUpdateParams) maxReplicas() int {
	if p.ChangeDuringUpdate == duringUpdateScale {
		return max(p.Replicas, p.ScaleTo)
	}
	return p.Replicas
}

// sizeClaimsAfter claims the size of each ReplicaSet at the end of a script step. moves is the
// number of changes that the script has made to the Deployment by then.
func (p *RollingUpdateParams) sizeClaimsAfter(k workload.ClaimBuilder, id, step string, moves int) []judge.Claim {
	trace, err := deployment.Simulate(p.ModelSpec(), p.moves()[:moves]...)
	if err != nil {
		return nil // unreachable: predict has already simulated these moves
	}
	var out []judge.Claim
	for _, v := range []string{workload.V1, workload.V2} {
		size := trace.FinalRow().Version(v).Replicas
		out = append(out, k.NewClaim(id+"-"+v, "Size of "+v+" when "+id,
			fmt.Sprintf("the ReplicaSet of %s has this size after the update is %s with %s", v, id,
				plural.Count(p.HoldAtReadyPods, "ready v2 pod")),
			workload.AfterIdleSteps{Steps: []string{stepHoldUpdate, step}, Versions: p.versions(),
				Check: workload.ExpectFinalValue(workload.DesiredReplicasSeries(v), workload.StepWindow(step), size)},
			deployment.RuleNewReplicaSetSize, deployment.RuleScaleDownOldReplicaSets, deployment.RuleProportionalScaling))
	}
	return out
}
