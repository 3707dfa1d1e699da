package workload

import (
	"fmt"
	"math"
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
)

// ClaimBuilder builds claims about one Deployment from the model of one Kubernetes version.
type ClaimBuilder struct {
	Deployment DeploymentParams
	// Versions lists the pod template versions that the drill applies, in order.
	Versions []string
	Rules    deployment.Rules
	// TerminationTime is how long a real pod may take to terminate, in addition to the linger
	// parameter.
	TerminationTime time.Duration
	// NoPods is true if the run never has a pod, so that claims about pods are omitted.
	NoPods bool
	on     cluster.Capabilities
}

// NewClaimBuilder returns a builder that uses the model for the run's kube-controller-manager
// version.
func NewClaimBuilder(d DeploymentParams, in scenario.Input, versions ...string) ClaimBuilder {
	version := scenario.ControllerManagerVersion(in.Versions)
	rules, _ := deployment.RulesFor(version)
	return ClaimBuilder{Deployment: d, Versions: versions, Rules: rules, on: in.Capabilities}
}

// BasePrediction returns a prediction with the model name, series definitions and chart, but no
// claims.
func (k ClaimBuilder) BasePrediction() judge.Prediction {
	out := judge.Prediction{
		Model:             "deployment " + string(k.Rules.Group),
		SeriesDefinitions: DeploymentSeriesDefinitions(k.Versions...),
		Chart:             k.chart(),
	}
	out.Notes = k.Deployment.Origin.PredictionNotes()
	return out
}

// SourceRefs returns the Kubernetes source locations of the rules in the modelled version.
func (k ClaimBuilder) SourceRefs(rules ...deployment.Rule) []string {
	var out []string
	for _, r := range rules {
		if b := k.Rules.Basis(r); b.Line > 0 {
			out = append(out, b.String())
		}
	}
	return out
}

// bound claims that the minimum or maximum of a series lies between low and high.
func (k ClaimBuilder) bound(id, sentence, of string, extreme judge.Extreme, low, high float64, window series.Window,
	rules ...deployment.Rule) judge.Claim {
	return judge.Claim{
		ID: id, Sentence: sentence, Basis: k.SourceRefs(rules...),
		Check: judge.BoundCheck{SeriesName: of, Extreme: extreme, Low: low, High: high, Unit: "pods", Window: window},
	}
}

// MaxPodsClaim claims that the sum of spec.replicas over all ReplicaSets never exceeds upper.
func (k ClaimBuilder) MaxPodsClaim(upper int, window series.Window) judge.Claim {
	return k.bound("ceiling", fmt.Sprintf("all ReplicaSets together never want more than %d pods", upper),
		SeriesTotalDesiredPods, judge.Highest, float64(k.Deployment.Replicas), float64(upper), window,
		deployment.RuleSurgeUnavailableRounding,
		deployment.RuleNewReplicaSetSize)
}

// MinAvailableClaims claims that the number of available pods never falls below lower, according to
// both the ReplicaSets' status and the pods themselves.
func (k ClaimBuilder) MinAvailableClaims(lower int, window series.Window) []judge.Claim {
	if lower == 0 { // a lower bound of 0 could never be violated
		return nil
	}
	return []judge.Claim{
		k.bound("floor", fmt.Sprintf("the ReplicaSets never report fewer than %d available pods", lower),
			SeriesAvailablePods, judge.Lowest, float64(lower), math.Inf(1), window, deployment.RuleSurgeUnavailableRounding,
			deployment.RuleScaleDownOldReplicaSets),
		k.bound("floor-pods", fmt.Sprintf("never fewer than %d pods are ready", lower),
			SeriesReadyPods, judge.Lowest, float64(lower), math.Inf(1), window, deployment.RuleSurgeUnavailableRounding,
			deployment.RuleScaleDownOldReplicaSets,
			deployment.RulePodDeletionOrder),
	}
}

