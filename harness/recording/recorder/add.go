package recorder

import (
	"context"

	"reckon.dev/reckon/harness/recording"
)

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
