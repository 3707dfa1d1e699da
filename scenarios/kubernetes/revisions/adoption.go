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
		sequenceClaim("owned", "pods that the ReplicaSet controls: one too many after the adoption, one too few after the release, and as many as are wanted",
			SeriesOwnedPods, judge.IntsToValues(n, n+1, n, n-1, n), adoptionWindow, k.sources(adoption, release, manage)),
		sequenceClaim("counted", "status.replicas of the ReplicaSet: what it controls when a pass begins",
			workload.StatusReplicasSeries(workload.V1), judge.IntsToValues(n, n+1, n, n-1, n), adoptionWindow, k.sources(counted)),
		sequenceClaim("size", "spec.replicas of the ReplicaSet: the Deployment has no part in this",
			workload.DesiredReplicasSeries(workload.V1), judge.IntsToValues(n), adoptionWindow,
			k.SourceRefs(deployment.RuleNewReplicaSetSize)),
	)
	out.Claims = append(out.Claims, k.finalPodClaims(n)...)
	out.Tables = append(out.Tables, ownershipTable(n))
}

// finalPodClaims claims that two pods without an owner remain next to the ReplicaSet's pods.
func (k claimBuilder) finalPodClaims(n int) []judge.Claim {
	pods := map[string]bool{"final-ready": true, "final-existing": true}
	out := slices.DeleteFunc(k.FinalStateClaims(workload.V1, n, 1, adoptionWindow), func(c judge.Claim) bool { return pods[c.ID] })
	all, basis := series.Number(float64(n+2)), k.sources(ignore, release)
	return append(out,
		withFormat(workload.FormatWithUnit("pods"),
			finalValueClaim("final-ready", "pods that are ready at the end, foreign and released ones included",
				workload.SeriesReadyPods, all, adoptionWindow, basis)),
		withFormat(workload.FormatWithUnit("pods"),
			finalValueClaim("final-existing", "pods that exist at the end, foreign, released and terminating ones included",
				workload.SeriesExistingPods, all, adoptionWindow, basis)),
	)
}

// foreignPodClaims claims that a pod with only the template's labels is ignored.
func (k claimBuilder) foreignPodClaims(n int) []judge.Claim {
	return []judge.Claim{
		{
			ID: "foreign-free", Sentence: "a pod without the label pod-template-hash gets no owner", Basis: k.sources(ignore),
			Check: workload.FormattedCheck{Check: judge.AlwaysHoldsCheck{Cond: equals(OwnedPodsSeries(RoleWithoutTemplateHash), 0),
				Window: adoptionWindow},
				Format: workload.FormatAlways("never owned", "%s owned")},
		},
		withFormat(formatExists, sequenceClaim("foreign-stays", "and nobody deletes it", NonTerminatingPodsSeries(RoleWithoutTemplateHash),
			judge.IntsToValues(0, 1), adoptionWindow, k.sources(ignore, manage))),
		{
			ID: "foreign-uncounted", Sentence: "nor is it counted, ready as it is", Basis: k.sources(ignore, counted),
			Check: workload.FormattedCheck{
				Check: judge.AlwaysHoldsCheck{Cond: equals(workload.StatusReplicasSeries(workload.V1), n),
					Window: series.Window{FirstStep: StepCreateForeignPod, LastStep: StepCreateForeignPod}},
				Format: workload.FormatAlways(fmt.Sprintf("%d counted", n), "%s counted"),
			},
		},
		withFormat(workload.FormatWithUnit("pods"),
			finalValueClaim("foreign-ready", "by its labels alone there would be one ready pod more than are wanted",
				workload.SeriesReadyPods,
				series.Number(float64(n+1)), series.Window{FirstStep: StepCreateForeignPod, LastStep: StepCreateForeignPod},
				k.sources(ignore))),
	}
}

