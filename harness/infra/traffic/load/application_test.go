package load

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/traffic"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/testutil/await"
)

const (
	secret     = "s3cret"
	okResponse = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
)

// applicationConfig returns the configuration for a Service and one pod that are both at address.
func applicationConfig(address string) Config {
	at, _ := net.ResolveTCPAddr("tcp", address)
	cfg := httpConfig(address, 60)
	cfg.Transport, cfg.Target = TransportApplication, fmt.Sprintf("shop.demo.:%d", at.Port)
	cfg.Application = ApplicationRequest{Path: "/healthz?token=" + secret, Headers: map[string]string{"authorization": secret},
		PodsHost: "pods.demo.", PodPort: fmt.Sprint(at.Port)}
	cfg.lookupHost = func(context.Context, string) ([]string, error) { return []string{"127.0.0.1"}, nil }
	return cfg
}

// rawServer calls respond with the number of each request on its connection, until it returns false.
func rawServer(t *testing.T, respond func(c *net.TCPConn, n int) bool) string {
	on := listen(t)
	t.Cleanup(func() { _ = on.Close() })
	go func() {
		for {
			c, err := on.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				r := bufio.NewReader(c)
				for n := 0; ; n++ {
					if first, err := r.Peek(1); err != nil || first[0] < 'A' { // TLS
						return
					}
					if _, err := http.ReadRequest(r); err != nil || !respond(c.(*net.TCPConn), n) {
						return
					}
				}
			}()
		}
	}()
	return on.Addr().String()
}

func writeAndClose(text string) func(*net.TCPConn, int) bool {
	return func(c *net.TCPConn, _ int) bool {
		_, _ = io.WriteString(c, text)
		return false
	}
}

func closedAddress(t *testing.T) string {
	on := listen(t)
	_ = on.Close()
	return on.Addr().String()
}