// ExistingPodsClaim claims an upper bound on the number of pods, including terminating ones.
// Terminating pods do not count against maxSurge, so a rolling update can have upper + old pods.
// Only Recreate waits for terminating pods, and only until their containers have exited; a real pod
// exists a little longer.
func (k ClaimBuilder) ExistingPodsClaim(upper, old int, window series.Window) judge.Claim {
	if k.Deployment.Strategy == Recreate && k.on.Has(cluster.CapabilityKubelet) {
		return k.bound("existing", "no more pods than replicas run at any time, terminating ones included",
			SeriesUnfinishedPods, judge.Highest, float64(k.Deployment.Replicas), float64(k.Deployment.Replicas),
			window, deployment.RuleRecreateWaitForOldPods)
	}
	if k.Deployment.Strategy == Recreate {
		return k.bound("existing", "no more pods than replicas exist at any time, terminating ones included",
			SeriesExistingPods, judge.Highest, float64(k.Deployment.Replicas), float64(k.Deployment.Replicas),
			window, deployment.RuleRecreateWaitForOldPods)
	}
	return k.bound("existing", fmt.Sprintf("pods that exist, terminating ones included, may pass the upper fence of %d: no fence counts them", upper),
		SeriesExistingPods, judge.Highest, float64(k.Deployment.Replicas), float64(upper+old), window, deployment.RuleNewReplicaSetSize)
}

// TerminatingAfterDoneClaim bounds how long old pods keep terminating after the rollout is complete and
// `kubectl rollout status` has returned.
func (k ClaimBuilder) TerminatingAfterDoneClaim(window series.Window) judge.Claim {
	return judge.Claim{
		ID: "done-early", Sentence: "from the rollout's completion to the end of its last terminating pod",
		Basis: append(k.SourceRefs(deployment.RuleRolloutComplete), "how long a pod takes to terminate, and what the control loops need"),
		Check: judge.ElapsedTimeCheck{
			StartCondition: judge.Cond{Series: SeriesRolloutComplete, Op: judge.Equal, Value: series.Number(1)},
			EndCondition:   judge.Cond{Series: SeriesTerminatingPods, Op: judge.Equal, Value: series.Number(0)},
			Max:            k.Deployment.TerminationDelay.AsTimeDuration() + k.TerminationTime + MaxReactionTime, Window: window,
		},
	}
}

// SizeSequenceClaims claims the exact sequence of sizes of each ReplicaSet. Use it only if a single
// order is possible.
func (k ClaimBuilder) SizeSequenceClaims(orders map[string][]int, window series.Window) []judge.Claim {
	var out []judge.Claim
	for _, v := range k.Versions {
		sizes, ok := orders[v]
		if !ok {
			continue
		}
		out = append(out, judge.Claim{
			ID: "sizes-" + v, Sentence: "the ReplicaSet of " + v + " takes exactly these sizes: no other order is possible",
			Basis: k.SourceRefs(deployment.RuleNewReplicaSetSize, deployment.RuleCleanupUnhealthyPods,
				deployment.RuleScaleDownOldReplicaSets),
			Check: judge.SequenceCheck{SeriesName: DesiredReplicasSeries(v), ExpectedValues: judge.IntsToValues(sizes...), Window: window},
		})
	}
	return out
}

// FinalValueClaim claims the value of a series at the end of a window.
func (k ClaimBuilder) FinalValueClaim(id, sentence, of string, want series.Value, window series.Window,
	rules ...deployment.Rule) judge.Claim {
	return judge.Claim{ID: id, Sentence: sentence, Basis: k.SourceRefs(rules...),
		Check: judge.FinalValueCheck{SeriesName: of, ExpectedValue: want, Window: window}}
}

// FinalStateClaims claims that all pods end up at one version and that the Deployment reports a
// complete rollout.
func (k ClaimBuilder) FinalStateClaims(version string, replicas, revision int, window series.Window) []judge.Claim {
	out := []judge.Claim{
		k.FinalValueClaim("final-revision", "the Deployment's revision at the end", SeriesRevision,
			series.Text(fmt.Sprint(revision)), window, deployment.RuleNextRevisionNumber),
		k.FinalValueClaim("final-progressing", "the condition Progressing at the end", SeriesProgressingCondition,
			series.Text("True/NewReplicaSetAvailable"), window, deployment.RuleRolloutComplete),
		k.FinalValueClaim("final-available", "available pods at the end", SeriesAvailablePods, series.Number(float64(replicas)),
			window, deployment.RuleNewReplicaSetSize),
	}
	for _, v := range k.Versions {
		want := 0
		if v == version {
			want = replicas
		}
		out = append(out, k.FinalValueClaim("final-"+v, "the wanted size of "+v+" at the end", DesiredReplicasSeries(v),
			series.Number(float64(want)), window, deployment.RuleScaleDownOldReplicaSets))
	}
	return append(out, k.finalPodClaims(version, replicas, window)...)
}

