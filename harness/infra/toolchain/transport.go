package toolchain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// guardedTransport is the HTTP transport for all downloads. It returns errors for a stalled host, a
// truncated response and an HTML page, such as a proxy's login page.
type guardedTransport struct {
	// idleTimeout is how long a host may send no data. A slow but steady download never times out.
	idleTimeout time.Duration
}

var (
	errWebPage     = errors.New("the server returned a web page instead of the file; a proxy may require a login")
	errIdleTimeout = errors.New("the server sent no data")
	errTruncated   = errors.New("cut")
)

func (w guardedTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(req.Context())
	quiet := time.AfterFunc(w.idleTimeout, func() { cancel(fmt.Errorf("%w for %s", errIdleTimeout, w.idleTimeout)) })
	resp, err := http.DefaultTransport.RoundTrip(req.WithContext(ctx))
	quiet.Stop()
	if err != nil {
		defer cancel(nil)
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	resp.Body = &guardedBody{guardedTransport: w, body: resp.Body, ctx: ctx, cancel: cancel, quiet: quiet}
	// Some registries return HTML for /v2/, where only the status matters.
	isPage := resp.StatusCode == http.StatusOK && strings.HasPrefix(resp.Header.Get("Content-Type"), "text/html")
	if isPage && req.URL.Path != "/v2/" {
		resp.Body.Close()
		return nil, errWebPage
	}
	return resp, nil
}

// guardedBody runs the idle timer only during Read, so that a slow disk is not mistaken for a
// stalled host.
type guardedBody struct {
	guardedTransport
	body   io.ReadCloser
	ctx    context.Context
	cancel context.CancelCauseFunc
	quiet  *time.Timer
	got    int64
}

func (b *guardedBody) Read(p []byte) (int, error) {
	b.quiet.Reset(b.idleTimeout)
	n, err := b.body.Read(p)
	b.quiet.Stop()
	b.got += int64(n)
	if err == nil || err == io.EOF {
		return n, err
	}
	return n, fmt.Errorf("%w after %d bytes: %w", errTruncated, b.got, cmp.Or(context.Cause(b.ctx), err))
}

func (b *guardedBody) Close() error {
	defer b.cancel(nil)
	return b.body.Close()
}
