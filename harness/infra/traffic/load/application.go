package load

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"reckon.dev/reckon/harness/infra/traffic"
	"reckon.dev/reckon/harness/recording"
)

const (
	// poolSize is the number of kept-alive connections. They are used in turn, so that most pods have one.
	poolSize = 8
	// maxApplicationBody is the number of bytes after which the rest of a response is ignored.
	maxApplicationBody = 1 << 20
)

// application is the transport for a user's own application, about which it assumes nothing.
type application struct {
	Config
	emit    func(traffic.OutputLine)
	request *http.Request
	fresh   *http.Transport   // opens a connection for each request
	pool    []*http.Transport // each keeps one connection
	sent    atomic.Int64

	// ready sets these fields.
	address  string // resolved address of the Service
	steady   recording.SteadyResponse
	isStream bool
}

// result is the result of a request, before it is compared with the steady state.
type result struct {
	connection string // recording.NewConnection or KeptAliveConnection; empty if none was established
	status     int    // 0 without an HTTP response
	isStream   bool   // a body of unknown length had not ended at the timeout
	failure    recording.Failure
}

func newApplication(cfg Config, emit func(traffic.OutputLine)) (*application, error) {
	req, err := http.NewRequest(cfg.Application.Method, "http://host/"+strings.TrimPrefix(cfg.Application.Path, "/"), nil)
	if err != nil { // it would quote the query
		return nil, errors.New("the method or the path of the request is invalid")
	}
	for name, value := range cfg.Application.Headers {
		req.Header.Set(name, value)
	}
	service, _, _ := strings.Cut(cfg.Target, ".")
	req.Host = cmp.Or(req.Header.Get("Host"), service)
	a := &application{Config: cfg, emit: emit, request: req, steady: recording.SteadyResponse{Protocol: cfg.Application.Protocol}}
	a.fresh = &http.Transport{DialContext: (&net.Dialer{Timeout: cfg.Timeout}).DialContext, DisableCompression: true, MaxIdleConns: 1,
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true, ServerName: (&url.URL{Host: req.Host}).Hostname()}}
	for range poolSize {
		a.pool = append(a.pool, a.fresh.Clone())
	}
	a.fresh.DisableKeepAlives = true
	return a, nil
}

// send sends every third request on a connection of the pool.
func (a *application) send(ctx context.Context) outcome {
	via, n := a.fresh, a.sent.Add(1)
	if n%3 == 0 {
		via = a.pool[n/3%poolSize]
	}
	return outcome{failure: a.failureOf(a.exchange(ctx, via, a.steady.Protocol, a.address, a.Timeout))}
}

// exchange sends a request. net/http sends it again if a reused connection ends before the response begins,
// which is reported for GET and HEAD, and prevented for other methods.
func (a *application) exchange(ctx context.Context, via *http.Transport, protocol recording.Protocol, address string,
	timeout time.Duration) (r result) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if protocol == recording.ProtocolTCP {
		return connect(ctx, address)
	}
	at := time.Now()
	req := a.request.Clone(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) {
			switch {
			case r.connection == "": // the first attempt
			case a.request.Method == http.MethodGet, a.request.Method == http.MethodHead:
				r.connection = ""
				a.report(at, recording.ApplicationEvent{Resent: &recording.ResentRequest{Failure: recording.CauseReset}})
			default:
				cancel()
			}
		},
		GotConn: func(c httptrace.GotConnInfo) {
			r.connection = recording.NewConnection
			if c.Reused {
				r.connection = recording.KeptAliveConnection
			}
		},
	}))
	req.URL.Scheme, req.URL.Host = string(protocol), address
	resp, err := via.RoundTrip(req)
	if err == nil {
		defer resp.Body.Close()
		_, err = io.Copy(io.Discard, io.LimitReader(resp.Body, maxApplicationBody))
		r.status, r.isStream = resp.StatusCode, resp.ContentLength < 0 && errors.Is(err, context.DeadlineExceeded)
	}
	r.failure = applicationFailure(err)
	return r
}

// connect opens a TCP connection. It reads a server's greeting before closing, because unread data causes a reset.
func connect(ctx context.Context, address string) result {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return result{failure: httpFailure(err)}
	}
	go func() {
		defer conn.Close()
		_ = conn.(*net.TCPConn).CloseWrite()
		_ = conn.SetDeadline(time.Now().Add(time.Second))
		_, _ = io.CopyN(io.Discard, conn, maxApplicationBody)
	}()
	return result{connection: recording.NewConnection}
}

// applicationFailure keeps only the network's error texts, because net/http quotes malformed responses.
func applicationFailure(err error) recording.Failure {
	switch network, isNetwork := errors.AsType[*net.OpError](err); {
	case err == nil:
		return recording.Failure{}
	case isNetwork:
		return httpFailure(network)
	case errors.Is(err, context.DeadlineExceeded):
		return recording.Failure{Cause: recording.CauseTimedOut, FirstError: "no complete response in time"}
	case errors.Is(err, context.Canceled), causeOf(err.Error()) == recording.CauseReset:
		return recording.Failure{Cause: recording.CauseReset, FirstError: "the connection closed before the response was complete"}
	}
	return recording.Failure{Cause: recording.CauseOther, FirstError: "malformed request or response"}
}

// failureOf compares a result with the steady state.
func (a *application) failureOf(r result) recording.Failure {
	switch {
	case r.failure.Cause != "" && (!r.isStream || !a.isStream): // the response is missing or incomplete
	case r.status != 0 && !slices.Contains(a.steady.Statuses, r.status):
		r.failure = recording.Failure{Cause: recording.CauseStatus, Status: r.status,
			FirstError: fmt.Sprintf("HTTP status %d", r.status)}
	default:
		return recording.Failure{}
	}
	r.failure.Target = cmp.Or(r.connection, recording.NewConnection)
	return r.failure
}

func (a *application) report(at time.Time, e recording.ApplicationEvent) {
	e.AtNS = at.UnixNano()
	a.emit(traffic.OutputLine{Application: &e})
}

func (a *application) close() {
	for _, t := range a.pool {
		t.CloseIdleConnections()
	}
}
