package apiproxy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"sync"
	"time"

	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/recording"
)

const loopback = "127.0.0.1"

// Config specifies a proxy and the controller behind it.
type Config struct {
	// Upstream is the API server, with the credentials that the proxy uses for all requests.
	Upstream *rest.Config
	// Namespace is the only namespace whose requests are recorded and disturbed.
	Namespace string
	// UserAgents, if set, limits that further to clients whose User-Agent has one of these suffixes.
	// It does not apply to watches, because the controllers of one process share their informers.
	UserAgents []string
	// Dir is where the controller's kubeconfig is written.
	Dir string
	// StartController starts the controller with a kubeconfig. It is called again for each restart.
	// If it is nil, the caller starts the controller with Proxy.Kubeconfig, and injects no fault.
	StartController func(ctx context.Context, kubeconfig string) (Process, error)
	// WriteDelay holds back the response to every write, so that the watch event arrives first.
	WriteDelay time.Duration
	// OnWrite receives each write of the controller once its outcome is known.
	OnWrite func(recording.ControllerWrite)
	// OnFailure is called if the proxy stops serving or cannot restart the controller.
	OnFailure func(error)
}

// Proxy serves one controller. It is safe for concurrent use.
type Proxy struct {
	config     Config
	upstream   http.RoundTripper
	server     *http.Server
	kubeconfig string
	// ctx ends when the proxy is closed.
	ctx    context.Context
	cancel context.CancelFunc
	tasks  sync.WaitGroup

	// processMu guards process, and is held for the whole of a restart.
	processMu sync.Mutex
	process   Process

	mu      sync.Mutex
	faults  []*injection
	watches sets.Set[*watchStream]
	// delayed counts the requests that a Latency fault is delaying.
	delayed int
	// restarts counts the faults that are stopping or restarting the controller.
	restarts int
	// crashing is set from the write that triggers a Crash until the process is gone.
	crashing bool
	// expected holds the requests that the controller should send in reaction to a fault, such as
	// "watch pods", each with the time after which it is no longer waited for.
	expected map[string]time.Time
}

// Start starts the proxy, and then the controller.
func Start(ctx context.Context, config Config) (*Proxy, error) {
	p := &Proxy{config: config, watches: sets.New[*watchStream](), expected: map[string]time.Time{}}
	p.ctx, p.cancel = context.WithCancel(context.WithoutCancel(ctx))
	if err := p.listen(); err != nil {
		p.cancel()
		return nil, fmt.Errorf("starting the API proxy: %w", err)
	}
	if config.StartController == nil {
		return p, nil
	}
	process, err := config.StartController(ctx, p.kubeconfig)
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	p.process = process
	return p, nil
}

// Kubeconfig returns the path of the file with which a controller reaches the proxy.
func (p *Proxy) Kubeconfig() string { return p.kubeconfig }

func (p *Proxy) listen() error {
	upstream := rest.CopyConfig(p.config.Upstream)
	upstream.DisableCompression = true
	// This also gives the proxy its own connections, because client-go does not cache such a transport.
	upstream.Proxy = func(*http.Request) (*url.URL, error) { return nil, nil }
	target, _, err := rest.DefaultServerUrlFor(upstream)
	if err != nil {
		return err
	}
	if p.upstream, err = rest.TransportFor(upstream); err != nil {
		return err
	}
	creds, err := newCredentials()
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", loopback+":0")
	if err != nil {
		return err
	}
	if p.kubeconfig, err = creds.writeKubeconfig(p.config.Dir, "https://"+listener.Addr().String()); err != nil {
		return errors.Join(err, listener.Close())
	}
	discard := log.New(io.Discard, "", 0) // broken connections are expected
	p.server = &http.Server{
		TLSConfig: creds.serverConfig, ErrorLog: discard, ReadHeaderTimeout: time.Minute,
		BaseContext: func(net.Listener) context.Context { return p.ctx },
		Handler: &httputil.ReverseProxy{
			Rewrite: func(r *httputil.ProxyRequest) {
				r.SetURL(target)
				r.Out.Header.Del("Accept-Encoding") // the proxy reads responses
			},
			Transport: roundTripperFunc(p.roundTrip), ModifyResponse: p.delayWrite,
			FlushInterval: -1, ErrorLog: discard,
			// Send no response. This closes an HTTP/1 connection and resets an HTTP/2 stream.
			ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
		},
	}
	p.tasks.Go(func() {
		if err := p.server.ServeTLS(listener, "", ""); !errors.Is(err, http.ErrServerClosed) {
			p.config.OnFailure(fmt.Errorf("the API proxy stopped: %w", err))
		}
	})
	return nil
}

func (p *Proxy) delayWrite(response *http.Response) error {
	if request := response.Request; p.config.WriteDelay > 0 && request.Method != http.MethodGet {
		sleep(request.Context(), p.config.WriteDelay, nil)
	}
	return nil
}

type roundTripperFunc func(*http.Request) (*http.Response, error)

func (f roundTripperFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// Close kills the controller, stops the proxy and removes the kubeconfig.
func (p *Proxy) Close() error {
	p.mu.Lock()
	p.cancel() // under the lock, so that no task starts after Wait
	p.mu.Unlock()
	var killErr error
	p.processMu.Lock()
	if p.process != nil {
		ctx, cancel := context.WithTimeout(context.Background(), exitTimeout)
		defer cancel()
		killErr = p.process.Kill(ctx)
	}
	p.processMu.Unlock()
	closeErr := p.server.Close()
	p.tasks.Wait()
	utilnet.CloseIdleConnectionsFor(p.upstream)
	return errors.Join(killErr, closeErr, os.Remove(p.kubeconfig))
}

// goLocked runs a task that Close waits for, unless the proxy is closed. The caller holds p.mu.
func (p *Proxy) goLocked(task func()) {
	if p.ctx.Err() == nil {
		p.tasks.Go(task)
	}
}

// sleep waits for d, or until wake is closed or ctx ends.
func sleep(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-wake:
	case <-ctx.Done():
	}
}
