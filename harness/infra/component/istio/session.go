package istio

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/infra/xdsclient"
	"reckon.dev/reckon/harness/recording"
)

// SessionConfig configures a Session.
type SessionConfig struct {
	// Processes runs istiod. The session does not close it.
	Processes *ProcessSet
	// Version is the version of the istiod component, and ChartsDir the directory with its charts.
	Version, ChartsDir string
	// Kube writes the session's own objects.
	Kube   client.Client
	Record func(recording.XDS)
}

// Session runs one istiod process with a user's settings, and records what it sends to simulated
// proxies. It implements driver.XDS. Its methods must not be called concurrently.
type Session struct {
	cfg      SessionConfig
	replica  *replica
	injector injector
	client   *xdsclient.Client
	proxies  []*xdsclient.Proxy
	names    map[string]bool
	marker   marker
	// events counts the Kubernetes events that istiod had seen at the last Sync, by its name for the kind.
	events map[string]float64
	// pushStatus collects the entries of /debug/push_status, by reason and key.
	pushStatus map[[2]string]string
	// substitutions holds the recorded ones.
	substitutions map[string]bool
}

// NewSession returns a session that has not started istiod. The caller must call Close.
func NewSession(cfg SessionConfig) *Session {
	return &Session{cfg: cfg, names: map[string]bool{}, pushStatus: map[[2]string]string{}, substitutions: map[string]bool{}}
}

var errNotStarted = errors.New("istiod has not been started")

// Start starts istiod, and waits until it has processed all existing objects.
func (s *Session) Start(ctx context.Context, user component.IstiodSettings) error {
	settings, err := resolveSettings(ctx, s.cfg.ChartsDir, user)
	if err != nil {
		return err
	}
	for _, text := range settings.substitutions {
		s.substitute(text)
	}
	if err := s.createMarker(ctx); err != nil {
		return err
	}
	if s.replica, err = s.cfg.Processes.deployWith(ctx, settings); err != nil {
		return err
	}
	if err := s.checkMeshAccepted(); err != nil {
		return err
	}
	s.injector.settings = settings
	if err := errors.Join(s.getJSON(ctx, "/debug/mesh", &s.injector.mesh), s.listProxyConfigs(ctx)); err != nil {
		return err
	}
	s.client = s.newClient(s.cfg.Record)
	if err := s.connectMarker(); err != nil {
		return err
	}
	return s.settle(ctx)
}

// substitute records a substitution once.
func (s *Session) substitute(text string) {
	if !s.substitutions[text] {
		s.substitutions[text] = true
		s.cfg.Record(recording.XDS{Substitution: text})
	}
}

func (s *Session) newClient(record func(recording.XDS)) *xdsclient.Client {
	return xdsclient.New(xdsclient.Config{Address: s.replica.address, Record: record, OnFailure: s.cfg.Processes.cfg.AbortRun})
}

// deployWith starts one replica with the settings, and waits until it is Ready.
func (p *ProcessSet) deployWith(ctx context.Context, s *settings) (*replica, error) {
	closed, err := p.cfg.ReservePorts(1)
	if err != nil {
		return nil, err
	}
	p.readyTimeout = syncTimeout // istiod first reads the user's mesh, which can be large
	if p.configure, err = s.configure(p.cfg.LogDir, closed[0]); err != nil {
		return nil, err
	}
	if err := p.Deploy(ctx, component.IstiodSpec{Replicas: 1, DefaultGOMAXPROCS: true}); err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.replicas) == 0 {
		return nil, cmp.Or(p.err, errNotStarted)
	}
	return p.replicas[0], nil
}

func (s *Session) listProxyConfigs(ctx context.Context) error {
	list := &unstructured.UnstructuredList{}
	list.SetAPIVersion("networking.istio.io/v1beta1")
	list.SetKind("ProxyConfigList")
	if err := s.cfg.Kube.List(ctx, list); err != nil {
		return fmt.Errorf("listing ProxyConfigs: %w", err)
	}
	slices.SortStableFunc(list.Items, func(a, b unstructured.Unstructured) int {
		return a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time)
	})
	text, err := json.Marshal(list.Items)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, &s.injector.proxyConfigs)
}

// Connect connects the proxies, and waits until each has a complete configuration.
func (s *Session) Connect(ctx context.Context, proxies ...recording.XDSProxy) error {
	if s.client == nil {
		return errNotStarted
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(4 * runtime.GOMAXPROCS(0)) // limits the memory for responses in flight
	for _, spec := range proxies {
		p, err := s.connect(spec)
		if err != nil {
			return errors.Join(fmt.Errorf("proxy %s: %w", spec.Name, err), group.Wait())
		}
		s.proxies = append(s.proxies, p)
		group.Go(func() error { return p.AwaitCurrent(ctx, 0) })
		if ctx.Err() != nil {
			break
		}
	}
	return group.Wait()
}

func (s *Session) connect(spec recording.XDSProxy) (*xdsclient.Proxy, error) {
	if s.names[spec.Name] {
		return nil, errors.New("another proxy has the same name")
	}
	s.names[spec.Name] = true
	version := cmp.Or(spec.Version, s.cfg.Version)
	spec.Version = component.IstioProxyVersion(version)
	if spec.Version == "" {
		s.substitute(fmt.Sprintf("%s is not an Istio release, so istiod treated the proxies of that version as the newest", version))
	}
	node, err := s.injector.node(spec)
	if err != nil {
		return nil, err
	}
	if node.Metadata.Fields["DNS_CAPTURE"].GetStringValue() == "true" {
		s.substitute("istiod allocated no addresses for ServiceEntries (PILOT_ENABLE_IP_AUTOALLOCATE), because they differ between runs")
	}
	return s.client.Connect(spec, node)
}

// Close disconnects the proxies.
func (s *Session) Close() {
	for _, c := range []*xdsclient.Client{s.client, s.marker.client} {
		if c != nil {
			c.Close()
		}
	}
}
