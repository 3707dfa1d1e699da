// Package usermesh reads a user's manifests into an [Inventory]: the objects that istiod needs, its
// settings, the proxies to simulate, and everything that was not loaded. The same manifests always give
// the same inventory, and it holds no Secret and no environment variable of an application.
package usermesh

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// An Inventory describes a mesh. It is stored in a recording's header.
type Inventory struct {
	// Objects are the user's objects and the generated ones, in the order in which Apply creates them.
	Objects  []Object `json:"objects"`
	Settings Settings `json:"settings"`
	// Proxies are sorted by name.
	Proxies   []Proxy    `json:"proxies"`
	NotLoaded []Omission `json:"notLoaded,omitempty"`
	// Notes state what was assumed or replaced.
	Notes []string `json:"notes,omitempty"`
	// Digest is a hash of the objects, the settings and the proxies.
	Digest string `json:"digest"`
	// CRDs are the user's definitions of Gateway API kinds. They replace the default ones of the same
	// name. They are large, and are not stored with the inventory.
	CRDs []*unstructured.Unstructured `json:"-"`

	// addresses maps the names of pods and Services to their IP addresses.
	addresses map[string]string
}

// GatewayAPIKinds returns the kinds of the Gateway API that the objects have. They need CRDs.
func (inv *Inventory) GatewayAPIKinds() []string {
	var out []string
	for _, o := range inv.Objects {
		if k := kindOf(o.Content); isGatewayAPI(k.Group) && !slices.Contains(out, k.Kind) {
			out = append(out, k.Kind)
		}
	}
	return out
}

// An Object is one object to create. Only Pods have a status.
type Object struct {
	Content *unstructured.Unstructured `json:"content"`
	// Location is the file and line, such as "shop/routes.yaml:12". It is empty for a generated object.
	Location string `json:"location,omitempty"`
	// Wave orders creation. Istio resolves conflicts by creation time, which has a resolution of one
	// second, so each wave starts in a new second.
	Wave int `json:"wave,omitempty"`
}

// String returns the kind and name, such as "VirtualService shop/cart".
func (o Object) String() string {
	name := o.Content.GetName()
	if namespace := o.Content.GetNamespace(); namespace != "" {
		name = namespace + "/" + name
	}
	return o.Content.GetKind() + " " + name
}

// Settings configure istiod. Values need the chart of the istiod that runs. MeshConfig, MeshNetworks and
// Env take precedence over what the chart makes of Values.
type Settings struct {
	// Values are Helm values of the istiod chart, such as meshConfig, pilot.env, global, profile and
	// compatibilityVersion.
	Values map[string]any `json:"values,omitempty"`
	// MeshConfig and MeshNetworks come from the istio ConfigMap or from a MeshConfig file.
	MeshConfig   map[string]any `json:"meshConfig,omitempty"`
	MeshNetworks map[string]any `json:"meshNetworks,omitempty"`
	// Env holds the feature flags of the user's istiod Deployment.
	Env map[string]string `json:"env,omitempty"`
	// RootNamespace holds the configuration that applies to the whole mesh.
	RootNamespace string `json:"rootNamespace"`
	// Sources are the locations of the settings. Without any, Istio's defaults apply.
	Sources []string `json:"sources,omitempty"`
}

// A ProxyType is the first part of an xDS node id.
type ProxyType string

// The types of proxies.
const (
	Sidecar ProxyType = "sidecar"
	Gateway ProxyType = "router"
)

// A Proxy is the sidecar or gateway of one workload. Its Pod is among the inventory's objects.
type Proxy struct {
	// Name is the workload's namespace and name, such as "shop/cart".
	Name           string            `json:"name"`
	Type           ProxyType         `json:"type"`
	Namespace      string            `json:"namespace"`
	Workload       string            `json:"workload"`
	Pod            string            `json:"pod"`
	IP             string            `json:"ip"`
	ServiceAccount string            `json:"serviceAccount"`
	Labels         map[string]string `json:"labels,omitempty"`
	// Annotations are the pod's Istio annotations, such as proxy.istio.io/config.
	Annotations map[string]string `json:"annotations,omitempty"`
	// Metadata holds further node metadata that the pod sets, such as INTERCEPTION_MODE.
	Metadata map[string]string `json:"metadata,omitempty"`
	// Location is the source of the workload, or of the Gateway for which one was generated.
	Location string `json:"location,omitempty"`

	// Scope is equal for proxies to which the same outbound configuration applies.
	Scope string `json:"scope,omitempty"`
	// InboundOnly reports that a generated Sidecar resource hides all services from this proxy. In a
	// large mesh, one proxy of each scope receives the outbound configuration for the others.
	InboundOnly bool `json:"inboundOnly,omitempty"`
	// Represents is the number of inbound-only proxies for which this one receives it.
	Represents int `json:"represents,omitempty"`
}

// An Omission is an object or a source that may affect the mesh and was not loaded.
type Omission struct {
	// Object is a kind and a name. It is empty for a file.
	Object   string `json:"object,omitempty"`
	Location string `json:"location,omitempty"`
	Reason   string `json:"reason"`
}

func (o Omission) String() string {
	text := o.Reason
	for _, prefix := range []string{o.Object, o.Location} {
		if prefix != "" {
			text = prefix + ": " + text
		}
	}
	return text
}
