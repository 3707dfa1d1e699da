package load

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"reckon.dev/reckon/harness/infra/traffic/echo"
	"reckon.dev/reckon/harness/recording"
)

// The texts were taken from runs of grpc v1.85.0 against istiod.
func TestRPCErrorsHaveTheirCauseAndTarget(t *testing.T) {
	t.Parallel()
	const canary = "outbound|8080|canary|app.demo.svc.cluster.local"
	for _, tt := range []struct {
		code   codes.Code
		text   string
		told   string
		cause  recording.Cause
		target string
	}{
		{codes.Unavailable, `unknown cluster selected for RPC: "cluster:` + canary + `"`, "", recording.CauseClientRace, "canary"},
		{codes.Unavailable, "weighted-target: no targets to pick from", "", recording.CauseNoEndpoint, ""},
		{codes.Unavailable, "no children to pick from", "", recording.CauseNoEndpoint, ""},
		{codes.Unavailable, `connection error: desc = "transport: Error while dialing: dial tcp 127.0.0.22:8080: connect: connection refused"`,
			"", recording.CauseRefused, ""},
		{codes.Unavailable, `connection error: desc = "transport: Error while dialing: dial tcp 10.1.0.9:8080: i/o timeout"`,
			"", recording.CauseRefused, ""},
		{codes.Unavailable, `connection error: desc = "transport: Error while dialing: dial tcp 10.1.0.9:8080: connect: no route to host"`,
			"", recording.CauseRefused, ""},
		{codes.Unavailable, "max requests 1024 exceeded on service outbound|8080|stable|app.demo.svc.cluster.local",
			"", recording.CauseClientLimit, "stable"},
		{codes.Unavailable, `connection error: desc = "transport: Error while dialing: dial tcp 10.1.0.9:8080: connect: cannot assign requested address"`,
			"", recording.CauseClientLimit, ""},
		{codes.DeadlineExceeded, "context deadline exceeded", "", recording.CauseTimedOut, ""},
		{codes.DeadlineExceeded, "latest balancer error: weighted-target: no targets to pick from", "", recording.CauseTimedOut, ""},
		{codes.Unavailable, `failed to push new configuration: xds: resource "` + canary + `" of type "ClusterResource" has been removed`,
			"", recording.CauseNoRoute, "canary"},
		{codes.Unavailable, "no matched route was found", "", recording.CauseNoRoute, ""},
		{codes.ResourceExhausted, "overloaded", "overloaded", recording.CauseOverloaded, ""},
		{codes.ResourceExhausted, "overloaded", "", recording.CauseOverloaded, ""},
		{codes.Internal, "injected", "injected", recording.CauseInjected, ""},
		{codes.Unavailable, "error reading from server: EOF", "", recording.CauseReset, ""},
		{codes.Unavailable, "error reading from server: read tcp 10.1.0.8:1->10.1.0.9:8080: read: connection reset by peer",
			"", recording.CauseReset, ""},
		{codes.Unavailable, `closing transport due to: connection error: desc = "error reading from server: EOF", received prior goaway: code: NO_ERROR, debug data: "graceful_stop"`,
			"", recording.CauseReset, ""},
		{codes.Unavailable, "transport is closing", "", recording.CauseReset, ""},
		{codes.Unavailable, "the connection is draining", "", recording.CauseReset, ""},
		{codes.Internal, "stream terminated by RST_STREAM with error code: CANCEL", "", recording.CauseReset, ""},
		{codes.Unimplemented, "unknown service reckon.traffic.v1.Echo", "", recording.CauseOther, ""},
		{codes.Unavailable, "outbound|80||app.demo.svc.cluster.local: something new", "", recording.CauseOther, "app"},
	} {
		got := rpcFailure(status.Error(tt.code, tt.text), tt.told, "")
		if got.Cause != tt.cause || got.Target != tt.target || got.FirstError != tt.text || got.Count != 0 {
			t.Errorf("%s\ngot  %+v\nwant %s of %q", tt.text, got, tt.cause, tt.target)
		}
	}
}

func TestHTTPErrorsHaveTheirCause(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]recording.Cause{
		"dial tcp 10.96.0.7:80: connect: connection refused": recording.CauseRefused,
		"EOF":            recording.CauseReset,
		"unexpected EOF": recording.CauseReset,
		"read tcp 10.1.0.8:1->10.96.0.7:80: read: connection reset by peer": recording.CauseReset,
		"write tcp 10.1.0.8:1->10.96.0.7:80: write: broken pipe":            recording.CauseReset,
		"http: server closed idle connection":                               recording.CauseReset,
		"dial tcp 10.96.0.7:80: connect: cannot assign requested address":   recording.CauseClientLimit,
		"dial tcp 10.96.0.7:80: socket: too many open files":                recording.CauseClientLimit,
		"malformed HTTP response":                                           recording.CauseOther,
	} {
		if got := httpFailure(errors.New(text)); got.Cause != want || got.FirstError != text {
			t.Errorf("%s: %+v, want %s", text, got, want)
		}
	}
	if got := httpFailure(fmt.Errorf("dial: %w", context.DeadlineExceeded)); got.Cause != recording.CauseTimedOut {
		t.Errorf("%+v", got)
	}
}

func TestLongErrorTextsAreTruncated(t *testing.T) {
	t.Parallel()
	got := rpcFailure(status.Error(codes.Unavailable, strings.Repeat("ä", maxText)), "", "")
	if len(got.FirstError) > maxText+4 || !strings.HasSuffix(got.FirstError, " ...") || strings.ContainsRune(got.FirstError, '\uFFFD') {
		t.Errorf("%d bytes: %s", len(got.FirstError), got.FirstError)
	}
}

func TestResponsesOfAProxyAreClassifiedByStatus(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status int
		pod    string
		want   recording.Cause
	}{
		{http.StatusOK, "app-1", ""},
		{http.StatusOK, "", recording.CauseOther},
		{http.StatusNotFound, "", recording.CauseNoRoute},
		{http.StatusBadGateway, "", recording.CauseRefused},
		{http.StatusServiceUnavailable, "", recording.CauseNoEndpoint},
		{http.StatusServiceUnavailable, "app-1", recording.CauseOther},
		{http.StatusGatewayTimeout, "", recording.CauseTimedOut},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(echo.PodKey, c.pod)
			w.WriteHeader(c.status)
		}))
		pod, failure := Probe(t.Context(), httpConfig(server.Listener.Addr().String(), 1))
		server.Close()
		if pod != c.pod || failure.Cause != c.want {
			t.Errorf("status %d from pod %q: got pod %q and %+v, want cause %q", c.status, c.pod, pod, failure, c.want)
		}
	}
}
