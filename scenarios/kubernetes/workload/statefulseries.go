package workload

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// ManualDeletionLabel marks a pod that the script deletes, as opposed to a controller.
const ManualDeletionLabel = "reckon.dev/deleted-by-hand"

// Names of StatefulSet series. StatefulSets also use SeriesSpecReplicas, SeriesTemplateVersion,
// seriesControllerAlive, SeriesReadyPods and SeriesExistingPods.
const (
	SeriesPartition            = "partition"       // updateStrategy.rollingUpdate.partition
	SeriesStoredMaxUnavailable = "maxUnavailable"  // maxUnavailable as the API server stored it
	SeriesSpecObserved         = "observed"        // 1 when observedGeneration is current
	SeriesCurrentRevision      = "currentRevision" // status.currentRevision
	SeriesUpdateRevision       = "updateRevision"  // status.updateRevision
	SeriesUpdateCompleted      = "completed"       // 1 when the two revisions are equal
	SeriesUpdatedReplicas      = "updatedReplicas" // status.updatedReplicas
	SeriesStatusReplicas       = "status.replicas" // status.replicas
)

// Values that text series use for a missing pod and an unset field.
const (
	ValueNoPod = "none"
	ValueUnset = "unset"
)

// OrdinalPodStateSeries, OrdinalVersionSeries and OrdinalHasLivePodSeries name the series of one StatefulSet
// ordinal. They record the pod's full state, its version, and 1 while the ordinal has a
// non-terminating pod.
func OrdinalPodStateSeries(ordinal int) string   { return fmt.Sprintf("pod.%d", ordinal) }
func OrdinalVersionSeries(ordinal int) string    { return fmt.Sprintf("version.%d", ordinal) }
func OrdinalHasLivePodSeries(ordinal int) string { return fmt.Sprintf("live.%d", ordinal) }

// PodsBelowPartitionSeries names the series that counts non-terminating v1 pods with ordinals below
// partition.
func PodsBelowPartitionSeries(partition int) string { return fmt.Sprintf("live.below.%d", partition) }

// Suffixes that encode a pod's condition in its recorded state, as in "v2?" for an unready pod of
// version v2. A ready pod has no suffix.
const (
	SuffixUnready         = "?"
	SuffixTerminating     = "-"
	SuffixFailed          = "!"
	SuffixManuallyDeleted = " by hand"
)

// StatefulSetSeriesDefinitions defines the series of a StatefulSet with the given number of ordinals,
// partitions and pod template versions.
func StatefulSetSeriesDefinitions(ordinals int, partitions []int, versions ...string) []series.Definition {
	defs := ofStatefulSet()
	for i := range ordinals {
		defs = append(defs,
			ofPod(OrdinalPodStateSeries(i), i, "version of the pod, followed by ? if unready, - if terminating, or ! if failed", podState),
			ofPod(OrdinalVersionSeries(i), i, "version of the pod", podVersion),
			DefinePodCount(OrdinalHasLivePodSeries(i), "", "1 while the pod exists and is not terminating",
				func(v *series.ObjectView) bool {
					return ordinalOf(v.Metadata.Name) == i && IsNotTerminating(v)
				}),
		)
	}
	for _, p := range partitions {
		defs = append(defs, DefinePodCount(PodsBelowPartitionSeries(p), V1, fmt.Sprintf("non-terminating v1 pods below ordinal %d", p),
			func(v *series.ObjectView) bool {
				return IsNotTerminating(v) && ordinalOf(v.Metadata.Name) < p
			}))
	}
	for _, v := range versions {
		defs = append(defs, DefinePodCount(NonTerminatingPodsSeries(v), v, "non-terminating pods", IsNotTerminating),
			DefinePodCount(ReadyPodsSeries(v), v, "ready pods", isServing))
	}
	return append(defs,
		DefinePodCount(SeriesReadyPods, "", "ready pods", isServing),
		DefinePodCount(SeriesExistingPods, "", "all pods, including terminating ones", func(*series.ObjectView) bool { return true }),
	)
}

