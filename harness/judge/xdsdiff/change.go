// Package xdsdiff compares two sets of Envoy configuration, as a control plane sent them to its
// proxies. It groups equal differences, describes each group in one sentence, and traces it to the
// user's Kubernetes objects.
package xdsdiff

import "encoding/json"

// Kind is the type of an xDS resource.
type Kind string

// The kinds of xDS resources that are compared.
const (
	Listener  Kind = "listener"
	Route     Kind = "route"
	Cluster   Kind = "cluster"
	Endpoints Kind = "endpoints"
	Extension Kind = "extension" // the configuration of a filter, sent apart from its listener
)

// Op is what happened to a field, a list element or a whole resource.
type Op string

// The operations. Reordered applies only to lists whose order matters.
const (
	Added     Op = "added"
	Removed   Op = "removed"
	Modified  Op = "modified"
	Reordered Op = "reordered"
)

// Topic is the aspect of a proxy's behavior that a field controls.
type Topic string

// The topics.
const (
	// TopicPresence is a whole resource, virtual host, route, filter chain, locality or endpoint.
	TopicPresence Topic = "presence"
	// TopicMatching is what selects a route, virtual host or filter chain, including route order.
	TopicMatching Topic = "matching"
	// TopicDestination is where requests go: clusters, weights, redirects, rewrites and addresses.
	TopicDestination   Topic = "destination"
	TopicTLS           Topic = "tls"
	TopicAuthorization Topic = "authorization" // RBAC, JWT and external authorization
	// TopicFilters is a filter that was added, removed or moved, unless it is about authorization.
	TopicFilters          Topic = "filters"
	TopicRetries          Topic = "retries"
	TopicTimeouts         Topic = "timeouts"
	TopicMirrors          Topic = "mirrors"
	TopicLoadBalancing    Topic = "load-balancing"
	TopicOutlierDetection Topic = "outlier-detection"
	TopicCircuitBreakers  Topic = "circuit-breakers"
	// TopicEndpointHealth is an endpoint's health status, and an unhealthy endpoint that was added
	// or removed.
	TopicEndpointHealth Topic = "endpoint-health"
	TopicHeaders        Topic = "headers"
	TopicTelemetry      Topic = "telemetry" // statistics, access logs and tracing
	// TopicLabels is a name or metadata that only identifies configuration.
	TopicLabels Topic = "labels"
	TopicOther  Topic = "other"
)

// Change is a group of equal differences.
type Change struct {
	// Summary is one sentence without a final period, such as
	// "14 routes of 9 VirtualServices no longer retry on 503".
	Summary string `json:"summary"`
	Kind    Kind   `json:"kind"`
	Op      Op     `json:"op"`
	Topic   Topic  `json:"topic"`
	// Path is the field in Envoy's API, such as "virtual_hosts.routes.route.timeout". It is empty
	// for a whole resource. It has no list keys, except for the names of filters, as in
	// "filter_chains.filters[envoy.filters.network.tcp_proxy].typed_config.idle_timeout".
	Path string `json:"path"`
	// Before and After are the values of the first occurrence. An unset value is nil.
	Before json.RawMessage `json:"before,omitempty"`
	After  json.RawMessage `json:"after,omitempty"`
	// UnknownType names a type or field that this program has no definition of. Its content was
	// compared by field number.
	UnknownType string `json:"unknownType,omitempty"`
	// Signature is what the occurrences have in common. It identifies the change across comparisons.
	Signature string `json:"-"`
	// Proxies and Sources are the sorted unions over all occurrences.
	Proxies     []string     `json:"proxies"`
	Sources     []Source     `json:"sources,omitempty"`
	Occurrences []Occurrence `json:"occurrences"`
}

// Occurrence is one difference in one xDS resource, on all proxies that have it.
type Occurrence struct {
	// Resource is the name of the xDS resource.
	Resource string `json:"resource"`
	// Location is the path with all list keys, such as
	// "virtual_hosts[reviews.shop.svc.cluster.local:80].routes[default prefix=/].route.timeout".
	Location string          `json:"location,omitempty"`
	Before   json.RawMessage `json:"before,omitempty"`
	After    json.RawMessage `json:"after,omitempty"`
	Proxies  []string        `json:"proxies"`
	Sources  []Source        `json:"sources,omitempty"`
	// Consequences lists differences that follow from this one and are not reported on their own,
	// such as the endpoints of a removed cluster.
	Consequences []string `json:"consequences,omitempty"`
}

// Source identifies one of the user's Kubernetes objects.
type Source struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name"`
	File      string `json:"file,omitempty"`
	Line      int    `json:"line,omitempty"`
}

// String returns the object as in "VirtualService shop/reviews".
func (s Source) String() string {
	if s.Namespace == "" {
		return s.Kind + " " + s.Name
	}
	return s.Kind + " " + s.Namespace + "/" + s.Name
}

// ID returns the source without its file and line, which differ between two versions of an object.
func (s Source) ID() Source { return Source{Kind: s.Kind, Namespace: s.Namespace, Name: s.Name} }

// Object is one of the user's objects, to which changes can be traced.
type Object struct {
	Source
	// Spec is the object's spec as JSON. It is read for ServiceEntries, EnvoyFilters, Gateways and routes.
	Spec json.RawMessage
}

// Resource is an xDS resource in protobuf wire format.
type Resource struct {
	Kind Kind
	Name string
	Data []byte
}

// Config holds the resources of each proxy, by the proxy's name. Proxies with an equal resource
// should share one *Resource, so that it is compared once.
type Config map[string][]*Resource
