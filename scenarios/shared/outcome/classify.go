// Package outcome determines from recorded objects and logs how a change to a Rollout, a Deployment
// or a StatefulSet ended. It needs no model of the controller, and uses no clock or cluster.
package outcome

import (
	"fmt"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// State classifies what a workload is waiting for.
type State string

// The states of a workload.
const (
	// Converged means that the workload is fully updated, or that its abort is complete.
	Converged State = "converged"
	// WaitingForUser means an indefinite pause, a partition, or pods that a user must delete.
	WaitingForUser State = "waiting for a user"
	// WaitingForTimer means a timed pause or a scale-down delay.
	WaitingForTimer State = "waiting for a timer"
	// WaitingForAnalysis means that an AnalysisRun or an Experiment blocks the update.
	WaitingForAnalysis State = "waiting for an analysis"
	// WaitingForPods means that all desired pods exist, but some are not available.
	WaitingForPods State = "waiting for pods"
	// Progressing means that the next action is a controller's. A workload that stays in this state
	// without any change for StallLimit is stuck.
	Progressing State = "progressing"
	// Stuck means that the objects report an obstacle, such as an invalid spec. An obstacle can be
	// transient, so the stuck guard applies StallLimit to this state too.
	Stuck State = judge.StateStuck
)

// StallLimit is how long a workload must be Progressing or Stuck without any change before the stuck
// guard is broken at the end of a script. A run must record at least that long before it gives up.
const StallLimit = 5 * time.Second

// IsSettled reports whether the controllers have done all that they can do for now.
func (s State) IsSettled() bool { return s != Progressing && s != Stuck }

// Status is a workload's state with the reason for it.
type Status struct {
	State State
	// Detail is a clause such as "ReplicaSet shop-5f57 keeps 4 pods". It may be empty.
	Detail string
	// HasTimer reports that a timed pause or a scale-down delay is running, whatever the State.
	HasTimer bool
	// HasBlockedPod reports that the workload is Stuck because the scheduler or a kubelet refuses a pod.
	HasBlockedPod bool
	waitsForNode  bool
	// scaleDownDeadline is set if the workload waits only for that scale-down, in RFC 3339 format.
	scaleDownDeadline string
}

func (s Status) obstacle() judge.Obstacle {
	if s.waitsForNode {
		return judge.ObstacleNode
	}
	return judge.ObstacleOther
}

func status(state State, format string, args ...any) Status {
	return Status{State: state, Detail: fmt.Sprintf(format, args...)}
}

// Lister yields the current version of each object of a resource in the workload's namespace. It may
// yield nothing for a resource that is not recorded. The caller keeps the yielded objects.
type Lister func(resource string, yield func(*series.ObjectView))

// Resources returns the resources that Classify reads for a workload.
func Resources(w recording.Workload) []string {
	switch w.Kind {
	case recording.KindRollout:
		return []string{w.Resource(), recording.ResourceReplicaSets, recording.ResourceAnalysisRuns}
	case recording.KindStatefulSet:
		return []string{w.Resource(), recording.ResourcePods}
	}
	return []string{w.Resource(), recording.ResourceReplicaSets}
}

// Classify returns the state of a workload. Watches of different resources lag behind each other,
// so a state can be wrong for a moment after a change.
func Classify(w recording.Workload, list Lister) Status { return observe(w, list).classify() }

// snapshot holds a workload and its dependents at one moment.
type snapshot struct {
	kind recording.WorkloadKind
	// workload is nil if the workload does not exist.
	workload                        *series.ObjectView
	replicaSets, pods, analysisRuns []*series.ObjectView
	// allPods includes those of other workloads. events holds those that can explain a blocked pod.
	allPods, events []*series.ObjectView
}

func observe(w recording.Workload, list Lister) *snapshot {
	s := &snapshot{kind: w.Kind}
	dependents := map[string]*[]*series.ObjectView{
		recording.ResourceReplicaSets: &s.replicaSets, recording.ResourcePods: &s.pods, recording.ResourceAnalysisRuns: &s.analysisRuns}
	for _, resource := range Resources(w) {
		list(resource, func(v *series.ObjectView) {
			if into := dependents[resource]; into != nil && belongsTo(w, v) {
				*into = append(*into, v)
			} else if into == nil && v.Metadata.Name == w.Name {
				s.workload = v
			}
		})
	}
	list(recording.ResourcePods, func(v *series.ObjectView) { s.allPods = append(s.allPods, v) })
	list(recording.ResourceEvents, func(v *series.ObjectView) { s.events = append(s.events, v) })
	return s
}

// belongsTo reports whether the workload owns v. It includes the ReplicaSets that a Rollout released
// when its selector changed.
func belongsTo(w recording.Workload, v *series.ObjectView) bool {
	if v.Controller().Controller {
		return v.IsControlledBy(string(w.Kind), w.Name)
	}
	return w.Kind == recording.KindRollout && v.Metadata.Name == w.Name+"-"+v.Metadata.Labels[recording.RolloutHashLabel]
}

func (s *snapshot) classify() Status {
	out := s.classifyWorkload()
	if out.State == Progressing && s.workload != nil {
		if why := s.workload.ReplicaSetRefusal(); why != "" {
			return status(Stuck, "the API server refused its new ReplicaSet (%s)", why)
		}
	}
	if out.State == WaitingForPods {
		return s.explainWait(out)
	}
	return out
}

func (s *snapshot) classifyWorkload() Status {
	switch {
	case s.workload == nil:
		return status(Progressing, "the %s does not exist", s.kind)
	case s.kind == recording.KindRollout:
		out := s.classifyRollout()
		out.HasTimer = s.hasTimer()
		return out
	case s.kind == recording.KindStatefulSet:
		return s.classifyStatefulSet()
	}
	return s.classifyDeployment()
}

// replicaSetStatus returns the state of the first ReplicaSet that is missing pods or, failing that,
// available pods. ok is false if there is none.
func (s *snapshot) replicaSetStatus() (out Status, ok bool) {
	for _, rs := range s.replicaSets {
		name, size := rs.Metadata.Name, replicas(rs)
		switch failure, failed := condition(rs, "ReplicaFailure"); {
		case failed && rs.Status.Replicas < size:
			return status(Stuck, "ReplicaSet %s cannot create pods (%s)", name, failure), true
		case rs.Status.Replicas != size:
			return status(Progressing, "ReplicaSet %s has %d pods instead of %d", name, rs.Status.Replicas, size), true
		case rs.Status.AvailableReplicas < size && !ok:
			out, ok = status(WaitingForPods, "%d of %d pods of ReplicaSet %s are available", rs.Status.AvailableReplicas, size, name), true
		}
	}
	return out, ok
}

func (s *snapshot) classifyDeployment() Status {
	d := s.workload
	if !d.IsGenerationObserved() {
		return unobserved
	}
	if out, ok := s.replicaSetStatus(); ok {
		return out
	}
	switch want := replicas(d); {
	case d.Status.Replicas == want && d.Status.UpdatedReplicas == want && d.Status.AvailableReplicas == want:
		return Status{State: Converged}
	case d.Spec.Paused && d.Status.AvailableReplicas == d.Status.Replicas:
		return status(WaitingForUser, "the Deployment is paused")
	case d.Status.Replicas == 0 && ptr.Deref(d.Status.TerminatingReplicas, 0) > 0:
		return status(WaitingForTimer, "the old pods are terminating")
	default:
		return status(Progressing, "%d of %d pods are updated", d.Status.UpdatedReplicas, want)
	}
}

func (s *snapshot) classifyStatefulSet() Status {
	set, want := s.workload, replicas(s.workload)
	if !set.IsGenerationObserved() {
		return unobserved
	}
	partition := ptr.Deref(set.Spec.UpdateStrategy.RollingUpdate.Partition, 0)
	onDelete := set.Spec.UpdateStrategy.Type == "OnDelete"
	var unready, blocking, outdated, held string // the name of one such pod
	for _, pod := range s.pods {
		name := pod.Metadata.Name
		revision := pod.Metadata.Labels["controller-revision-hash"]
		isOld, isHeld := revision != set.Status.UpdateRevision, onDelete || ordinalOf(name) < partition
		switch isReady := pod.IsReady(); {
		case pod.IsTerminating() && IsStranded(pod):
			return status(Stuck, "%d of %d pods are ready, and pod %s stays Terminating on an unreachable node; it is not replaced "+
				"until the node returns, is deleted or is tainted out-of-service", set.Status.ReadyReplicas, want, name)
		case pod.IsTerminating():
			return status(WaitingForTimer, "pod %s is terminating", name)
		case !isReady && isOld && !isHeld && revision != set.Status.CurrentRevision:
			blocking = name
		case !isReady:
			unready = name
		case isOld && isHeld:
			held = name
		case isOld:
			outdated = name
		}
	}
	switch {
	case unready != "":
		return status(WaitingForPods, "pod %s is not ready", unready)
	case blocking != "":
		return status(Progressing, "pod %s is not ready and is not replaced, although its revision was abandoned", blocking)
	case set.Status.AvailableReplicas < set.Status.ReadyReplicas:
		return status(WaitingForPods, "%d of %d pods are available", set.Status.AvailableReplicas, want)
	case set.Status.Replicas != want || set.Status.ReadyReplicas != want:
		return status(Progressing, "the StatefulSet has %d ready pods instead of %d", set.Status.ReadyReplicas, want)
	case outdated != "":
		return status(Progressing, "pod %s is not updated", outdated)
	case held != "":
		return status(WaitingForUser, "the update strategy keeps pod %s at its revision", held)
	}
	return Status{State: Converged}
}

// IsStranded reports whether the taint eviction controller has evicted an unready pod, as it does on
// an unreachable node. No kubelet is there to end the pod.
func IsStranded(pod *series.ObjectView) bool {
	for _, c := range pod.Status.Conditions {
		if c.Type == "DisruptionTarget" && c.Reason == "DeletionByTaintManager" {
			return !pod.IsReady()
		}
	}
	return false
}

var unobserved = Status{State: Progressing, Detail: "the controller has not processed the latest spec"}

func replicas(v *series.ObjectView) int { return ptr.Deref(v.Spec.Replicas, 1) }

// condition returns the message of a condition, and whether the condition is true.
func condition(v *series.ObjectView, name string) (message string, isTrue bool) {
	for _, c := range v.Status.Conditions {
		if c.Type == name {
			return c.Message, c.Status == "True"
		}
	}
	return "", false
}
