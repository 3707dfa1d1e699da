package upgrademidflight

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/canary"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Names of the time series that show whether the new controller started another update.
const (
	seriesRevision = "revision"    // the Rollout's revision
	seriesHash     = "hash.wanted" // status.currentPodHash
	seriesSets     = "replicasets" // number of ReplicaSets
	seriesAnalyses = "analyses"    // number of AnalysisRuns
)

func definitions() []series.Definition {
	number := func(name, resource string) series.Definition {
		return series.Definition{Name: name, Description: "number of " + resource, Sum: &series.SumOfObjects{
			Resource: resource, Value: func(*series.ObjectView) (float64, bool) { return 1, true },
		}}
	}
	return []series.Definition{
		number(seriesSets, recording.ResourceReplicaSets), number(seriesAnalyses, recording.ResourceAnalysisRuns),
		runner.DefineRolloutSeries(seriesRevision, "the Rollout's revision", func(v *series.ObjectView) (series.Value, bool) {
			return series.Text(v.Metadata.Annotations[runner.RevisionAnnotation]), true
		}),
		runner.DefineRolloutSeries(seriesHash, "status.currentPodHash", func(v *series.ObjectView) (series.Value, bool) {
			return series.Text(v.Status.CurrentPodHash), v.Status.CurrentPodHash != ""
		}),
	}
}

// upgradePredictor builds the claims about the controller upgrade.
type upgradePredictor struct {
	*runner.RolloutPlan
	p *Params
	// cause is the upgrade's effect on the update in progress. from is the old controller's release
	// group.
	cause rollouts.UpgradeOutcome
	from  rollouts.ReleaseGroup
}

// updateStateNames describes each value of the "when" parameter for a result's first sentence.
var updateStateNames = map[string]string{
	whenPaused: "a paused update", whenScaling: "a canary scale-up", whenAnalysing: "an analysis step",
	whenAborting: "an abort", whenRollingBack: "a rollback",
}

func (k upgradePredictor) addTo(out *judge.Prediction) {
	out.Event = updateStateNames[k.p.UpdateStateAtUpgrade] + " interrupted by " +
		runner.DescribeControllerChange(k.p.FromVersion, k.p.ToVersion)
	out.Model = fmt.Sprintf("rollouts %s and %s", k.from, k.Rules.Group)
	for i := range out.Tables {
		out.Tables[i].Title += fmt.Sprintf("; until the controller is replaced, the rules of %s apply", k.from)
	}
	out.Claims, out.SeriesDefinitions = append(k.takeoverClaims(), out.Claims...), append(out.SeriesDefinitions, definitions()...)
	if k.p.LeaderElection {
		out.SeriesDefinitions = append(out.SeriesDefinitions, electionDefinitions()...)
	}
}

// takeoverClaims predicts that the new controller starts, keeps running and continues the update.
func (k upgradePredictor) takeoverClaims() []judge.Claim {
	tag := " (" + scenario.ModelVersion(k.p.ToVersion) + ")"
	program := []string{"cmd/rollouts-controller/main.go" + tag}
	takes, _ := k.PhaseByTitle(k.p.stepTakeover())
	after := series.Window{FirstStep: k.p.stepStart(), LastStep: runner.StepQuietPeriod}
	starts := "the new controller starts and reaches the predicted state"
	if k.p.LeaderElection { // the new controller does no work until it holds the Lease
		starts = "the new controller starts while the old one is still running"
	}
	resumes, analyses := "the new controller continues the update from its current step", 1.0
	if k.cause.Effect == rollouts.EffectStepsRestarted { // an update that restarts creates a second AnalysisRun
		resumes, analyses = "the new controller restarts the update from the first step: "+k.cause.Reason, 2
	}
	out := []judge.Claim{
		{ID: "starts", Title: "Startup of the new controller", Sentence: starts, Basis: program,
			Check: judge.StepSucceededCheck{Step: k.p.stepStart()}},
		{ID: "lives", Title: "No crash of the new controller",
			Sentence: "the new controller keeps running until the end of the run",
			Basis:    program, Check: judge.StepSucceededCheck{Step: runner.StepQuietPeriod}},
		{
			ID: "nobody-writes", Title: "Writes while no controller runs",
			Sentence: "weights, selectors and ReplicaSet sizes do not change while no controller runs",
			Basis:    []string{"formula: only the controller writes weights, selectors and ReplicaSet sizes"},
			Check: judge.NoChangeCheck{SeriesNames: k.writtenByControllers(), MinQuietDuration: k.p.Downtime.AsTimeDuration(),
				AbsentComponent: argorollouts.ComponentName,
				Window:          runner.StepWindow(stepNoController)},
		},
		k.StepIndexClaim(),
		k.AbortStatusClaim("abort-status"),
		{
			ID: "revisions", Title: "New revisions after the takeover",
			Sentence: "the new controller creates no revision or ReplicaSet, and keeps the pod template hash", Basis: k.sourceRefs(),
			Check: judge.NoChangeCheck{SeriesNames: []string{seriesRevision, seriesSets, seriesHash},
				MinQuietDuration: k.p.QuietPeriod.AsTimeDuration(), Window: after},
		},
	}
	if k.p.StopPoint == stopWhenIdle { // otherwise it is unknown how much of its last reconcile the old controller completed
		out = append(out, judge.Claim{ID: "goes-on", Title: "Step index after the takeover", Sentence: resumes, Basis: k.sourceRefs(),
			Check: k.SequenceCheck(takes.Trace, runner.StepWindow(takes.Title), runner.SeriesStepIndex)})
	}
	if k.p.UpdateStateAtUpgrade == whenAnalysing {
		out = append(out, judge.Claim{ID: "analyses", Title: "AnalysisRuns created",
			Sentence: "the analysis step creates the predicted number of AnalysisRuns", Basis: k.sourceRefs(),
			Check: judge.FinalValueCheck{SeriesName: seriesAnalyses, ExpectedValue: series.Number(analyses), Window: k.DrillWindow()}})
	}
	if k.p.LeaderElection {
		out = append(out, k.electionClaims()...)
	}
	return out
}

// writtenByControllers returns the names of the series that only a controller changes.
func (k upgradePredictor) writtenByControllers() []string {
	out := []string{runner.SizeSeries(rollouts.V1), runner.SizeSeries(rollouts.V2), runner.SeriesStepIndex}
	if phase, _ := k.PhaseByTitle(stepNoController); phase.FirstMove().Kind == rollouts.MovePromote { // the promote command itself writes the Rollout
		return append(out, canary.WriteSeriesNames(k.RolloutPlan)...)
	}
	return append(out, canary.WriteSeriesNames(k.RolloutPlan, recording.ResourceRollouts)...)
}

// sourceRefs returns the source locations in both releases that decide whether the new controller
// recognizes the existing ReplicaSet and step.
func (k upgradePredictor) sourceRefs() []string {
	return runner.AppendSourceRefs(nil, slices.Concat(k.cause.Basis, k.from.NoEffectSourceRefs(), k.Rules.Group.NoEffectSourceRefs())...)
}