func ofStatefulSet() []series.Definition {
	set := func(name, doc string, read ValueReader) series.Definition {
		return DefineWorkloadSeries(recording.ResourceStatefulSets, name, doc, read)
	}
	name := func(s string) (series.Value, bool) { return series.Text(s), s != "" }
	return []series.Definition{
		set(SeriesSpecReplicas, "spec.replicas", readSpecReplicas),
		set(SeriesTemplateVersion, "version of the StatefulSet's pod template", readTemplateVersion),
		set(SeriesPartition, "spec.updateStrategy.rollingUpdate.partition", func(v *series.ObjectView) (series.Value, bool) {
			return series.Number(number(v.Spec.UpdateStrategy.RollingUpdate.Partition)), true
		}),
		set(SeriesStoredMaxUnavailable, "maxUnavailable as stored by the API server", func(v *series.ObjectView) (series.Value, bool) {
			stored := strings.Trim(string(v.Spec.UpdateStrategy.RollingUpdate.MaxUnavailable), `"`)
			return series.Text(cmp.Or(stored, ValueUnset)), true
		}),
		set(SeriesSpecObserved, "1 when status.observedGeneration is current", func(v *series.ObjectView) (series.Value, bool) {
			return BoolValue(IsGenerationObserved(v)), true
		}),
		set(SeriesCurrentRevision, "status.currentRevision",
			func(v *series.ObjectView) (series.Value, bool) { return name(v.Status.CurrentRevision) }),
		set(SeriesUpdateRevision, "status.updateRevision",
			func(v *series.ObjectView) (series.Value, bool) { return name(v.Status.UpdateRevision) }),
		set(SeriesUpdateCompleted, "1 when currentRevision and updateRevision are the same",
			func(v *series.ObjectView) (series.Value, bool) {
				return BoolValue(v.Status.CurrentRevision == v.Status.UpdateRevision), v.Status.CurrentRevision != ""
			}),
		set(SeriesUpdatedReplicas, "status.updatedReplicas", func(v *series.ObjectView) (series.Value, bool) {
			return series.Number(float64(v.Status.UpdatedReplicas)), true
		}),
		set(SeriesStatusReplicas, "status.replicas", func(v *series.ObjectView) (series.Value, bool) {
			return series.Number(float64(v.Status.Replicas)), true
		}),
		set(seriesControllerAlive, "1 once the controller has responded to the liveness check", ReadLivenessCheck),
	}
}

func ofPod(name string, ordinal int, doc string, value func(*series.ObjectView) string) series.Definition {
	return series.Definition{Name: name, Description: doc, Object: &series.FromObject{
		Resource: recording.ResourcePods, ValueWhenDeleted: new(series.Text(ValueNoPod)), Value: func(v *series.ObjectView) (series.Value, bool) {
			return series.Text(value(v)), ordinalOf(v.Metadata.Name) == ordinal
		},
	}}
}

func podVersion(v *series.ObjectView) string { return v.Metadata.Labels[recording.VersionLabel] }

func podState(v *series.ObjectView) string {
	state := podVersion(v)
	switch {
	case v.IsTerminating():
		state += SuffixTerminating
	case v.Status.Phase == "Failed" || v.Status.Phase == "Succeeded":
		state += SuffixFailed
	case !isServing(v):
		state += SuffixUnready
	}
	if v.Metadata.Labels[ManualDeletionLabel] != "" {
		state += SuffixManuallyDeleted
	}
	return state
}

// ordinalOf returns the ordinal in a pod's name, or the maximum int if there is none.
func ordinalOf(name string) int {
	n, err := strconv.Atoi(name[strings.LastIndexByte(name, '-')+1:])
	if err != nil {
		return math.MaxInt
	}
	return n
}
