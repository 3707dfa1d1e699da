package deployments

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// stalledWindow is the part of a run before `kubectl rollout undo`, in which the controller
// guarantees maxSurge and maxUnavailable. undoWindow is the rest, in which it can exceed them.
var (
	stalledWindow = series.Window{FirstStep: workload.StepUpdate, LastStep: StepVerifyNoRollback}
	undoWindow    = series.Window{FirstStep: StepUndo, LastStep: workload.StepQuietPeriod}
)

// deadlineExceeded is the value of the Progressing condition after the progress deadline.
const deadlineExceeded = "False/ProgressDeadlineExceeded"

// predict simulates the update until it stalls, and then the undo.
func (p *StalledUpdateParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k := workload.NewClaimBuilder(p.DeploymentParams, in, workload.V1, workload.V2)
	stall := deployment.DeployWithReadyLimit(workload.V2, p.ReadyPodsBeforeStall)
	stalled, err := deployment.Simulate(p.ModelSpec(), stall)
	if err != nil {
		return judge.Prediction{}, err
	}
	whole, err := deployment.Simulate(p.ModelSpec(), stall, deployment.DeployVersion(workload.V1))
	if err != nil {
		return judge.Prediction{}, err
	}
	lower, upper := p.PodBounds()
	out := k.BasePrediction()
	out.Event = "the rollback of a stalled update"
	out.Claims = append(out.Claims, k.MaxPodsClaim(upper, stalledWindow))
	out.Claims = append(out.Claims, k.MinAvailableClaims(lower, stalledWindow)...)
	out.SeriesDefinitions = append(out.SeriesDefinitions, workload.DefineShortfallSeries(lower))
	out.Guards = k.PodBoundGuards(in.Guards, upper, undoWindow)
	out.Claims = append(out.Claims, k.ScalingStepsClaim(workload.UpdateWindow, 1))
	out.Claims = append(out.Claims, k.PodCountClaims(workload.UpdateWindow)...)
	out.Claims = append(out.Claims, p.stallClaims(k, stalled.FinalRow())...)
	out.Claims = append(out.Claims, p.deadlineClaims(k, stalled)...)
	out.Claims = append(out.Claims, p.noRollbackClaim(k))
	out.Claims = append(out.Claims, p.undoClaims(k)...)
	out.Claims = append(out.Claims, k.FinalStateClaims(workload.V1, p.Replicas, 3, workload.UpdateWindow)...)
	out.Claims = append(out.Claims, k.SteadyStateClaim(p.QuietPeriod.AsTimeDuration()))
	out.Tables = append(out.Tables, k.SimulatedRolloutTable(whole))
	return out, nil
}

// stallClaims claims the exact ReplicaSet sizes at which the update stalls.
func (p *StalledUpdateParams) stallClaims(k workload.ClaimBuilder, at deployment.Row) []judge.Claim {
	var out []judge.Claim
	for _, v := range k.TemplateVersions {
		out = append(out, k.NewClaim("stalled-"+v, "Size of "+v+" when stalled",
			"the ReplicaSet of "+v+" has this size when the update stalls",
			workload.ExpectFinalValue(workload.DesiredReplicasSeries(v), stalledWindow, at.Version(v).Replicas),
			deployment.RuleNewReplicaSetSize, deployment.RuleScaleDownOldReplicaSets))
	}
	return append(out, k.NewClaim("stalled-available", "Available pods when stalled",
		"this many pods are available when the update stalls",
		workload.ExpectFinalValue(workload.SeriesAvailablePods, stalledWindow, at.AvailablePods), deployment.RuleScaleDownOldReplicaSets))
}

// deadlineClaims claims that Progressing becomes False progressDeadlineSeconds after the last
// progress. The last progress is the status update that follows the last ReplicaSet scaling.
func (p *StalledUpdateParams) deadlineClaims(k workload.ClaimBuilder, stalled deployment.Trace) []judge.Claim {
	bounds, ok := deployment.ProgressDeadlineBounds(p.ProgressDeadlineSeconds)
	if !ok {
		return nil
	}
	if p.ReadyPodsBeforeStall > 0 { // new pods becoming available counts as progress, after the last scaling
		bounds.NotAfter += time.Duration(p.MinReadySeconds) * time.Second
	}
	writes := stalled.Writes()
	last := writes[len(writes)-1]
	window := series.Window{FirstStep: workload.StepUpdate, LastStep: stepWaitForDeadline}
	return []judge.Claim{{
		ID: "deadline", Title: "Time to ProgressDeadlineExceeded",
		Sentence: fmt.Sprintf("the Progressing condition becomes False %d s after the update last made progress",
			p.ProgressDeadlineSeconds),
		Basis: append(k.SourceRefs(deployment.RuleProgressDeadlineExceeded, deployment.RuleProgressing,
			deployment.RuleRequeueAfterDeadline),
			"allows for one-second timestamp precision and controller latency"),
		Check: judge.ElapsedTimeCheck{
			StartCondition: workload.SeriesEquals(workload.DesiredReplicasSeries(last.Version), last.ToReplicas),
			EndCondition:   workload.SeriesEqualsText(workload.SeriesProgressingCondition, deadlineExceeded),
			Min:            bounds.NotBefore, Max: bounds.NotAfter + workload.MaxReactionTime, Window: window,
		},
	}}
}

// noRollbackClaim claims that the controller only reports the exceeded deadline and changes
// nothing.
func (p *StalledUpdateParams) noRollbackClaim(k workload.ClaimBuilder) judge.Claim {
	of := []string{workload.SeriesTemplateVersion, workload.SeriesRevision, workload.SeriesProgressingCondition}
	for _, v := range k.TemplateVersions {
		of = append(of, workload.DesiredReplicasSeries(v), workload.NonTerminatingPodsSeries(v))
	}
	return judge.Claim{
		ID: "no-rollback", Title: "No automatic rollback",
		Sentence: "the controller does not roll back or scale the Deployment after the progress deadline",
		Basis:    k.SourceRefs(deployment.RuleProgressDeadlineExceeded),
		Check: judge.NoChangeCheck{
			SeriesNames: of, MinQuietDuration: p.WatchAfterDeadline.AsTimeDuration(),
			Window: workload.StepWindow(StepVerifyNoRollback),
			LivenessProof: &judge.ResponsivenessCheck{ // processing the undo proves that the controller was alive
				Cond:   workload.SeriesEqualsText(workload.SeriesRevision, "3"),
				Window: series.Window{FirstStep: StepUndo, LastStep: workload.StepSettle},
			},
		},
	}
}

// undoClaims claims that the undo gives v1's ReplicaSet the next revision number.
func (p *StalledUpdateParams) undoClaims(k workload.ClaimBuilder) []judge.Claim {
	revisions := func(version string, want ...int) judge.Claim {
		return k.NewClaim("revisions-"+version, "Revisions of "+version,
			"the ReplicaSet of "+version+" has these revision numbers, in order (0 means that it does not exist)",
			workload.ExpectValues(workload.RevisionSeries(version), workload.UpdateWindow, want...), deployment.RuleNextRevisionNumber)
	}
	v2 := []int{0, 2} // the revision is 0 while the ReplicaSet does not exist
	if p.RevisionHistoryLimit == 0 {
		v2 = append(v2, 0)
	}
	return []judge.Claim{revisions(workload.V1, 1, 3), revisions(workload.V2, v2...)}
}
