package workload

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
)

// ClaimBuilder builds claims about one Deployment from the model of one Kubernetes version.
type ClaimBuilder struct {
	Deployment DeploymentParams
	// TemplateVersions lists the pod template versions that the drill applies, in order.
	TemplateVersions []string
	Rules            deployment.ReleaseRules
	// TerminationTime is how long a real pod may take to terminate, in addition to
	// Deployment.TerminationDelay.
	TerminationTime time.Duration
	// NoPods is true if the run never has a pod, so that claims about pods are omitted.
	NoPods bool
	on     cluster.Capabilities
}

// NewClaimBuilder returns a builder that uses the model for the run's kube-controller-manager
// version.
func NewClaimBuilder(d DeploymentParams, in scenario.PredictionInput, versions ...string) ClaimBuilder {
	rules, _ := deployment.RulesFor(scenario.ControllerManagerVersion(in.Versions))
	return ClaimBuilder{Deployment: d, TemplateVersions: versions, Rules: rules, on: in.Capabilities}
}

// BasePrediction returns a prediction with the model name, series definitions and chart, but no
// claims.
func (k ClaimBuilder) BasePrediction() judge.Prediction {
	return judge.Prediction{
		Workload:          k.Deployment.Origin.WorkloadName("Deployment", k.Deployment.Replicas),
		Model:             "deployment " + string(k.Rules.Group),
		SeriesDefinitions: DeploymentSeriesDefinitions(k.TemplateVersions...),
		RacingSeries:      append(podCountSeries(k.TemplateVersions), SeriesProgressingCondition),
		SteppedSeries:     lists.Map(k.TemplateVersions, DesiredReplicasSeries),
		Chart:             k.chart(),
		Notes:             k.Deployment.Origin.PredictionNotes(),
		Substitutions:     k.Deployment.Origin.Substitutions(k.on),
	}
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

// NewClaim returns a claim that cites the Kubernetes source locations of the given model rules.
func (k ClaimBuilder) NewClaim(id, title, sentence string, check judge.Check, rules ...deployment.Rule) judge.Claim {
	return judge.Claim{ID: id, Title: title, Sentence: sentence, Basis: k.SourceRefs(rules...), Check: check}
}

// MaxPodsClaim claims that the sum of spec.replicas over all ReplicaSets never exceeds upper.
func (k ClaimBuilder) MaxPodsClaim(upper int, window series.Window) judge.Claim {
	return k.NewClaim("ceiling", "Maximum desired pods",
		fmt.Sprintf("the sum of spec.replicas over all ReplicaSets never exceeds %d", upper),
		ExpectPeakPods(SeriesTotalDesiredPods, window, k.Deployment.Replicas, upper),
		deployment.RuleSurgeUnavailableRounding, deployment.RuleNewReplicaSetSize)
}

// MinAvailableClaims claims that the number of available pods never falls below lower, according to
// both the ReplicaSets' status and the pods themselves.
func (k ClaimBuilder) MinAvailableClaims(lower int, window series.Window) []judge.Claim {
	if lower == 0 { // a lower bound of 0 could never be violated
		return nil
	}
	return []judge.Claim{
		k.NewClaim("floor", "Minimum available pods",
			fmt.Sprintf("the ReplicaSets never report fewer than %d available pods", lower),
			ExpectMinPods(SeriesAvailablePods, window, lower, false),
			deployment.RuleSurgeUnavailableRounding, deployment.RuleScaleDownOldReplicaSets),
		k.NewClaim("floor-pods", "Minimum ready pods",
			"the ready count never drops below "+plural.Count(lower, "pod"),
			ExpectMinPods(SeriesReadyPods, window, lower, false),
			deployment.RuleSurgeUnavailableRounding, deployment.RuleScaleDownOldReplicaSets, deployment.RulePodDeletionOrder),
	}
}

// ExistingPodsClaim claims an upper bound on the number of pods, including terminating ones. Those
// do not count against maxSurge, so a rolling update can have upper (replicas + maxSurge) pods plus
// the old ones. Only Recreate waits for terminating pods, and only until their containers have
// exited; a real pod exists a little longer.
func (k ClaimBuilder) ExistingPodsClaim(upper, old int, window series.Window) judge.Claim {
	n := k.Deployment.Replicas
	if k.Deployment.Strategy == Recreate && k.on.Has(cluster.CapabilityKubelet) {
		return k.NewClaim("existing", "Maximum running pods",
			"the number of running pods, including terminating ones, never exceeds spec.replicas",
			ExpectPeakPods(seriesUnfinishedPods, window, n, n), deployment.RuleRecreateWaitForOldPods)
	}
	if k.Deployment.Strategy == Recreate {
		return k.NewClaim("existing", "Maximum existing pods",
			"the number of pods, including terminating ones, never exceeds spec.replicas",
			ExpectPeakPods(SeriesExistingPods, window, n, n), deployment.RuleRecreateWaitForOldPods)
	}
	return k.NewClaim("existing", "Maximum existing pods",
		fmt.Sprintf("the number of pods can exceed replicas + maxSurge (%d), because terminating pods do not count toward it", upper),
		ExpectPeakPods(SeriesExistingPods, window, n, upper+old), deployment.RuleNewReplicaSetSize)
}

// OldPodShutdownTimeClaim bounds how long old pods keep terminating after the rollout is complete and
// `kubectl rollout status` has returned.
func (k ClaimBuilder) OldPodShutdownTimeClaim(window series.Window) judge.Claim {
	return judge.Claim{
		ID: "done-early", Title: "Termination time after the rollout",
		Sentence: "the last old pod finishes terminating within this time after the rollout is complete",
		Basis:    append(k.SourceRefs(deployment.RuleRolloutComplete), "the pod termination time, plus controller latency"),
		Check: judge.ElapsedTimeCheck{
			StartCondition: SeriesEquals(seriesRolloutComplete, 1),
			EndCondition:   SeriesEquals(seriesTerminatingPods, 0),
			Max:            k.Deployment.TerminationDelay.AsTimeDuration() + k.TerminationTime + MaxReactionTime, Window: window,
		},
	}
}

// SizeSequenceClaims claims the exact sequence of sizes of each ReplicaSet during an update from V1
// to V2. It returns nil if the controller can scale them in more than one order.
func (k ClaimBuilder) SizeSequenceClaims(window series.Window) (out []judge.Claim) {
	spec := k.Deployment.ModelSpec()
	spec.TemplateVersion = V2
	all := deployment.ExploreAllRollouts(spec, deployment.PodFailureLimits{})
	for _, v := range k.TemplateVersions {
		if sizes, ok := all.SizeSequenceByVersion[v]; ok && all.AllStatesExplored && all.HasUniqueScalingOrder {
			out = append(out, k.NewClaim("sizes-"+v, "ReplicaSet sizes of "+v,
				"the ReplicaSet of "+v+" takes exactly these sizes, in order",
				ExpectValues(DesiredReplicasSeries(v), window, sizes...),
				deployment.RuleNewReplicaSetSize, deployment.RuleCleanupUnhealthyPods, deployment.RuleScaleDownOldReplicaSets))
		}
	}
	return out
}

// RolloutCompleteClaims claims that the Deployment ends at the given revision, and that its
// Progressing condition then reports a complete rollout.
func (k ClaimBuilder) RolloutCompleteClaims(revision int, window series.Window) []judge.Claim {
	return []judge.Claim{
		k.NewClaim("final-revision", "Final revision",
			"the Deployment ends at this revision",
			ExpectFinalText(SeriesRevision, window, fmt.Sprint(revision)), deployment.RuleNextRevisionNumber),
		k.NewClaim("final-progressing", "Final Progressing condition",
			"the Deployment's Progressing condition ends with this status and reason",
			ExpectFinalText(SeriesProgressingCondition, window, "True/NewReplicaSetAvailable"), deployment.RuleRolloutComplete),
	}
}

// FinalSizeClaim claims the spec.replicas of one version's ReplicaSet at the end of the window.
func (k ClaimBuilder) FinalSizeClaim(version string, size int, window series.Window) judge.Claim {
	return k.NewClaim("final-"+version, "Final ReplicaSet size of "+version,
		"the ReplicaSet of "+version+" ends with this spec.replicas",
		ExpectFinalValue(DesiredReplicasSeries(version), window, size), deployment.RuleScaleDownOldReplicaSets)
}

// FinalStateClaims claims that all pods end up at one version and that the Deployment reports a
// complete rollout.
func (k ClaimBuilder) FinalStateClaims(version string, replicas, revision int, window series.Window) []judge.Claim {
	out := append(k.RolloutCompleteClaims(revision, window), k.NewClaim("final-available", "Final available pods",
		"this many pods are available at the end",
		ExpectFinalValue(SeriesAvailablePods, window, replicas), deployment.RuleNewReplicaSetSize))
	sizes := map[string]int{version: replicas}
	for _, v := range k.TemplateVersions {
		out = append(out, k.FinalSizeClaim(v, sizes[v], window))
	}
	if k.NoPods {
		return append(out, k.NewClaim("no-pods", "No pods created",
			"no pod is ever created",
			judge.SequenceCheck{SeriesName: SeriesExistingPods, LivenessSeries: SeriesSpecReplicas, Window: window},
			deployment.RuleNewReplicaSetSize))
	}
	return append(out,
		k.NewClaim("final-ready", "Final ready pods",
			"this many pods of "+version+" are ready at the end",
			ExpectFinalValue(ReadyPodsSeries(version), window, replicas), deployment.RuleRolloutComplete),
		k.NewClaim("final-existing", "Final pod count",
			"this many pods exist at the end, including terminating ones",
			ExpectFinalValue(SeriesExistingPods, window, replicas), deployment.RuleScaleDownOldReplicaSets))
}

// RevisionClaims claims that each version has one ReplicaSet, and which revision numbers it takes.
// The scenario "revisions" covers the cleanup of old ReplicaSets.
func (k ClaimBuilder) RevisionClaims(window series.Window, revisions map[string][]int) []judge.Claim {
	var out []judge.Claim
	for _, v := range k.TemplateVersions {
		out = append(out,
			k.NewClaim("revisions-"+v, "Revisions of "+v,
				"the ReplicaSet of "+v+" has these revision numbers, in order (0 means that it does not exist)",
				ExpectValues(RevisionSeries(v), window, revisions[v]...), deployment.RuleNextRevisionNumber),
			k.NewClaim("one-set-"+v, "ReplicaSet count of "+v,
				"the controller creates exactly one ReplicaSet for "+v,
				judge.BoundCheck{SeriesName: ReplicaSetCountSeries(v), Extreme: judge.ExtremumMax, Low: 1, High: 1, Window: window},
				deployment.RuleFindNewReplicaSet))
	}
	return out
}

// SteadyStateClaim claims that the Deployment stays unchanged for d after the scenario's last
// change, while the controller is alive.
func (k ClaimBuilder) SteadyStateClaim(d time.Duration) judge.Claim {
	of := []string{SeriesTotalDesiredPods, SeriesProgressingCondition, SeriesRevision}
	for _, v := range k.TemplateVersions {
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
		ID: "quiet", Title: "Steady state",
		Sentence: "the workload stays unchanged at the end of the run, while its controller is running",
		Basis:    []string{"the simulated controller has reached a steady state"},
		Check: judge.NoChangeCheck{
			SeriesNames: of, MinQuietDuration: d, Window: StepWindow(StepQuietPeriod),
			LivenessProof: &judge.ResponsivenessCheck{
				Cond:   SeriesEquals(seriesControllerAlive, 1),
				Window: StepWindow(StepLivenessCheck),
			},
		},
	}
}

func (k ClaimBuilder) chart() judge.Chart {
	return judge.Chart{Window: UpdateWindow, Panels: []judge.Panel{
		PodsByVersionPanel("desired pods (ReplicaSet spec.replicas)", k.TemplateVersions, DesiredReplicasSeries,
			judge.Line{Series: SeriesTotalDesiredPods, Label: "total"}),
		PodsByVersionPanel("ready pods", k.TemplateVersions, ReadyPodsSeries, judge.Line{Series: SeriesReadyPods, Label: "total"}),
		{Title: "existing pods", Unit: "pods", Lines: []judge.Line{
			{Series: SeriesExistingPods, Label: "existing"}, {Series: seriesTerminatingPods, Label: "terminating"},
			{Series: SeriesAvailablePods, Label: "available"},
		}},
	}}
}

// PodsByVersionPanel returns a chart panel with one pod count for each pod template version,
// followed by the extra lines.
func PodsByVersionPanel(title string, versions []string, seriesName func(version string) string, extra ...judge.Line) judge.Panel {
	var lines []judge.Line
	for _, v := range versions {
		lines = append(lines, judge.Line{Series: seriesName(v), Label: v})
	}
	return judge.Panel{Title: title, Unit: "pods", Lines: append(lines, extra...)}
}

// PodBoundsTable shows the effect of maxSurge and maxUnavailable at several replica counts, to help
// users choose them.
func (k ClaimBuilder) PodBoundsTable(sizes ...int) judge.Table {
	t := judge.Table{
		Title: fmt.Sprintf("Pod limits with maxSurge %s and maxUnavailable %s, excluding terminating pods",
			k.Deployment.MaxSurge, k.Deployment.MaxUnavailable),
		Head: []string{"replicas", "maxSurge", "maxUnavailable", "minimum available", "maximum desired", "old pods are deleted"},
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

// SimulatedRolloutTable returns a report table of one simulated rollout, with one row per event.
func (k ClaimBuilder) SimulatedRolloutTable(trace deployment.Trace) judge.Table {
	t := judge.Table{Title: "Simulated rollout, with new pods becoming available one at a time", Head: []string{"event"}}
	for _, v := range k.TemplateVersions {
		t.Head = append(t.Head, v+" desired", v+" available")
	}
	t.Head = append(t.Head, "total available", "total desired")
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
	gap[0] = fmt.Sprintf("… %d rows omitted …", left)
	return slices.Concat(rows[:head], [][]string{gap}, rows[len(rows)-tail:])
}

func formatWrite(w deployment.TracedScaleWrite) string {
	if w.DecidingRule == deployment.RuleCreateReplicaSet {
		return fmt.Sprintf("%s created with size %d", w.Version, w.ToReplicas)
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
	for _, v := range k.TemplateVersions {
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

// OutageDurationClaim claims that the period without a ready pod lasts between low and high.
// sourceRefs are the Kubernetes source locations that cause the outage.
func OutageDurationClaim(low, high time.Duration, window series.Window, sourceRefs []string) judge.Claim {
	return judge.Claim{
		ID: "outage", Title: "Outage duration",
		Sentence: "the outage lasts this long, from losing the last ready pod until a new pod is ready",
		Basis:    append(sourceRefs, "the new pod's startup time, plus controller latency"),
		Check: judge.ElapsedTimeCheck{StartCondition: SeriesBelow(SeriesReadyPods, 1), EndCondition: SeriesAtLeast(SeriesReadyPods, 1),
			Min: low, Max: high, Window: window},
	}
}
