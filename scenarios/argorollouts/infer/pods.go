package infer

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// podCounts compares the recorded pods of one ReplicaSet with what its status reports.
type podCounts struct {
	// recorded holds the names of all pods so far. running holds those that are neither finished nor
	// being deleted.
	recorded, running sets.Set[string]
	// available and desired are status.availableReplicas and spec.replicas.
	available, desired int
}

// findPodOwners returns the names of the Rollout's ReplicaSets, provided that all their pods were
// recorded from the given resourceVersion on. Otherwise it returns the reason why not, because with
// incomplete data a version would seem to have no pods. The states must be in resourceVersion order.
func findPodOwners(r *MoveDetector, states []receivedObject, from uint64) (owners []string, whyNot string) {
	counts := map[string]*podCounts{}
	for _, o := range states {
		if o.Resource == recording.ResourceReplicaSets && counts[o.Name] == nil && r.isRelevant(o.Object) {
			counts[o.Name] = &podCounts{recorded: sets.New[string](), running: sets.New[string]()}
		}
	}
	owners = slices.Sorted(maps.Keys(counts))
	recorded := false
	for _, o := range states {
		if set := findSet(counts, r.Namespace, o.Object); set != nil {
			set.update(o.Object)
			recorded = recorded || o.Resource == recording.ResourcePods
		}
		for _, name := range owners {
			if set := counts[name]; whyNot == "" && o.ResourceVersion >= from && len(set.recorded) < set.available {
				whyNot = fmt.Sprintf("only %d of the %d available pods of ReplicaSet %s were recorded",
					len(set.recorded), set.available, name)
			}
		}
	}
	if !recorded {
		return nil, "the Rollout's pods were not recorded"
	}
	for _, name := range owners {
		if set := counts[name]; whyNot == "" && len(set.running) > max(set.available, set.desired) {
			whyNot = fmt.Sprintf("the deletion of pods of ReplicaSet %s was not recorded", name)
		}
	}
	if whyNot != "" {
		return nil, whyNot
	}
	return owners, ""
}

// findSet returns the pod counts that a state of a ReplicaSet or pod belongs to, or nil.
func findSet(counts map[string]*podCounts, namespace string, o recording.Object) *podCounts {
	switch {
	case o.Namespace != namespace:
	case o.Resource == recording.ResourceReplicaSets:
		return counts[o.Name]
	case o.Resource == recording.ResourcePods:
		return counts[owner(o.Body, "ReplicaSet")]
	}
	return nil
}

func (c *podCounts) update(o recording.Object) {
	var v series.ObjectView
	exists := o.Change != recording.Deleted && json.Unmarshal(o.Body, &v) == nil
	if o.Resource == recording.ResourcePods {
		c.recorded.Insert(o.Name)
		c.running.Delete(o.Name)
		if exists && v.Metadata.DeletionTimestamp == "" && v.Status.Phase != "Failed" && v.Status.Phase != "Succeeded" {
			c.running.Insert(o.Name)
		}
		return
	}
	c.available, c.desired = v.Status.AvailableReplicas, ptr.Deref(v.Spec.Replicas, 0)
}