// strayPodClaims claims that a matching pod is adopted and then deleted as surplus.
func (k claimBuilder) strayPodClaims(n int) []judge.Claim {
	window := series.Window{FirstStep: StepCreateStrayPod, LastStep: StepCreateStrayPod}
	return []judge.Claim{
		withFormat(formatOwned, sequenceClaim("stray-adopted",
			"a pod without an owner that the selector matches gets the ReplicaSet as its owner",
			OwnedPodsSeries(RoleOwnerless), judge.IntsToValues(0, 1, 0), window, k.sources(adoption))),
		withFormat(formatExists, sequenceClaim("stray-goes", "and is deleted as the one too many",
			NonTerminatingPodsSeries(RoleOwnerless), judge.IntsToValues(0, 1, 0), adoptionWindow, k.sources(manage, victims))),
		{
			ID: "own-stay", Sentence: "the ReplicaSet's own pods, which are ready, stay",
			Basis: append(k.SourceRefs(deployment.RulePodDeletionOrder), k.sources(victims)...),
			Check: workload.FormattedCheck{
				Check:  judge.AlwaysHoldsCheck{Cond: equals(SeriesCreatedPods, n), Window: window},
				Format: workload.FormatAlways("untouched", fmt.Sprintf("%%s of %d left", n)),
			},
		},
	}
}

// releasedPodClaims claims that a pod that stops matching is released and replaced, but not
// deleted.
func (k claimBuilder) releasedPodClaims(n int) []judge.Claim {
	return []judge.Claim{
		withFormat(formatOwned, sequenceClaim("released", "a pod that loses the label app loses its owner",
			OwnedPodsSeries(RoleReleased), judge.IntsToValues(0, 1, 0), adoptionWindow, k.sources(release))),
		withFormat(formatExists, sequenceClaim("released-stays", "and lives on", NonTerminatingPodsSeries(RoleReleased),
			judge.IntsToValues(0, 1), adoptionWindow, k.sources(release, manage))),
		sequenceClaim("replaced", "another is created in its place", SeriesCreatedPods, judge.IntsToValues(n, n-1, n),
			series.Window{FirstStep: StepReleasePod, LastStep: StepReleasePod}, k.sources(manage)),
	}
}

// Formatters for series that count a single pod. The count is 0 until the pod has its role label.
var (
	formatExists = workload.FormatBool("none", "there")
	formatOwned  = workload.FormatBool("not owned", "owned")
)

func equals(of string, n int) judge.Cond {
	return judge.Cond{Series: of, Op: judge.Equal, Value: series.Number(float64(n))}
}

func (k claimBuilder) ownershipChart() judge.Chart {
	return judge.Chart{Window: adoptionWindow, Panels: []judge.Panel{
		{Title: "pods", Unit: "pods", Lines: []judge.Line{
			{Series: workload.NonTerminatingPodsSeries(workload.V1), Label: "by label"}, {Series: SeriesOwnedPods, Label: "controlled"},
			{Series: workload.StatusReplicasSeries(workload.V1), Label: "counted"},
		}},
		{Title: "pods of the script", Unit: "pods", Lines: []judge.Line{
			{Series: NonTerminatingPodsSeries(RoleWithoutTemplateHash), Label: RoleWithoutTemplateHash},
			{Series: NonTerminatingPodsSeries(RoleOwnerless), Label: RoleOwnerless},
			{Series: NonTerminatingPodsSeries(RoleReleased), Label: RoleReleased},
		}},
	}}
}

func ownershipTable(n int) judge.Table {
	return judge.Table{
		Title: "what becomes of a pod, by its labels and its owner",
		Head:  []string{"pod", "selector", "owner", "becomes", "controlled"},
		Rows: [][]string{
			{"foreign: the template's labels", "no match", "none", "nothing", fmt.Sprint(n)},
			{"stray: with pod-template-hash", "match", "none", "adopted, then deleted as one too many", fmt.Sprintf("%d, then %d", n+1, n)},
			{"released: the label app changed", "no match", "the ReplicaSet", "let go, then replaced", fmt.Sprintf("%d, then %d", n-1, n)},
		},
	}
}
