package revisions

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// adoptionWindow is the part of a pod adoption run that the claims cover.
var adoptionWindow = series.Window{FirstStep: StepCreateForeignPod, LastStep: workload.StepQuietPeriod}

// addAdoptionClaims claims that a ReplicaSet owns exactly the pods that its selector matches.
func (k claimBuilder) addAdoptionClaims(out *judge.Prediction) {
	n := k.p.Replicas
	out.Chart = k.ownershipChart()
	out.Claims = append(out.Claims, k.foreignPodClaims(n)...)
	out.Claims = append(out.Claims, k.strayPodClaims(n)...)
	out.Claims = append(out.Claims, k.releasedPodClaims(n)...)
	out.Claims = append(out.Claims,
		k.claim("owned", "Pods owned by the ReplicaSet",
			"the ReplicaSet owns one extra pod after the adoption and one too few after the release, and corrects both",
			workload.ExpectValues(seriesOwnedPods, adoptionWindow, n, n+1, n, n-1, n), adoption, release, manage),
		k.claim("counted", "ReplicaSet status.replicas",
			"the ReplicaSet's status.replicas counts the pods that it owns at the start of each reconcile",
			workload.ExpectValues(workload.StatusReplicasSeries(workload.V1), adoptionWindow, n, n+1, n, n-1, n), counted),
		k.NewClaim("size", "ReplicaSet size",
			"adopting and releasing pods does not change the ReplicaSet's spec.replicas",
			workload.ExpectValues(workload.DesiredReplicasSeries(workload.V1), adoptionWindow, n), deployment.RuleNewReplicaSetSize),
	)
	out.Claims = append(out.Claims, k.finalPodClaims(n)...)
	out.Tables = append(out.Tables, ownershipTable(n))
}

// finalPodClaims claims that two pods without an owner remain next to the ReplicaSet's pods.
func (k claimBuilder) finalPodClaims(n int) []judge.Claim {
	pods := map[string]bool{"final-ready": true, "final-existing": true}
	out := slices.DeleteFunc(k.FinalStateClaims(workload.V1, n, 1, adoptionWindow), func(c judge.Claim) bool { return pods[c.ID] })
	return append(out,
		k.claim("final-ready", "Final ready pods",
			"this many pods are ready at the end, including the two without an owner",
			workload.ExpectFinalPods(workload.SeriesReadyPods, adoptionWindow, n+2), ignore, release),
		k.claim("final-existing", "Final pod count",
			"this many pods exist at the end, including ownerless and terminating ones",
			workload.ExpectFinalPods(workload.SeriesExistingPods, adoptionWindow, n+2), ignore, release),
	)
}

// foreignPodClaims claims that no ReplicaSet adopts a pod that has the template's labels but no
// pod-template-hash.
func (k claimBuilder) foreignPodClaims(n int) []judge.Claim {
	window := workload.StepWindow(StepCreateForeignPod)
	isUnowned := workload.SeriesEquals(ownedPodsSeries(RoleWithoutTemplateHash), 0)
	isUncounted := workload.SeriesEquals(workload.StatusReplicasSeries(workload.V1), n)
	return []judge.Claim{
		k.claim("foreign-free", "Non-matching pod not adopted",
			"the ReplicaSet does not adopt a pod without the pod-template-hash label",
			workload.ExpectAlways(isUnowned, adoptionWindow, "never owned", "%s owned"), ignore),
		k.claim("foreign-stays", "Non-matching pod not deleted",
			"the pod without the pod-template-hash label is not deleted", expectExistence(RoleWithoutTemplateHash, 0, 1), ignore, manage),
		k.claim("foreign-uncounted", "Non-matching pod not counted",
			"the ReplicaSet's status does not count the pod without the pod-template-hash label",
			workload.ExpectAlways(isUncounted, window, fmt.Sprintf("%d counted", n), "%s counted"), ignore, counted),
		k.claim("foreign-ready", "Ready pods with the non-matching pod",
			"the pod without the pod-template-hash label is ready in addition to the desired replicas",
			workload.ExpectFinalPods(workload.SeriesReadyPods, window, n+1), ignore),
	}
}

