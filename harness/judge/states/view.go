package states

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// The kinds that this package treats specially.
const (
	kindRollout     = "Rollout"
	kindDeployment  = "Deployment"
	kindStatefulSet = "StatefulSet"
	kindReplicaSet  = "ReplicaSet"
	kindRevision    = "ControllerRevision"
	kindPod         = "Pod"
	kindAnalysisRun = "AnalysisRun"
	kindExperiment  = "Experiment"
)

// A view holds the fields of an object on which names, conditions and guarantees depend.
type view struct {
	Kind     string
	Metadata struct {
		Name                string
		Labels, Annotations map[string]string
		Generation          int
		CreationTimestamp   time.Time
		OwnerReferences     []series.Owner
	}
	Spec struct {
		Replicas                      *int
		Paused, ProgressDeadlineAbort bool
		ProgressDeadlineSeconds       *int
		RestartAt                     string
		RollbackWindow                *struct{}
		WorkloadRef                   struct{ Name string }
		Template                      struct {
			Metadata struct{ Labels map[string]string }
		}
		Strategy struct {
			Canary    *canary
			BlueGreen *blueGreen
		}
		Ordinals       struct{ Start int }
		UpdateStrategy struct {
			Type          string
			RollingUpdate struct{ Partition int }
		}
	}
	Status status
}

// strategy holds the fields that both strategies of a Rollout have.
type strategy struct {
	ScaleDownDelaySeconds *int
	AntiAffinity          struct{ PreferredDuringSchedulingIgnoredDuringExecution *struct{} }
}

type canary struct {
	strategy
	Steps                []canaryStep
	MinPodsPerReplicaSet int
	PingPong             *struct{}
	TrafficRouting       struct {
		MaxTrafficWeight int
		Istio            struct {
			VirtualService  struct{ Routes []string }
			DestinationRule *struct{}
		}
	}
}

type canaryStep struct {
	Pause                        *struct{ Duration json.RawMessage }
	Analysis, Experiment, Plugin *struct{}
}

type blueGreen struct {
	strategy
	AutoPromotionEnabled *bool
	AutoPromotionSeconds int
}

type status struct {
	Phase                                        string
	Replicas, UpdatedReplicas, AvailableReplicas int
	Conditions                                   []statusCondition
	CurrentRevision, UpdateRevision              string

	// The remaining fields are those of a Rollout.
	Abort, PromoteFull, ControllerPause       bool
	StableRS, CurrentPodHash, CurrentStepHash string
	RestartedAt                               string
	CurrentStepIndex                          int
	PauseConditions                           []struct{ Reason string }
	BlueGreen                                 struct {
		ActiveSelector           string
		ScaleUpPreviewCheckPoint bool
	}
	Canary struct {
		Weights struct{ Verified *bool }
	}
}

type statusCondition struct {
	Type, Status, Reason string
	LastUpdateTime       time.Time
}

func (v *view) controller() series.Owner {
	owner, _ := lists.Find(v.Metadata.OwnerReferences, func(o series.Owner) bool { return o.Controller })
	return owner
}

func (v *view) condition(name string) statusCondition {
	found, _ := lists.Find(v.Status.Conditions, func(c statusCondition) bool { return c.Type == name })
	return found
}

func (v *view) replicas() int { return *cmp.Or(v.Spec.Replicas, new(1)) }

func (v *view) templateHash() string {
	labels := v.Metadata.Labels
	return cmp.Or(labels[recording.RolloutHashLabel], labels["pod-template-hash"], labels["controller-revision-hash"])
}

func (v *view) version() string {
	return cmp.Or(v.Spec.Template.Metadata.Labels[recording.VersionLabel], v.Metadata.Labels[recording.VersionLabel])
}

func (v *view) scaleDownDeadline() string {
	return v.Metadata.Annotations[recording.ScaleDownDeadlineAnnotation]
}

// isRunning reports whether an AnalysisRun or an Experiment has yet to end.
func (v *view) isRunning() bool {
	return slices.Contains([]string{"", "Pending", "Running"}, v.Status.Phase)
}

// pauses reports whether a step is a pause that holds an update, and whether that ends by itself.
func (s canaryStep) pauses() (isPause, isTimed bool) {
	if s.Pause == nil || s.Pause.Duration == nil {
		return s.Pause != nil, false
	}
	text := strings.Trim(string(s.Pause.Duration), `"`)
	d, err := time.ParseDuration(text)
	if err != nil {
		d, _ = time.ParseDuration(text + "s") // an invalid duration does not pause
	}
	return d > 0, true
}

