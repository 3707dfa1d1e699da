package xdsclient

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"sync"

	discovery "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// Flow-control windows, large enough that a slow proxy does not delay the others on the connection.
const streamWindow, connectionWindow = 4 << 20, 1 << 30

// newConnection returns a connection to istiod, which the first stream opens. It ignores HTTPS_PROXY,
// and accepts responses of any size that protobuf allows.
func newConnection(address string) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///"+address,
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithNoProxy(),
		grpc.WithStaticStreamWindowSize(streamWindow), grpc.WithStaticConnWindowSize(connectionWindow),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)),
	)
}

// outbox queues the requests of a stream. Sending never blocks, because istiod stops reading while
// it waits for the proxy to read.
type outbox struct {
	ctx     context.Context
	mu      sync.Mutex
	pending []*discovery.DeltaDiscoveryRequest
	wake    chan struct{}
}

func (o *outbox) send(r *discovery.DeltaDiscoveryRequest) {
	o.mu.Lock()
	o.pending = append(o.pending, r)
	o.mu.Unlock()
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

// forward passes the requests on in order, until the context ends or the stream fails. The side
// that receives learns the reason for a failure.
func (o *outbox) forward(stream discovery.AggregatedDiscoveryService_DeltaAggregatedResourcesClient) {
	for {
		select {
		case <-o.wake:
		case <-o.ctx.Done():
			return
		}
		o.mu.Lock()
		requests := o.pending
		o.pending = nil
		o.mu.Unlock()
		for _, r := range requests {
			if stream.Send(r) != nil {
				return
			}
		}
	}
}

// stream runs a delta xDS stream until it fails or the outbox's context ends. The caller must then
// end that context.
func (c *Client) stream(out *outbox, handle func(response) error) error {
	stream, err := discovery.NewAggregatedDiscoveryServiceClient(c.conn).DeltaAggregatedResources(out.ctx)
	if err != nil {
		return err
	}
	c.streams.Go(func() { out.forward(stream) })
	for {
		message, err := stream.Recv()
		if err != nil {
			return explainEnd(err)
		}
		if err := handle(newResponse(message)); err != nil {
			return err
		}
	}
}

// explainEnd quotes istiod's reason for ending a stream, unless the connection was lost or the
// client cancelled.
func explainEnd(err error) error {
	if code := status.Code(err); code == codes.Unavailable || code == codes.Canceled {
		return err
	}
	reason := ""
	if !errors.Is(err, io.EOF) {
		reason = status.Convert(err).Message()
	}
	return fmt.Errorf("istiod closed the stream: %q", reason)
}

// A PushVersion numbers the successive states of istiod's configuration.
type PushVersion uint64

// response is a message from istiod, with its version and its size as received.
type response struct {
	*discovery.DeltaDiscoveryResponse
	version PushVersion
	bytes   int
}

func newResponse(message *discovery.DeltaDiscoveryResponse) response {
	// The version is TIME/NUMBER (NextVersion, pilot/pkg/xds/discovery.go:612, 1.31).
	_, number, _ := strings.Cut(message.SystemVersionInfo, "/")
	version, _ := strconv.ParseUint(number, 10, 64) // empty before the first push
	return response{DeltaDiscoveryResponse: message, version: PushVersion(version), bytes: proto.Size(message)}
}
