package recorder

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"reckon.dev/reckon/harness/recording"
)

const (
	minBackoff = 50 * time.Millisecond
	maxBackoff = time.Second
	// unservedTries is how many NotFound responses are tolerated at startup. A custom resource is
	// served shortly after its CRD reports that it is established.
	unservedTries = 5
	// openLimit is the timeout for the server's response to a watch request.
	openLimit = 15 * time.Second
)

// errNoResponse means that the server did not respond to a watch request in time.
var errNoResponse = fmt.Errorf("the API server did not respond within %s", openLimit)

// watch records one resource. It lists, watches, resumes from the last resourceVersion after an
// interruption, and relists when that version has expired.
type watch struct {
	r     *Recorder
	srv   *server
	res   Resource
	name  string
	cache *objectCache
	gap   gap

	// Only the watch goroutine uses these fields.
	scratch       []byte
	receivedEvent bool // the current stream has delivered an event
}

func newWatch(r *Recorder, srv *server, res Resource) *watch {
	if res.Trim == nil {
		res.Trim = TrimObject
		if res.Name() == "pods" {
			res.Trim = TrimPod
		}
	}
	return &watch{r: r, srv: srv, res: res, name: res.Name(), cache: newObjectCache()}
}

// run records until ctx ends. It calls ready once, when the watch is established, has failed, or
// startCtx has ended.
func (w *watch) run(ctx, startCtx context.Context, ready func(error)) {
	defer w.cache.end()
	defer w.endGap()
	s, err := w.begin(ctx, startCtx)
	if err != nil {
		ready(fmt.Errorf("watching %s: %w", w.name, err))
		return
	}
	ready(nil)
	err = w.follow(ctx, s)
	listed := !isExpired(err)
	backoff := minBackoff
	for ctx.Err() == nil {
		err := w.resume(ctx, &listed)
		if w.receivedEvent {
			backoff = minBackoff
		}
		w.receivedEvent = false
		listed = listed && !isExpired(err)
		w.pause(ctx, backoff)
		backoff = min(2*backoff, maxBackoff)
	}
}

// begin lists the resource and establishes its first watch, retrying until startCtx ends.
func (w *watch) begin(ctx, startCtx context.Context) (*stream, error) {
	for try := 1; ; try++ {
		err := w.list(startCtx)
		if err == nil {
			var s *stream
			if s, err = w.open(ctx, startCtx); err == nil {
				return s, nil
			}
		}
		if isPermanent(err) || apierrors.IsNotFound(err) && try == unservedTries {
			return nil, err
		}
		w.pause(startCtx, min(minBackoff<<min(try, 4), maxBackoff))
		if startCtx.Err() != nil {
			return nil, fmt.Errorf("%w (last error: %w)", context.Cause(startCtx), err)
		}
	}
}

// resume establishes the watch again, after a new list if the last version has
// expired, and follows it to its end.
func (w *watch) resume(ctx context.Context, listed *bool) error {
	if !*listed {
		if err := w.list(ctx); err != nil {
			return err
		}
		*listed = true
	}
	openCtx, cancel := context.WithTimeoutCause(ctx, openLimit, errNoResponse)
	defer cancel()
	s, err := w.open(ctx, openCtx)
	if err != nil {
		return err
	}
	return w.follow(ctx, s)
}

// open starts a watch that lasts until ctx ends. openCtx limits the wait for the server's response.
func (w *watch) open(ctx, openCtx context.Context) (*stream, error) {
	ctx, cancel := context.WithCancel(ctx)
	detach := context.AfterFunc(openCtx, cancel)
	s, err := w.srv.watch(ctx, w.res, w.cache.version())
	switch {
	case err != nil && openCtx.Err() != nil:
		err = context.Cause(openCtx)
	case err == nil && !detach():
		s.close()
		err = context.Cause(openCtx)
	}
	if err != nil {
		cancel()
		return nil, err
	}
	s.cancel = cancel
	w.cache.noteWatchStarted()
	return s, nil
}

