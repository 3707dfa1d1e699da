package traefik

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording"
)

// ComponentName identifies the component, its process and its log.
const ComponentName = "traefik"

// Config specifies how to run a proxy.
type Config struct {
	Supervisor *process.Supervisor
	Binary     string
	// TempDir is an existing directory in which the proxy gets a directory for its configuration.
	TempDir string
	LogDir  string
	// Port is a free loopback port, on which the proxy accepts requests.
	Port int
	// SOCKSAddress is the loopback host and port of the SOCKS5 server that answers for the pods.
	SOCKSAddress string
	// AddressOf returns the IP address under which that server knows a pod. It must not be a loopback
	// address, for which Go bypasses proxies.
	AddressOf func(pod string, uid types.UID) string

	Client    dynamic.Interface
	Namespace string
	// Workload and the objects of its route must exist.
	Workload recording.Workload
	// EntryService, if set, is the Service that gets the requests if the workload has no router.
	EntryService string
	// CustomResources lists the routes that the cluster serves besides Ingresses.
	CustomResources []schema.GroupVersionResource
	// DropsEmptyServices turns off allowEmptyServices for a TraefikService, so that one Service without
	// endpoints removes the whole route. That is the default of the program, but not of its Helm chart.
	DropsEmptyServices bool

	// OnFailure is called if the proxy exits, or cannot follow the workload's route any longer.
	OnFailure func(error)
}

// Proxy is a running Traefik, and the view of the cluster that it watches.
type Proxy struct {
	config Config
	dir    string
	// declared is what the workload specified about route when the proxy started.
	route, declared Route

	view         *view
	server       *http.Server
	stopWatching context.CancelFunc
	process      *process.Process // nil until it is started
}

// Start starts a proxy and waits until it has the workload's route. ctx limits only the start.
func Start(ctx context.Context, c Config) (*Proxy, error) {
	dir, err := os.MkdirTemp(c.TempDir, ComponentName+"-")
	if err != nil {
		return nil, err
	}
	watching, stopWatching := context.WithCancel(context.WithoutCancel(ctx))
	p := &Proxy{config: c, dir: dir, view: newView(), stopWatching: stopWatching}
	p.server = &http.Server{Handler: p.view.handler()}
	if err := p.start(ctx, watching); err != nil {
		return nil, errors.Join(err, p.Close(context.WithoutCancel(ctx)))
	}
	return p, nil
}

// URL returns the address to which to send requests. The route accepts any host and path.
func (p *Proxy) URL() string { return "http://" + p.config.entryAddress() + "/" }

// Close stops the proxy and removes its files.
func (p *Proxy) Close(ctx context.Context) error {
	p.stopWatching()
	var killErr error
	if p.process != nil {
		killErr = p.process.Kill(ctx)
	}
	return errors.Join(killErr, p.server.Close(), os.RemoveAll(p.dir))
}

func (p *Proxy) start(ctx, watching context.Context) error {
	cluster := watchCluster(watching, p.config)
	if err := cluster.awaitSync(ctx); err != nil {
		return fmt.Errorf("reading the routes: %w", err)
	}
	if err := p.chooseRoute(cluster.list()); err != nil {
		return err
	}
	p.updateView(cluster.list())
	go p.follow(watching, cluster)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	go func() { _ = p.server.Serve(listener) }() // it ends with Close
	if err := p.startProcess(ctx, "http://"+listener.Addr().String()); err != nil {
		return fmt.Errorf("starting Traefik: %w", err)
	}
	if err := p.awaitRoute(ctx); err != nil {
		return fmt.Errorf("waiting for Traefik to route requests to Service %s (see %s): %w", p.route.Service, p.logPath(), err)
	}
	go func() {
		<-p.process.Done()
		if err := p.process.Err(); err != nil {
			p.config.OnFailure(err)
		}
	}()
	return nil
}

func (p *Proxy) workloadIn(objects []*unstructured.Unstructured) *unstructured.Unstructured {
	return find(objects, string(p.config.Workload.Kind), p.config.Workload.Name)
}

func (p *Proxy) chooseRoute(objects []*unstructured.Unstructured) error {
	workload := p.workloadIn(objects)
	if workload == nil {
		return fmt.Errorf("cannot send requests to %s %s, because it does not exist", p.config.Workload.Kind, p.config.Workload.Name)
	}
	route, err := FindRoute(workload, objects)
	if err != nil {
		return err
	}
	if route.Kind == routers.None && find(objects, kindService, p.config.EntryService) != nil {
		route.Service = p.config.EntryService
	}
	p.route = route
	p.declared, err = declaredRoute(workload)
	return err
}