// finalPodClaims claims that the pods themselves match the final status of the ReplicaSets.
func (k ClaimBuilder) finalPodClaims(version string, replicas int, window series.Window) []judge.Claim {
	if k.NoPods {
		return []judge.Claim{{
			ID: "no-pods", Sentence: "no pod ever exists", Basis: k.SourceRefs(deployment.RuleNewReplicaSetSize),
			Check: judge.SequenceCheck{SeriesName: SeriesExistingPods, LivenessSeries: SeriesSpecReplicas, Window: window},
		}}
	}
	n := series.Number(float64(replicas))
	return []judge.Claim{
		k.FinalValueClaim("final-ready", "pods of "+version+" that are ready at the end", ReadyPodsSeries(version), n,
			window, deployment.RuleRolloutComplete),
		k.FinalValueClaim("final-existing", "pods that exist at the end, terminating ones included", SeriesExistingPods,
			n, window, deployment.RuleScaleDownOldReplicaSets),
	}
}

// RevisionClaims claims that each version has one ReplicaSet, and which revision numbers it takes.
// The scenario "revisions" covers the cleanup of old ReplicaSets.
func (k ClaimBuilder) RevisionClaims(window series.Window, revisions map[string][]int) []judge.Claim {
	var out []judge.Claim
	for _, v := range k.Versions {
		out = append(out, judge.Claim{
			ID: "revisions-" + v, Sentence: "the ReplicaSet of " + v + " has exactly these revisions, 0 before it exists",
			Basis: k.SourceRefs(deployment.RuleNextRevisionNumber),
			Check: judge.SequenceCheck{SeriesName: RevisionSeries(v), ExpectedValues: judge.IntsToValues(revisions[v]...), Window: window},
		}, judge.Claim{
			ID: "one-set-" + v, Sentence: "there is never a second ReplicaSet of " + v,
			Basis: k.SourceRefs(deployment.RuleFindNewReplicaSet),
			Check: judge.BoundCheck{SeriesName: ReplicaSetCountSeries(v), Extreme: judge.Highest, Low: 1, High: 1, Window: window},
		})
	}
	return out
}

// SteadyStateClaim claims that the Deployment stays unchanged for d after the scenario's last
// change, while the controller is alive.
func (k ClaimBuilder) SteadyStateClaim(d time.Duration) judge.Claim {
	of := []string{SeriesTotalDesiredPods, SeriesProgressingCondition, SeriesRevision}
	for _, v := range k.Versions {
		of = append(of, DesiredReplicasSeries(v))
		if !k.NoPods {
			of = append(of, NonTerminatingPodsSeries(v), ReadyPodsSeries(v))
		}
	}
	return StaysUnchangedClaim(of, d)
}

// StaysUnchangedClaim claims that the given series of a workload stay unchanged for d after the scenario's
// last change, while its controller is alive.
func StaysUnchangedClaim(of []string, d time.Duration) judge.Claim {
	return judge.Claim{
		ID: "quiet", Sentence: "nothing moves after the end, and the controller answers when it is asked afterwards",
		Basis: []string{"no rule of the model has anything left to do"},
		Check: judge.NoChangeCheck{
			SeriesNames: of, MinQuietDuration: d, Window: series.Window{FirstStep: StepQuietPeriod, LastStep: StepQuietPeriod},
			LivenessProof: &judge.LivenessProof{
				Cond:   judge.Cond{Series: SeriesControllerAlive, Op: judge.Equal, Value: series.Number(1)},
				Window: series.Window{FirstStep: StepLivenessCheck, LastStep: StepLivenessCheck},
			},
		},
	}
}

