package infer

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// podCounts compares the recorded pods of one ReplicaSet with what its status reports.
type podCounts struct {
	// running maps every pod recorded so far to whether it is neither finished nor being deleted.
	running map[string]bool
	// available and desired are status.availableReplicas and spec.replicas.
	available, desired int
}

func (c *podCounts) countRunning() (n int) {
	for _, running := range c.running {
		if running {
			n++
		}
	}
	return n
}

// findPodOwners returns the names of the Rollout's ReplicaSets if the states include all their
// pods, starting at the resourceVersion from. Otherwise it returns the reason why not. An
// incomplete set of pods must not be used, because a version would seem to have none. The states
// must be in resourceVersion order.
func findPodOwners(r *MoveDetector, states []receivedObject, from uint64) (owners []string, whyNot string) {
	sets := map[string]*podCounts{}
	for _, o := range states {
		if o.Resource == runner.ResourceReplicaSets && sets[o.Name] == nil && r.IsRelevant(o.Object) {
			sets[o.Name] = &podCounts{running: map[string]bool{}}
		}
	}
	owners = slices.Sorted(maps.Keys(sets))
	recorded := false
	for _, o := range states {
		if set := findSet(sets, r.Namespace, o.Object); set != nil {
			set.update(o.Object)
			recorded = recorded || o.Resource == runner.ResourcePods
		}
		for _, name := range owners {
			if set := sets[name]; whyNot == "" && o.ResourceVersion >= from && len(set.running) < set.available {
				whyNot = fmt.Sprintf("only %d of the %d available pods of ReplicaSet %s were recorded",
					len(set.running), set.available, name)
			}
		}
	}
	if !recorded {
		return nil, "the Rollout's pods were not recorded"
	}
	for _, name := range owners {
		if set := sets[name]; whyNot == "" && set.countRunning() > max(set.available, set.desired) {
			whyNot = fmt.Sprintf("the deletion of pods of ReplicaSet %s was not recorded", name)
		}
	}
	if whyNot != "" {
		return nil, whyNot
	}
	return owners, ""
}

// findSet returns the counts that a state of a ReplicaSet or pod belongs to, or nil.
func findSet(sets map[string]*podCounts, namespace string, o recording.Object) *podCounts {
	switch {
	case o.Namespace != namespace:
	case o.Resource == runner.ResourceReplicaSets:
		return sets[o.Name]
	case o.Resource == runner.ResourcePods:
		return sets[owner(o.Body, "ReplicaSet")]
	}
	return nil
}

func (c *podCounts) update(o recording.Object) {
	var v series.ObjectView
	exists := o.Change != recording.Deleted && json.Unmarshal(o.Body, &v) == nil
	if o.Resource == runner.ResourcePods {
		c.running[o.Name] = exists && v.Metadata.DeletionTimestamp == "" && v.Status.Phase != "Failed" && v.Status.Phase != "Succeeded"
		return
	}
	if c.available, c.desired = v.Status.AvailableReplicas, 0; v.Spec.Replicas != nil {
		c.desired = *v.Spec.Replicas
	}
}