// A workload is the Rollout, Deployment or StatefulSet of a snapshot, with the objects that it owns. If the snapshot
// has none, exists is false and all fields are empty.
type workload struct {
	*view
	exists bool
	// revisions are its ReplicaSets or ControllerRevisions, and analyses its AnalysisRuns and Experiments.
	revisions, analyses []*view
	// pods are those of a StatefulSet.
	pods []*view
}

func (r *Replay) workloadOf(objects Snapshot) workload {
	kinds := []string{kindDeployment, kindStatefulSet}
	if r.hasRollouts {
		kinds = []string{kindRollout}
	}
	all := lists.Map(KeysOf(objects), func(id string) *view { return objects[id].decode() })
	self, exists := lists.Find(all, func(v *view) bool { return slices.Contains(kinds, v.Kind) })
	if !exists {
		return workload{view: &view{}}
	}
	w := workload{view: self, exists: true}
	for _, v := range all {
		switch {
		case v.controller().Kind != self.Kind:
		case v.Kind == kindReplicaSet || v.Kind == kindRevision:
			w.revisions = append(w.revisions, v)
		case v.Kind == kindPod:
			w.pods = append(w.pods, v)
		case v.Kind == kindAnalysisRun || v.Kind == kindExperiment:
			w.analyses = append(w.analyses, v)
		}
	}
	return w
}

// replicaSet returns the ReplicaSet with a pod template hash, or one without pods.
func (w workload) replicaSet(hash string) *view {
	found, ok := lists.Find(w.revisions, func(rs *view) bool { return rs.templateHash() == hash })
	if !ok {
		found = &view{}
		found.Spec.Replicas = new(0)
	}
	return found
}

// podsBelow counts the pods of a StatefulSet that are below a partition, and have a revision.
func (w workload) podsBelow(partition int, revision string) int {
	return lists.Count(w.pods, func(pod *view) bool {
		ordinal, _ := strconv.Atoi(strings.TrimPrefix(pod.Metadata.Name, w.Metadata.Name+"-"))
		position := ordinal - w.Spec.Ordinals.Start
		return position >= 0 && position < partition && pod.templateHash() == revision
	})
}

// canary returns the strategy of a canary, or an empty one.
func (w workload) canary() *canary { return cmp.Or(w.Spec.Strategy.Canary, &canary{}) }

func (w workload) strategy() strategy {
	if blueGreen := w.Spec.Strategy.BlueGreen; blueGreen != nil {
		return blueGreen.strategy
	}
	return w.canary().strategy
}

func (w workload) steps() []canaryStep { return w.canary().Steps }

// currentStep returns the step that a canary is at, or an empty one.
func (w workload) currentStep() canaryStep {
	if i := w.Status.CurrentStepIndex; i >= 0 && i < len(w.steps()) {
		return w.steps()[i]
	}
	return canaryStep{}
}

// isDeployed reports whether the workload has a version that has been complete.
func (w workload) isDeployed() bool {
	if w.Kind == kindRollout {
		return w.Status.StableRS != ""
	}
	return w.exists && (len(w.revisions) > 1 || w.Status.AvailableReplicas >= w.replicas())
}

// isUpdating reports whether a version has yet to replace the previous one. That includes an aborted update.
func (w workload) isUpdating() bool {
	if w.Kind == kindRollout {
		return w.isDeployed() && w.Status.CurrentPodHash != w.Status.StableRS
	}
	return w.Status.UpdatedReplicas < w.Status.Replicas
}

func (w workload) isInvalid() bool { return w.condition("InvalidSpec").Status == "True" }

func (w workload) isPaused() bool { return w.Spec.Paused || len(w.Status.PauseConditions) > 0 }

// isApproved reports whether a user has ended a pause, and the controller has yet to go on.
func (w workload) isApproved() bool {
	return w.Status.ControllerPause && len(w.Status.PauseConditions) == 0
}

// isAnalyzing reports whether an update waits for an analysis or an Experiment.
func (w workload) isAnalyzing() bool {
	return slices.ContainsFunc(w.analyses, func(v *view) bool {
		return v.isRunning() && v.Metadata.Labels["rollout-type"] != "Background"
	})
}

// hasAllPods reports whether every pod that the controller has asked for is available.
func (w workload) hasAllPods() bool {
	if w.Kind == kindStatefulSet {
		return w.Status.AvailableReplicas == w.Status.Replicas
	}
	return !slices.ContainsFunc(w.revisions, func(rs *view) bool { return rs.Status.AvailableReplicas < rs.replicas() })
}

// isRollback reports whether a Rollout has a ReplicaSet with a hash that is no newer than the stable one.
func (w workload) isRollback(hash string) bool {
	target, stable := w.replicaSet(hash).Metadata, w.replicaSet(w.Status.StableRS).Metadata
	return target.Name != "" && !target.CreationTimestamp.After(stable.CreationTimestamp)
}
