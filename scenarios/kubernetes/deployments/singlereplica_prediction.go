package deployments

import (
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// predict returns the expected behaviour of a one-pod Deployment during a restart. The controller
// may scale the two ReplicaSets in more than one order, but availability is the same in all of
// them.
func (p *SingleReplicaRestartParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k := workload.NewClaimBuilder(p.DeploymentParams, in, workload.V1, workload.V2)
	trace, err := deployment.Simulate(p.ModelSpec(), deployment.DeployVersion(workload.V2))
	if err != nil {
		return judge.Prediction{}, err
	}
	lower, upper := p.PodBounds()

	out := k.BasePrediction()
	out.Event = "a restart"
	out.SeriesDefinitions = append(out.SeriesDefinitions, workload.DefineOutageSeries())
	out.Guards = append(out.Guards, outageGuard(k, in.Guards, lower))
	out.Claims = append(out.Claims, k.MaxPodsClaim(upper, workload.UpdateWindow))
	out.Claims = append(out.Claims, p.availabilityClaims(k, lower, in.Capabilities)...)
	out.Claims = append(out.Claims, k.ScalingStepsClaim(workload.UpdateWindow, 1))
	out.Claims = append(out.Claims, k.PodCountClaims(workload.UpdateWindow)...)
	if p.RevisionHistoryLimit >= 2 { // otherwise the old ReplicaSet is cleaned up
		out.Claims = append(out.Claims, k.RevisionClaims(workload.UpdateWindow, map[string][]int{workload.V1: {1}, workload.V2: {0, 2}})...)
	}
	out.Claims = append(out.Claims, k.SizeSequenceClaims(workload.UpdateWindow)...)
	if p.TerminationDelay > 0 {
		out.Claims = append(out.Claims, k.ExistingPodsClaim(upper, p.Replicas, workload.UpdateWindow))
	}
	if p.FlapReadiness {
		out.Claims = append(out.Claims, p.flappingClaims(k)...)
	}
	if p.WithPDB {
		out.SeriesDefinitions = append(out.SeriesDefinitions, workload.PDBSeriesDefinitions()...)
		out.Claims = append(out.Claims,
			k.NewClaim("budget", "Disruptions allowed by the PDB",
				"the PDB allows no disruptions but does not block the restart, because PDBs only limit evictions",
				workload.ExpectFinalValue(workload.SeriesDisruptionsAllowed, workload.UpdateWindow, 0),
				deployment.RuleScaleDownOldReplicaSets))
	}
	out.Claims = append(out.Claims, k.FinalStateClaims(workload.V2, 1, 2, workload.UpdateWindow)...)
	out.Claims = append(out.Claims, k.SteadyStateClaim(p.QuietPeriod.AsTimeDuration()))
	if p.SendsRequests(in.Capabilities) {
		k.AddRequestPredictions(&out, p.ServingParams, p.PodStartupTime.AsTimeDuration(), in.Guards, workload.UpdateWindow)
	}
	p.addKeyFigures(&out, k, lower, in.Capabilities)
	if p.Strategy == workload.RollingUpdate {
		out.Tables = append(out.Tables, k.PodBoundsTable(1))
	}
	out.Tables = append(out.Tables, k.SimulatedRolloutTable(trace))
	return out, nil
}

// addKeyFigures adds the pod counts and the time to reconverge to out. lower is the minimum number of
// available pods.
func (p *SingleReplicaRestartParams) addKeyFigures(out *judge.Prediction, k workload.ClaimBuilder, lower int, on cluster.Capabilities) {
	out.KeySeries = []judge.KeySeries{
		{Title: "Available pods of v1", Series: workload.AvailablePodsSeries(workload.V1), Predicted: []float64{1, 0}},
		{Title: "Available pods of v2", Series: workload.AvailablePodsSeries(workload.V2), Predicted: []float64{0, 1}},
		{Title: "Minimum available pods", Series: workload.SeriesAvailablePods, Predicted: []float64{float64(lower)}, Reduce: judge.Minimum},
	}
	restart := outcome.TimedMove{Step: workload.StepUpdate}
	if !p.FlapReadiness {
		low, high := p.timeUntilReady(on)
		available := k.Rules.AvailabilityDelayBounds(p.MinReadySeconds)
		restart.Predicted = judge.NewSecondsRange(low+available.NotBefore, high+available.NotAfter)
	}
	outcome.AddKeyTimes(out, outcome.Options{Workload: recording.Workload{Kind: recording.KindDeployment, Name: p.Origin.ObjectName()},
		Window: workload.UpdateWindow, TimedMoves: []outcome.TimedMove{restart}})
}

// outageRules are the model rules that decide whether the only pod is deleted before its replacement is ready.
var outageRules = []deployment.Rule{deployment.RuleSurgeUnavailableRounding, deployment.RuleScaleDownOldReplicaSets}

// outageGuard returns the guard that requires a ready pod at all times. It expects a violation if
// the strategy allows zero available pods.
func outageGuard(k workload.ClaimBuilder, limits map[string]float64, lower int) judge.Guard {
	return judge.Guard{
		ID: workload.OutageGuard, Title: workload.OutageTitle, Impact: workload.OutageImpact, Sentence: workload.OutageDescription,
		Basis:  k.SourceRefs(outageRules...),
		Series: workload.OutageGuard, Limit: limits[workload.OutageGuard], PredictedWorst: new(workload.BoolValue(lower == 0).Num),
		Window: workload.UpdateWindow,
	}
}

// availabilityClaims claims the minimum availability or, if that is zero, the duration of the
// outage.
func (p *SingleReplicaRestartParams) availabilityClaims(k workload.ClaimBuilder, lower int, on cluster.Capabilities) []judge.Claim {
	if lower > 0 {
		return append(k.MinAvailableClaims(lower, workload.UpdateWindow),
			k.NewClaim("old-goes-last", "Old pod deleted last",
				"the old pod is deleted only after the new pod is available", judge.ConditionalMaxCheck{
					SeriesName: workload.SeriesMissingOldPods, ExpectedMax: 0, Window: workload.UpdateWindow,
					WhileCondition: workload.SeriesBelow(workload.AvailablePodsSeries(workload.V2), 1),
				}, deployment.RuleScaleDownOldReplicaSets, deployment.RuleSurgeUnavailableRounding))
	}
	noReadyPod := k.NewClaim("none-ready", "Minimum ready pods",
		"the number of ready pods drops to zero",
		workload.ExpectMinPods(workload.SeriesReadyPods, workload.UpdateWindow, 0, true), outageRules...)
	return []judge.Claim{noReadyPod, p.outageClaim(k, on)}
}

// outageClaim bounds the time without a ready pod. The new pod is created only after the old one is
// deleted or, with Recreate, after it has exited.
func (p *SingleReplicaRestartParams) outageClaim(k workload.ClaimBuilder, on cluster.Capabilities) judge.Claim {
	low, high := p.timeUntilReady(on)
	return workload.OutageDurationClaim(low, high, workload.UpdateWindow, k.SourceRefs(outageRules...))
}

// timeUntilReady bounds the time from the restart until the new pod is ready.
func (p *SingleReplicaRestartParams) timeUntilReady(on cluster.Capabilities) (low, high time.Duration) {
	low = p.PodStartupTime.AsTimeDuration()
	if p.Strategy == workload.Recreate {
		low += p.TerminationDelay.AsTimeDuration()
	}
	high = low + workload.MaxReactionTime
	if p.TerminationDelay != 0 {
		high += time.Second // a simulated pod may disappear this much later than configured
	}
	if on.Has(cluster.CapabilityKubelet) {
		high += workload.MaxPodStartTime
		if p.Strategy == workload.Recreate {
			low, high = low+p.PreStopSleep.AsTimeDuration(), high+p.TerminationTime()
		}
	}
	return low, high
}

// flappingClaims claims that losing readiness restarts minReadySeconds: the pod is not available
// until it has been ready for that long without interruption.
func (p *SingleReplicaRestartParams) flappingClaims(k workload.ClaimBuilder) []judge.Claim {
	bounds := k.Rules.AvailabilityDelayBounds(p.MinReadySeconds)
	ready, available := workload.ReadyPodsSeries(workload.V2), workload.AvailablePodsSeries(workload.V2)
	return []judge.Claim{
		k.NewClaim("flap-available", "Availability while readiness flaps",
			"a pod whose readiness flaps does not become available",
			judge.AlwaysHoldsCheck{Cond: workload.SeriesEquals(available, 0), Window: workload.StepWindow(stepFlapReadiness)},
			deployment.RuleMinReadySeconds),
		k.NewClaim("steady-available", "Time from ready to available",
			"the new pod becomes available after it has been ready for minReadySeconds without interruption", judge.ElapsedTimeCheck{
				StartCondition: workload.SeriesAtLeast(ready, 1), EndCondition: workload.SeriesAtLeast(available, 1),
				Min: bounds.NotBefore, Max: bounds.NotAfter + workload.MaxReactionTime,
				Window: series.Window{FirstStep: StepStaysReady, LastStep: workload.StepSettle},
			}, deployment.RuleMinReadySeconds),
	}
}
