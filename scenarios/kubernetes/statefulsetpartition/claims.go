package statefulsetpartition

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// deletionOrderClaim claims the order in which pods are deleted. Only one order is possible: each
// reconcile deletes from the highest ordinal down, and only after the unavailable pods are back.
func (k claimBuilder) deletionOrderClaim() judge.Claim {
	going := k.sim.deletionOrder()
	of := k.seriesOfOrdinals(workload.OrdinalHasLivePodSeries)
	sentence := "pods are deleted in exactly this order of ordinals"
	if k.sim.needsManualDelete {
		sentence += fmt.Sprintf("; the second deletion of ordinal %d is manual", k.NeverReadyOrdinal)
	}
	return judge.Claim{
		ID: "order", Title: "Pod deletion order",
		Sentence: sentence,
		Basis:    k.basis(append(k.updateRules(), statefulset.RulePartition, statefulset.RuleWaitWhileUnavailable)...),
		Check: judge.StateTransitionCheck{
			SeriesNames: of, ModelDescription: formatOrdinals(going), ExpectedValues: judge.IntsToValues(going...),
			MinTransitions: 2 * len(going), Window: workload.UpdateWindow,
			NewValidator: func() judge.StateValidator { return (&deletionOrderChecker{want: going}).next },
			Describe: func(states [][]series.Value) (string, []series.Value) {
				deleted := deletedOrdinals(states)
				return formatOrdinals(deleted), judge.IntsToValues(deleted...)
			},
		},
	}
}

// seriesOfOrdinals returns the name of one time series for each ordinal of the StatefulSet.
func (p *Params) seriesOfOrdinals(name func(ordinal int) string) (out []string) {
	for i := range p.Replicas {
		out = append(out, name(i))
	}
	return out
}

// formatOrdinals formats a sequence of deleted ordinals.
func formatOrdinals(of []int) string {
	if len(of) == 0 {
		return "no pod deleted"
	}
	return "deleted ordinals: " + workload.FormatSequence(of)
}

// ordinalClaims claims the sequence of pod versions at each ordinal.
func (k claimBuilder) ordinalClaims() []judge.Claim {
	var out []judge.Claim
	for i := range k.Replicas {
		var want []series.Value
		for j, version := range k.sim.trace.RevisionSequence(i) {
			if j > 0 {
				want = append(want, series.Text(workload.ValueNoPod))
			}
			want = append(want, series.Text(version))
		}
		out = append(out, judge.Claim{
			ID: fmt.Sprintf("ordinal-%d", i), Title: fmt.Sprintf("Versions of pod %d", i),
			Sentence: fmt.Sprintf("the pod at ordinal %d has these versions, in order", i),
			Basis:    k.basis(statefulset.RuleRevisionForNewPod, statefulset.RulePartition, statefulset.RuleReuseEqualRevision),
			Check: judge.SequenceCheck{SeriesName: workload.OrdinalVersionSeries(i), ExpectedValues: want,
				Window: workload.UpdateWindow},
		})
	}
	return out
}

// protectedPartitions returns the partitions below which pods must stay untouched.
func (p *Params) protectedPartitions() []int {
	var out []int
	if n := min(p.Partition, p.Replicas); n > 0 {
		out = append(out, n)
	}
	if n := min(p.lowestPartition(), p.Replicas); n > 0 && n < min(p.Partition, p.Replicas) {
		out = append(out, n)
	}
	return out
}

// lowestPartition returns the lowest partition of the run.
func (p *Params) lowestPartition() int {
	if p.NeverReadyOrdinal != notSet || p.SecondPartition == notSet {
		return p.Partition
	}
	return min(p.Partition, p.SecondPartition)
}

