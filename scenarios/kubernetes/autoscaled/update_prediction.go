package autoscaled

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// stubNote is a caveat that every report of this scenario shows.
const stubNote = "the resource metrics API is simulated: Reckon writes a PodMetrics object for each running pod, without metrics-server"

// updateClaimBuilder builds the claims of the autoscaled-update scenario.
type updateClaimBuilder struct {
	*UpdateParams
	predictedSizes
	deployment workload.ClaimBuilder
	autoscaling.ClaimBuilder
}

// predict derives the replica counts from the HPA model, and the rollout from the Deployment model.
func (p *UpdateParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	rules, _ := hpa.RulesFor(scenario.ControllerManagerVersion(in.Versions))
	s := p.sizes(rules)
	k := updateClaimBuilder{UpdateParams: p, predictedSizes: s, ClaimBuilder: autoscaling.ClaimBuilder{Rules: rules},
		deployment: workload.NewClaimBuilder(p.withReplicas(s.settled.CurrentReplicas), in, workload.V1, workload.V2)}
	trace, err := deployment.Simulate(k.deployment.Deployment.ModelSpec(), deployment.DeployVersion(workload.V2))
	if err != nil {
		return judge.Prediction{}, err
	}
	out := k.deployment.BasePrediction()
	out.Event = "a rolling update"
	for _, s := range out.Substitutions {
		if strings.HasPrefix(s.Reason.String(), reasonMetricsNotRun) {
			out.Event, out.Notes = "a rolling update with a sample memory HPA instead of your HPA", append(out.Notes, s.Reason.String())
		}
	}
	out.Model += ", autoscaler " + rules.ReleaseTag()
	out.Notes = append(out.Notes, stubNote)
	out.SeriesDefinitions = append(out.SeriesDefinitions, definitions(s.settled.CurrentReplicas)...)
	out.Claims = append(out.Claims, k.replicaClaims()...)
	out.Claims = append(out.Claims, k.livenessClaims()...)
	out.Claims = append(out.Claims, k.podClaims()...)
	out.Claims = append(out.Claims,
		k.SteadyStateClaim(workload.SeriesSpecReplicas, p.QuietPeriod.AsTimeDuration(), workload.StepWindow(workload.StepQuietPeriod)),
		k.deployment.SteadyStateClaim(p.QuietPeriod.AsTimeDuration()))
	out.Guards = k.guards(in.Guards)
	out.Chart.Panels = append([]judge.Panel{{Title: "replicas", Unit: "pods", Lines: k.lines()}}, out.Chart.Panels...)
	out.Tables = append(out.Tables, k.table(), k.deployment.SimulatedRolloutTable(trace))
	return out, nil
}

// replicaClaims claims which replica counts the HPA chooses before and during the update.
func (k updateClaimBuilder) replicaClaims() []judge.Claim {
	out := []judge.Claim{{
		ID: "settled", Title: "Replica counts before the update",
		Sentence: "spec.replicas takes these values between the creation of the HPA and the update",
		Basis:    k.SourceRefs(hpa.RuleTolerance, hpa.RuleUsageRatioTimesPodCount, hpa.RuleStabilizationWindow, hpa.RuleReplicaLimits),
		Check:    workload.ExpectValues(workload.SeriesSpecReplicas, workload.StepWindow(stepAutoscale), k.before...),
	}}
	why := k.SourceRefs(hpa.RuleStartFromSpecReplicas, hpa.RuleUnreadyPodsCount, hpa.RuleTolerance,
		hpa.RuleUsageRatioTimesPodCount, hpa.RuleKeepScaleDirection, hpa.RuleStabilizationWindow, hpa.RuleReplicaLimits)
	if k.during.IsConstant() {
		size := k.settled.CurrentReplicas
		return append(out,
			judge.Claim{ID: "replicas", Title: "Replica counts during the update",
				Sentence: "the update does not change spec.replicas", Basis: why,
				Check: workload.ExpectValues(workload.SeriesSpecReplicas, workload.UpdateWindow, size)},
			judge.Claim{ID: "desired", Title: "HPA desired replicas",
				Sentence: "the HPA's status.desiredReplicas does not change during the update", Basis: why,
				Check: workload.ExpectAlways(workload.SeriesEquals(autoscaling.SeriesDesiredReplicas, size), workload.UpdateWindow,
					fmt.Sprintf("always %d", size), "%s")},
		)
	}
	return append(out, k.scaleUpClaim(why), judge.Claim{
		ID: "desired", Title: "HPA desired replicas",
		Sentence: "the HPA's status.desiredReplicas peaks at this value", Basis: why,
		Check: k.peakCheck(autoscaling.SeriesDesiredReplicas),
	}, judge.Claim{
		ID: "rescales", Title: "HPA scaling steps",
		Sentence: "each change of spec.replicas matches what the HPA computes from the recorded pod counts",
		Basis:    why,
		Check: judge.StateTransitionCheck{
			SeriesNames:      []string{workload.SeriesSpecReplicas, seriesRunningPods, seriesPendingPods},
			ModelDescription: "only predicted scaling steps",
			MinTransitions:   1, Window: workload.UpdateWindow,
			NewValidator: func() judge.StateValidator { return (&rescaleChecker{autoscaler: k.settled}).next },
			Describe:     formatSizes,
		},
	})
}

