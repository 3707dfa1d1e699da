package workload

import (
	"fmt"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// ManualDeletionLabel marks a pod that the script deletes, as opposed to a controller.
const ManualDeletionLabel = "reckon.dev/deleted-by-hand"

// Names of StatefulSet series. StatefulSets also use SeriesSpecReplicas, SeriesTemplateVersion,
// SeriesControllerAlive, SeriesReadyPods and SeriesExistingPods.
const (
	Partition            = "partition"       // updateStrategy.rollingUpdate.partition
	StoredMaxUnavailable = "maxUnavailable"  // maxUnavailable as the API server stored it
	SpecObserved         = "observed"        // 1 when observedGeneration is current
	CurrentRevision      = "currentRevision" // status.currentRevision
	UpdateRevision       = "updateRevision"  // status.updateRevision
	Completed            = "completed"       // 1 when the two revisions are equal
	UpdatedReplicas      = "updatedReplicas" // status.updatedReplicas
	StatusReplicas       = "status.replicas" // status.replicas
)

// Values that text series use for a missing pod and an unset field.
const (
	NoPod = "none"
	Unset = "unset"
)

// PodStateAt, OrdinalVersionSeries and OrdinalHasLivePodSeries name the series of one StatefulSet
// ordinal. They record the pod's full state, its version, and 1 while the ordinal has a
// non-terminating pod.
func PodStateAt(ordinal int) string       { return fmt.Sprintf("pod.%d", ordinal) }
func VersionAt(ordinal int) string        { return fmt.Sprintf("version.%d", ordinal) }
func NonTerminatingAt(ordinal int) string { return fmt.Sprintf("live.%d", ordinal) }

// NonTerminatingBelow names the series that counts non-terminating v1 pods with ordinals below
// partition.
func NonTerminatingBelow(partition int) string { return fmt.Sprintf("live.below.%d", partition) }

// Suffixes that follow the version in a pod's state. A ready pod has none.
const (
	MarkUnready         = "?"
	MarkTerminating     = "-"
	MarkFailed          = "!"
	MarkManuallyDeleted = " by hand"
)

// StatefulSetDefinitions defines the series of a StatefulSet with the given number of ordinals,
// partitions and pod template versions.
func StatefulSetDefinitions(ordinals int, partitions []int, versions ...string) []series.Definition {
	defs := ofStatefulSet()
	for i := range ordinals {
		defs = append(defs,
			ofPod(PodStateAt(i), i, "version of the pod, and ? unready, - terminating, ! failed", podState),
			ofPod(VersionAt(i), i, "version of the pod", podVersion),
			pods(NonTerminatingAt(i), "", "1 while the pod exists and does not terminate", func(v *series.View) bool {
				return v.Metadata.Name == PodName(i) && isLive(v)
			}),
		)
	}
	for _, p := range partitions {
		defs = append(defs, pods(NonTerminatingBelow(p), V1, fmt.Sprintf("live pods of v1 below ordinal %d", p), func(v *series.View) bool {
			return isLive(v) && ordinalOf(v.Metadata.Name) < p
		}))
	}
	for _, v := range versions {
		defs = append(defs, pods(NonTerminatingOf(v), v, "pods that do not terminate", isLive), pods(ReadyOf(v), v, "ready pods", isReady))
	}
	return append(defs,
		pods(Ready, "", "ready pods", isReady),
		pods(Existing, "", "pods that exist", func(*series.View) bool { return true }),
	)
}

func ofStatefulSet() []series.Definition {
	set := func(name, doc string, value func(*series.View) (series.Value, bool)) series.Definition {
		return series.Definition{Name: name, Doc: doc,
			Object: &series.FromObject{Resource: StatefulSets, Value: func(v *series.View) (series.Value, bool) {
				if v.Metadata.Name != ObjectName {
					return series.Value{}, false
				}
				return value(v)
			}}}
	}
	name := func(s string) (series.Value, bool) { return series.Text(s), s != "" }
	return []series.Definition{
		set(Replicas, "spec.replicas", func(v *series.View) (series.Value, bool) {
			return integer(v.Spec.Replicas), v.Spec.Replicas != nil
		}),
		set(Template, "version of the template", func(v *series.View) (series.Value, bool) {
			return series.Text(v.Spec.Template.Metadata.Labels[driver.VersionLabel]), true
		}),
		set(Partition, "the update's partition", func(v *series.View) (series.Value, bool) {
			return integer(v.Spec.UpdateStrategy.RollingUpdate.Partition), true
		}),
		set(StoredMaxUnavailable, "maxUnavailable as it is stored", func(v *series.View) (series.Value, bool) {
			stored := strings.Trim(string(v.Spec.UpdateStrategy.RollingUpdate.MaxUnavailable), `"`)
			if stored == "" {
				stored = Unset
			}
			return series.Text(stored), true
		}),
		set(SpecObserved, "1 when the status speaks of the spec as it is", func(v *series.View) (series.Value, bool) {
			return boolValue(IsGenerationObserved(v)), true
		}),
		set(CurrentRevision, "status.currentRevision", func(v *series.View) (series.Value, bool) { return name(v.Status.CurrentRevision) }),
		set(UpdateRevision, "status.updateRevision", func(v *series.View) (series.Value, bool) { return name(v.Status.UpdateRevision) }),
		set(Completed, "1 when currentRevision and updateRevision are the same", func(v *series.View) (series.Value, bool) {
			return boolValue(v.Status.CurrentRevision == v.Status.UpdateRevision), v.Status.CurrentRevision != ""
		}),
		set(UpdatedReplicas, "status.updatedReplicas", func(v *series.View) (series.Value, bool) {
			return series.Number(float64(v.Status.UpdatedReplicas)), true
		}),
		set(StatusReplicas, "status.replicas", func(v *series.View) (series.Value, bool) {
			return series.Number(float64(v.Status.Replicas)), true
		}),
		set(LivenessConfirmed, "1 once the controller observed what it was asked for last", livenessConfirmed),
	}
}

func ofPod(name string, ordinal int, doc string, value func(*series.View) string) series.Definition {
	return series.Definition{Name: name, Doc: doc, Object: &series.FromObject{
		Resource: Pods, Deleted: new(series.Text(NoPod)), Value: func(v *series.View) (series.Value, bool) {
			return series.Text(value(v)), v.Metadata.Name == PodName(ordinal)
		},
	}}
}

func podVersion(v *series.View) string { return v.Metadata.Labels[driver.VersionLabel] }

func podState(v *series.View) string {
	state := podVersion(v)
	switch {
	case !isLive(v):
		state += MarkTerminating
	case v.Status.Phase == "Failed" || v.Status.Phase == "Succeeded":
		state += MarkFailed
	case !isReady(v):
		state += MarkUnready
	}
	if v.Metadata.Labels[ManualDeletionLabel] != "" {
		state += MarkManuallyDeleted
	}
	return state
}

// ordinalOf returns the ordinal in a pod's name, or the maximum int if there is none.
func ordinalOf(name string) int {
	n, err := strconv.Atoi(strings.TrimPrefix(name, ObjectName+"-"))
	if err != nil {
		return int(^uint(0) >> 1)
	}
	return n
}