func (k ClaimBuilder) chart() judge.Chart {
	c := judge.Chart{Window: series.Window{FirstStep: StepUpdate, LastStep: StepQuietPeriod}}
	sizes := judge.Panel{Title: "wanted by the ReplicaSets", Unit: "pods"}
	ready := judge.Panel{Title: "ready", Unit: "pods"}
	for _, v := range k.Versions {
		sizes.Lines = append(sizes.Lines, judge.Line{Series: DesiredReplicasSeries(v), Label: v})
		ready.Lines = append(ready.Lines, judge.Line{Series: ReadyPodsSeries(v), Label: v})
	}
	sizes.Lines = append(sizes.Lines, judge.Line{Series: SeriesTotalDesiredPods, Label: "total"})
	ready.Lines = append(ready.Lines, judge.Line{Series: SeriesReadyPods, Label: "total"})
	c.Panels = append(c.Panels, sizes, ready, judge.Panel{Title: "pods that exist", Unit: "pods", Lines: []judge.Line{
		{Series: SeriesExistingPods, Label: "existing"}, {Series: SeriesTerminatingPods, Label: "terminating"},
		{Series: SeriesAvailablePods, Label: "available by status"},
	}})
	return c
}

// PodBoundsTable shows the effect of maxSurge and maxUnavailable at several replica counts, to help
// users choose them.
func (k ClaimBuilder) PodBoundsTable(sizes ...int) judge.Table {
	t := judge.Table{
		Title: fmt.Sprintf("fences of maxSurge %s and maxUnavailable %s; pods that terminate count in none (ask with linger)",
			k.Deployment.MaxSurge, k.Deployment.MaxUnavailable),
		Head: []string{"replicas", "surge", "unavailable", "least available", "most wanted", "old pods go"},
	}
	for _, n := range sizes {
		d := k.Deployment
		d.Replicas = n
		surge, unavailable := deployment.ResolveSurgeAndUnavailable(n, d.MaxSurge, d.MaxUnavailable)
		unavailable = min(unavailable, n)
		lower, upper := d.PodBounds()
		first := "only after new ones are available"
		if unavailable > 0 {
			first = fmt.Sprintf("up to %d at once, before any new one is available", unavailable)
		}
		t.Rows = append(t.Rows, []string{fmt.Sprint(n), fmt.Sprint(surge), fmt.Sprint(unavailable), fmt.Sprint(lower),
			fmt.Sprint(upper), first})
	}
	return t
}

// TraceTable returns a report table of one simulated rollout, with one row per event.
func (k ClaimBuilder) TraceTable(trace deployment.Trace) judge.Table {
	t := judge.Table{Title: "one run of the model, the pods becoming available one by one", Head: []string{"event"}}
	for _, v := range k.Versions {
		t.Head = append(t.Head, v+" wanted", v+" available")
	}
	t.Head = append(t.Head, "available", "wanted")
	for _, row := range append([]deployment.Row{trace.InitialRow}, trace.Rows...) {
		t.Rows = append(t.Rows, k.traceRow(row))
	}
	t.Rows = elide(t.Rows)
	return t
}

// elide removes the middle rows of a long table, which repeat the pattern of the first ones.
func elide(rows [][]string) [][]string {
	const head, tail = 40, 10
	left := len(rows) - head - tail
	if left <= 1 {
		return rows
	}
	gap := make([]string, len(rows[0]))
	gap[0] = fmt.Sprintf("… %d rows …", left)
	return slices.Concat(rows[:head], [][]string{gap}, rows[len(rows)-tail:])
}

func formatWrite(w deployment.Write) string {
	if w.DecidingRule == deployment.RuleCreateReplicaSet {
		return fmt.Sprintf("%s made with %d", w.Version, w.ToReplicas)
	}
	return fmt.Sprintf("%s %d → %d", w.Version, w.FromReplicas, w.ToReplicas)
}

func (k ClaimBuilder) traceRow(row deployment.Row) []string {
	event := row.Event
	for i, w := range row.Writes {
		if i > 0 || event != "" {
			event += ", "
		}
		event += formatWrite(w)
	}
	out := []string{event}
	for _, v := range k.Versions {
		one := row.Version(v)
		out = append(out, fmt.Sprint(one.Replicas), fmt.Sprint(one.Available))
	}
	return append(out, fmt.Sprint(row.AvailablePods), fmt.Sprint(row.TotalReplicas))
}