// formatSizes formats the Deployment's successive replica counts.
func formatSizes(states [][]series.Value) (string, []series.Value) {
	var out []string
	var sizes []series.Value
	for _, s := range states {
		out, sizes = append(out, s[0].String()), append(sizes, s[0])
	}
	return strings.Join(slices.Compact(out), " → "), slices.Compact(sizes)
}

// scaleUpClaim claims that the HPA mistakes the surge pods for load and scales up.
func (k updateClaimBuilder) scaleUpClaim(why []string) judge.Claim {
	c := judge.Claim{ID: "replicas", Title: "Replica counts during the update",
		Sentence: "the HPA raises spec.replicas during the update, although the usage per pod is constant",
		Basis:    why, Check: k.peakCheck(workload.SeriesSpecReplicas)}
	if k.isDeterministic() {
		c.Check = workload.ExpectValues(workload.SeriesSpecReplicas, workload.UpdateWindow, k.during.Sizes...)
	}
	return c
}

func (k updateClaimBuilder) peakCheck(of string) judge.Check {
	return workload.ExpectPeakPods(of, workload.UpdateWindow, k.minPeak, k.during.MaxSize())
}

// livenessClaims claims that the HPA kept working throughout the update.
func (k updateClaimBuilder) livenessClaims() []judge.Claim {
	return []judge.Claim{
		k.ScalingActiveClaim(workload.UpdateWindow),
		{ID: "reading", Title: "HPA metric value",
			Sentence: "the average memory usage that the HPA reads stays constant",
			Basis:    k.SourceRefs(hpa.RuleUnreadyPodsCount, hpa.RuleIgnoreDeletedPods),
			Check: autoscaling.ExpectAlwaysText(seriesAverageMemory, fmt.Sprintf("%dMi", usageMi(k.UsagePercentOfTarget)),
				workload.UpdateWindow)},
		k.MinSyncsClaim(k.minSyncs(), "the HPA keeps syncing during the update",
			series.Window{FirstStep: workload.StepUpdate, LastStep: workload.StepSettle}),
	}
}

// usageMi converts a percentage of the HPA's target to memory per pod, in Mi.
func usageMi(percent int) int { return percent * targetMi / 100 }

// minSyncs returns the minimum number of HPA syncs during the update.
func (k updateClaimBuilder) minSyncs() int {
	return autoscaling.MinSyncsWithin(time.Duration(k.batchCount(k.settled.CurrentReplicas)) * k.PodStartupTime.AsTimeDuration())
}

// podClaims claims that the Deployment respects maxSurge and maxUnavailable at every replica count.
func (k updateClaimBuilder) podClaims() []judge.Claim {
	d := k.deployment
	lower, _ := d.Deployment.PodBounds()
	out := []judge.Claim{d.MaxPodsClaim(k.maxPods(k.during.MaxSize()), workload.UpdateWindow)}
	out = append(out, d.MinAvailableClaims(lower, workload.UpdateWindow)...)
	out = append(out, d.ScalingStepsClaim(workload.UpdateWindow, 1))
	if k.isDeterministic() {
		return append(out, d.FinalStateClaims(workload.V2, k.during.MaxSize(), 2, workload.UpdateWindow)...)
	}
	out = append(out, d.RolloutCompleteClaims(2, workload.UpdateWindow)...)
	return append(out, d.FinalSizeClaim(workload.V1, 0, workload.UpdateWindow))
}

