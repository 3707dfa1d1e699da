package apiproxy

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
)

const (
	retryAfterSeconds = 1
	// retryWindow is how long the retry of a failed request counts as pending. It covers Retry-After
	// and the first backoffs of a work queue. The retry may never come, if the write is no longer needed.
	retryWindow = 2 * time.Second
	// conflictLabel is set and removed again to change an object's resourceVersion. An annotation would
	// not do, because controllers copy a workload's annotations to its ReplicaSets.
	conflictLabel = "reckon.dev/conflict"
)

var (
	errInjected   = errors.New("injected by Reckon")
	errNoResponse = errors.New("the response is dropped")
)

func (p *Proxy) roundTrip(in *http.Request) (*http.Response, error) {
	switch r := parseRequest(in); {
	case r.verb == "watch" && (r.namespace == "" || r.namespace == p.config.Namespace):
		return p.watch(r)
	case r.resource == "leases" && r.isWrite() && p.refusesLeases():
		return errorResponse(apierrors.NewInternalError(errInjected)), nil
	case p.selects(r):
		return p.disturb(r)
	}
	return p.upstream.RoundTrip(in)
}

// selects reports whether a request is recorded and subject to faults.
func (p *Proxy) selects(r *request) bool {
	isAgent := func(suffix string) bool { return strings.HasSuffix(r.UserAgent(), suffix) }
	return r.namespace == p.config.Namespace && r.resource != "events" && r.resource != "leases" &&
		(p.config.UserAgents == nil || slices.ContainsFunc(p.config.UserAgents, isAgent))
}

// disturb handles a selected request.
func (p *Proxy) disturb(r *request) (*http.Response, error) {
	if err := r.inspectBody(); err != nil {
		return nil, err
	}
	faults, err := p.admit(r)
	if err != nil {
		return nil, err
	}
	p.delay(r, faults[Latency])
	response, err := p.respond(r, faults)
	if r.isWrite() {
		response, err = p.recordWrite(r, response, err)
	}
	if f := faults[Hold]; f != nil {
		p.hold(r, f)
	}
	if f := faults[LostResponse]; f != nil && err == nil {
		f.RecordEffect("dropped the response to %s (status %d)", r, response.StatusCode)
		p.expectRetry(r)
		err = errNoResponse
	}
	for _, f := range faults {
		if f.At != (Write{}) && f.Type != Crash && f.Type != LaggingWatch {
			p.end(f)
		}
	}
	if f := faults[Crash]; f != nil {
		p.crash(r, f)
		err = errNoResponse
	}
	if err != nil {
		return nil, err
	}
	return response, nil
}

// admit waits while writes are held, and returns the faults that act on the request.
func (p *Proxy) admit(r *request) (map[FaultType]*injection, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for r.isWrite() {
		var released <-chan struct{} // stays nil during a crash: the write dies with the process
		if !p.crashing {
			hold := p.findLocked(isReachedHold)
			if hold == nil {
				break
			}
			released = hold.ended
		}
		p.mu.Unlock()
		select {
		case <-released:
		case <-r.Context().Done():
		}
		p.mu.Lock()
		if err := r.Context().Err(); err != nil {
			return nil, err
		}
	}
	delete(p.expected, "retry "+r.kind())
	faults := p.selectFaultsLocked(r)
	if faults[Crash] != nil {
		p.crashing = true
		p.restarts++
	}
	return faults, nil
}

// selectFaultsLocked counts a request and returns the faults that act on it. An ongoing fault neither
// fails nor counts a request that another fault has taken, or the two would mask each other.
func (p *Proxy) selectFaultsLocked(r *request) map[FaultType]*injection {
	faults := map[FaultType]*injection{}
	for _, f := range p.faults {
		if f.At == (Write{}) || f.writes.Next(r.write()) != f.At {
			continue
		}
		faults[f.Type], f.reachedAt = f, time.Now()
		if f.Type == LaggingWatch {
			p.goLocked(func() { sleep(p.ctx, f.Duration, f.ended); p.end(f) })
		}
	}
	taken := len(faults) > 0
	for _, f := range p.faults {
		if f.At != (Write{}) || f.Resource != "" && f.Resource != r.resource {
			continue
		}
		canFail := f.Type == Throttling || f.Type == ServerError || f.Type == Conflict && r.isConditional
		if f.Type == Latency {
			faults[f.Type] = f
		} else if canFail && !taken && f.takesTurn(r) {
			faults[f.Type], taken = f, true
		}
	}
	return faults
}

