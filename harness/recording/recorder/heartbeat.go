package recorder

import (
	"context"
	"maps"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// WithHeartbeat wraps a sampler so that each success also records a heartbeat for the component
// named part. A stalled component does not respond and so has no heartbeats.
func Answers(part string, s Sampler) Sampler {
	count, sample := 0, s.Sample
	s.Sample = func(ctx context.Context) ([]recording.Sample, error) {
		out, err := sample(ctx)
		if err != nil {
			return nil, err
		}
		count++
		return append(out, Sign(part, count)), nil
	}
	return s
}

// Heartbeat returns the sample for the nth heartbeat of a component.
func Sign(part string, n int) recording.Sample {
	return recording.Sample{Series: recording.SignsOfLife, Labels: map[string]string{recording.PartLabel: part}, Value: float64(n)}
}

// Heartbeats returns the times of the recorded heartbeats, by component.
func (r *Recorder) Signs() map[string][]time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.signs)
}

// noteHeartbeat stores the receipt time of f if it is a heartbeat.
func (r *Recorder) sign(f *recording.Fact) {
	if f.Sample == nil || f.Sample.Series != recording.SignsOfLife {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	part := f.Sample.Labels[recording.PartLabel]
	r.signs[part] = append(r.signs[part], f.At())
}