// partitionClaims claims that pods below the initial partition are untouched until it is lowered,
// and that pods below the lowest partition are never touched.
func (k claimBuilder) partitionClaims() []judge.Claim {
	var out []judge.Claim
	for i, n := range k.protectedPartitions() {
		c := judge.Claim{
			ID: "below-partition", Title: "Pods below the partition",
			Sentence: fmt.Sprintf("no pod below ordinal %d is replaced while the partition protects it", n),
			Basis:    k.basis(statefulset.RulePartition),
		}
		window := k.firstPhaseWindow()
		if i > 0 || k.lowestPartition() >= n {
			window = workload.UpdateWindow
		}
		if i > 0 {
			c.Title = "Pods below both partitions"
			c.ID, c.Sentence = "below-both", fmt.Sprintf("no pod below ordinal %d is replaced at any time", n)
		}
		c.Check = workload.ExpectAlways(workload.SeriesEquals(workload.PodsBelowPartitionSeries(n), n), window,
			"untouched", fmt.Sprintf("%%s of %d left", n))
		out = append(out, c)
	}
	return out
}

// minOverlapStartup is the shortest pod startup time at which pods that one reconcile deletes are
// certain to be unready at the same time. Those deletions are milliseconds apart.
const minOverlapStartup = 200 * time.Millisecond

// minReadyClaim claims the minimum number of ready pods. With a very short startup time it claims
// only a lower bound, because one pod may be back before the next is deleted.
func (k claimBuilder) minReadyClaim() judge.Claim {
	lower, isExact := k.sim.trace.MinReady(), k.PodStartupTime.AsTimeDuration() >= minOverlapStartup
	return judge.Claim{
		ID: "least-ready", Title: "Minimum ready pods",
		Sentence: fmt.Sprintf("at least %d of %d pods stay ready", lower, k.Replicas),
		Basis: k.basis(statefulset.RuleWaitWhileUnavailable, statefulset.RuleMaxUnavailableScope, statefulset.RuleMaxUnavailable,
			statefulset.RuleMaxUnavailableFeatureGate, statefulset.RuleDropMaxUnavailableField),
		Check: workload.ExpectMinPods(workload.SeriesReadyPods, workload.UpdateWindow, lower, isExact),
	}
}

// noSurgeClaim claims that a StatefulSet never has extra pods. It reads status.replicas, which
// exists even without pods.
func (k claimBuilder) noSurgeClaim() judge.Claim {
	return judge.Claim{
		ID: "no-surge", Title: "No surge pods",
		Sentence: "status.replicas never exceeds spec.replicas",
		Basis:    k.basis(statefulset.RuleCreateMissingPod),
		Check:    workload.ExpectPeakPods(workload.SeriesStatusReplicas, workload.UpdateWindow, k.Replicas, k.Replicas),
	}
}

// controllerActionsClaim claims that every pod creation and deletion is one that the controller
// would make, given a state that it could have observed.
func (k claimBuilder) controllerActionsClaim() judge.Claim {
	of := slices.Concat(statefulSetSeries, k.seriesOfOrdinals(workload.OrdinalPodStateSeries))
	return judge.Claim{
		ID: "moves", Title: "Pod creations and deletions",
		Sentence: "every pod creation and deletion is one that the simulated StatefulSet controller could make",
		Basis: k.basis(append(k.updateRules(), statefulset.RuleCreateMissingPod, statefulset.RuleRevisionForNewPod,
			statefulset.RuleWaitWhileUnavailable)...),
		Check: judge.StateTransitionCheck{
			SeriesNames: of, ModelDescription: "only predicted pod changes", MinTransitions: 3 * len(k.sim.deletionOrder()),
			Window:       workload.UpdateWindow,
			NewValidator: func() judge.StateValidator { return newActionChecker(k.rules, k.spec, k.Replicas).next },
			Describe:     summarizeActions,
		},
	}
}

// maxUnavailableClaim claims the stored value of maxUnavailable. The API server silently drops the
// field if its feature gate is off.
func (k claimBuilder) maxUnavailableClaim() judge.Claim {
	want := workload.ValueUnset
	if k.storesMaxUnavailable {
		want = k.MaxUnavailable.String()
	}
	return judge.Claim{
		ID: "max-unavailable", Title: "Stored maxUnavailable",
		Sentence: "the API server stores this value for maxUnavailable",
		Basis:    k.basis(statefulset.RuleDropMaxUnavailableField, statefulset.RuleMaxUnavailableFeatureGate),
		Check:    workload.ExpectFinalText(workload.SeriesStoredMaxUnavailable, workload.UpdateWindow, want),
	}
}

