package steady

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// relatedResources are written by controllers while a workload changes, and only then. Resources with
// periodic writes, such as autoscalers, would never let a wait end.
var relatedResources = []string{
	recording.ResourceReplicaSets, recording.ResourcePods, recording.ResourceDeployments, recording.ResourceServices, series.EndpointSlices,
	recording.ResourceAnalysisRuns, recording.ResourceExperiments, recording.ResourceVirtualServices, recording.ResourceDestinationRules,
	recording.ResourceTraefikServices, recording.ResourceOldTraefikServices,
}

type objectsByResource = map[string][]recorder.ObjectState

// A snapshot is the recorded state of a workload's namespace at one moment.
type snapshot struct {
	// workload is nil if it does not exist.
	workload          *series.ObjectView
	replicaSets, pods []*series.ObjectView
	// objects holds the workload and all related objects, by resource.
	objects objectsByResource
	// revision changes with every write to one of the objects. workloadRevision changes only with
	// the writes that trigger a reconcile of the workload.
	revision, workloadRevision revision
}

// A revision identifies the state of a set of objects. The count reveals deletions.
type revision struct {
	newest uint64
	count  int
}

func (r *revision) add(o recorder.ObjectState) {
	r.newest, r.count = max(r.newest, o.ResourceVersion), r.count+1
}

func newSnapshot(w recording.Workload, objects objectsByResource) *snapshot {
	s := &snapshot{objects: objects}
	for resource, all := range objects {
		for _, o := range all {
			s.revision.add(o)
			switch {
			case resource == w.Resource() && o.Name == w.Name:
				s.workload = series.DecodeView(o.Body)
				s.workloadRevision.add(o)
			case resource == recording.ResourcePods:
				s.pods = append(s.pods, series.DecodeView(o.Body))
			case resource == recording.ResourceReplicaSets:
				rs := series.DecodeView(o.Body)
				s.replicaSets = append(s.replicaSets, rs)
				if rs.IsControlledBy(string(w.Kind), w.Name) {
					s.workloadRevision.add(o)
				}
			}
		}
	}
	return s
}

// list implements outcome.Lister.
func (s *snapshot) list(resource string, yield func(*series.ObjectView)) {
	for _, o := range s.objects[resource] {
		yield(series.DecodeView(o.Body))
	}
}

func isGateOpen(pod *series.ObjectView) bool { return pod.HasCondition(cluster.ReadinessGate, "True") }

// countPods returns the number of an owner's pods that are not terminating, and how many are ready.
func (s *snapshot) countPods(kind, name string) (all, ready int) {
	for _, pod := range s.pods {
		if pod.IsControlledBy(kind, name) && !pod.IsTerminating() {
			all++
			if pod.IsReady() {
				ready++
			}
		}
	}
	return all, ready
}

// podsInTransition reports whether the scheduler, a kubelet or the ReplicaSet controller has work
// left that needs neither the workload's controller nor the script.
func (s *snapshot) podsInTransition() bool {
	for _, pod := range s.pods {
		if outcome.IsStranded(pod) || outcome.PodObstacle(pod) != "" && !pod.IsTerminating() {
			continue
		}
		starting := pod.Status.Phase == "Pending" && !pod.HasCondition("PodScheduled", "False")
		if starting || pod.IsTerminating() || pod.Status.Phase == "Running" && isGateOpen(pod) && !pod.IsReady() {
			return true
		}
	}
	for _, rs := range s.replicaSets {
		all, ready := s.countPods("ReplicaSet", rs.Metadata.Name)
		scaling := all != ptr.Deref(rs.Spec.Replicas, 1) && !rs.HasCondition("ReplicaFailure", "True")
		if scaling || !rs.IsGenerationObserved() || rs.Status.Replicas != all || rs.Status.ReadyReplicas != ready {
			return true
		}
	}
	return false
}

// statusIsCurrent reports whether the workload's status reflects its spec and its pods. It is the
// only evidence of a reconcile for controllers that publish no counters.
func (s *snapshot) statusIsCurrent(w recording.Workload) bool {
	if s.workload == nil {
		return true
	}
	if s.workload.Spec.Strategy.BlueGreen.ActiveService != "" { // its status counts only the active pods
		return s.workload.IsGenerationObserved()
	}
	_, ready := s.countPods(string(w.Kind), w.Name)
	for _, rs := range s.replicaSets {
		if rs.IsControlledBy(string(w.Kind), w.Name) {
			ready += rs.Status.ReadyReplicas
		}
	}
	return s.workload.IsGenerationObserved() && s.workload.Status.ReadyReplicas == ready
}

// progress summarizes how far the workload has got. A controller that keeps working without reaching
// a new summary is in a loop. It omits names, so that recreating an object is not progress.
func (s *snapshot) progress() string {
	var b strings.Builder
	if w := s.workload; w != nil {
		status := &w.Status
		fmt.Fprintln(&b, w.Metadata.Generation, status.StableRS, status.CurrentPodHash, ptr.Deref(status.CurrentStepIndex, -1),
			status.Abort, len(status.PauseConditions), status.CurrentRevision, status.UpdatedReplicas, w.HasCondition("Progressing", "False"))
	}
	for _, rs := range s.replicaSets {
		if n := ptr.Deref(rs.Spec.Replicas, 1); n+rs.Status.Replicas > 0 {
			fmt.Fprintln(&b, n, rs.Status.Replicas, rs.Status.AvailableReplicas)
		}
	}
	pods := map[string]int{}
	for _, pod := range s.pods {
		pods[fmt.Sprint(pod.Status.Phase, pod.IsReady(), pod.IsTerminating())]++
	}
	analyses := sets.New[string]()
	for _, resource := range []string{recording.ResourceAnalysisRuns, recording.ResourceExperiments} {
		s.list(resource, func(v *series.ObjectView) { analyses.Insert(resource + v.Status.Phase) })
	}
	fmt.Fprint(&b, pods, sets.List(analyses))
	return b.String()
}
