package outcome

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/suggest"
)

// A PartitionBreach is a pod below a StatefulSet's partition that came back with another version.
type PartitionBreach struct {
	Ordinal, Partition int
	From, To           string
}

// PartitionWatch follows the versions of a StatefulSet's pods through successive states.
type PartitionWatch struct {
	// Breaches holds the first breach of each ordinal.
	Breaches []PartitionBreach
	// held maps an ordinal to its pod's version. It outlives the pod while the partition protects the ordinal.
	held map[int]string
}

// Observe adds a state. versions holds the pods that are not terminating, by ordinal. Ordinals below
// firstOrdinal + partition are protected.
func (w *PartitionWatch) Observe(firstOrdinal, partition int, versions map[int]string) {
	maps.DeleteFunc(w.held, func(ordinal int, _ string) bool { return ordinal >= firstOrdinal+partition && versions[ordinal] == "" })
	if w.held == nil {
		w.held = map[int]string{}
	}
	for ordinal, version := range versions {
		before := w.held[ordinal]
		w.held[ordinal] = version
		if before != "" && before != version && ordinal < firstOrdinal+partition &&
			!slices.ContainsFunc(w.Breaches, func(b PartitionBreach) bool { return b.Ordinal == ordinal }) {
			w.Breaches = append(w.Breaches, PartitionBreach{ordinal, partition, before, version})
		}
	}
	slices.SortFunc(w.Breaches, func(a, b PartitionBreach) int { return a.Ordinal - b.Ordinal })
}

// partitionSpec is the part of a StatefulSet that selects the protected pods.
type partitionSpec struct{ firstOrdinal, partition int }

// ordinalPod is a pod of a StatefulSet. Its version is "" while it terminates.
type ordinalPod struct {
	ordinal int
	version string
}

func partitionReplay(w recording.Workload) *series.Replay {
	return &series.Replay{Resources: Resources(w), Decode: func(o *recording.Object, v *series.ObjectView) (any, error) {
		switch {
		case o.Resource == w.Resource() && o.Name == w.Name:
			var set struct {
				Spec struct{ Ordinals struct{ Start int } }
			}
			err := json.Unmarshal(o.Body, &set)
			return partitionSpec{set.Spec.Ordinals.Start, ptr.Deref(v.Spec.UpdateStrategy.RollingUpdate.Partition, 0)}, err
		case o.Resource != recording.ResourcePods || !belongsTo(w, v):
			return nil, nil
		case v.IsTerminating() || o.Change == recording.Deleted:
			return ordinalPod{ordinal: ordinalOf(o.Name)}, nil
		}
		return ordinalPod{ordinalOf(o.Name), v.Metadata.Labels[recording.VersionLabel]}, nil
	}}
}

func ordinalOf(pod string) int {
	ordinal, _ := strconv.Atoi(pod[strings.LastIndexByte(pod, '-')+1:])
	return ordinal
}

func findPartitionBreach(t *timeline, changes []series.ObjectChange) finding {
	var watch PartitionWatch
	var spec partitionSpec
	var first series.Point
	versions := map[int]string{}
	for _, c := range changes {
		switch o := c.Decoded.(type) {
		case partitionSpec:
			spec = o
		case ordinalPod:
			versions[o.ordinal] = o.version
			if o.version == "" {
				delete(versions, o.ordinal)
			}
		}
		if len(watch.Breaches) == 0 {
			first = c.Point(series.Value{})
		}
		watch.Observe(spec.firstOrdinal, spec.partition, versions)
	}
	if !slices.ContainsFunc(changes, func(c series.ObjectChange) bool { return c.Resource == recording.ResourcePods }) {
		return finding{skipReason: fmt.Sprintf("no pod of the %s was recorded", t.Workload.Kind)}
	}
	out := partitionFinding(watch.Breaches)
	out.since, out.source = first.Time, first.SourceRef
	return out
}

// partitionFinding counts all breaches, and names those that are like the first.
func partitionFinding(breaches []PartitionBreach) finding {
	if len(breaches) == 0 {
		return finding{}
	}
	first := breaches[0]
	var ordinals []string
	for _, b := range breaches {
		if b.From == first.From && b.To == first.To && b.Partition == first.Partition {
			ordinals = append(ordinals, strconv.Itoa(b.Ordinal))
		}
	}
	const maxOrdinals = 5
	noun := "ordinals"
	if len(ordinals) == 1 {
		noun = "ordinal"
	}
	return finding{value: float64(len(breaches)), impact: fmt.Sprintf("%s (%s %s) from %s to %s, although the partition is %d",
		plural.Count(len(ordinals), "pod"), noun, suggest.List(ordinals, maxOrdinals), first.From, first.To, first.Partition)}
}
