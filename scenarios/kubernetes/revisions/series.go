package revisions

import (
	"regexp"
	"strings"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Series names.
const (
	seriesKubectlOutput       = "answer"     // the message of kubectl rollout undo
	seriesReplicaSetCount     = "kept"       // ReplicaSets of all versions
	seriesDeploymentState     = "deployment" // text that says whether the Deployment exists and lists its finalizers
	seriesDeploymentExists    = "exists"     // 1 while the Deployment exists
	seriesOwnedPods           = "owned"      // non-terminating pods that a ReplicaSet controls
	seriesCreatedPods         = "own"        // the owned pods that the ReplicaSet created
	seriesOrphanedReplicaSets = "free-sets"  // ReplicaSets that no Deployment controls
)

// replicaSetStateSeries names the series of a version's ReplicaSet: whether it has an owner, and its
// finalizers.
func replicaSetStateSeries(version string) string { return "replicaset." + version }

// revisionHistorySeries names the series of the former revision numbers of a version's ReplicaSet.
func revisionHistorySeries(version string) string { return "past." + version }

// nonTerminatingPodsSeries names the series that counts a role's non-terminating pods. ownedPodsSeries
// names the series that counts those controlled by a ReplicaSet.
func nonTerminatingPodsSeries(role string) string { return "alive." + role }
func ownedPodsSeries(role string) string          { return "owned." + role }

// revisionHistoryAnnotation holds a ReplicaSet's former revision numbers
// (pkg/controller/deployment/util/deployment_util.go:41, v1.37.2).
const revisionHistoryAnnotation = "deployment.kubernetes.io/revision-history"

// States of the Deployment and its ReplicaSets, without finalizers.
const (
	there      = "there"
	controlled = "owned"
	ownerless  = "without an owner"
	gone       = "gone"
)

// definitions defines the series that only this scenario uses.
func definitions(versions []string) []series.Definition {
	defs := []series.Definition{
		{Name: seriesKubectlOutput, Description: "output of kubectl rollout undo",
			Log: &series.FromLog{Component: kubectl, Match: regexp.MustCompile(`.+`)}},
		defineState(seriesDeploymentState, "state and finalizers of the Deployment", recording.ResourceDeployments,
			func(*series.ObjectView) (string, bool) { return there, true }),
		count(seriesDeploymentExists, "Deployments", recording.ResourceDeployments, func(*series.ObjectView) bool { return true }),
		count(seriesOrphanedReplicaSets, "ReplicaSets without an owning Deployment", recording.ResourceReplicaSets,
			func(v *series.ObjectView) bool { return v.Controller().Kind != "Deployment" }),
		count(seriesOwnedPods, "pods owned by a ReplicaSet", recording.ResourcePods, isOwned),
		count(seriesCreatedPods, "pods created and owned by a ReplicaSet", recording.ResourcePods, isCreatedByReplicaSet),
	}
	for _, role := range []string{RoleWithoutTemplateHash, RoleOwnerless, RoleReleased} {
		defs = append(defs,
			count(nonTerminatingPodsSeries(role), role+" pods, excluding terminating ones", recording.ResourcePods,
				func(v *series.ObjectView) bool { return workload.IsNotTerminating(v) && hasRole(v, role) }),
			count(ownedPodsSeries(role), role+" pods owned by a ReplicaSet", recording.ResourcePods,
				func(v *series.ObjectView) bool { return isOwned(v) && hasRole(v, role) }),
		)
	}
	var sets []string
	for _, version := range versions {
		sets = append(sets, workload.ReplicaSetCountSeries(version))
		defs = append(defs, defineReplicaSetState(version), defineRevisionHistory(version))
	}
	total := workload.DefinePodSum(seriesReplicaSetCount, "ReplicaSets of all versions", sets)
	total.Unit = "ReplicaSets"
	return append(defs, total)
}

func defineReplicaSetState(version string) series.Definition {
	return defineState(replicaSetStateSeries(version), "the ReplicaSet of "+version+", its owner and its finalizers",
		recording.ResourceReplicaSets, func(v *series.ObjectView) (string, bool) {
			state := ownerless
			if v.Controller().Kind == "Deployment" {
				state = controlled
			}
			return state, workload.TemplateVersion(v) == version
		})
}

func defineRevisionHistory(version string) series.Definition {
	return series.Definition{Name: revisionHistorySeries(version), Description: "former revisions of the ReplicaSet of " + version,
		Object: &series.FromObject{
			Resource: recording.ResourceReplicaSets, Value: func(v *series.ObjectView) (series.Value, bool) {
				past := v.Metadata.Annotations[revisionHistoryAnnotation]
				return series.Text(past), past != "" && workload.TemplateVersion(v) == version
			},
		}}
}

// defineState defines a series with one object's state and finalizers, from its creation to its
// deletion.
func defineState(name, doc, resource string, state func(*series.ObjectView) (string, bool)) series.Definition {
	end := series.Text(gone)
	return series.Definition{Name: name, Description: doc,
		Object: &series.FromObject{Resource: resource, ValueWhenDeleted: &end, Value: func(v *series.ObjectView) (series.Value, bool) {
			text, ok := state(v)
			return series.Text(withFinalizers(text, v.Metadata.Finalizers...)), ok
		}}}
}

func withFinalizers(state string, finalizers ...string) string {
	return strings.Join(append([]string{state}, finalizers...), ", ")
}

func count(name, doc, resource string, counts func(*series.ObjectView) bool) series.Definition {
	return series.Definition{Name: name, Description: doc,
		Sum: &series.SumOfObjects{Resource: resource, Value: func(v *series.ObjectView) (float64, bool) {
			return 1, counts(v)
		}}}
}

// isOwned reports whether a pod is controlled by a ReplicaSet and is not terminating.
func isOwned(v *series.ObjectView) bool {
	return workload.IsNotTerminating(v) && v.Controller().Kind == "ReplicaSet"
}

// isCreatedByReplicaSet reports whether a pod is owned and was neither created nor modified by the
// script.
func isCreatedByReplicaSet(v *series.ObjectView) bool { return isOwned(v) && hasRole(v, "") }

func hasRole(v *series.ObjectView, role string) bool { return v.Metadata.Labels[RoleLabel] == role }
