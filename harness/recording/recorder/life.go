package recorder

import (
	"context"
	"maps"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// Answers makes every success of a sampler a sign of life of the part that it asks: one
// that stands still does not answer.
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

// Sign is the nth sign of life of a part.
func Sign(part string, n int) recording.Sample {
	return recording.Sample{Series: recording.SignsOfLife, Labels: map[string]string{recording.PartLabel: part}, Value: float64(n)}
}

// Signs are the times of the signs of life that were recorded, by part.
func (r *Recorder) Signs() map[string][]time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.signs)
}

// sign notes a sign of life at the time that the recording has.
func (r *Recorder) sign(f *recording.Fact) {
	if f.Sample == nil || f.Sample.Series != recording.SignsOfLife {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	part := f.Sample.Labels[recording.PartLabel]
	r.signs[part] = append(r.signs[part], f.At())
}
