package connections

import (
	"slices"
	"time"

	"reckon.dev/reckon/harness/model/istiod/connmodel"
)

// guardPeaks holds the predicted maximum of each value that a safety guard limits.
type guardPeaks struct {
	without float64 // percentage of proxies without a control plane
	hottest float64 // connections of the busiest replica divided by the mean
}

const (
	// worstRuns is the number of simulated runs whose median gives each guard's predicted peak.
	worstRuns = 51
	// peakSampleInterval is the sampling interval. Shorter spikes do not count as peaks.
	peakSampleInterval = 100 * time.Millisecond
)

// simulateGuardPeaks returns the median peaks between from and one sample after the last event,
// after which the values only improve. It fails if the plan is invalid.
func simulateGuardPeaks(plan connmodel.SimulationPlan, from time.Duration) (guardPeaks, error) {
	plan.ReadingTimes = connmodel.ReadingTimesEvery(peakSampleInterval, plan.LastEventAt()+sampleInterval)
	s, err := connmodel.NewSimulator(plan)
	if err != nil {
		return guardPeaks{}, err
	}
	var path connmodel.SimulatedRun
	without, hottest := make([]float64, worstRuns), make([]float64, worstRuns)
	for run := range worstRuns {
		s.Run(seed+uint64(run), &path)
		for _, r := range path.Readings {
			if all := r.Connected + r.OnDepartedReplicas + r.WaitingToReconnect; r.At >= from && all > 0 {
				without[run] = max(without[run], 100*float64(r.WaitingToReconnect+r.OnDepartedReplicas)/float64(all))
				hottest[run] = max(hottest[run], r.MaxOverMean)
			}
		}
	}
	slices.Sort(without)
	slices.Sort(hottest)
	return guardPeaks{without[worstRuns/2], hottest[worstRuns/2]}, nil
}
