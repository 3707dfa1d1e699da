package statescript

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// The controller derives each timer from a time that is stored in an object.
// The move "wait" sets those times back. All timers last whole hours, so none expires at another moment.
const (
	// leadTime is what remains of an expiring timer that the controller must wake up for by itself. It
	// reconciles without pause during the last second of a progress deadline.
	leadTime = 3 * time.Second
	// wakeUpTime covers the second that the controller adds to a progress deadline.
	wakeUpTime = 1200 * time.Millisecond
	// overshoot makes a timer expire at once, also if the controller adds a delay of its own.
	overshoot = time.Minute
)

// timerFields lists where the objects of each kind store their times.
var timerFields = map[string][][]string{
	kindAnalysisRun: {{"status"}},
	kindExperiment:  {{"status"}},
	kindReplicaSet:  {{"metadata", "annotations", recording.ScaleDownDeadlineAnnotation}},
	kindPod:         {{"status", "conditions"}},
	KindDeployment:  {{"status", "conditions"}},
	KindRollout: {{"status", "conditions"}, {"status", "pauseConditions"},
		{"status", "canary", "stepPluginStatuses"}},
}

// A timedObject is an object in which a timer may be running.
type timedObject struct {
	kind, name string
	// canLead is set if the timer ends at a whole hour, so that the run can wait for it.
	canLead bool
}

// timedObjects returns the objects with timers, in an order that is the same in every run.
func (s *session) timedObjects() (out []timedObject) {
	for _, run := range inStableOrder[v1alpha1.AnalysisRun](s, recording.ResourceAnalysisRuns) {
		if !run.Status.Phase.Completed() || run.Spec.TTLStrategy != nil {
			out = append(out, timedObject{kindAnalysisRun, run.Name, len(retriesOf(run)) == 0})
		}
	}
	for _, e := range inStableOrder[v1alpha1.Experiment](s, recording.ResourceExperiments) {
		if !e.Status.Phase.Completed() {
			out = append(out, timedObject{kindExperiment, e.Name, true})
		}
	}
	for _, rs := range inStableOrder[appsv1.ReplicaSet](s, recording.ResourceReplicaSets) {
		if rs.Annotations[recording.ScaleDownDeadlineAnnotation] != "" && ptr.Deref(rs.Spec.Replicas, 1) > 0 {
			out = append(out, timedObject{kindReplicaSet, rs.Name, true})
		}
	}
	for _, pod := range s.unavailablePods() {
		out = append(out, timedObject{kindPod, pod.Name, false})
	}
	for _, d := range recordedObjects[appsv1.Deployment](s, recording.ResourceDeployments) {
		if !s.params.HasRollout() {
			out = append(out, timedObject{KindDeployment, d.Name, isNearDeadline(d.Spec.ProgressDeadlineSeconds)})
		}
	}
	if ro := s.rollout(); ro != nil {
		isTimed := hasDeadline(ro) || len(ro.Status.PauseConditions) > 0 && hasTimedPause(ro)
		out = append(out, timedObject{KindRollout, ro.Name, isTimed && len(ro.Status.Canary.StepPluginStatuses) == 0})
	}
	return out
}

// unavailablePods returns the ready pods of the workloads that wait for minReadySeconds.
func (s *session) unavailablePods() []*corev1.Pod {
	isWaiting := map[string]bool{}
	for _, rs := range recordedObjects[appsv1.ReplicaSet](s, recording.ResourceReplicaSets) {
		isWaiting[rs.Name] = rs.Status.AvailableReplicas < rs.Status.ReadyReplicas
	}
	for _, set := range recordedObjects[appsv1.StatefulSet](s, recording.ResourceStatefulSets) {
		isWaiting[set.Name] = set.Status.AvailableReplicas < set.Status.ReadyReplicas
	}
	return lists.Filter(s.orderedPods(), func(pod *corev1.Pod) bool {
		owner := metav1.GetControllerOf(pod)
		return isReady(pod) && owner != nil && isWaiting[owner.Name]
	})
}

func hasDeadline(ro *v1alpha1.Rollout) bool {
	return ro.Status.Phase == v1alpha1.RolloutPhaseProgressing && isNearDeadline(ro.Spec.ProgressDeadlineSeconds)
}

// isNearDeadline reports whether a progress deadline is near enough for a script to reach it.
func isNearDeadline(seconds *int32) bool {
	const far = 10 * 3600
	return seconds != nil && *seconds < far
}

// hasRunningTimer reports whether an update waits for time to pass.
func (s *session) hasRunningTimer(ro *v1alpha1.Rollout) bool {
	isPluginRunning := slices.ContainsFunc(ro.Status.Canary.StepPluginStatuses, func(p v1alpha1.StepPluginStatus) bool {
		return p.FinishedAt == nil
	})
	return ro.Status.Phase != v1alpha1.RolloutPhaseHealthy && (isPluginRunning || len(s.timedObjects()) > 1)
}

