package toolchain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"syscall"
	"time"
)

const (
	maxRetries = 3
	// maxRetryAfter caps the wait that a server may request.
	maxRetryAfter = time.Minute
)

// retry calls download until it succeeds, fails permanently, or has used its retries. The wait
// doubles after each failure.
func (s *session) retry(ctx context.Context, m *progressReporter, download func() error) error {
	backoff := cmp.Or(s.builder.InitialRetryDelay, time.Second)
	for retried := 0; ; retried++ {
		err := download()
		if err == nil || ctx.Err() != nil || retried >= retriesFor(err) {
			return err
		}
		wait := backoff << retried
		if status, ok := errors.AsType[*statusError](err); ok {
			wait = max(wait, min(status.retryAfter, maxRetryAfter))
		}
		m.message(PhaseRetry, fmt.Sprintf("%s; retrying in %s", oneLine(err.Error()), wait))
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// transientGoOutput matches the go command's messages for downloads that may succeed next time.
var transientGoOutput = regexp.MustCompile(
	`(?m): (408|429|50[0234]) [A-Z]|connection reset|unexpected EOF$|": EOF|stream error|TLS handshake timeout`)

// retriesFor returns how often a download that failed with err is retried.
func retriesFor(err error) int {
	if status, ok := errors.AsType[*statusError](err); ok {
		switch status.code {
		case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusInternalServerError,
			http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
			return maxRetries
		}
		return 0
	}
	if failed, ok := errors.AsType[*goError](err); ok {
		if transientGoOutput.MatchString(failed.tail) {
			return maxRetries
		}
		return 0
	}
	if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.IsNotFound {
		return 0
	}
	switch _, network := errors.AsType[*net.OpError](err); {
	case errors.Is(err, errIdleTimeout):
		return 1 // each attempt costs the full timeout, and a firewall looks the same
	case errors.Is(err, errTruncated), errors.Is(err, syscall.ECONNRESET), errors.Is(err, io.EOF):
		return maxRetries
	case network:
		return 1 // the machine is probably offline
	}
	return 0
}

// statusError is an HTTP response with an unexpected status.
type statusError struct {
	url        string
	code       int
	retryAfter time.Duration
}

func newStatusError(url string, resp *http.Response) *statusError {
	seconds, _ := strconv.ParseUint(resp.Header.Get("Retry-After"), 10, 16) // a date counts as unset
	return &statusError{url: url, code: resp.StatusCode, retryAfter: time.Duration(seconds) * time.Second}
}

func (e *statusError) Error() string {
	return fmt.Sprintf("%s returned HTTP %d %s", e.url, e.code, http.StatusText(e.code))
}