func (p *Proxy) delay(r *request, f *injection) {
	if f == nil {
		return
	}
	p.mu.Lock()
	p.delayed++
	p.mu.Unlock()
	f.RecordEffect("delayed %s by %s", r, f.Duration)
	sleep(r.Context(), f.Duration, f.ended)
	p.mu.Lock()
	p.delayed--
	p.mu.Unlock()
}

// respond refuses the request or forwards it.
func (p *Proxy) respond(r *request, faults map[FaultType]*injection) (*http.Response, error) {
	refuse := func(f *injection, err *apierrors.StatusError) *http.Response {
		f.RecordEffect("answered %s with %d", r, err.ErrStatus.Code)
		p.expectRetry(r)
		return errorResponse(err)
	}
	if f := faults[Throttling]; f != nil {
		response := refuse(f, apierrors.NewTooManyRequests("too many requests: "+errInjected.Error(), retryAfterSeconds))
		response.Header.Set("Retry-After", strconv.Itoa(retryAfterSeconds))
		return response, nil
	}
	if f := faults[ServerError]; f != nil {
		return refuse(f, apierrors.NewInternalError(errInjected)), nil
	}
	conflict := faults[Conflict]
	touched := conflict != nil && r.isConditional && p.touch(r)
	response, err := p.upstream.RoundTrip(r.Request)
	if touched && err == nil && response.StatusCode == http.StatusConflict {
		conflict.RecordEffect("%s failed with a conflict", r)
		p.expectRetry(r)
	}
	return response, err
}

// touch gives the request's object a new resourceVersion and leaves its content as it was. The API
// server then reports the conflict itself, and the controller's informer receives the new version.
func (p *Proxy) touch(r *request) bool {
	target := *r.URL
	target.Path, target.RawPath, target.RawQuery = r.objectPath, "", "fieldManager=reckon-conflict"
	for _, value := range []string{`"true"`, "null"} {
		body := fmt.Sprintf(`{"metadata":{"labels":{%q:%s}}}`, conflictLabel, value)
		patch, err := http.NewRequestWithContext(p.ctx, http.MethodPatch, target.String(), strings.NewReader(body))
		if err != nil {
			return false
		}
		patch.Header.Set("Content-Type", string(types.MergePatchType))
		response, err := p.upstream.RoundTrip(patch)
		if err != nil {
			return false
		}
		_, _ = io.Copy(io.Discard, response.Body)
		response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return false
		}
	}
	return true
}

func (p *Proxy) expectRetry(r *request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.expected["retry "+r.kind()] = time.Now().Add(retryWindow)
}

// recordWrite reports a write with its outcome. It returns the response with the body in memory.
func (p *Proxy) recordWrite(r *request, response *http.Response, err error) (*http.Response, error) {
	write := r.write()
	if err == nil {
		var body []byte
		body, err = io.ReadAll(response.Body)
		response.Body.Close()
		response.Body = io.NopCloser(bytes.NewReader(body))
		object := decodeMetadata(body)
		write.Name, write.HTTPStatusCode = cmp.Or(write.Name, object.Name), response.StatusCode
		write.ResourceVersion, _ = strconv.ParseUint(object.ResourceVersion, 10, 64) // a Status has none
	}
	p.config.OnWrite(write)
	return response, err
}

// hold blocks until a Hold is released.
func (p *Proxy) hold(r *request, f *injection) {
	p.mu.Lock()
	f.holding = slices.Contains(p.faults, f)
	if f.holding {
		f.RecordEffect("held the controller after %s", r)
	}
	p.mu.Unlock()
	select {
	case <-f.ended:
	case <-r.Context().Done():
	}
}
