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

// wary is the transport of files and images alike. A host that goes quiet, an answer that
// is cut and a web page (a proxy that wants a login) are its errors.
type wary struct {
	// patience is how long a host may say nothing. A slow one that goes on sending is
	// waited for.
	patience time.Duration
}

var (
	errWebPage = errors.New("the answer is a web page, as of a proxy that wants a login")
	errSilent  = errors.New("the host sent nothing")
	errCut     = errors.New("cut")
)

func (w wary) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(req.Context())
	quiet := time.AfterFunc(w.patience, func() { cancel(fmt.Errorf("%w for %s", errSilent, w.patience)) })
	resp, err := http.DefaultTransport.RoundTrip(req.WithContext(ctx))
	quiet.Stop()
	if err != nil {
		defer cancel(nil)
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	resp.Body = &waryBody{wary: w, body: resp.Body, ctx: ctx, cancel: cancel, quiet: quiet}
	// Of a registry's /v2/ only the status counts, and some answer it with a page.
	isPage := resp.StatusCode == http.StatusOK && strings.HasPrefix(resp.Header.Get("Content-Type"), "text/html")
	if isPage && req.URL.Path != "/v2/" {
		resp.Body.Close()
		return nil, errWebPage
	}
	return resp, nil
}

// waryBody counts patience while it is read, so that a slow disk is no quiet host.
type waryBody struct {
	wary
	body   io.ReadCloser
	ctx    context.Context
	cancel context.CancelCauseFunc
	quiet  *time.Timer
	got    int64
}

func (b *waryBody) Read(p []byte) (int, error) {
	b.quiet.Reset(b.patience)
	n, err := b.body.Read(p)
	b.quiet.Stop()
	b.got += int64(n)
	if err == nil || err == io.EOF {
		return n, err
	}
	return n, fmt.Errorf("%w after %d bytes: %w", errCut, b.got, cmp.Or(context.Cause(b.ctx), err))
}

func (b *waryBody) Close() error {
	defer b.cancel(nil)
	return b.body.Close()
}
