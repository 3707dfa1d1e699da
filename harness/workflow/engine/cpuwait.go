package engine

import (
	"context"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/util/machine"
)

// cpuWaitCounter returns a counter of the time for which the run's processes waited for a CPU. Containers are
// not Reckon's descendants, so for real pods it counts all processes of the machine. If the kernel has neither
// counter, it counts the time by which the ticks of a timer were late, until ctx ends.
func (r *run) cpuWaitCounter(ctx context.Context) func() time.Duration {
	counters := []func() (time.Duration, bool){machine.OwnCPUWait, machine.AnyCPUWait}
	if r.on.Has(cluster.CapabilityKubelet) {
		counters[0], counters[1] = counters[1], counters[0]
	}
	for _, read := range counters {
		if before, ok := read(); ok {
			return func() time.Duration {
				now, _ := read()
				return max(0, now-before)
			}
		}
	}
	return machine.CountLateTicks(ctx)
}

// newCPUWaitSampler returns the sampler that records when the machine was starved.
func newCPUWaitSampler(read func() time.Duration) recorder.Sampler {
	return recorder.Sampler{Name: recording.CPUWaitSampler, Interval: sampleInterval,
		Sample: func(context.Context) ([]recording.Sample, error) {
			return []recording.Sample{{Series: recording.CPUWaitMetric, Value: read().Round(time.Millisecond).Seconds()}}, nil
		}}
}
