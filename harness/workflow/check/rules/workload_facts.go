package rules

import (
	"time"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/routers"
)

// WorkloadFacts holds what the rules derive about a Rollout, Deployment or StatefulSet.
type WorkloadFacts struct {
	manifest.Object
	// Problem explains why its spec cannot be read. The fields below are then unset.
	Problem string
	// MinReplicas and MaxReplicas are its autoscaler's bounds, or both equal its fixed size.
	MinReplicas, MaxReplicas int
	// PDBPods counts the pods that its PodDisruptionBudget selects, including those of other workloads.
	PDBPods int
	Updates Updates
	// TakesOutsideTraffic is set if a route or a load balancer sends requests to it.
	TakesOutsideTraffic bool

	objects *manifest.Set
	owner   podOwner
}

// ReadWorkloads returns all workloads, Rollouts first.
func ReadWorkloads(f *manifest.Set) (out []WorkloadFacts) {
	owners := map[manifest.Object]podOwner{}
	for _, o := range readPodOwners(f) {
		owners[o.Object] = o
	}
	for _, o := range WorkloadsOf(f) {
		w := WorkloadFacts{Object: o, Problem: o.InvalidReason, objects: f, owner: owners[o]}
		w.TakesOutsideTraffic = o.InvalidReason == "" && w.owner.takesOutsideTraffic(f)
		switch owner := owners[o]; {
		case w.Problem != "":
		case o.GetKind() == "Rollout":
			w.PDBPods = owner.pdbPods
			w.readRollout(readRollout(f, o))
		case owner.err != nil:
			w.Problem = owner.err.Error()
		default:
			sizes := replicaRangeOf(f, o, owner.intParam("replicas"))
			w.MinReplicas, w.MaxReplicas, w.PDBPods = sizes.minReplicas, sizes.maxReplicas, owner.pdbPods
			w.Updates.Full = updateThrough(nil)
		}
		out = append(out, w)
	}
	return out
}

// SlowestRouter returns the last proxy to notice that a pod is deleted.
func (w WorkloadFacts) SlowestRouter() routers.Router {
	out, _ := slowestRouter(w.objects, w.owner)
	return out
}

// ShiftGap returns the shortest time for which a Rollout keeps pods after it has shifted their traffic away.
func (w WorkloadFacts) ShiftGap() time.Duration {
	gap := 30 * time.Second // the controller's default
	for _, s := range scaleDownsOf(w.Object) {
		gap = min(gap, s.gap)
	}
	return gap
}

func (w *WorkloadFacts) readRollout(ro rolloutEntry) {
	if ro.problem != "" {
		w.Problem = ro.problem
		return
	}
	w.MinReplicas, w.MaxReplicas, w.Updates = ro.minReplicas, ro.maxReplicas, ro.updates()
}
