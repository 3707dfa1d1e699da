package revisions

import (
	"regexp"
	"strings"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Series names.
const (
	KubectlOutput       = "answer"     // the message of kubectl rollout undo
	ReplicaSetCount     = "kept"       // ReplicaSets of all versions
	DeploymentState     = "deployment" // whether the Deployment exists, with its finalizers
	DeploymentExists    = "exists"     // 1 while the Deployment exists
	OwnedPods           = "owned"      // non-terminating pods that a ReplicaSet controls
	CreatedPods         = "own"        // the owned pods that the ReplicaSet created
	OrphanedReplicaSets = "free-sets"  // ReplicaSets that no Deployment controls
)

// ReplicaSetStateOf names the series of a version's ReplicaSet: whether it has an owner, and its
// finalizers.
func ReplicaSetStateOf(version string) string { return "replicaset." + version }

// RevisionHistoryOf names the series of the former revision numbers of a version's ReplicaSet.
func RevisionHistoryOf(version string) string { return "past." + version }

// NonTerminatingOf names the series that counts a role's non-terminating pods. OwnedPodsSeries
// names the series that counts those controlled by a ReplicaSet.
func NonTerminatingOf(role string) string { return "alive." + role }
func OwnedOf(role string) string          { return "owned." + role }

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
		{Name: KubectlOutput, Doc: "answers of kubectl rollout undo",
			Log: &series.FromLog{Component: kubectl, Match: regexp.MustCompile(`.+`)}},
		defineState(DeploymentState, "the Deployment, with its finalizers", workload.Deployments, func(v *series.View) (string, bool) {
			return there, v.Metadata.Name == workload.ObjectName
		}),
		count(DeploymentExists, "Deployments", workload.Deployments, func(v *series.View) bool {
			return v.Metadata.Name == workload.ObjectName
		}),
		count(OrphanedReplicaSets, "ReplicaSets that no Deployment controls", workload.ReplicaSets,
			func(v *series.View) bool { return !isControlledBy(v, "Deployment") }),
		count(OwnedPods, "pods that a ReplicaSet controls", workload.Pods, isOwned),
		count(CreatedPods, "pods that a ReplicaSet controls and created", workload.Pods, isCreatedByReplicaSet),
	}
	for _, role := range []string{RoleForeign, RoleStray, RoleReleased} {
		defs = append(defs,
			count(NonTerminatingOf(role), role+" pods that do not terminate", workload.Pods,
				func(v *series.View) bool { return alive(v) && hasRole(v, role) }),
			count(OwnedOf(role), role+" pods that a ReplicaSet controls", workload.Pods,
				func(v *series.View) bool { return isOwned(v) && hasRole(v, role) }),
		)
	}
	var sets []string
	for _, version := range versions {
		sets = append(sets, workload.ReplicaSetCountOf(version))
		defs = append(defs, defineReplicaSetState(version), defineRevisionHistory(version))
	}
	return append(defs, series.Definition{Name: ReplicaSetCount, Unit: "ReplicaSets", Doc: "ReplicaSets of all versions",
		Derive: &series.Derived{
			Inputs: sets, Value: sum,
		}})
}

func defineReplicaSetState(version string) series.Definition {
	return defineState(ReplicaSetStateOf(version), "the ReplicaSet of "+version+", its owner and its finalizers",
		workload.ReplicaSets, func(v *series.View) (string, bool) {
			state := ownerless
			if isControlledBy(v, "Deployment") {
				state = controlled
			}
			return state, v.Spec.Template.Metadata.Labels[driver.VersionLabel] == version
		})
}

func defineRevisionHistory(version string) series.Definition {
	return series.Definition{Name: RevisionHistoryOf(version), Doc: "former revisions of the ReplicaSet of " + version,
		Object: &series.FromObject{
			Resource: workload.ReplicaSets, Value: func(v *series.View) (series.Value, bool) {
				past := v.Metadata.Annotations[revisionHistoryAnnotation]
				return series.Text(past), past != "" && v.Spec.Template.Metadata.Labels[driver.VersionLabel] == version
			},
		}}
}

// defineState defines a series with one object's state and finalizers, from its creation to its
// deletion.
func defineState(name, doc, resource string, state func(*series.View) (string, bool)) series.Definition {
	end := series.Text(gone)
	return series.Definition{Name: name, Doc: doc,
		Object: &series.FromObject{Resource: resource, Deleted: &end, Value: func(v *series.View) (series.Value, bool) {
			text, ok := state(v)
			return series.Text(withFinalizers(text, v.Metadata.Finalizers...)), ok
		}}}
}

func withFinalizers(state string, finalizers ...string) string {
	return strings.Join(append([]string{state}, finalizers...), ", ")
}

func count(name, doc, resource string, counts func(*series.View) bool) series.Definition {
	return series.Definition{Name: name, Doc: doc,
		Sum: &series.SumOfObjects{Resource: resource, Value: func(v *series.View) (float64, bool) {
			return 1, counts(v)
		}}}
}

func alive(v *series.View) bool { return v.Metadata.DeletionTimestamp == "" }

// isOwned reports whether a pod is controlled by a ReplicaSet and is not terminating.
func isOwned(v *series.View) bool { return alive(v) && isControlledBy(v, "ReplicaSet") }

// isCreatedByReplicaSet reports whether a pod is owned and was neither created nor modified by the
// script.
func isCreatedByReplicaSet(v *series.View) bool { return isOwned(v) && hasRole(v, "") }

func hasRole(v *series.View, role string) bool { return v.Metadata.Labels[RoleLabel] == role }

// isControlledBy reports whether the object's controlling owner is of the given kind.
func isControlledBy(v *series.View, kind string) bool {
	for _, o := range v.Metadata.OwnerReferences {
		if o.Controller && o.Kind == kind {
			return true
		}
	}
	return false
}

func sum(in []float64) float64 {
	total := 0.0
	for _, v := range in {
		total += v
	}
	return total
}