// statusClaims claims the StatefulSet's status at the end of a window.
func (k claimBuilder) statusClaims(id, when string, window series.Window, s snapshot) []judge.Claim {
	final := func(what, title, sentence, of string, want int, words func(string) string, rules ...statefulset.Rule) judge.Claim {
		return judge.Claim{
			ID: id + "-" + what, Title: title + " " + when,
			Sentence: sentence, Basis: k.basis(rules...),
			Check: workload.FormattedCheck{Check: workload.ExpectFinalValue(of, window, want), Format: words},
		}
	}
	completed := int(workload.BoolValue(s.completed()).Num)
	return []judge.Claim{
		final("observed", "Spec observed",
			"the StatefulSet's status.observedGeneration is current", workload.SeriesSpecObserved, 1, workload.FormatYesNo,
			statefulset.RuleObservedGeneration),
		final("updated", "Updated pods",
			"status.updatedReplicas has this value", workload.SeriesUpdatedReplicas,
			s.updated(), workload.FormatWithUnit("pods"), statefulset.RulePartition, statefulset.RuleCompleteRollingUpdate),
		final("completed", "Update complete",
			"the update is complete if status.currentRevision equals status.updateRevision", workload.SeriesUpdateCompleted,
			completed, workload.FormatYesNo, statefulset.RuleCompleteRollingUpdate, statefulset.RuleReuseEqualRevision),
	}
}

// stuckPodClaims claims the state of the unready pod before and after the template is rolled back.
func (k claimBuilder) stuckPodClaims() []judge.Claim {
	rolledBack := series.Window{FirstStep: StepRollback, LastStep: stepWaitAfterRollback}
	at := func(id, title, sentence string, s snapshot, window series.Window) judge.Claim {
		return judge.Claim{
			ID: id, Title: title, Sentence: sentence, Basis: k.basis(append(k.updateRules(), statefulset.RuleWaitWhileUnavailable)...),
			Check: workload.ExpectFinalText(workload.OrdinalPodStateSeries(k.NeverReadyOrdinal), window,
				s.pods[k.NeverReadyOrdinal].String()),
		}
	}
	out := []judge.Claim{
		at("stuck-pod", "Stuck pod after the update",
			"the stuck pod has this version when the update stalls (? means unready)", k.sim.afterUpdate, k.firstPhaseWindow()),
		at("rollback-pod", "Stuck pod after the rollback",
			"the stuck pod's ordinal has this version after the template is rolled back (? means unready)", k.sim.afterRollback,
			rolledBack),
	}
	if !k.sim.needsManualDelete {
		return out
	}
	pods := k.seriesOfOrdinals(workload.OrdinalPodStateSeries)
	return append(out, judge.Claim{
		ID: "rollback-quiet", Title: "No progress after the rollback",
		Sentence: "rolling back the template replaces no pod until the unready pod is deleted manually",
		Basis:    k.basis(append(k.updateRules(), statefulset.RuleWaitWhileUnavailable)...),
		Check: judge.NoChangeCheck{
			SeriesNames: pods, MinQuietDuration: k.QuietPeriod.AsTimeDuration(), Window: rolledBack,
			LivenessProof: &judge.ResponsivenessCheck{ // recreating the pod proves that the controller was alive
				Cond:   workload.SeriesEqualsText(workload.OrdinalVersionSeries(k.NeverReadyOrdinal), workload.V1),
				Window: series.Window{FirstStep: StepDeleteStuckPod, LastStep: workload.StepSettle},
			},
		},
	})
}

// steadyStateClaim claims that nothing changes after the script, while the controller is alive.
func (k claimBuilder) steadyStateClaim() judge.Claim {
	of := []string{workload.SeriesUpdateCompleted, workload.SeriesUpdatedReplicas, workload.SeriesStatusReplicas}
	of = append(of, k.seriesOfOrdinals(workload.OrdinalPodStateSeries)...)
	return workload.StaysUnchangedClaim(of, k.QuietPeriod.AsTimeDuration())
}
