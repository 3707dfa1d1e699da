// Package recorder writes the recording of a run. It lists and watches API resources, samples
// metrics and logs the script's actions, all on one monotonic clock and in order of receipt. It has
// its own watch loop because client-go's RetryWatcher hides interruptions and bookmarks, and
// silently retries forever when a resumed watch gets a 410. Here every interruption becomes a gap
// record. Scripts wait on the recorded stream (see Recorder.WaitForObject), so they can inject a
// fault at an event instead of at a fixed time.
package recorder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/recording"
)

const (
	defaultStartTimeout = 30 * time.Second
	flushInterval       = time.Second
	// maxLogLine bounds one line of a component's log, in bytes.
	maxLogLine = 64 << 10
)

// ErrStopped is returned by a wait that was interrupted because the recorder stopped.
var ErrStopped = errors.New("the recorder stopped")

// ErrNotRecorded is returned for a resource that is not being recorded.
var ErrNotRecorded = errors.New("resource is not recorded")

// Config specifies what to record and where to write it.
type Config struct {
	// Writer receives the records. The caller closes it after Stop.
	Writer *recording.Writer
	// REST configures the API server connection. Its timeout and rate limits do not apply to
	// watches.
	REST *rest.Config
	// Resources are the resources to record. Each has its own list and watch.
	Resources []Resource
	Samplers  []Sampler
	// Clock timestamps records and drives samplers. nil means the real clock.
	Clock clock.WithTicker
	// StartTime is the start time of the recording. It must equal the start time in the recording's
	// header and include a monotonic clock reading.
	StartTime time.Time
	// StartTimeout bounds Start; 0 means 30 s.
	StartTimeout time.Duration
	// OnFault is called once, from a goroutine of the recorder, when the
	// recording can no longer be written. It must not call Stop.
	OnFault func(error)
	// Redact, if set, changes what a record points to before it is written, or an object is cached.
	Redact func(recording.Record)
}

// Resource is one watched resource.
type Resource struct {
	GVR schema.GroupVersionResource
	// Namespace restricts the watch. Leave it empty for all namespaces or a cluster-scoped
	// resource.
	Namespace string
	// Trim removes unneeded fields from objects. nil means TrimPod for pods and TrimObject for the
	// rest.
	Trim Trim
}

// Name returns the resource's name in a recording: plural.group, or only the plural for the core
// group.
func (r Resource) Name() string { return r.GVR.GroupResource().String() }

// Recorder records until Stop. Its methods are safe for concurrent use.
type Recorder struct {
	// injections counts the faults that the script has injected.
	injections atomic.Int64
	onLogLine  atomic.Pointer[func(line string)]

	cfg     Config
	clock   clock.WithTicker
	queue   *queue
	watches []*watch

	ctx    context.Context // context of all watches and samplers; canceled by Stop
	cancel context.CancelFunc
	tasks  sync.WaitGroup

	stop    sync.Once
	stopped chan struct{}

	mu         sync.Mutex
	err        error
	heartbeats map[string][]time.Duration // heartbeat times by component
}

// New validates cfg and returns a Recorder. It accepts steps, calls, logs and faults immediately;
// watches and samplers begin with Start. The caller must always call Stop.
func New(cfg Config) (*Recorder, error) {
	switch {
	case cfg.Writer == nil:
		return nil, errors.New("recorder: the writer is not set")
	case cfg.StartTime.IsZero():
		return nil, errors.New("recorder: the base time is not set")
	case cfg.REST == nil && len(cfg.Resources) > 0:
		return nil, errors.New("recorder: no API server to watch")
	}
	if cfg.Clock == nil {
		cfg.Clock = clock.RealClock{}
	}
	if cfg.Redact == nil {
		cfg.Redact = func(recording.Record) {}
	}
	cfg.StartTimeout = cmp.Or(cfg.StartTimeout, defaultStartTimeout)
	r := &Recorder{cfg: cfg, clock: cfg.Clock, stopped: make(chan struct{}), heartbeats: map[string][]time.Duration{}}
	if err := r.addWatches(); err != nil {
		return nil, err
	}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.queue = newQueue(r.now)
	go r.write()
	return r, nil
}

func (r *Recorder) addWatches() error {
	if len(r.cfg.Resources) == 0 {
		return nil
	}
	srv, err := newServer(r.cfg.REST)
	if err != nil {
		return fmt.Errorf("recorder: %w", err)
	}
	seen := map[string]bool{}
	for _, res := range r.cfg.Resources {
		id := res.Name() + " in " + res.Namespace
		if seen[id] {
			return fmt.Errorf("recorder: resource %s is listed twice", id)
		}
		seen[id] = true
		r.watches = append(r.watches, newWatch(r, srv, res))
	}
	return nil
}

// Start starts the watches and samplers. It returns once every initial list is recorded, every
// watch is established and every sampler has succeeded, so the script must act only afterwards. It
// fails if a resource is not served or StartTimeout expires; Stop must be called even then. Watches
// and samplers stop when ctx ends.
func (r *Recorder) Start(ctx context.Context) error {
	context.AfterFunc(ctx, r.cancel)
	startCtx, cancel := context.WithTimeoutCause(r.ctx, r.cfg.StartTimeout,
		fmt.Errorf("not ready within %s: %w", r.cfg.StartTimeout, context.DeadlineExceeded))
	defer cancel()

	results := make(chan error, len(r.watches)+len(r.cfg.Samplers))
	ready := func(err error) { results <- err }
	for _, w := range r.watches {
		r.tasks.Go(func() { w.run(r.ctx, startCtx, ready) })
	}
	for _, s := range r.cfg.Samplers {
		r.tasks.Go(func() { r.sample(r.ctx, startCtx, s, ready) })
	}
	r.tasks.Go(r.flush)
	for range cap(results) {
		if err := <-results; err != nil {
			r.cancel()
			if ctx.Err() != nil {
				err = context.Cause(ctx)
			}
			return fmt.Errorf("starting the recorder: %w", err)
		}
	}
	return nil
}

