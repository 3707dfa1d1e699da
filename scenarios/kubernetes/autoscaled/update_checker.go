package autoscaled

import (
	"fmt"

	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/recording/series"
)

// rescaleChecker checks that the HPA model explains each change of spec.replicas. The HPA counts
// the pods before it writes the new size, so any running and pending pod counts since the previous
// change may be the cause.
type rescaleChecker struct {
	autoscaler hpa.Autoscaler
	podCounts  map[[2]int]bool // running and pending counts since the last change
}

func (w *rescaleChecker) next(state []series.Value) error {
	size, found := int(state[0].Num), [2]int{int(state[1].Num), int(state[2].Num)}
	if w.podCounts == nil {
		w.autoscaler, w.podCounts = w.autoscaler.AfterScalingTo(size), map[[2]int]bool{}
	}
	w.podCounts[found] = true
	if size == w.autoscaler.CurrentReplicas {
		return nil
	}
	for pods := range w.podCounts {
		if reached, ok := w.autoscaler.StateAfterScalingTo(size, pods[0], pods[1]); ok {
			w.autoscaler, w.podCounts = reached, map[[2]int]bool{found: true}
			return nil
		}
	}
	return fmt.Errorf("spec.replicas changed from %d to %d, but no recorded pod count would make the HPA choose that value",
		w.autoscaler.CurrentReplicas, size)
}