// excessReplicasGuard names the guard on replicas that the HPA adds because of the update.
const excessReplicasGuard = "excess"

// updateGuardDescriptions describes the guard on excess replicas.
var updateGuardDescriptions = map[string]string{
	excessReplicasGuard: "replicas that the HPA adds during the update at constant usage per pod (default limit: 0)",
}

func (k updateClaimBuilder) guards(limits map[string]float64) []judge.Guard {
	g := judge.Guard{
		ID: excessReplicasGuard, Title: "Replicas added by the HPA", Impact: excessReplicasImpact,
		Sentence: updateGuardDescriptions[excessReplicasGuard], Series: seriesExcessReplicas,
		Limit: limits[excessReplicasGuard], Window: workload.UpdateWindow,
		Basis: k.SourceRefs(hpa.RuleUsageRatioTimesPodCount),
	}
	if k.minPeak == k.during.MaxSize() {
		g.PredictedWorst = new(float64(k.minPeak - k.settled.CurrentReplicas))
	}
	return []judge.Guard{g}
}

func excessReplicasImpact(p judge.Peak) judge.Impact {
	return judge.Impact{Verb: judge.VerbCause, Object: "an unnecessary HPA scale-up of " + workload.FormatCount(p.Value, "replicas")}
}

func (k updateClaimBuilder) lines() []judge.Line {
	replicas := judge.Line{Series: workload.SeriesSpecReplicas, Label: "spec.replicas"}
	if k.isDeterministic() {
		replicas.Predicted = workload.ToFloats(k.during.Sizes)
	}
	return []judge.Line{replicas, {Series: autoscaling.SeriesDesiredReplicas, Label: "HPA desiredReplicas"},
		{Series: seriesRunningPods, Label: "running pods"}}
}

// table returns a report table with the replica count that one HPA sync chooses, for each number of
// pods that can run during the update.
func (k updateClaimBuilder) table() judge.Table {
	lower, upper := k.deployment.Deployment.PodBounds()
	t := judge.Table{
		Title: fmt.Sprintf("Result of one HPA sync at %d replicas and %d%% of the target usage", k.settled.CurrentReplicas,
			k.UsagePercentOfTarget),
		Head: []string{"running pods", "recommended replicas", "chosen replicas", "recommended if 2 pods have no metrics"},
	}
	for n := lower; n <= upper; n++ {
		proposed, _ := k.Rules.RecommendReplicas(k.settled.CurrentReplicas, k.settled.Usage, hpa.PodCounts{WithMetrics: n})
		chosen := k.settled.Sync(hpa.PodCounts{WithMetrics: n}).CurrentReplicas
		row := []string{fmt.Sprint(n), fmt.Sprint(proposed), fmt.Sprint(chosen), "-"}
		twoMissing := hpa.PodCounts{WithMetrics: n - 2, WithoutMetrics: 2}
		if proposed, err := k.Rules.RecommendReplicas(k.settled.CurrentReplicas, k.settled.Usage, twoMissing); n > 2 && err == nil {
			row[3] = fmt.Sprint(proposed)
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// rescaleChecker checks that the HPA model explains each change of spec.replicas. The HPA counts
// the pods before it writes the new size, so any running and pending pod counts since the previous
// change may be the cause.
type rescaleChecker struct {
	autoscaler hpa.Autoscaler
	podCounts  map[[2]int]bool // running and pending counts since the last change
}

func (w *rescaleChecker) next(state []series.Value) error {
	size, found := int(state[0].Num), [2]int{int(state[1].Num), int(state[2].Num)}
	if w.podCounts == nil {
		w.autoscaler, w.podCounts = w.autoscaler.AfterScalingTo(size), map[[2]int]bool{}
	}
	w.podCounts[found] = true
	if size == w.autoscaler.CurrentReplicas {
		return nil
	}
	for pods := range w.podCounts {
		if reached, ok := w.autoscaler.StateAfterScalingTo(size, pods[0], pods[1]); ok {
			w.autoscaler, w.podCounts = reached, map[[2]int]bool{found: true}
			return nil
		}
	}
	return fmt.Errorf("spec.replicas changed from %d to %d, but no recorded pod count would make the HPA choose that value",
		w.autoscaler.CurrentReplicas, size)
}
