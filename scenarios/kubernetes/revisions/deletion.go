package revisions

import (
	"errors"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Time windows for testing a Deployment's deletion: after the deletion, and after the Deployment is
// created again.
var (
	deletionWindow   = series.Window{FirstStep: StepDelete, LastStep: workload.StepQuietPeriod}
	recreationWindow = workload.StepWindow(workload.StepLivenessCheck)
)

// addDeletionClaims claims the order in which the Deployment's dependents are deleted, and what
// remains.
func (k claimBuilder) addDeletionClaims(out *judge.Prediction) {
	n := k.p.Replicas
	out.Claims = append(out.Claims, k.lifecycleClaims()...)
	out.Claims = append(out.Claims, k.deletionOrderClaim(),
		k.claim("no-new-pod", "No pods created during deletion",
			"no pod is created while the Deployment and its ReplicaSets are being deleted",
			workload.ExpectPeakPods(workload.SeriesExistingPods, deletionWindow, n, n), unmanaged, statusOnly))
	out.Claims = append(out.Claims, k.leftoverClaims(n)...)
	out.Claims = append(out.Claims, k.recreationClaims(n)...)
	out.Claims = append(out.Claims, k.ScalingStepsClaim(workload.UpdateWindow, 1))
	out.Chart.Panels = append(out.Chart.Panels, judge.Panel{Title: "objects", Lines: []judge.Line{
		{Series: seriesDeploymentExists, Label: "Deployment"}, {Series: seriesReplicaSetCount, Label: "ReplicaSets"},
		{Series: seriesOrphanedReplicaSets, Label: "without an owner"},
	}})
	out.Tables = append(out.Tables, k.lifecycleTable())
}

// states returns the states that an object goes through under the propagation policy.
func (p *Params) states(object string) []string {
	switch {
	case object == seriesDeploymentState && p.DeletionPropagation == PropagationBackground:
		return []string{there, gone}
	case object == seriesDeploymentState && p.DeletionPropagation == PropagationForeground:
		return []string{there, withFinalizers(there, metav1.FinalizerDeleteDependents), gone}
	case object == seriesDeploymentState:
		return []string{there, withFinalizers(there, metav1.FinalizerOrphanDependents), gone}
	case p.DeletionPropagation == PropagationOrphan:
		return []string{controlled, ownerless}
	case p.DeletionPropagation == PropagationForeground && object == replicaSetStateSeries(workload.V2): // the ReplicaSet that has pods
		return []string{controlled, withFinalizers(controlled, metav1.FinalizerDeleteDependents), gone}
	}
	return []string{controlled, gone}
}

// lifecycleClaims claims each object's sequence of states, including its finalizers.
func (k claimBuilder) lifecycleClaims() []judge.Claim {
	basis := map[string][]source{
		PropagationBackground: {finalizers, dependents, collected},
		PropagationForeground: {finalizers, waiting, collected, blocking, unfinished},
		PropagationOrphan:     {finalizers, orphaning, orphaned, unfinished, statusOnly},
	}[k.p.DeletionPropagation]
	claim := func(id, object, of string) judge.Claim {
		return k.claim(id, "States of "+object,
			object+" goes through these states and finalizers, in order",
			workload.ExpectTexts(of, deletionWindow, k.p.states(of)...), basis...)
	}
	out := []judge.Claim{claim("deployment", "the Deployment", seriesDeploymentState)}
	for _, v := range k.TemplateVersions {
		out = append(out, claim("replicaset-"+v, "the ReplicaSet of "+v, replicaSetStateSeries(v)))
	}
	return out
}

// deletionOrderClaim claims the order in which owners and dependents disappear.
func (k claimBuilder) deletionOrderClaim() judge.Claim {
	rules := map[string]struct {
		sentence, order string
		walk            func(*ownershipCounts) error
		basis           []string
	}{
		PropagationBackground: {"owners are deleted first: the Deployment, then its ReplicaSets, then their pods",
			"Deployment → ReplicaSets → pods", checkOwnersFirst, k.sources(dependents, collected)},
		PropagationForeground: {"dependents are deleted first: the pods, then their ReplicaSet, then the Deployment",
			"pods → their ReplicaSet → Deployment", checkOwnersLast, k.sources(waiting, blocking)},
		PropagationOrphan: {"the Deployment is deleted after its ReplicaSets are orphaned; no ReplicaSet or pod is deleted",
			"ReplicaSets orphaned → Deployment", checkOrphaned, k.sources(orphaning, orphaned)},
	}
	rule := rules[k.p.DeletionPropagation]
	of := []string{seriesDeploymentExists, seriesReplicaSetCount, seriesOrphanedReplicaSets, workload.ReplicaSetCountSeries(workload.V2),
		workload.NonTerminatingPodsSeries(workload.V2), workload.SeriesExistingPods}
	return judge.Claim{
		ID: "order", Title: "Deletion order",
		Sentence: rule.sentence, Basis: rule.basis,
		Check: judge.StateTransitionCheck{
			SeriesNames: of, ModelDescription: rule.order, ExpectedValues: judge.TextValues(k.p.DeletionPropagation),
			MinTransitions: 1, Window: deletionWindow,
			Describe: formatDeletionOrder,
			NewValidator: func() judge.StateValidator {
				var first *ownershipCounts
				return func(state []series.Value) error {
					now := newOwnershipCounts(state)
					if first == nil {
						first = now
					}
					now.first = first
					return rule.walk(now)
				}
			},
		},
	}
}

// ownershipCounts counts the Deployment, its ReplicaSets and their pods at one moment.
type ownershipCounts struct {
	deployments, sets, free int
	parents                 int // ReplicaSets of v2, the version that has the pods
	live, existing          int // non-terminating pods, and all pods
	first                   *ownershipCounts
}

func newOwnershipCounts(state []series.Value) *ownershipCounts {
	n := func(i int) int { return int(state[i].Num) }
	return &ownershipCounts{deployments: n(0), sets: n(1), free: n(2), parents: n(3), live: n(4), existing: n(5)}
}

// formatDeletionOrder formats the order in which objects were deleted or orphaned, as in "2 pods →
// 1 ReplicaSet → 1 Deployment".
func formatDeletionOrder(states [][]series.Value) (string, []series.Value) {
	var what []string
	var many []int
	add := func(name string, n int) {
		switch last := len(what) - 1; {
		case n <= 0:
		case last >= 0 && what[last] == name:
			many[last] += n
		default:
			what, many = append(what, name), append(many, n)
		}
	}
	was := newOwnershipCounts(states[0])
	for _, s := range states[1:] {
		now := newOwnershipCounts(s)
		add("pods", was.existing-now.existing)
		add("ReplicaSets", was.sets-now.sets)
		if now.sets == was.sets {
			add("ReplicaSets set free", now.free-was.free)
		}
		add("Deployments", was.deployments-now.deployments)
		was = now
	}
	values := append(judge.TextValues(what...), judge.IntsToValues(many...)...)
	for i, n := range many {
		// The value "ReplicaSets set free" is stored in verdicts, so only its display changes.
		what[i] = workload.FormatCount(n, strings.Replace(what[i], "ReplicaSets set free", "orphaned ReplicaSets", 1))
	}
	return strings.Join(what, " → "), values
}

func checkOwnersFirst(f *ownershipCounts) error {
	switch {
	case f.deployments > 0 && f.sets < f.first.sets:
		return errors.New("a ReplicaSet was deleted before its Deployment")
	case f.parents > 0 && f.live < f.first.live:
		return errors.New("a pod was deleted before its ReplicaSet")
	}
	return nil
}

func checkOwnersLast(f *ownershipCounts) error {
	switch {
	case f.parents == 0 && f.existing > 0:
		return fmt.Errorf("the ReplicaSet was deleted before %d of its pods", f.existing)
	case f.deployments == 0 && f.sets > 0:
		return fmt.Errorf("the Deployment was deleted before %d of its ReplicaSets", f.sets)
	}
	return nil
}

func checkOrphaned(f *ownershipCounts) error {
	switch {
	case f.sets < f.first.sets:
		return errors.New("a ReplicaSet was deleted although it should have been orphaned")
	case f.live < f.first.live:
		return errors.New("a pod was deleted although its ReplicaSet should have been orphaned")
	case f.deployments == 0 && f.free < f.sets:
		return fmt.Errorf("the Deployment was deleted while it still owned %d ReplicaSets", f.sets-f.free)
	}
	return nil
}

// leftoverClaims claims which objects remain after the deletion.
func (k claimBuilder) leftoverClaims(n int) []judge.Claim {
	sets, basis := len(k.TemplateVersions), orphaning
	if k.p.DeletionPropagation != PropagationOrphan {
		sets, n, basis = 0, 0, collected
	}
	left := func(id, title, units, sentence, of string, n int, basis source) judge.Claim {
		check := workload.ExpectFinalValue(of, deletionWindow, n)
		return k.claim(id, title, sentence, workload.FormattedCheck{Check: check, Format: workload.FormatWithUnit(units)}, basis)
	}
	return []judge.Claim{
		left("left-deployments", "Remaining Deployments",
			"Deployments", "no Deployment remains after the deletion", seriesDeploymentExists, 0, finalizers),
		left("left-replicasets", "Remaining ReplicaSets",
			"ReplicaSets", "this many ReplicaSets remain after the deletion", seriesReplicaSetCount, sets, basis),
		left("left-pods", "Remaining pods",
			"pods", "this many pods remain after the deletion", workload.SeriesExistingPods, n, basis),
		left("left-owned", "Remaining owned pods",
			"pods", "this many remaining pods are still owned by a ReplicaSet", seriesOwnedPods, n, basis),
	}
}

// recreationClaims claims that a recreated Deployment adopts orphaned ReplicaSets with their pods
// and revisions, or starts at revision 1 if none are left.
func (k claimBuilder) recreationClaims(n int) (out []judge.Claim) {
	if k.p.DeletionPropagation != PropagationOrphan {
		return []judge.Claim{
			k.NewClaim("new-revision", "Revision after re-creation",
				"the re-created Deployment starts at revision 1, because its old ReplicaSets were deleted",
				workload.ExpectFinalValue(workload.RevisionSeries(workload.V2), recreationWindow, 1), deployment.RuleNextRevisionNumber),
			k.claim("new-pods", "Pods after re-creation",
				"the re-created Deployment creates this many pods",
				workload.ExpectFinalPods(seriesCreatedPods, recreationWindow, n), manage),
		}
	}
	for i, v := range k.TemplateVersions {
		out = append(out,
			k.claim("taken-back-"+v, "Owner of "+v+" after re-creation",
				"the re-created Deployment adopts the orphaned ReplicaSet of "+v,
				workload.ExpectFinalText(replicaSetStateSeries(v), recreationWindow, controlled), adoption),
			k.NewClaim("old-revision-"+v, "Revision of "+v+" after re-creation",
				"the adopted ReplicaSet keeps its revision number",
				workload.ExpectFinalValue(workload.RevisionSeries(v), recreationWindow, i+1), deployment.RuleNextRevisionNumber))
	}
	return append(out, judge.Claim{ID: "old-pods", Title: "Pods after re-creation",
		Sentence: "re-creating the Deployment neither creates nor deletes pods",
		Basis:    append(k.sources(manage), k.SourceRefs(deployment.RuleFindNewReplicaSet)...),
		Check:    workload.ExpectValues(workload.SeriesExistingPods, recreationWindow, n)})
}

func (k claimBuilder) lifecycleTable() judge.Table {
	t := judge.Table{Title: "Object states after deletion with propagation " + k.p.DeletionPropagation, Head: []string{"object", "states"}}
	t.Rows = [][]string{{"Deployment", strings.Join(k.p.states(seriesDeploymentState), " → ")}}
	for _, v := range k.TemplateVersions {
		t.Rows = append(t.Rows, []string{"ReplicaSet of " + v, strings.Join(k.p.states(replicaSetStateSeries(v)), " → ")})
	}
	return t
}