func eventually(t *testing.T, what string, isDone func() bool) {
	t.Helper()
	ctx := await.Context(t)
	for !isDone() {
		select {
		case <-ctx.Done():
			t.Fatalf("never saw %s", what)
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// observations describes the application events of the records.
func observations(records []recording.Record) (out []string) {
	for _, r := range records {
		switch e := r.Application; {
		case e == nil:
		case e.AtNS < 0 || e.AtNS > r.ReceivedNS+int64(time.Second):
			out = append(out, "wrong time")
		case e.Steady != nil:
			out = append(out, fmt.Sprint(*e.Steady))
		case e.Pod != nil:
			out = append(out, fmt.Sprint(*e.Pod))
		}
	}
	return out
}

func TestApplicationSteadyState(t *testing.T) {
	t.Parallel()
	serve := func(start func(*httptest.Server), h http.HandlerFunc) string {
		s := httptest.NewUnstartedServer(h)
		s.Config.ErrorLog = log.New(io.Discard, "", 0)
		start(s)
		t.Cleanup(s.Close)
		return s.Listener.Addr().String()
	}
	plain := (*httptest.Server).Start
	var requests, attempts atomic.Int64
	for name, c := range map[string]struct{ address, want string }{
		"request as configured": {serve(plain, func(w http.ResponseWriter, r *http.Request) {
			if r.Host != "shop" || r.Header.Get("Authorization") != secret || r.RequestURI != "/healthz?token="+secret {
				w.WriteHeader(http.StatusTeapot)
			}
		}), "{http [200]}"},
		"503 while warming": {serve(plain, func(w http.ResponseWriter, _ *http.Request) {
			n := requests.Add(1)
			if n < 5 {
				w.WriteHeader([]int{0, 404, 404, 503, 503}[n])
			}
		}), "{http [200]}"},
		"closes while warming": {rawServer(t, func(c *net.TCPConn, n int) bool {
			return attempts.Add(1) > 2 && writeAndClose("HTTP/1.0 401 No\r\n\r\n")(c, n)
		}), "{http [401]}"},
		"redirect":        {serve(plain, http.RedirectHandler("/other", http.StatusFound).ServeHTTP), "{http [302]}"},
		"400":             {rawServer(t, writeAndClose("HTTP/1.0 400 Bad\r\n\r\n")), "{http [400]}"},
		"TLS":             {serve((*httptest.Server).StartTLS, http.NotFound), "{https [404]}"},
		"not HTTP":        {rawServer(t, writeAndClose("-ERR "+secret+"\r\n")), "{tcp []}"},
		"immediate close": {rawServer(t, writeAndClose("")), "{tcp []}"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			client := begin(t, applicationConfig(c.address))
			eventually(t, "requests", func() bool {
				return sum(client.recorded(), 0, always).due >= 6 && len(observations(client.recorded())) > 1
			})
			records := client.end()
			noFailures(t, records)
			if got, want := observations(records), []string{c.want, "{127.0.0.1  0}"}; !slices.Equal(got, want) {
				t.Errorf("observed %q, want %q", got, want)
			}
		})
	}
}

func TestApplicationWithoutSteadyState(t *testing.T) {
	t.Parallel()
	for want, address := range map[string]string{
		"port %s refuses connections":                                                            closedAddress(t),
		"GET /healthz on port %s answers 503":                                                    rawServer(t, writeAndClose("HTTP/1.0 503 "+secret+"\r\n\r\n"+secret)),
		"GET /healthz on port %s fails (malformed request or response)":                          rawServer(t, writeAndClose(secret+"\r\n")),
		"GET /healthz on port %s fails (the connection closed before the response was complete)": rawServer(t, writeAndClose(strings.TrimSuffix(okResponse, "k"))),
	} {
		ctx, cancel := context.WithCancel(t.Context())
		cfg := applicationConfig(address)
		cfg.Application.Protocol = recording.ProtocolHTTP
		lookup, lookups := cfg.lookupHost, 0
		cfg.lookupHost = func(ctx context.Context, host string) ([]string, error) {
			lookups++
			if lookups > 2 { // the second round
				cancel()
			}
			return lookup(ctx, host)
		}
		var out bytes.Buffer
		err := Run(ctx, cfg, &out)
		cancel()
		if err == nil || strings.Contains(out.String()+err.Error(), secret) {
			t.Errorf("error %v, output %s", err, &out)
		}
		reader := traffic.NewOutputReader(traffic.OutputReaderConfig{Now: time.Now}, func(recording.Record) {})
		if err := reader.Read(&out); err != nil || !reader.Ended() {
			t.Fatalf("no summary: %v", err)
		}
		if got, want := reader.UnsteadyReason(), fmt.Sprintf(want, cfg.Application.PodPort); got != want {
			t.Errorf("reason %q, want %q", got, want)
		}
	}
}

// TestApplicationKeptAlive varies what a server does with the second request on a connection.
func TestApplicationKeptAlive(t *testing.T) {
	t.Parallel()
	reset := func(c *net.TCPConn, _ int) bool { return c.SetLinger(0) != nil }
	stall := func(text string) func(*net.TCPConn, int) bool {
		return func(c *net.TCPConn, n int) bool { return !writeAndClose(text)(c, n) }
	}
	const chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n"
	for name, c := range map[string]struct {
		method string
		// second is nil if the server closes the idle connection.
		second           func(*net.TCPConn, int) bool
		stalls, isStream bool
		cause            recording.Cause
		resent           int
	}{
		"graceful close":    {method: "POST", second: writeAndClose("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nok")},
		"idle close":        {method: "POST"},
		"GET is closed":     {method: "GET", second: writeAndClose(""), resent: 1},
		"GET is reset":      {method: "GET", second: reset, resent: 1},
		"POST is closed":    {method: "POST", second: writeAndClose(""), cause: recording.CauseReset},
		"OPTIONS is closed": {method: "OPTIONS", second: writeAndClose(""), cause: recording.CauseReset},
		"cut header":        {second: writeAndClose("HTTP/1.1 200 OK\r\n"), cause: recording.CauseReset},
		"cut body":          {second: writeAndClose(chunked), cause: recording.CauseReset},
		"other status":      {second: writeAndClose("HTTP/1.0 404 " + secret + "\r\n\r\n"), cause: recording.CauseStatus},
		"other status, cut": {second: writeAndClose("HTTP/1.1 503 No\r\nContent-Length: 2\r\n\r\nx"),
			cause: recording.CauseReset},
		"malformed":            {second: writeAndClose(secret + "\r\n"), cause: recording.CauseOther},
		"interim response":     {second: writeAndClose("HTTP/1.1 103 Early Hints\r\n\r\n" + okResponse)},
		"long body":            {second: stall("HTTP/1.1 200 OK\r\nContent-Length: 99999999\r\n\r\n" + strings.Repeat("x", maxApplicationBody))},
		"silence":              {second: stall(""), stalls: true, cause: recording.CauseTimedOut},
		"stalled body":         {second: stall(chunked), stalls: true, cause: recording.CauseTimedOut},
		"stream, as is steady": {second: stall(chunked), stalls: true, isStream: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			idle, closed := make(chan struct{}), make(chan struct{})
			var connections atomic.Int64
			address := rawServer(t, func(conn *net.TCPConn, n int) bool {
				if n > 0 {
					return c.second(conn, n)
				}
				_, _ = io.WriteString(conn, okResponse)
				if connections.Add(1) == 1 && c.second == nil {
					<-idle
					_ = conn.CloseWrite()
					_, _ = io.Copy(io.Discard, conn)
					close(closed)
				}
				return true
			})
			cfg := applicationConfig(address)
			cfg.Application.Method = c.method
			resent := 0
			a, err := newApplication(cfg, func(traffic.OutputLine) { resent++ })
			if err != nil {
				t.Fatal(err)
			}
			defer a.close()
			a.steady.Statuses, a.isStream = []int{200}, c.isStream
			ctx, timeout := await.Context(t), longTimeout
			a.exchange(ctx, a.pool[0], recording.ProtocolHTTP, address, timeout)
			close(idle)
			if c.second == nil {
				<-closed
			}
			if c.stalls {
				timeout = 2 * time.Second
			}
			f := a.failureOf(a.exchange(ctx, a.pool[0], recording.ProtocolHTTP, address, timeout))
			if f.Cause != c.cause || resent != c.resent || strings.Contains(f.FirstError, secret) ||
				f.Cause != "" && f.Target != recording.KeptAliveConnection {
				t.Errorf("%+v, %d resent; want %q, %d", f, resent, c.cause, c.resent)
			}
		})
	}
}

func TestApplicationConnectionMix(t *testing.T) {
	t.Parallel()
	var connections atomic.Int64
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host != "shop.example" {
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	s.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	s.StartTLS()
	defer s.Close()
	cfg := applicationConfig(s.Listener.Addr().String())
	cfg.Application.Protocol, cfg.Application.Headers["host"] = recording.ProtocolHTTPS, "shop.example"
	a, err := newApplication(cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer a.close()
	a.address, a.steady.Statuses = s.Listener.Addr().String(), []int{200}
	for range 30 {
		if o := a.send(t.Context()); o.failure.Cause != "" {
			t.Fatal(o.failure)
		}
	}
	if got := connections.Load(); got != 20+poolSize {
		t.Errorf("%d connections for 30 requests, want %d", got, 20+poolSize)
	}
}

// TestApplicationPodExits follows a pod that answers 503, recovers, leaves DNS, answers 503 again and exits abruptly.
func TestApplicationPodExits(t *testing.T) {
	t.Parallel()
	var status, missedLookups atomic.Int64
	var isUnlisted atomic.Bool
	status.Store(200)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(status.Load())) }))
	defer s.Close()
	cfg := applicationConfig(s.Listener.Addr().String())
	cfg.lookupHost = func(context.Context, string) ([]string, error) {
		if isUnlisted.Load() {
			missedLookups.Add(1)
			return nil, &net.DNSError{IsNotFound: true}
		}
		return []string{"127.0.0.1"}, nil
	}
	client := begin(t, cfg)
	see := func(n int, cause recording.Cause) {
		eventually(t, fmt.Sprint("event ", n), func() bool {
			return len(observations(client.recorded())) >= n && (cause == "" || sum(client.recorded(), 0, always).failures[cause] > 0)
		})
	}
	see(2, "")
	status.Store(503)
	see(3, recording.CauseStatus)
	status.Store(200)
	see(4, "")
	isUnlisted.Store(true)
	eventually(t, "a lookup", func() bool { return missedLookups.Load() > 1 })
	status.Store(503)
	see(5, "")
	s.Close()
	see(6, recording.CauseRefused)
	records := client.end()
	for _, r := range records {
		for _, f := range cmp.Or(r.Traffic, &recording.Traffic{}).Failures {
			if (f.Cause == recording.CauseStatus) != (f.Status == 503) {
				t.Errorf("wrong status in %+v", f)
			}
		}
	}
	got := strings.Replace(strings.Join(observations(records), ""), "reset", "refused", 1) // if a request was in flight
	const goodThenFailing = "{127.0.0.1  0}{127.0.0.1 status 503}"
	if want := "{http [200]}" + goodThenFailing + goodThenFailing + "{127.0.0.1 refused 0}"; got != want {
		t.Errorf("observed %s, want %s", got, want)
	}
	if text, err := json.Marshal([]any{records, client.tap.StartMessage()}); err != nil || bytes.Contains(text, []byte(secret)) {
		t.Errorf("%v: %s", err, text)
	}
}
