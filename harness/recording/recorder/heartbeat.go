package recorder

import (
	"context"
	"maps"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// WithHeartbeat wraps a sampler so that each success also records a heartbeat for the component
// named part. A stalled component does not respond and so has no heartbeats.
func WithHeartbeat(part string, s Sampler) Sampler {
	count, sample := 0, s.Sample
	s.Sample = func(ctx context.Context) ([]recording.Sample, error) {
		out, err := sample(ctx)
		if err != nil {
			return nil, err
		}
		count++
		return append(out, NewHeartbeatSample(part, count)), nil
	}
	return s
}

// NewHeartbeatSample returns the sample for the nth heartbeat of a component.
func NewHeartbeatSample(part string, n int) recording.Sample {
	return recording.Sample{Series: recording.HeartbeatSeries, Labels: map[string]string{recording.HeartbeatComponentLabel: part},
		Value: float64(n)}
}

// Heartbeats returns the times of the recorded heartbeats, by component.
func (r *Recorder) Heartbeats() map[string][]time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.heartbeats)
}

// noteHeartbeat stores the receipt time of f if it is a heartbeat.
func (r *Recorder) noteHeartbeat(f *recording.Record) {
	if f.Sample == nil || f.Sample.Series != recording.HeartbeatSeries {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	part := f.Sample.Labels[recording.HeartbeatComponentLabel]
	r.heartbeats[part] = append(r.heartbeats[part], f.ReceivedAt())
}
