// Package xdsclient connects to istiod as Envoy proxies do, and records the configuration that they
// receive. It uses delta xDS, Istio's default, and accepts every response.
//
// Package xdsfleet simulates thousands of connections in a program of its own, and discards the
// resources. This package keeps them, and runs in Reckon's process.
package xdsclient

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"

	"google.golang.org/grpc"

	"reckon.dev/reckon/harness/recording"
)

// maxResourceBytes is the size of the largest resource whose base64 form fits on a line of a recording.
const maxResourceBytes = 11 << 20

// Config configures a Client.
type Config struct {
	// Address is istiod's plaintext xDS address.
	Address string
	// Record receives the records in order. It must be safe for concurrent use.
	Record func(recording.XDS)
	// OnFailure is called when the stream of a proxy ends before Close.
	OnFailure func(error)
}

// Client holds the proxies that are connected to one istiod.
type Client struct {
	cfg     Config
	conn    *grpc.ClientConn // shared by all streams
	connErr error            // why conn is nil; Connect returns it
	ctx     context.Context  // ends with Close
	stop    context.CancelFunc
	streams sync.WaitGroup

	mu sync.Mutex
	// known holds the recorded resources, by the digests of their received and canonical forms.
	known     map[digest]*resource
	resources int
}

type digest struct {
	typ recording.XDSType
	sum [sha256.Size]byte
}

// resource is what a proxy keeps of a recorded resource.
type resource struct {
	id int
	// refs names the resources of other types that this one needs.
	refs map[recording.XDSType][]string
}

// New returns a client without proxies. The caller must call Close.
func New(cfg Config) *Client {
	c := &Client{cfg: cfg, known: map[digest]*resource{}}
	c.conn, c.connErr = newConnection(cfg.Address)
	c.ctx, c.stop = context.WithCancel(context.Background())
	return c
}

// Close disconnects all proxies. Nothing is recorded after it returns.
func (c *Client) Close() {
	c.stop()
	c.streams.Wait()
	if c.conn != nil {
		_ = c.conn.Close() // fails only if it is closed already
	}
}

// intern records a resource unless an equal one has been recorded.
func (c *Client) intern(typ recording.XDSType, name string, body []byte) (*resource, error) {
	received := digest{typ, sha256.Sum256(body)}
	c.mu.Lock()
	r := c.known[received]
	c.mu.Unlock()
	if r != nil {
		return r, nil
	}
	if len(body) > maxResourceBytes {
		return nil, fmt.Errorf("%s %q has %d MiB, but a recording holds at most %d MiB for a resource; limit the proxy's hosts with a Sidecar",
			typ, name, len(body)>>20, maxResourceBytes>>20)
	}
	refs := map[recording.XDSType][]string{}
	body, err := canonicalize(typ, body, func(typ recording.XDSType, name string) {
		if name != "" { // an empty name cannot be subscribed to
			refs[typ] = append(refs[typ], name)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("%s %q: %w", typ, name, err)
	}
	canonical := digest{typ, sha256.Sum256(body)}
	c.mu.Lock()
	defer c.mu.Unlock()
	r = c.known[canonical]
	if r == nil {
		c.resources++
		r = &resource{id: c.resources, refs: refs}
		c.known[canonical] = r
		c.cfg.Record(recording.XDS{Resource: &recording.XDSResource{ID: r.id, Type: typ, Name: name, Body: body}})
	}
	c.known[received] = r
	return r, nil
}
