package apiproxy

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"mime"
	"net/http"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

const (
	// maxQueuedEvents is how many events a watch holds before it stops reading from the API server.
	maxQueuedEvents = 4096
	// rewatchWindow is how long a watch that the controller should open again counts as pending. It is
	// twice a reflector's longest backoff.
	rewatchWindow = 60 * time.Second
)

// watchStream is the body of a watch response. It passes events on in order and never drops one,
// except for those that are still queued when the watch expires.
type watchStream struct {
	proxy    *Proxy
	resource string
	encoding watchEncoding
	upstream io.Closer
	events   chan event
	// ctx ends when the client is gone or the watch expires.
	ctx    context.Context
	cancel context.CancelCauseFunc
	// unread is the rest of the current frame, and err is returned after it.
	unread bytes.Reader
	err    error
	// lagging counts the undelivered events that a fault delays. Proxy.mu guards it.
	lagging int
}

// event is a frame of a watch, or the error that ended it.
type event struct {
	frame []byte
	err   error
	// lag, if set, delays the event until due.
	lag *injection
	due time.Time
}

var errExpired = apierrors.NewResourceExpired("too old resource version: " + errInjected.Error())

func (p *Proxy) watch(r *request) (*http.Response, error) {
	response, err := p.upstream.RoundTrip(r.Request)
	if err != nil {
		return nil, err
	}
	mediaType, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type"))
	encoding := watchEncodings[mediaType]
	if response.StatusCode != http.StatusOK || encoding == nil || !isKnownResource(r.resource) {
		return response, nil
	}
	w := &watchStream{proxy: p, resource: r.resource, encoding: encoding, upstream: response.Body,
		events: make(chan event, maxQueuedEvents)}
	w.ctx, w.cancel = context.WithCancelCause(r.Context())
	go w.receive(bufio.NewReader(response.Body))
	response.Body = w
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watches.Insert(w)
	delete(p.expected, "watch "+r.resource)
	return response, nil
}

// receive queues the API server's events until the stream ends.
func (w *watchStream) receive(in *bufio.Reader) {
	for {
		var e event
		e.frame, e.err = w.encoding.readFrame(in)
		if e.err == nil {
			w.schedule(&e)
		}
		select {
		case w.events <- e:
		case <-w.ctx.Done():
			return
		}
		if e.err != nil {
			return
		}
	}
}

// schedule applies the LaggingWatch fault that delays an event the longest. Bookmarks and objects of
// other namespaces wait only for the events before them.
func (w *watchStream) schedule(e *event) {
	p, now := w.proxy, time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	e.due = now
	for _, f := range p.faults {
		from := now
		if f.At != (Write{}) {
			from = f.reachedAt // long ago if the write has not arrived yet
		}
		if due := from.Add(f.Duration); f.Type == LaggingWatch && f.Resource == w.resource && due.After(e.due) {
			e.lag, e.due = f, due
		}
	}
	if e.lag == nil {
		return
	}
	object := decodeMetadata(w.encoding.object(e.frame))
	if object.Namespace != p.config.Namespace {
		e.lag = nil
		return
	}
	w.lagging++
	e.lag.RecordEffect("delayed an event of %s %s by %s", w.resource, object.Name, e.due.Sub(now).Round(time.Millisecond))
}

func (w *watchStream) Read(buffer []byte) (int, error) {
	for w.unread.Len() == 0 {
		if w.err != nil {
			return 0, w.err
		}
		var frame []byte
		frame, w.err = w.next()
		w.unread.Reset(frame)
	}
	return w.unread.Read(buffer)
}

// next waits until the next frame is due. It returns an error with the last frame.
func (w *watchStream) next() ([]byte, error) {
	var e event
	select {
	case e = <-w.events:
	case <-w.ctx.Done():
	}
	if e.lag != nil {
		sleep(w.ctx, time.Until(e.due), e.lag.ended)
		w.proxy.mu.Lock()
		w.lagging--
		w.proxy.mu.Unlock()
	}
	switch cause := context.Cause(w.ctx); {
	case cause == errExpired:
		return w.encoding.errorFrame(statusOf(errExpired)), io.EOF
	case cause != nil:
		return nil, cause
	case e.err != nil:
		return nil, e.err
	}
	return e.frame, nil
}

func (w *watchStream) Close() error {
	w.cancel(nil)
	w.proxy.mu.Lock()
	w.proxy.watches.Delete(w)
	w.proxy.mu.Unlock()
	return w.upstream.Close()
}

func (p *Proxy) expireWatchesLocked(f *injection) {
	for w := range p.watches {
		if w.resource == f.Resource && w.ctx.Err() == nil {
			w.cancel(errExpired)
			p.expected["watch "+w.resource] = time.Now().Add(rewatchWindow)
			f.RecordEffect("ended a watch on %s with 410", w.resource)
		}
	}
}
