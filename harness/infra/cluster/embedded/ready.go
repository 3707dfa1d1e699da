package embedded

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/poll"
)

// pollInterval is how often a starting cluster's health is checked. Each check takes CPU time from
// the start itself.
const pollInterval = 40 * time.Millisecond

// probeTimeout limits one health request.
const probeTimeout = 5 * time.Second

// probes holds the clients that check whether the control plane components are ready.
type probes struct {
	plan   blueprint
	http   *http.Client
	etcd   *http.Client
	client clientset.Interface
}

func newProbes(c *Cluster) (*probes, error) {
	config := c.RESTConfig()
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	set, err := clientset.NewForConfigAndClient(config, client)
	if err != nil {
		return nil, err
	}
	etcd, err := c.creds.etcdClient()
	if err != nil {
		return nil, err
	}
	return &probes{plan: c.plan, http: client, etcd: etcd, client: set}, nil
}

func (p *probes) close() {
	p.http.CloseIdleConnections()
	p.etcd.CloseIdleConnections()
}

// get reports whether a health endpoint returns 200. A connection error counts as unhealthy.
func (p *probes) get(ctx context.Context, url string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return poll.IsURLHealthy(ctx, p.http, url)
}

func (p *probes) await(ctx context.Context, port, path string) error {
	url := p.plan.url(port) + path
	err := poll.Until(ctx, pollInterval, func(ctx context.Context) (bool, error) { return p.get(ctx, url), nil })
	if err != nil {
		return fmt.Errorf("waiting for %s: %w", url, err)
	}
	return nil
}

// apiServerReady waits for /readyz, which includes the creation of the bootstrap roles
// (poststarthook/rbac/bootstrap-roles).
func (p *probes) apiServerReady(ctx context.Context) error {
	return p.await(ctx, portAPIServer, "/readyz")
}

func (p *probes) healthy(ctx context.Context, port string) error {
	return p.await(ctx, port, "/healthz")
}

// nodesReady waits until n nodes are Ready and have no taints. The controller manager removes the
// not-ready taint only after it observes the Ready condition.
func (p *probes) nodesReady(ctx context.Context, n int) error {
	ready := sets.New[string]()
	nodes := cache.NewListWatchFromClient(p.client.CoreV1().RESTClient(), "nodes", metav1.NamespaceAll, fields.Everything())
	return p.until(ctx, "nodes", nodes, &corev1.Node{}, func(e watch.Event) (bool, error) {
		if node, ok := e.Object.(*corev1.Node); ok {
			ready.Delete(node.Name)
			if e.Type != watch.Deleted && usable(node) {
				ready.Insert(node.Name)
			}
		}
		return ready.Len() >= n, nil
	})
}

// usable reports whether a node is Ready and has no taints.
func usable(node *corev1.Node) bool {
	return len(node.Spec.Taints) == 0 && slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}

// defaultServiceAccount waits for the default ServiceAccount, which pod admission requires. The
// controller manager creates it, so this also shows that its controllers are running.
func (p *probes) defaultServiceAccount(ctx context.Context) error {
	account := cache.NewListWatchFromClient(p.client.CoreV1().RESTClient(), "serviceaccounts", metav1.NamespaceDefault,
		fields.OneTermEqualSelector("metadata.name", "default"))
	return p.until(ctx, "the default ServiceAccount", account, &corev1.ServiceAccount{}, func(e watch.Event) (bool, error) {
		return e.Type == watch.Added || e.Type == watch.Modified, nil
	})
}

func (p *probes) until(ctx context.Context, what string, lw cache.ListerWatcher, kind runtime.Object, done watchtools.ConditionFunc) error {
	if _, err := watchtools.UntilWithSync(ctx, lw, kind, nil, done); err != nil {
		return fmt.Errorf("waiting for %s: %w", what, err)
	}
	return nil
}
