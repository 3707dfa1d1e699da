package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/traffic/delay"
	"reckon.dev/reckon/harness/infra/traffic/echo"
	"reckon.dev/reckon/harness/recording"
)

// readyRetry is the delay between attempts to reach the workload.
const readyRetry = 100 * time.Millisecond

// maxBody is the maximum number of bytes read from a response.
const maxBody = 4096

// httpTransport sends HTTP/1.1 requests. It never sends one twice.
type httpTransport struct {
	url       string
	dialer    net.Dialer
	address   string // resolved address of the target
	transport *http.Transport
}

func newHTTP(cfg Config) *httpTransport {
	t := &httpTransport{url: cfg.Target}
	t.transport = &http.Transport{
		DialContext:         t.dial,
		DisableKeepAlives:   !cfg.KeepAlive,
		DisableCompression:  true,
		MaxIdleConns:        cfg.MaxInFlight,
		MaxIdleConnsPerHost: cfg.MaxInFlight,
	}
	return t
}

// ready resolves the target and waits until it accepts a connection. A Service keeps its address,
// so the name is resolved only once, which keeps DNS out of request latencies.
func (t *httpTransport) ready(ctx context.Context) error {
	for {
		err := t.find(ctx)
		if err == nil {
			return nil
		}
		if delay.Sleep(ctx, readyRetry) != nil {
			return fmt.Errorf("%s does not respond: %w", t.url, err)
		}
	}
}

func (t *httpTransport) find(ctx context.Context) error {
	u, err := url.Parse(t.url)
	if err != nil {
		return err
	}
	addresses, err := net.DefaultResolver.LookupHost(ctx, u.Hostname())
	if err != nil {
		return err
	}
	address := net.JoinHostPort(addresses[0], cmp.Or(u.Port(), "80"))
	conn, err := t.dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	t.address = address
	return conn.Close()
}

// dial connects to the resolved address. Closing the connection sends a reset, because TIME_WAIT
// would hold each of the roughly 28,000 ephemeral ports for a minute.
func (t *httpTransport) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	conn, err := t.dialer.DialContext(ctx, network, t.address)
	if err != nil {
		return nil, err
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		if err := tcp.SetLinger(0); err != nil {
			return nil, errors.Join(err, conn.Close())
		}
	}
	return conn, nil
}

// send makes one request. The body cannot be rewound, which stops net/http from retrying when a
// reused connection turns out to be closed (transport.go, shouldRetryRequest).
func (t *httpTransport) send(ctx context.Context) outcome {
	body := io.NopCloser(strings.NewReader("x"))
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, t.url, body)
	if err != nil {
		return outcome{failure: httpFailure(err)}
	}
	req.ContentLength = 1
	resp, err := t.transport.RoundTrip(req) // a Client would follow redirects
	if err != nil {
		return outcome{failure: httpFailure(err)}
	}
	_, err = io.Copy(io.Discard, io.LimitReader(resp.Body, maxBody))
	err = errors.Join(err, resp.Body.Close())
	if err != nil {
		return outcome{failure: httpFailure(err)}
	}
	return httpOutcome(resp)
}

func httpOutcome(resp *http.Response) outcome {
	who := recording.PodResponses{Version: resp.Header.Get(echo.VersionKey), PodTemplateHash: resp.Header.Get(echo.TemplateHashKey),
		Pod: resp.Header.Get(echo.PodKey)}
	if resp.StatusCode == http.StatusOK && who.Pod != "" {
		return outcome{response: who}
	}
	if who.Pod == "" {
		return outcome{failure: proxyFailure(resp.StatusCode)}
	}
	cause := cmp.Or(recording.Cause(resp.Header.Get(echo.CauseKey)), recording.CauseOther)
	return outcome{response: who, failure: recording.Failure{Cause: cause, Version: who.Version,
		FirstError: fmt.Sprintf("HTTP status %s from pod %q", resp.Status, who.Pod)}}
}

// Probe sends one HTTP request that is not recorded. It returns the pod that responded, if any, and the
// failure, whose Cause is empty on success.
func Probe(ctx context.Context, cfg Config) (pod string, failure recording.Failure) {
	ctx, cancel := context.WithTimeout(ctx, cfg.Timeout)
	defer cancel()
	t := newHTTP(cfg)
	defer t.close()
	if err := t.find(ctx); err != nil {
		return "", recording.Failure{Cause: recording.CauseNoRoute, FirstError: truncate(err.Error())}
	}
	o := t.send(ctx)
	return o.response.Pod, o.failure
}

func (t *httpTransport) close() { t.transport.CloseIdleConnections() }
