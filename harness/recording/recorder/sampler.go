package recorder

import (
	"context"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// minSampleTime is the minimum timeout of one sample, however short the interval.
const minSampleTime = 5 * time.Second

// Sampler takes a measurement periodically.
//
// Ticks are scheduled at whole intervals after the first sample. A tick that is more than one
// interval late is recorded as late, and the missed ticks are skipped. A failed sample is logged
// under the component "sampler/<name>" and does not invalidate the run, because a restarting
// component cannot be scraped.
type Sampler struct {
	Name     string
	Interval time.Duration
	Sample   func(ctx context.Context) ([]recording.Sample, error)
}

// sample runs a sampler until ctx ends. It calls ready once: with nil after the first successful
// sample, or with the last error if none succeeded before startCtx ended.
func (r *Recorder) sample(ctx, startCtx context.Context, s Sampler, ready func(error)) {
	if err := r.firstSample(startCtx, s); err != nil {
		ready(fmt.Errorf("sampler %s: %w", s.Name, err))
		return
	}
	next := r.clock.Now()
	ready(nil)
	for {
		next = next.Add(s.Interval)
		if !r.sleepUntil(ctx, next) {
			return
		}
		if late := r.clock.Now().Sub(next); late > s.Interval {
			r.emit(recording.Record{LateTick: &recording.LateSamplerTick{Sampler: s.Name, DelayNS: int64(late)}})
			next = next.Add(late / s.Interval * s.Interval)
		}
		if err := r.sampleOnce(ctx, s); err != nil && ctx.Err() == nil {
			r.LogLineRecorder("sampler/" + s.Name)(err.Error())
		}
	}
}

func (r *Recorder) firstSample(ctx context.Context, s Sampler) error {
	if s.Interval <= 0 {
		return fmt.Errorf("interval %s is not positive", s.Interval)
	}
	for {
		err := r.sampleOnce(ctx, s)
		if err == nil {
			return nil
		}
		if !r.sleepUntil(ctx, r.clock.Now().Add(min(s.Interval, maxBackoff))) {
			return fmt.Errorf("%w (last error: %w)", context.Cause(ctx), err)
		}
	}
}

func (r *Recorder) sampleOnce(ctx context.Context, s Sampler) error {
	ctx, cancel := context.WithTimeout(ctx, max(s.Interval, minSampleTime))
	defer cancel()
	samples, err := s.Sample(ctx)
	if err != nil {
		return err
	}
	facts := make([]recording.Record, len(samples))
	for i := range samples {
		facts[i] = recording.Record{Sample: &samples[i]}
	}
	r.emit(facts...)
	return nil
}

// sleepUntil returns false when ctx ended first.
func (r *Recorder) sleepUntil(ctx context.Context, at time.Time) bool {
	timer := r.clock.NewTimer(at.Sub(r.clock.Now()))
	defer timer.Stop()
	select {
	case <-timer.C():
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// AddSampler adds a sampler. Call it before Start. It exists for targets such as the controller
// under test, which log to the recorder and so are created after it.
func (r *Recorder) AddSampler(s Sampler) { r.cfg.Samplers = append(r.cfg.Samplers, s) }

// RecordExternal records an externally measured record, such as a load client's, with the current time as
// its receipt time.
func (r *Recorder) RecordExternal(f recording.Record) { r.emit(f) }

// RunSampler runs a sampler until ctx ends or the recorder stops. Use it for targets that come and
// go during a script, such as an istiod replica. Errors before the first success are not recorded.
func (r *Recorder) RunSampler(ctx context.Context, s Sampler) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.ctx, cancel)()
	r.sample(ctx, ctx, s, func(error) {})
}
