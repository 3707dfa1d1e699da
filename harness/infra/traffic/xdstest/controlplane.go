package xdstest

import (
	"net"
	"sync"
	"sync/atomic"
	"time"

	discovery "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
)

// controlPlane is what both fake control planes share: a gRPC server and a versioned state.
type controlPlane[S any] struct {
	discovery.UnimplementedAggregatedDiscoveryServiceServer
	grpc    *grpc.Server
	streams atomic.Int64

	mu      sync.Mutex
	state   S
	version int
	changed chan struct{} // closed at the next change
}

// serve runs an ADS server in the background until Stop. A maximum age of 0 keeps connections open.
func (c *controlPlane[S]) serve(ads discovery.AggregatedDiscoveryServiceServer, on net.Listener, maxAge, grace time.Duration) {
	c.grpc = grpc.NewServer(grpc.KeepaliveParams(keepalive.ServerParameters{MaxConnectionAge: maxAge, MaxConnectionAgeGrace: grace}))
	discovery.RegisterAggregatedDiscoveryServiceServer(c.grpc, ads)
	go func(server *grpc.Server) { _ = server.Serve(on) }(c.grpc) // ended by Stop
}

// Stop closes the listener and all streams immediately, like a killed process.
func (c *controlPlane[S]) Stop() { c.grpc.Stop() }

// SetState replaces the state and pushes it to all streams.
func (c *controlPlane[S]) SetState(state S) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changed != nil {
		close(c.changed)
	}
	c.state, c.changed = state, make(chan struct{})
	c.version++
}

// current returns the state, its version and a channel that is closed when it changes.
func (c *controlPlane[S]) current() (S, int, <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state, c.version, c.changed
}