func inStableOrder[T any, P object[T]](s *session, resource string) []*T {
	all := recordedObjects[T, P](s, resource)
	key := func(o *T) string { return stableKey(*P(o).GetObjectMeta().(*metav1.ObjectMeta)) }
	slices.SortStableFunc(all, func(a, b *T) int { return cmp.Compare(key(a), key(b)) })
	return all
}

// wait advances the timers of one object after the other, so that no two expire together. The first timer
// of each kind expires in real time, which shows that the controller wakes up for it.
func (s *session) wait(ctx context.Context, m Move) error {
	start := s.Clock.Now().Truncate(time.Second).Add(time.Second)
	if err := s.Sleep(ctx, start.Sub(s.Clock.Now())); err != nil {
		return err
	}
	all := s.timedObjects()
	leader, _ := lists.Find(all, func(t timedObject) bool {
		return t.canLead && !slices.Contains(s.AwaitedKinds, t.kind)
	})
	s.AwaitedKinds = append(s.AwaitedKinds, leader.kind)
	for _, t := range all {
		now := s.Clock.Now().Truncate(time.Second)
		base := now.Add(-overshoot)
		if t == leader {
			base = now.Add(leadTime)
		}
		err := s.shiftTimes(ctx, t, func(at time.Time) time.Time {
			offset := at.Sub(now).Round(time.Hour)
			if offset == 0 && !at.Before(start) { // it was written during this move
				return at
			}
			return base.Add(offset - m.Wait.AsTimeDuration())
		})
		if err == nil && t == leader {
			err = s.awaitWakeUp(ctx, base)
		}
		if err = cmp.Or(client.IgnoreNotFound(err), s.settle(ctx)); err != nil {
			return err
		}
	}
	return nil
}

// awaitWakeUp waits until a timer has expired. The reconciles until then do not count towards a loop.
func (s *session) awaitWakeUp(ctx context.Context, expiry time.Time) error {
	if err := s.Sleep(ctx, expiry.Add(wakeUpTime).Sub(s.Clock.Now())); err != nil || !s.params.HasRollout() {
		return err
	}
	now, err := s.ProbeController(ctx)
	if err == nil && !now.Stopped { // otherwise awaitIdle reports it
		s.idleness.observe(now, s.objectsVersion())
		s.idleness.beginMove()
	}
	return nil
}

// shiftTimes replaces the times in the timer fields of an object.
func (s *session) shiftTimes(ctx context.Context, t timedObject, shift func(time.Time) time.Time) error {
	body, exists := s.Recorder.LatestObject(resourceOf(t.kind), s.Namespace, t.name)
	var live map[string]any
	if !exists || json.Unmarshal(body, &live) != nil {
		return nil
	}
	patch := Manifest{}
	for _, path := range timerFields[t.kind] {
		if value := tree.Get(live, path...); value != nil {
			patch = tree.Merge(patch, nested(withShiftedTimes(value, shift), path...))
		}
	}
	hasStatusSubresource := slices.Contains([]string{KindRollout, KindDeployment, kindPod}, t.kind)
	if err := s.mergePatch(ctx, t.kind, t.name, patch, hasStatusSubresource); err != nil {
		return err
	}
	// The controller of Experiments ignores a change to the annotations of a ReplicaSet.
	for _, owner := range tree.MapsAt(live, "metadata", "ownerReferences") {
		if t.kind == kindReplicaSet && tree.StringAt(owner, "kind") == kindExperiment {
			if err := s.awaitIdle(ctx); err != nil {
				return err
			}
			return s.mergePatch(ctx, kindExperiment, tree.StringAt(owner, "name"), s.resyncPatch(), false)
		}
	}
	return nil
}

func withShiftedTimes(value any, shift func(time.Time) time.Time) any {
	switch value := value.(type) {
	case map[string]any:
		for key, member := range value {
			value[key] = withShiftedTimes(member, shift)
		}
	case []any:
		for i, item := range value {
			value[i] = withShiftedTimes(item, shift)
		}
	case string:
		if at, err := time.Parse(time.RFC3339, value); err == nil {
			return shift(at).UTC().Format(time.RFC3339)
		}
	}
	return value
}

// awaitNextSecond waits until the newest object of the resources is from an earlier second. The
// controller orders objects by their creation times, which have no fractions.
func (s *session) awaitNextSecond(ctx context.Context, resources ...string) error {
	var newest time.Time
	for _, resource := range resources {
		for _, o := range recordedObjects[metav1.PartialObjectMetadata](s, resource) {
			if o.CreationTimestamp.After(newest) {
				newest = o.CreationTimestamp.Time
			}
		}
	}
	return s.Sleep(ctx, newest.Add(time.Second).Sub(s.Clock.Now()))
}
