package autoscaled

import (
	"fmt"

	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/recording/series"
)

// rescaleChecker checks each change of spec.replicas against the running and pending pod counts. A
// sync reads the pods before it writes the size, so the size may be based on any state since the
// previous change.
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
		if reached, ok := w.autoscaler.CanScaleTo(size, pods[0], pods[1]); ok {
			w.autoscaler, w.podCounts = reached, map[[2]int]bool{found: true}
			return nil
		}
	}
	return fmt.Errorf("%d replicas became %d: no number of pods since the last change leads there", w.autoscaler.CurrentReplicas, size)
}
