// Package infer reconstructs what was done to a Rollout from the recorded states of its objects.
// The result is a script for the rollout scenario, so that an update that Reckon only watched can
// be judged like one that it ran.
package infer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// snapshot holds the latest state of a Rollout and its related objects. The stored states are never
// modified, so a shallow clone preserves a point in time.
type snapshot struct {
	rollout *v1alpha1.Rollout
	// body is the Rollout's recorded JSON, and rv is its resourceVersion.
	body json.RawMessage
	rv   uint64
	// sets holds the ReplicaSets by name. routes holds the routing objects by "resource/name".
	sets   map[string]*appsv1.ReplicaSet
	routes map[string]*series.ObjectView
	// workloads holds Deployments by name, because a Rollout's workloadRef may name one.
	workloads map[string]json.RawMessage
}

func (o snapshot) clone() snapshot {
	o.sets, o.routes, o.workloads = maps.Clone(o.sets), maps.Clone(o.routes), maps.Clone(o.workloads)
	return o
}

const workloads = "deployments.apps"

// routingResources lists the resources that route a Rollout's traffic.
var routingResources = []string{recording.ResourceServices, recording.ResourceVirtualServices, recording.ResourceDestinationRules}

// put stores the state of an object other than the Rollout.
func (o *snapshot) put(x recording.Object) error {
	gone := x.Change == recording.Deleted
	switch {
	case x.Resource == recording.ResourceReplicaSets && gone:
		delete(o.sets, x.Name)
	case x.Resource == recording.ResourceReplicaSets:
		set := &appsv1.ReplicaSet{}
		if err := json.Unmarshal(x.Body, set); err != nil {
			return fmt.Errorf("decoding ReplicaSet %s: %w", x.Name, err)
		}
		o.sets[x.Name] = set
	case x.Resource == workloads:
		o.workloads[x.Name] = x.Body
	case slices.Contains(routingResources, x.Resource) && gone:
		delete(o.routes, x.Resource+"/"+x.Name)
	case slices.Contains(routingResources, x.Resource):
		v := &series.ObjectView{}
		if err := json.Unmarshal(x.Body, v); err != nil {
			return fmt.Errorf("decoding %s %s: %w", x.Resource, x.Name, err)
		}
		o.routes[x.Resource+"/"+x.Name] = v
	}
	return nil
}

// each yields the routing objects of one resource, sorted by name.
func (o snapshot) each(resource string, yield func(*series.ObjectView)) {
	for _, key := range slices.Sorted(maps.Keys(o.routes)) {
		if name := o.routes[key].Metadata.Name; key == resource+"/"+name {
			yield(o.routes[key])
		}
	}
}

func hashOf(set *appsv1.ReplicaSet) string { return set.Labels[v1alpha1.DefaultRolloutUniqueLabelKey] }

// byAge returns the ReplicaSets, oldest first.
func (o snapshot) byAge() []*appsv1.ReplicaSet {
	return slices.SortedFunc(maps.Values(o.sets), func(a, b *appsv1.ReplicaSet) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(revisionOf(a), revisionOf(b)),
			cmp.Compare(a.Name, b.Name))
	})
}

// sizeOf returns spec.replicas, which defaults to 1.
func sizeOf(set *appsv1.ReplicaSet) int32 { return ptr.Deref(set.Spec.Replicas, 1) }

func revisionOf(set *appsv1.ReplicaSet) int { return intAnnotation(set, runner.RevisionAnnotation, 0) }

func intAnnotation(set *appsv1.ReplicaSet, annotation string, fallback int) int {
	n, err := strconv.Atoi(set.Annotations[annotation])
	if err != nil {
		return fallback
	}
	return n
}

// desiredAnnotation is DesiredReplicasAnnotation in utils/annotations/annotations.go (v1.8.2).
const desiredAnnotation = "rollout.argoproj.io/desired-replicas"

// modelClock converts wall time to model time: seconds since the first ReplicaSet was created.
type modelClock struct{ zero time.Time }

func (s modelClock) at(t time.Time) int { return int(t.Sub(s.zero) / time.Second) }

// world converts the snapshot to a model state at time now. version maps a pod template hash to a
// version name.
func (o snapshot) world(now time.Time, plan *runner.RolloutPlan, version func(hash string) string) rollouts.World {
	status := o.rollout.Status
	all := o.byAge()
	s := modelClock{now}
	if len(all) > 0 {
		s.zero = all[0].CreationTimestamp.Time
	}
	w := rollouts.World{State: rollouts.State{NowSeconds: s.at(now), TemplateVersion: version(status.CurrentPodHash),
		Status: o.status(s, version)}}
	for _, set := range all {
		rs := rollouts.ReplicaSet{
			Version: version(hashOf(set)), CreatedAtSeconds: s.at(set.CreationTimestamp.Time), Revision: revisionOf(set),
			SpecReplicas: int(sizeOf(set)), StatusReplicas: int(set.Status.Replicas),
			Available: int(set.Status.AvailableReplicas), BelongsToExperiment: set.Annotations[v1alpha1.ExperimentNameAnnotationKey] != "",
		}
		if end, err := time.Parse(time.RFC3339, set.Annotations[v1alpha1.DefaultReplicaSetScaleDownDeadlineAnnotationKey]); err == nil {
			rs.ScaleDownDeadline = new(s.at(end))
		}
		if n := intAnnotation(set, desiredAnnotation, -1); n >= 0 {
			rs.DesiredReplicasAnnotation = &n
		}
		w.ReplicaSets = append(w.ReplicaSets, rs)
	}
	plan.ReadRouting(&w, o.each, version)
	return w
}

func (o snapshot) status(s modelClock, version func(string) string) rollouts.Status {
	in := o.rollout.Status
	out := rollouts.Status{
		StableVersion: version(in.StableRS), CurrentVersion: version(in.CurrentPodHash), Abort: in.Abort, PromoteFull: in.PromoteFull,
		ControllerPause: in.ControllerPause, CurrentStepIndex: int(ptr.Deref(in.CurrentStepIndex, 0)),
		Paused: len(in.PauseConditions) > 0, ActiveSelector: version(in.BlueGreen.ActiveSelector),
		PreviewSelector:          version(in.BlueGreen.PreviewSelector),
		ScaleUpPreviewCheckPoint: in.BlueGreen.ScaleUpPreviewCheckPoint,
		PodCounts: rollouts.StatusPodCounts{Replicas: int(in.Replicas), Updated: int(in.UpdatedReplicas),
			Available: int(in.AvailableReplicas)},
	}
	if out.Paused {
		out.PausedAt = s.at(in.PauseConditions[0].StartTime.Time)
	}
	if weights := in.Canary.Weights; weights != nil {
		out.HasWeights = true
		out.Weights = rollouts.Weights{
			Canary: int(weights.Canary.Weight), Stable: int(weights.Stable.Weight),
			CanaryVersion: version(weights.Canary.PodTemplateHash), StableVersion: version(weights.Stable.PodTemplateHash),
		}
	}
	for _, c := range in.Conditions {
		switch c.Type {
		case v1alpha1.RolloutProgressing:
			out.Progress = rollouts.ProgressingCondition{Reason: c.Reason, DeadlineStartSeconds: s.at(c.LastUpdateTime.Time)}
		case v1alpha1.RolloutHealthy:
			out.Healthy = string(c.Status) == string(metav1.ConditionTrue)
		}
	}
	return out
}
