// Package simpods responds to HTTP requests in place of simulated pods, which have no process.
//
// A proxy reaches the pods through a SOCKS5 listener on loopback. The listener never connects to
// anything: it serves the connection as the pod with the requested address, or refuses it.
//
//	state of the pod               new connection   request on an open connection
//	has never been ready           refused          -
//	ready                          accepted         handled by package echo
//	was ready, and is not now      accepted         fails with status 500
//	deleted, within serving time   accepted         as before the deletion
//	deleted, after serving time    refused          closed; requests in flight finish unless it exits
//	on a lost node                 hangs            hangs
package simpods

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"reckon.dev/reckon/harness/infra/traffic/echo"
	"reckon.dev/reckon/harness/model/podstop"
)

// Config specifies the pods to answer for, and how they behave.
type Config struct {
	Client    typedcorev1.CoreV1Interface
	Namespace string
	// App returns the configuration of a pod's application. Only the settings for requests apply.
	App  func(*corev1.Pod) echo.Config
	Stop podstop.Settings
	// RefusalTime is how long a pod refuses connections after it first becomes ready. It does not apply to
	// the pods that are ready when the server starts.
	RefusalTime time.Duration
}

// Server answers for the pods of one namespace.
type Server struct {
	cfg      Config
	listener net.Listener
	// ctx ends when the server is closed.
	ctx    context.Context
	cancel context.CancelFunc
	tasks  sync.WaitGroup

	mu sync.Mutex
	// pods also holds the pods that are gone from the API.
	pods        map[types.UID]*pod
	byAddress   map[string]*pod
	lastAddress netip.Addr
	lostNodes   map[string]bool
	lastChange  time.Time
	rejected    map[string]int
}

// firstAddress starts the reserved block 240.0.0.0/4, which the Internet does not route.
var firstAddress = netip.AddrFrom4([4]byte{240, 0, 0, 0})

// handshakeTimeout limits how long a client may take to state its target.
const handshakeTimeout = 30 * time.Second

// Start returns a server that knows the current pods and nodes, and follows them until ctx ends or Close
// is called.
func Start(ctx context.Context, cfg Config) (*Server, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listening for requests to simulated pods: %w", err)
	}
	s := &Server{cfg: cfg, listener: listener, pods: map[types.UID]*pod{}, byAddress: map[string]*pod{}, lastAddress: firstAddress,
		lostNodes: map[string]bool{}, rejected: map[string]int{}}
	s.ctx, s.cancel = context.WithCancel(ctx)
	context.AfterFunc(s.ctx, func() { _ = listener.Close() }) // ends accept
	if err := s.watch(); err != nil {
		s.Close()
		return nil, err
	}
	s.tasks.Go(s.accept)
	return s, nil
}

// Close closes the listener and all connections.
func (s *Server) Close() {
	s.cancel()
	s.tasks.Wait()
}

// Address returns the HOST:PORT of the SOCKS5 listener.
func (s *Server) Address() string { return s.listener.Addr().String() }

// AddressOf returns the IP address at which a pod answers, on any port. The proxy must get it in place of
// status.podIP: kwok gives the address of a deleted pod to the very next pod of any namespace, which would
// then serve the requests that a stale endpoint loses. These addresses are never reused.
func (s *Server) AddressOf(name string, uid types.UID) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.podOf(name, uid).address
}

// podOf returns the entry of a pod, which it creates if necessary. The caller holds s.mu.
func (s *Server) podOf(name string, uid types.UID) *pod {
	p := s.pods[uid]
	if p == nil {
		s.lastAddress = s.lastAddress.Next()
		p = &pod{name: name, uid: uid, address: s.lastAddress.String()}
		s.pods[uid], s.byAddress[p.address] = p, p
	}
	return p
}

// LastChange returns when a pod last became ready or unready, or was deleted. It is zero if none has since
// the server started.
func (s *Server) LastChange() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lastChange
}

// HasReadyPod reports whether any pod is ready and not deleted.
func (s *Server) HasReadyPod() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.pods {
		if p.isReady && !p.isDeleted {
			return true
		}
	}
	return false
}

// Rejected returns the number of connections that were refused because their target is not a pod, by
// HOST:PORT.
func (s *Server) Rejected() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.rejected)
}

// acceptRetry is the pause after a failure to accept, such as a lack of file descriptors.
const acceptRetry = 10 * time.Millisecond

func (s *Server) accept() {
	for s.ctx.Err() == nil {
		conn, err := s.listener.Accept()
		if err != nil {
			time.Sleep(acceptRetry)
			continue
		}
		s.tasks.Go(func() {
			defer context.AfterFunc(s.ctx, func() { _ = conn.Close() })()
			if !s.connect(conn) {
				_ = conn.Close()
			}
		})
	}
}

// connect performs the handshake, and reports whether a pod has taken over the connection.
func (s *Server) connect(conn net.Conn) bool {
	_ = conn.SetDeadline(time.Now().Add(handshakeTimeout)) // fails only if conn is closed, like the next read
	to, err := readConnect(conn)
	if err != nil {
		return false
	}
	_ = conn.SetDeadline(time.Time{})
	p := s.find(to)
	if p == nil {
		_ = writeReply(conn, replyNotAllowed)
		return false
	}
	s.refreshIfUnstarted(p)
	process, isLost := s.processOf(p)
	if process == nil && !isLost {
		_ = writeReply(conn, replyRefused)
		return false
	}
	if writeReply(conn, replySucceeded) != nil {
		return false
	}
	if isLost {
		// A real connection attempt would hang. Here the request does, which looks the same to the client
		// and makes the proxy close the connection when the client gives up.
		_, _ = io.Copy(io.Discard, conn)
		return false
	}
	return process.take(conn)
}

// find returns the pod at a target. If there is none, it counts the target as rejected.
func (s *Server) find(to target) *pod {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.byAddress[to.host]
	if p == nil {
		s.rejected[net.JoinHostPort(to.host, fmt.Sprint(to.port))]++
	}
	return p
}
