package deployments

import (
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// predict explores all rollouts of a single pod. If the model allows more than one order, the
// differences do not affect availability.
func (p *SingleReplicaRestartParams) predict(in scenario.Input) (judge.Prediction, error) {
	k := workload.NewClaimBuilder(p.DeploymentParams, in, workload.V1, workload.V2)
	spec := p.ModelSpec()
	trace, err := deployment.Simulate(spec, deployment.DeployVersion(workload.V2))
	if err != nil {
		return judge.Prediction{}, err
	}
	spec.TemplateVersion = workload.V2
	envelope := deployment.ExploreAllRollouts(spec, deployment.PodFailureLimits{})
	lower, upper := p.PodBounds()

	out := k.BasePrediction()
	out.SeriesDefinitions = append(out.SeriesDefinitions, workload.OutageDefinition())
	out.Guards = append(out.Guards, outageGuard(k, in.Guards, lower))
	out.Claims = append(out.Claims, k.MaxPodsClaim(upper, UpdateWindow))
	out.Claims = append(out.Claims, p.availabilityClaims(k, lower, in.Capabilities)...)
	out.Claims = append(out.Claims, k.ScalingStepsClaim(UpdateWindow, 1))
	out.Claims = append(out.Claims, k.PodCountClaims(UpdateWindow)...)
	if p.RevisionHistoryLimit >= 2 { // otherwise the old ReplicaSet is cleaned up
		out.Claims = append(out.Claims, k.RevisionClaims(UpdateWindow, map[string][]int{workload.V1: {1}, workload.V2: {0, 2}})...)
	}
	if envelope.AllStatesExplored && envelope.HasUniqueScalingOrder {
		out.Claims = append(out.Claims, k.SizeSequenceClaims(envelope.SizeSequenceByVersion, UpdateWindow)...)
	}
	if p.TerminationDelay > 0 {
		out.Claims = append(out.Claims, k.ExistingPodsClaim(upper, p.Replicas, UpdateWindow))
	}
	if p.FlapReadiness {
		out.Claims = append(out.Claims, p.flappingClaims(k)...)
	}
	if p.WithPDB {
		out.SeriesDefinitions = append(out.SeriesDefinitions, workload.PDBDefinitions()...)
		out.Claims = append(out.Claims,
			k.FinalValueClaim("budget",
				"the budget allows no disruption at the end, and stood in nobody's way: it binds evictions, not the Deployment",
				workload.SeriesDisruptionsAllowed, series.Number(0), UpdateWindow, deployment.RuleScaleDownOldReplicaSets))
	}
	out.Claims = append(out.Claims, k.FinalStateClaims(workload.V2, 1, 2, UpdateWindow)...)
	out.Claims = append(out.Claims, k.SteadyStateClaim(p.QuietPeriod.AsTimeDuration()))
	if p.SendsRequests(in.Capabilities) {
		k.AddRequestPredictions(&out, p.ServingParams, p.PodStartupTime.AsTimeDuration(), in.Guards, UpdateWindow)
	}
	if p.Strategy == workload.RollingUpdate {
		out.Tables = append(out.Tables, k.PodBoundsTable(1))
	}
	out.Tables = append(out.Tables, k.TraceTable(trace))
	return out, nil
}

// outageGuard returns the guard that requires a ready pod at all times. It expects a violation if
// the strategy allows zero available pods.
func outageGuard(k workload.ClaimBuilder, limits map[string]float64, lower int) judge.Guard {
	expected := 0.0
	if lower == 0 {
		expected = 1
	}
	return judge.Guard{
		ID: workload.OutageGuard, Sentence: workload.OutageDescription,
		Basis:  k.SourceRefs(deployment.RuleSurgeUnavailableRounding, deployment.RuleScaleDownOldReplicaSets),
		Series: workload.OutageGuard, Limit: limits[workload.OutageGuard], Expected: &expected, Window: UpdateWindow,
	}
}

// availabilityClaims claims the minimum availability or, if that is zero, the duration of the
// outage.
func (p *SingleReplicaRestartParams) availabilityClaims(k workload.ClaimBuilder, lower int, on cluster.Capabilities) []judge.Claim {
	if lower > 0 {
		return append(k.MinAvailableClaims(lower, UpdateWindow), k.OldPodRemovedLastClaim(UpdateWindow))
	}
	return []judge.Claim{k.NoReadyPodClaim(UpdateWindow), p.outageClaim(k, on)}
}

// outageClaim bounds the time without a ready pod. The new pod is created only after the old one is
// deleted or, with Recreate, after it has exited.
func (p *SingleReplicaRestartParams) outageClaim(k workload.ClaimBuilder, on cluster.Capabilities) judge.Claim {
	low := p.PodStartupTime.AsTimeDuration()
	if p.Strategy == workload.Recreate {
		low += p.TerminationDelay.AsTimeDuration()
	}
	high := low + workload.MaxReactionTime + lingerTolerance(p.TerminationDelay.AsTimeDuration())
	if on.Has(cluster.CapabilityKubelet) {
		high += workload.MaxPodStartTime
		if p.Strategy == workload.Recreate {
			low, high = low+p.PreStopSleep.AsTimeDuration(), high+p.TerminationTime()
		}
	}
	return k.OutageDurationClaim(low, high, UpdateWindow)
}

// lingerTolerance returns how much later than configured a lingering simulated pod may disappear.
func lingerTolerance(linger time.Duration) time.Duration {
	if linger == 0 {
		return 0
	}
	return time.Second
}

// flappingClaims claims that losing readiness restarts minReadySeconds: the pod is not available
// until it has been ready for that long without interruption.
func (p *SingleReplicaRestartParams) flappingClaims(k workload.ClaimBuilder) []judge.Claim {
	bounds := k.Rules.AvailabilityDelayBounds(p.MinReadySeconds)
	flap := series.Window{FirstStep: StepFlapReadiness, LastStep: StepFlapReadiness}
	return []judge.Claim{
		k.AlwaysZeroClaim("flap-available", "a pod whose readiness flaps does not become available",
			workload.AvailablePodsSeries(workload.V2), flap, deployment.RuleMinReadySeconds),
		k.DelayClaim("steady-available", "the pod is available minReadySeconds after it became ready for good",
			workload.ReadyPodsSeries(workload.V2), workload.AvailablePodsSeries(workload.V2), bounds.NotBefore,
			bounds.NotAfter+workload.MaxReactionTime,
			series.Window{FirstStep: StepStaysReady, LastStep: workload.StepSettle}, deployment.RuleMinReadySeconds),
	}
}
