package xdsclient

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
)

const deltaMethod = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources"

// frameHeader is the size of the prefix of a gRPC message: a compression flag and the length.
const frameHeader = 5

// outbox is the request body of a gRPC stream. Sending never blocks, because istiod stops reading
// while it waits for the proxy to read.
type outbox struct {
	ctx     context.Context
	mu      sync.Mutex
	pending bytes.Buffer
	wake    chan struct{}
}

func (o *outbox) send(r request) {
	message := r.encode()
	o.mu.Lock()
	o.pending.Write(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))))
	o.pending.Write(message)
	o.mu.Unlock()
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

func (o *outbox) Read(p []byte) (int, error) {
	for {
		o.mu.Lock()
		n, _ := o.pending.Read(p)
		o.mu.Unlock()
		if n > 0 {
			return n, nil
		}
		select {
		case <-o.wake:
		case <-o.ctx.Done():
			return 0, o.ctx.Err()
		}
	}
}

// stream runs a delta xDS stream until it fails or the outbox's context ends.
func (c *Client) stream(out *outbox, handle func(response) error) error {
	req, err := http.NewRequestWithContext(out.ctx, http.MethodPost, "http://"+c.cfg.Address+deltaMethod, out)
	if err != nil {
		return err
	}
	req.Header = http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}}
	resp, err := c.transport.RoundTrip(req)
	if err != nil {
		return err
	}
	// The body is not closed: that would wait for the outbox. The caller ends the context instead.
	for {
		var header [frameHeader]byte
		if _, err := io.ReadFull(resp.Body, header[:]); errors.Is(err, io.EOF) {
			reason, _ := url.PathUnescape(resp.Trailer.Get("Grpc-Message") + resp.Header.Get("Grpc-Message"))
			return fmt.Errorf("istiod closed the stream: %q", reason)
		} else if err != nil {
			return err
		}
		message := make([]byte, binary.BigEndian.Uint32(header[1:]))
		if _, err := io.ReadFull(resp.Body, message); err != nil {
			return err
		}
		r, err := decodeResponse(message)
		if err == nil {
			err = handle(r)
		}
		if err != nil {
			return err
		}
	}
}