// strayPodClaims claims that a matching pod is adopted and then deleted as surplus.
func (k claimBuilder) strayPodClaims(n int) []judge.Claim {
	window := workload.StepWindow(StepCreateStrayPod)
	return []judge.Claim{
		k.claim("stray-adopted", "Matching pod adopted",
			"the ReplicaSet adopts an ownerless pod that matches its selector",
			expectTemporaryOwner(RoleOwnerless, window), adoption),
		k.claim("stray-goes", "Adopted pod deleted",
			"the ReplicaSet deletes the adopted pod as surplus", expectExistence(RoleOwnerless, 0, 1, 0), manage, victims),
		{
			ID: "own-stay", Title: "Original pods kept",
			Sentence: "the ReplicaSet keeps its original ready pods when it adopts an unready one",
			Basis:    append(k.SourceRefs(deployment.RulePodDeletionOrder), k.sources(victims)...),
			Check: workload.ExpectAlways(workload.SeriesEquals(seriesCreatedPods, n), window, "untouched",
				fmt.Sprintf("%%s of %d left", n)),
		},
	}
}

// releasedPodClaims claims that a pod that stops matching is released and replaced, but not
// deleted.
func (k claimBuilder) releasedPodClaims(n int) []judge.Claim {
	return []judge.Claim{
		k.claim("released", "Relabelled pod released",
			"the ReplicaSet releases a pod whose app label no longer matches its selector",
			expectTemporaryOwner(RoleReleased, adoptionWindow), release),
		k.claim("released-stays", "Released pod kept",
			"the pod that the ReplicaSet released keeps running", expectExistence(RoleReleased, 0, 1), release, manage),
		k.claim("replaced", "Released pod replaced",
			"the ReplicaSet creates a replacement for the released pod",
			workload.ExpectValues(seriesCreatedPods, workload.StepWindow(StepReleasePod), n, n-1, n), manage),
	}
}

// expectExistence returns a check of the successive counts of non-terminating pods that have the
// role label. The count is 0 until the script labels the pod.
func expectExistence(role string, counts ...int) judge.Check {
	return workload.FormattedCheck{Check: workload.ExpectValues(nonTerminatingPodsSeries(role), adoptionWindow, counts...),
		Format: workload.FormatBool("absent", "present")}
}

// expectTemporaryOwner returns a check that the pod with the role label is owned by a ReplicaSet for
// a while, and then no longer.
func expectTemporaryOwner(role string, in series.Window) judge.Check {
	return workload.FormattedCheck{Check: workload.ExpectValues(ownedPodsSeries(role), in, 0, 1, 0),
		Format: workload.FormatBool("not owned", "owned")}
}

func (k claimBuilder) ownershipChart() judge.Chart {
	return judge.Chart{Window: adoptionWindow, Panels: []judge.Panel{
		{Title: "pods", Unit: "pods", Lines: []judge.Line{
			{Series: workload.NonTerminatingPodsSeries(workload.V1), Label: "with the template's labels"},
			{Series: seriesOwnedPods, Label: "owned by the ReplicaSet"},
			{Series: workload.StatusReplicasSeries(workload.V1), Label: "status.replicas"},
		}},
		{Title: "pods that Reckon created or relabelled", Unit: "pods", Lines: []judge.Line{
			{Series: nonTerminatingPodsSeries(RoleWithoutTemplateHash), Label: RoleWithoutTemplateHash},
			{Series: nonTerminatingPodsSeries(RoleOwnerless), Label: RoleOwnerless},
			{Series: nonTerminatingPodsSeries(RoleReleased), Label: RoleReleased},
		}},
	}}
}

func ownershipTable(n int) judge.Table {
	return judge.Table{
		Title: "How the ReplicaSet treats a pod, by its labels and owner",
		Head:  []string{"pod", "selector", "owner", "result", "owned pods"},
		Rows: [][]string{
			{"foreign: no pod-template-hash label", "no match", "none", "ignored", fmt.Sprint(n)},
			{"stray: all selector labels", "match", "none", "adopted, then deleted as surplus", fmt.Sprintf("%d, then %d", n+1, n)},
			{"released: app label changed", "no match", "the ReplicaSet", "released, then replaced", fmt.Sprintf("%d, then %d", n-1, n)},
		},
	}
}
