// Package incluster runs and observes workloads in a cluster. It applies manifests, waits for
// Deployments, follows logs without losing lines, watches pods, and proxies requests to their
// ports.
package incluster

import (
	"net/http"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"

	"reckon.dev/reckon/harness/infra/clientset"
)

// FieldManager is Reckon's field manager name for server-side apply.
const FieldManager = "reckon"

// Client bundles the typed, dynamic and HTTP clients for a cluster. It is safe for concurrent use.
type Client struct {
	Kube    clientset.Interface
	Dynamic dynamic.Interface

	http   *http.Client
	mapper meta.RESTMapper
}

// New returns a Client for a copy of config. It disables client-side rate limiting, which would
// slow down setup, and API server warnings, which client-go would print.
func New(config *rest.Config) (*Client, error) {
	config = rest.CopyConfig(config)
	config.QPS = -1
	config.WarningHandlerWithContext = rest.NoWarnings{}
	hc, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	kube, err := clientset.NewForConfigAndClient(config, hc)
	if err != nil {
		return nil, err
	}
	dyn, err := dynamic.NewForConfigAndClient(config, hc)
	if err != nil {
		return nil, err
	}
	mapper := restmapper.NewDeferredDiscoveryRESTMapper(memory.NewMemCacheClient(kube.Discovery()))
	return &Client{Kube: kube, Dynamic: dyn, http: hc, mapper: mapper}, nil
}

// Endpoint is an HTTP URL with a client for it. Pod endpoints use the API server's proxy, so the
// pod network need not be reachable.
type Endpoint struct {
	URL string
	// HTTPClient carries the cluster's credentials.
	HTTPClient *http.Client
}

// PodEndpoint returns the endpoint for a path on a pod's HTTP port.
func (c *Client) PodEndpoint(namespace, pod string, port int, path string) Endpoint {
	url := c.Kube.CoreV1().RESTClient().Get().Namespace(namespace).Resource("pods").
		Name(pod + ":" + strconv.Itoa(port)).SubResource("proxy").Suffix(path).URL()
	return Endpoint{URL: url.String(), HTTPClient: c.http}
}

// NodeEndpoint returns the endpoint for a path on a node's kubelet.
func (c *Client) NodeEndpoint(node, path string) Endpoint {
	url := c.Kube.CoreV1().RESTClient().Get().Resource("nodes").Name(node).SubResource("proxy").Suffix(path).URL()
	return Endpoint{URL: url.String(), HTTPClient: c.http}
}

// Container identifies one container of a pod.
type Container struct{ Namespace, Pod, Name string }

func (c Container) String() string { return "container " + c.Name + " of pod " + c.Pod }

// statusOf returns the status of a container or init container, or nil if the kubelet has not
// reported it.
func statusOf(pod *corev1.Pod, name string) *corev1.ContainerStatus {
	for _, s := range slices.Concat(pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses) {
		if s.Name == name {
			return &s
		}
	}
	return nil
}