// Stop ends all watches and samplers and waits until every received record has been passed to the
// writer. Later records are dropped. An open gap is closed as lossy. Stop returns the write error,
// or the error of ctx if that ends first.
func (r *Recorder) Stop(ctx context.Context) error {
	r.stop.Do(func() {
		r.cancel()
		go func() {
			r.tasks.Wait()
			r.queue.close()
		}()
	})
	select {
	case <-r.stopped:
		return r.Err()
	case <-ctx.Done():
		return fmt.Errorf("stopping the recorder: %w", context.Cause(ctx))
	}
}

// Err returns the first error from writing the recording, or nil.
func (r *Recorder) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

// Elapsed returns the current time as an offset from Config.StartTime.
func (r *Recorder) Elapsed() time.Duration { return r.now() }

func (r *Recorder) now() time.Duration { return r.clock.Now().Sub(r.cfg.StartTime) }

// RecordStepStart records the start of a scenario step.
func (r *Recorder) RecordStepStart(name string) {
	r.emit(recording.Record{Step: &recording.StepEvent{Name: name, Phase: "begin"}})
}

// RecordMoveStart is RecordStepStart for a step of a repeatable run.
func (r *Recorder) RecordMoveStart(name string, move recording.Move) {
	r.emit(recording.Record{Step: &recording.StepEvent{Name: name, Phase: "begin", Move: &move}})
}

// RecordStepEnd records the end of a scenario step and its error, if any.
func (r *Recorder) RecordStepEnd(name string, err error) {
	step := &recording.StepEvent{Name: name, Phase: "end"}
	if err != nil {
		step.Error = err.Error()
	}
	r.emit(recording.Record{Step: step})
}

// RecordCall records a write request by Reckon. Call it when the response arrives.
func (r *Recorder) RecordCall(c recording.APICall) {
	c.Body = validBody(c.Body)
	r.emit(recording.Record{APICall: &c})
}

// RecordFault records a failure that invalidates the run.
func (r *Recorder) RecordFault(what, detail string) {
	r.emit(recording.Record{Fault: &recording.RunFailure{FailedPart: what, Detail: detail}})
}

// RecordTimeout is like RecordFault for a timeout that another attempt may not have.
func (r *Recorder) RecordTimeout(what, detail string) {
	r.emit(recording.Record{Fault: &recording.RunFailure{FailedPart: what, Detail: detail, IsTimeout: true}})
}

// LogLineRecorder returns a function that records lines of the component's log, truncated to 64 KiB.
func (r *Recorder) LogLineRecorder(component string) func(line string) {
	return r.ProcessLogLineRecorder(component, 0)
}

// ProcessLogLineRecorder returns a function that records the log lines of one of a component's processes.
// Processes are numbered as in recording.Log.
func (r *Recorder) ProcessLogLineRecorder(component string, process int) func(line string) {
	return func(line string) {
		r.emit(recording.Record{Log: &recording.Log{Component: component, ProcessNumber: process, Line: line}})
		if observe := r.onLogLine.Load(); observe != nil {
			(*observe)(line)
		}
	}
}

// ObserveLogLines makes the recorder pass all later log lines to observe, from any goroutine.
func (r *Recorder) ObserveLogLines(observe func(line string)) { r.onLogLine.Store(&observe) }

// RedactLine returns a log line as Config.Redact leaves it.
func (r *Recorder) RedactLine(line string) string {
	log := recording.Log{Line: line}
	r.cfg.Redact(recording.Record{Log: &log})
	return log.Line
}

// emit enqueues records with a shared timestamp.
func (r *Recorder) emit(facts ...recording.Record) {
	tickets := make([]*ticket, 0, len(facts))
	for _, f := range facts {
		if f.Sample != nil && !finite(f.Sample.Value) {
			continue // JSON cannot encode NaN or infinity
		}
		r.cfg.Redact(f)
		if f.Log != nil { // after redaction, which would not recognize a part of a value
			f.Log.Line = f.Log.Line[:min(len(f.Log.Line), maxLogLine)]
		}
		tickets = append(tickets, &ticket{record: f})
	}
	r.queue.put(tickets...)
	for _, t := range tickets {
		r.noteHeartbeat(&t.record)
	}
}

func finite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }

// write moves records from the queue to the writer until the queue is closed.
func (r *Recorder) write() {
	defer close(r.stopped)
	for t := range r.queue.tickets {
		t.pending.Wait()
		if !t.dropped {
			r.fail(r.cfg.Writer.Append(t.record))
		}
	}
	r.fail(r.cfg.Writer.Flush())
}

// flush flushes the writer every second, so a killed recorder loses at most one second of data.
func (r *Recorder) flush() {
	tick := r.clock.NewTicker(flushInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C():
			r.fail(r.cfg.Writer.Flush())
		case <-r.ctx.Done():
			return
		}
	}
}

// fail keeps the first write error and reports it once.
func (r *Recorder) fail(err error) {
	if err == nil {
		return
	}
	r.mu.Lock()
	first := r.err == nil
	if first {
		r.err = fmt.Errorf("the recording could not be written: %w", err)
	}
	err = r.err
	r.mu.Unlock()
	if first && r.cfg.OnFault != nil {
		r.cfg.OnFault(err)
	}
}
