package recording

import "strings"

// XDS is an observation of the configuration that istiod sends to simulated proxies. Exactly one of
// the fields is set.
type XDS struct {
	Proxy     *XDSProxy     `json:"proxy,omitempty"`
	Resource  *XDSResource  `json:"resource,omitempty"`
	Response  *XDSResponse  `json:"response,omitempty"`
	Rejection *XDSRejection `json:"rejection,omitempty"`
	// Synced names a moment at which every connected proxy had its complete and current configuration.
	Synced string `json:"synced,omitempty"`
	// Substitution describes one of the user's istiod settings that Reckon changed or left out.
	Substitution string `json:"substitution,omitempty"`
}

// XDSType is a type of xDS resource.
type XDSType string

// The resource types that a simulated proxy can subscribe to.
const (
	XDSCluster   XDSType = "cluster"   // CDS: Cluster
	XDSEndpoints XDSType = "endpoints" // EDS: ClusterLoadAssignment
	XDSListener  XDSType = "listener"  // LDS: Listener
	XDSRoute     XDSType = "route"     // RDS: RouteConfiguration
	XDSExtension XDSType = "extension" // ECDS: TypedExtensionConfig
)

// XDSTypes returns all resource types, in the order in which Envoy subscribes to them.
func XDSTypes() []XDSType {
	return []XDSType{XDSCluster, XDSEndpoints, XDSListener, XDSRoute, XDSExtension}
}

// ClusterName holds the parts of the name that istiod gives to an Envoy cluster, such as
// "outbound|80|v1|reviews.shop.svc.cluster.local".
type ClusterName struct{ Direction, Port, Subset, Host string }

// ParseClusterName splits a cluster's name. It returns the zero value and false for any other form.
func ParseClusterName(name string) (ClusterName, bool) {
	parts := strings.Split(name, "|")
	if len(parts) != 4 {
		return ClusterName{}, false
	}
	return ClusterName{parts[0], parts[1], parts[2], parts[3]}, true
}

func (c ClusterName) String() string {
	return c.Direction + "|" + c.Port + "|" + c.Subset + "|" + c.Host
}

// XDSProxy describes a simulated proxy. It is recorded when the proxy connects.
type XDSProxy struct {
	// Name identifies the proxy within the run. istiod does not see it.
	Name string `json:"name"`
	// Class is the same for proxies that stand for the same pods and differ only in Version.
	Class string `json:"class,omitempty"`
	// IsGateway is true for a gateway, which istiod calls a router, and false for a sidecar.
	IsGateway      bool              `json:"gateway,omitempty"`
	Namespace      string            `json:"namespace"`
	Pod            string            `json:"pod"`
	Workload       string            `json:"workload,omitempty"`
	IP             string            `json:"ip"`
	ServiceAccount string            `json:"serviceAccount,omitempty"`
	Labels         map[string]string `json:"labels,omitempty"`
	// Annotations are the pod's. proxy.istio.io/config and sidecar.istio.io/interceptionMode take
	// effect as they do in pilot-agent.
	Annotations map[string]string `json:"annotations,omitempty"`
	// Version is the proxy's ISTIO_VERSION, such as 1.30.2.
	Version string `json:"version,omitempty"`
	// Metadata is further node metadata: the container's ISTIO_META_ variables without that prefix.
	Metadata map[string]string `json:"metadata,omitempty"`
	// Types limits the subscriptions. Empty means all types. Endpoints need clusters, and routes and
	// extensions need listeners.
	Types []XDSType `json:"types,omitempty"`
}

// XDSResource is one version of a resource. It is recorded once, before the first response that
// contains it, however many proxies receive it.
type XDSResource struct {
	// ID numbers the distinct resources of a recording from 1.
	ID   int     `json:"id"`
	Type XDSType `json:"type"`
	Name string  `json:"name"`
	// Body is the protobuf message, with map entries sorted by key, also within nested Any messages.
	Body []byte `json:"body"`
}

// XDSResponse is a response of istiod on a proxy's delta xDS stream.
type XDSResponse struct {
	// Proxy is an XDSProxy.Name.
	Proxy string  `json:"proxy"`
	Type  XDSType `json:"type"`
	// Changed holds the XDSResource.ID of each resource that is new to the proxy or differs from the
	// one it had. Removed names the resources that the proxy no longer has.
	Changed []int    `json:"changed,omitempty"`
	Removed []string `json:"removed,omitempty"`
	// Bytes is the size of the response, including unchanged resources. It is 0 if the
	// proxy itself dropped the resources in Removed, because nothing refers to them any more.
	Bytes int `json:"bytes,omitempty"`
}

// XDSRejection is evidence that istiod rejected or ignored part of the user's configuration.
type XDSRejection struct {
	Source RejectionSource `json:"source"`
	// Reason is istiod's name for the problem, such as pilot_conflict_outbound_listener_tcp_over_current_tcp.
	Reason string `json:"reason,omitempty"`
	// Kind, Namespace and Name identify the resource, as far as istiod does.
	Kind      string `json:"kind,omitempty"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name,omitempty"`
	Message   string `json:"message,omitempty"`
}

// RejectionSource is where istiod reported an XDSRejection.
type RejectionSource string

const (
	// RejectedByWebhook means that istiod's validating webhook refuses the resource.
	RejectedByWebhook RejectionSource = "webhook"
	// RejectedInPushStatus is an entry of /debug/push_status, such as a conflict between listeners.
	RejectedInPushStatus RejectionSource = "push-status"
	// RejectedInMetric is a metric that counts rejected resources or EnvoyFilters that did not apply.
	RejectedInMetric RejectionSource = "metric"
	// RejectedInLog is a warning or an error in istiod's log.
	RejectedInLog RejectionSource = "log"
)