// MaxReactionTime is the time allowed between a cause and its recorded effect. It covers the
// watches, queues and writes of the Deployment and ReplicaSet controllers, the scheduler and kwok
// on a busy machine. The scenario pages list the measured times.
const MaxReactionTime = 5 * time.Second

// MaxPodStartTime is the time allowed from a pod's binding to its readiness, excluding the
// application's own startup. It covers the sandbox, the container and a probe period of one second.
// In the drill "shutdown", pods took 0.2 to 1.9 s from the Scheduled event to the Ready condition
// (results/baselines/shutdown/*); a busy machine can take many times longer.
const MaxPodStartTime = 15 * time.Second

// OldPodRemovedLastClaim claims that no v1 pod is deleted before a v2 pod is available.
func (k ClaimBuilder) OldPodRemovedLastClaim(window series.Window) judge.Claim {
	return judge.Claim{
		ID: "old-goes-last", Sentence: "the old pod is given up only after the new one is available",
		Basis: k.SourceRefs(deployment.RuleScaleDownOldReplicaSets, deployment.RuleSurgeUnavailableRounding),
		Check: judge.ConditionalMaxCheck{
			SeriesName:     SeriesMissingOldPods,
			WhileCondition: judge.Cond{Series: AvailablePodsSeries(V2), Op: judge.Less, Value: series.Number(1)},
			ExpectedMax:    0, Window: window,
		},
	}
}

// NoReadyPodClaim claims that there is a moment without a ready pod.
func (k ClaimBuilder) NoReadyPodClaim(window series.Window) judge.Claim {
	return k.bound("none-ready", "there is an instant without a ready pod", SeriesReadyPods, judge.Lowest, 0, 0, window,
		deployment.RuleSurgeUnavailableRounding, deployment.RuleScaleDownOldReplicaSets)
}

// OutageDurationClaim claims that the period without a ready pod lasts between low and high.
func (k ClaimBuilder) OutageDurationClaim(low, high time.Duration, window series.Window) judge.Claim {
	return judge.Claim{
		ID: "outage", Sentence: "there is an outage, from the first instant without a ready pod to the next ready one",
		Basis: append(k.SourceRefs(deployment.RuleSurgeUnavailableRounding, deployment.RuleScaleDownOldReplicaSets),
			"the new pod's start-up, and what the control loops need"),
		Check: judge.ElapsedTimeCheck{
			StartCondition: judge.Cond{Series: SeriesReadyPods, Op: judge.Less, Value: series.Number(1)},
			EndCondition:   judge.Cond{Series: SeriesReadyPods, Op: judge.GreaterEqual, Value: series.Number(1)},
			Min:            low, Max: high, Window: window,
		},
	}
}

// AlwaysZeroClaim claims that a series stays at 0 throughout the window.
func (k ClaimBuilder) AlwaysZeroClaim(id, sentence, of string, window series.Window, rules ...deployment.Rule) judge.Claim {
	return judge.Claim{ID: id, Sentence: sentence, Basis: k.SourceRefs(rules...), Check: judge.AlwaysHoldsCheck{
		Cond: judge.Cond{Series: of, Op: judge.Equal, Value: series.Number(0)}, Window: window,
	}}
}

// DelayClaim claims that the delay between two events lies between low and high. The events are the
// moments at which the series named from and to reach 1.
func (k ClaimBuilder) DelayClaim(id, sentence, from, to string, low, high time.Duration, window series.Window,
	rules ...deployment.Rule) judge.Claim {
	one := func(of string) judge.Cond {
		return judge.Cond{Series: of, Op: judge.GreaterEqual, Value: series.Number(1)}
	}
	return judge.Claim{ID: id, Sentence: sentence, Basis: k.SourceRefs(rules...), Check: judge.ElapsedTimeCheck{
		StartCondition: one(from), EndCondition: one(to), Min: low, Max: high, Window: window,
	}}
}
