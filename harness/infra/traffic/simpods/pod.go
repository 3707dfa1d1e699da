package simpods

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"reckon.dev/reckon/harness/infra/traffic/echo"
	"reckon.dev/reckon/harness/model/podstop"
)

// pod is the state of one pod. Server.mu guards the fields below address.
type pod struct {
	name    string
	uid     types.UID
	address string

	resourceVersion uint64
	node            string
	app             echo.Config
	// hasStarted is set once the pod has been ready, and isStopped once its serving time has ended.
	hasStarted, isReady, isDeleted, isStopped bool
	// listensAt is the end of Config.RefusalTime.
	listensAt time.Time
	// process is nil until the first connection.
	process *process
}

// processOf returns the process that accepts a pod's connections, or nil if none does.
func (s *Server) processOf(p *pod) (_ *process, isLost bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	isLost = s.lostNodes[p.node]
	if isLost || !p.hasStarted || p.isStopped || time.Now().Before(p.listensAt) {
		return nil, isLost
	}
	if p.process == nil {
		p.process = s.startProcess(s.handlerOf(p))
	}
	return p.process, false
}

// handlerOf returns a handler that follows the pod's state. The caller holds s.mu.
func (s *Server) handlerOf(p *pod) http.Handler {
	broken := p.app
	broken.FailureFraction = 1
	healthy, failing := echo.New(p.app, io.Discard), echo.New(broken, io.Discard)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // net/http notices a closed connection only after the body
		s.mu.Lock()
		isLost, isReady := s.lostNodes[p.node], p.isReady
		s.mu.Unlock()
		switch {
		case isLost:
			<-r.Context().Done()
			panic(http.ErrAbortHandler) // returning would send status 200
		case isReady:
			healthy.ServeHTTP(w, r)
		default:
			failing.ServeHTTP(w, r)
		}
	})
}

// stop delivers SIGTERM to a pod.
func (s *Server) stop(p *pod) {
	s.mu.Lock()
	p.isStopped = true
	process := p.process
	p.process = nil
	s.mu.Unlock()
	if process == nil {
		return
	}
	if s.cfg.Stop.Shutdown != podstop.Exit {
		_ = process.web.Shutdown(s.ctx) // fails only if the whole server is closed
	}
	_ = process.web.Close()
}

// process is the HTTP server of one pod. It is its own net.Listener, which yields the connections
// given to take.
type process struct {
	web       *http.Server
	address   net.Addr
	incoming  chan net.Conn
	closed    chan struct{}
	closeOnce sync.Once
}

func (s *Server) startProcess(handler http.Handler) *process {
	p := &process{web: &http.Server{Handler: handler}, address: s.listener.Addr(), incoming: make(chan net.Conn),
		closed: make(chan struct{})}
	s.tasks.Go(func() {
		defer context.AfterFunc(s.ctx, func() { _ = p.web.Close() })()
		_ = p.web.Serve(p) // always http.ErrServerClosed
	})
	return p
}

// take passes a connection to the process, and reports whether that still accepts connections.
func (p *process) take(conn net.Conn) bool {
	select {
	case p.incoming <- conn:
		return true
	case <-p.closed:
		return false
	}
}

func (p *process) Accept() (net.Conn, error) {
	select {
	case conn := <-p.incoming:
		return conn, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *process) Close() error {
	p.closeOnce.Do(func() { close(p.closed) })
	return nil
}

func (p *process) Addr() net.Addr { return p.address }