func (p *Proxy) updateView(objects []*unstructured.Unstructured) {
	c := p.config
	p.view.replace(vetter{route: p.route, namespace: c.Namespace, entryPort: c.Port, addressOf: c.AddressOf, cluster: objects}.objects())
}

// follow keeps the view up to date. If the workload gets another route, failures on the old one would
// mean nothing, so it reports that.
func (p *Proxy) follow(ctx context.Context, cluster *clusterObjects) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-cluster.changed:
		}
		objects := cluster.list()
		p.updateView(objects)
		workload := p.workloadIn(objects)
		if workload == nil {
			continue
		}
		if declared, err := declaredRoute(workload); err != nil || declared != p.declared {
			p.config.OnFailure(fmt.Errorf("%s %s changed its traffic router or its Services, which real requests cannot follow; "+
				"run this script without requests", workload.GetKind(), workload.GetName()))
			return
		}
	}
}

func (p *Proxy) logPath() string { return filepath.Join(p.config.LogDir, ComponentName+".log") }

func (p *Proxy) startProcess(ctx context.Context, viewURL string) error {
	// Given only flags, Traefik would prefer a configuration file of the machine, such as /etc/traefik/traefik.yml.
	file := filepath.Join(p.dir, "traefik.yml")
	err := os.WriteFile(file, p.config.staticConfiguration(p.route.Kind, viewURL, p.view.token), 0o600)
	if err != nil {
		return err
	}
	socks := "socks5://" + p.config.SOCKSAddress
	p.process, err = p.config.Supervisor.Start(ctx, process.Spec{
		Name: ComponentName, Path: p.config.Binary, Dir: p.dir, LogPath: p.logPath(), HighPriority: true,
		Args: []string{"--configFile=" + file}, Env: []string{"HTTP_PROXY=" + socks, "HTTPS_PROXY=" + socks},
	})
	return err
}

// awaitRoute waits for any response but 404, which Traefik returns without a route. The workload need
// not have a ready pod. If empty Services are dropped, the route may never exist.
func (p *Proxy) awaitRoute(ctx context.Context) error {
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 5 * time.Second} // ignores HTTP_PROXY
	return poll.Until(ctx, 50*time.Millisecond, func(ctx context.Context) (bool, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, p.URL(), nil)
		if err != nil {
			return false, err
		}
		response, err := client.Do(request)
		if err != nil {
			return false, p.process.Err()
		}
		defer response.Body.Close()
		return response.StatusCode != http.StatusNotFound || p.config.DropsEmptyServices, nil
	})
}

func (c Config) entryAddress() string { return fmt.Sprintf("127.0.0.1:%d", c.Port) }

// staticConfiguration returns Traefik's configuration file. It has one entry point, and the one provider
// that reads this kind of route. The API, the dashboard, metrics and plugins are off unless configured.
func (c Config) staticConfiguration(kind routers.Kind, viewURL, token string) []byte {
	name, provider := c.provider(kind)
	provider["endpoint"], provider["token"] = viewURL, token
	text, err := json.Marshal(fields{ // JSON is YAML
		"global":      fields{"checkNewVersion": false, "sendAnonymousUsage": false},
		"entryPoints": fields{"web": fields{"address": c.entryAddress()}},
		"log":         fields{"level": "INFO", "noColor": true},
		"providers":   fields{name: provider},
	})
	if err != nil {
		panic(err) // strings and booleans always marshal
	}
	return text
}

// provider returns the name and the settings of the provider for a kind of route.
func (c Config) provider(kind routers.Kind) (string, fields) {
	namespaces := []string{c.Namespace}
	switch kind {
	case routers.NGINX:
		return "kubernetesIngressNGINX", fields{"watchNamespace": c.Namespace, "watchIngressWithoutClass": true, "disableSvcExternalName": true}
	case routers.GatewayAPI:
		return "kubernetesGateway", fields{"namespaces": namespaces}
	case routers.Traefik:
		return "kubernetesCRD", fields{"namespaces": namespaces, "allowEmptyServices": !c.DropsEmptyServices}
	}
	return "kubernetesIngress", fields{"namespaces": namespaces, "allowEmptyServices": true}
}
