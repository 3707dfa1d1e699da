// Package echo is the server of the workload under test. It responds to gRPC and HTTP requests with
// its pod name, version and template hash. Environment variables control its latency, capacity,
// failure rate, readiness and shutdown (see Config).
package echo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"reckon.dev/reckon/harness/infra/traffic/delay"
	"reckon.dev/reckon/harness/recording"
)

// Server serves gRPC and HTTP echo requests.
type Server struct {
	cfg   Config
	out   io.Writer
	slots chan struct{} // concurrency limit; nil if unlimited
	ready atomic.Bool
	mu    sync.Mutex // guards out
}

// New returns a Server that logs to out when it starts, becomes ready, gets SIGTERM and exits.
func New(cfg Config, out io.Writer) *Server {
	s := &Server{cfg: cfg, out: out}
	if cfg.MaxConcurrentRequests > 0 {
		s.slots = make(chan struct{}, cfg.MaxConcurrentRequests)
	}
	return s
}

// Serve serves gRPC and HTTP until ctx ends, then shuts down according to Config.OnTerm and closes
// the listeners. It serves requests from the start; readiness affects only /readyz.
func (s *Server) Serve(ctx context.Context, grpcOn, httpOn net.Listener) error {
	s.log("start grpc=%s http=%s ready-after=%v on-term=%s", grpcOn.Addr(), httpOn.Addr(), s.cfg.ReadyAfter, s.cfg.OnTerm)
	rpc := grpc.NewServer()
	rpc.RegisterService(serviceDesc(), s)
	web := &http.Server{Handler: s.mux()}

	failed := make(chan error, 2)
	go func() { failed <- rpc.Serve(grpcOn) }()
	go func() { failed <- web.Serve(httpOn) }()
	becomeReady := time.AfterFunc(s.cfg.ReadyAfter, func() {
		s.ready.Store(true)
		s.log("ready")
	})

	var err error
	running := 2
	select {
	case err = <-failed:
		running--
	case <-ctx.Done():
		s.log("SIGTERM on-term=%s", s.cfg.OnTerm)
		if s.cfg.OnTerm == LingerOnSIGTERM {
			time.Sleep(s.cfg.LingerDuration)
		}
	}
	becomeReady.Stop()
	s.ready.Store(false)
	stop := drain
	if s.cfg.OnTerm == ExitOnSIGTERM || err != nil {
		stop = closeNow
	}
	stop(rpc, web)
	for range running {
		<-failed
	}
	s.log("exit")
	return err
}

// drain closes the listeners and waits for the requests in flight.
func drain(rpc *grpc.Server, web *http.Server) {
	var both sync.WaitGroup
	both.Go(rpc.GracefulStop)
	both.Go(func() { _ = web.Shutdown(context.Background()) }) // without a deadline it cannot fail
	both.Wait()
}

// closeNow closes listeners and connections immediately, as a process exit would.
func closeNow(rpc *grpc.Server, web *http.Server) {
	_ = web.Close() // the listener is closed either way
	rpc.Stop()
}

// work simulates handling a request. It returns a rejection or the error of ctx on failure.
func (s *Server) work(ctx context.Context) error {
	if s.slots != nil {
		select {
		case s.slots <- struct{}{}:
			defer func() { <-s.slots }()
		default:
			return rejection{recording.CauseOverloaded, codes.ResourceExhausted, http.StatusServiceUnavailable}
		}
	}
	if s.cfg.RequestDuration > 0 {
		if err := delay.Sleep(ctx, s.cfg.RequestDuration); err != nil {
			return err
		}
	}
	if s.cfg.FailureFraction > 0 && rand.Float64() < s.cfg.FailureFraction {
		return rejection{recording.CauseInjected, codes.Internal, http.StatusInternalServerError}
	}
	return nil
}

func (s *Server) mux() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if !s.ready.Load() {
			http.Error(w, "not ready", http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	mux.Handle("/", s)
	return mux
}

// ServeHTTP responds to an HTTP request with the pod's name, version and template hash.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set(PodKey, s.cfg.Pod)
	h.Set(VersionKey, s.cfg.Version)
	h.Set(TemplateHashKey, s.cfg.TemplateHash)
	err := s.work(r.Context())
	if refused, ok := errors.AsType[rejection](err); ok {
		h.Set(CauseKey, string(refused.cause))
		http.Error(w, refused.Error(), refused.status)
		return
	}
	if err != nil {
		return // the client has gone
	}
	fmt.Fprintf(w, "%s %s %s\n", s.cfg.Pod, s.cfg.Version, s.cfg.TemplateHash)
}

// log writes one line to the server's output, prefixed with the time, pod name and version.
func (s *Server) log(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	fmt.Fprintf(s.out, "%s echo pod=%s version=%s %s\n",
		time.Now().UTC().Format(time.RFC3339Nano), s.cfg.Pod, s.cfg.Version, fmt.Sprintf(format, args...))
}