// follow records the events of an established watch until it ends. It closes an open gap as soon as
// the backlog is processed.
func (w *watch) follow(ctx context.Context, s *stream) error {
	followed, cancel := context.WithCancel(ctx)
	caught := make(chan struct{})
	go func() {
		defer close(caught)
		w.closeGap(followed)
	}()
	var err error
	for err == nil {
		err = w.receive(s)
	}
	s.close()
	cancel()
	<-caught
	if ctx.Err() == nil {
		w.openGap(err)
	}
	return err
}

// receive records one event.
func (w *watch) receive(s *stream) error {
	line, err := s.next()
	if err != nil {
		return err
	}
	t := w.r.queue.take()
	state, err := w.decode(line, time.Duration(t.record.ReceivedNS))
	if err != nil || state.Change == "" {
		t.drop()
	} else {
		t.keep(&state.Object)
	}
	if err == nil {
		w.receivedEvent = true
		w.cache.apply(state)
	}
	return err
}

var changes = map[string]recording.WatchEventType{
	"ADDED": recording.Added, "MODIFIED": recording.Modified, "DELETED": recording.Deleted,
}

// decode parses a watch event. A bookmark yields a state with a version and no Change.
func (w *watch) decode(line []byte, at time.Duration) (ObjectState, error) {
	kind, object, err := splitEvent(line)
	if err != nil {
		return ObjectState{}, err
	}
	change := changes[string(kind)]
	switch {
	case string(kind) == "ERROR":
		return ObjectState{}, statusError(500, object)
	case change == "" && string(kind) != "BOOKMARK":
		return ObjectState{}, fmt.Errorf("unknown watch event type %q", kind)
	}
	return w.state(change, object, at)
}

// state returns an ObjectState with a trimmed copy of object.
func (w *watch) state(change recording.WatchEventType, object []byte, at time.Duration) (ObjectState, error) {
	id, err := identify(object)
	if err != nil {
		return ObjectState{}, err
	}
	state := ObjectState{ReceivedAt: at, Object: recording.Object{Change: change, Resource: w.name, ResourceVersion: id.version}}
	if change == "" {
		return state, nil
	}
	if w.scratch, err = w.res.Trim(w.scratch[:0], object); err != nil {
		return ObjectState{}, err
	}
	state.Body = bytes.Clone(w.scratch)
	state.Namespace, state.Name = w.cache.names(id)
	w.r.cfg.Redact(recording.Record{Object: &state.Object})
	return state, nil
}

// list records every object as Listed. On a relist it also records missing objects as Deleted, at
// the list's resourceVersion because the real one is unknown.
func (w *watch) list(ctx context.Context) error {
	w.gap.markLossy()
	var states []ObjectState
	version, err := w.srv.list(ctx, w.res, acceptWhole, func(object []byte) error {
		state, err := w.state(recording.ChangeListed, object, 0)
		states = append(states, state)
		return err
	})
	if err != nil {
		return err
	}
	listed := map[string]bool{}
	for _, state := range states {
		listed[state.key()] = true
		w.put(state)
	}
	for _, state := range w.cache.all() {
		if !listed[state.key()] {
			state.Change, state.ResourceVersion = recording.Deleted, version
			w.put(state)
		}
	}
	w.cache.apply(ObjectState{ReceivedAt: w.r.now(), Object: recording.Object{ResourceVersion: version}})
	return nil
}

// put records an object state that came from a list instead of a watch event.
func (w *watch) put(state ObjectState) {
	t := w.r.queue.take()
	state.ReceivedAt = time.Duration(t.record.ReceivedNS)
	t.keep(&state.Object)
	w.cache.apply(state)
}

func (w *watch) pause(ctx context.Context, d time.Duration) {
	timer := w.r.clock.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C():
	case <-ctx.Done():
	}
}

// isExpired reports whether the watch's resourceVersion is too old to resume from.
func isExpired(err error) bool { return apierrors.IsResourceExpired(err) || apierrors.IsGone(err) }

// isPermanent reports whether retrying cannot fix err.
func isPermanent(err error) bool {
	return apierrors.IsUnauthorized(err) || apierrors.IsForbidden(err) ||
		apierrors.IsMethodNotSupported(err) || apierrors.IsBadRequest(err) || apierrors.IsNotAcceptable(err)
}

// endedByServer reports whether the server ended the stream, which proves that it worked until
// then.
func endedByServer(err error) bool {
	var status apierrors.APIStatus
	return err == io.EOF || errors.As(err, &status)
}
