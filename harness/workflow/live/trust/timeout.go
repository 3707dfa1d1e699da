package trust

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"k8s.io/client-go/rest"
)

// WithResponseTimeout returns a copy of config whose requests fail if the server does not respond
// within limit. Unlike rest.Config.Timeout, the limit excludes the time to obtain credentials: a
// login in a browser takes as long as the user needs. It is not suitable for watches.
func WithResponseTimeout(config *rest.Config, limit time.Duration) *rest.Config {
	config = rest.CopyConfig(config)
	// client-go puts credential plugins around this wrapper, so they run before the timer starts.
	config.Wrap(func(base http.RoundTripper) http.RoundTripper { return timeoutTransport{base, limit} })
	return config
}

type timeoutTransport struct {
	base  http.RoundTripper
	limit time.Duration
}

// RoundTrip implements http.RoundTripper.
func (t timeoutTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithTimeoutCause(req.Context(), t.limit, fmt.Errorf("the server did not respond within %s", t.limit))
	defer cancel()
	resp, err := t.base.RoundTrip(req.WithContext(ctx))
	if err == nil {
		// The body must be read before ctx is cancelled.
		var body []byte
		body, err = io.ReadAll(resp.Body)
		err = errors.Join(err, resp.Body.Close())
		resp.Body = io.NopCloser(bytes.NewReader(body))
	}
	switch {
	case err == nil:
		return resp, nil
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	}
	return nil, err
}
