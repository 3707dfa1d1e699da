package istio

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"strings"

	core "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	"google.golang.org/protobuf/types/known/structpb"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/recording"
)

// meshConfig holds fields of istiod's effective mesh config, as /debug/mesh returns it.
type meshConfig struct {
	DefaultConfig      map[string]any         `json:"defaultConfig"`
	TrustDomain        string                 `json:"trustDomain"`
	RootNamespace      string                 `json:"rootNamespace"`
	DiscoverySelectors []metav1.LabelSelector `json:"discoverySelectors"`
}

// proxyConfigResource is a ProxyConfig of networking.istio.io.
type proxyConfigResource struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Selector             struct{ MatchLabels map[string]string }
		EnvironmentVariables map[string]any
	}
}

// injector derives what the sidecar injector and pilot-agent tell istiod about a proxy
// (files/injection-template.yaml of the istiod chart, and GetNodeMetaData, pkg/bootstrap/config.go:677, 1.31).
type injector struct {
	settings     *settings
	mesh         meshConfig
	proxyConfigs []proxyConfigResource // oldest first
}

// proxyConfig merges the mesh's default, the ProxyConfig resources and the pod's annotation
// (EffectiveProxyConfig, pilot/pkg/model/proxy_config.go, 1.31). It also returns the proxyMetadata.
func (in *injector) proxyConfig(p recording.XDSProxy) (config, env map[string]any, err error) {
	env = map[string]any{}
	addEnv := func(from any) {
		values, _ := from.(map[string]any)
		for name, value := range values {
			env[name] = fmt.Sprint(value)
		}
	}
	addResource := func(namespace string, hasSelector bool) {
		for _, r := range in.proxyConfigs {
			selector := r.Spec.Selector.MatchLabels
			if r.Namespace == namespace && len(selector) > 0 == hasSelector && labels.SelectorFromSet(selector).Matches(labels.Set(p.Labels)) {
				addEnv(r.Spec.EnvironmentVariables)
				return
			}
		}
	}
	var annotated map[string]any
	if err := yaml.Unmarshal([]byte(p.Annotations["proxy.istio.io/config"]), &annotated); err != nil {
		return nil, nil, fmt.Errorf("invalid annotation proxy.istio.io/config: %w", err)
	}
	annotated = withJSONNames(annotated)
	addEnv(in.mesh.DefaultConfig["proxyMetadata"])
	addResource(in.mesh.RootNamespace, false)
	addResource(p.Namespace, false)
	addEnv(annotated["proxyMetadata"])
	addResource(p.Namespace, true)
	config = map[string]any{}
	maps.Copy(config, in.mesh.DefaultConfig)
	maps.Copy(config, annotated)
	config["proxyMetadata"] = env
	if own, ok := annotated["proxyHeaders"].(map[string]any); ok {
		inMesh, _ := in.mesh.DefaultConfig["proxyHeaders"].(map[string]any)
		config["proxyHeaders"] = mergeProxyHeaders(inMesh, withJSONNames(own))
	}
	return config, env, nil
}

// inheritedHeaders are the fields of the mesh's proxyHeaders that a pod's own block keeps unless it sets
// them. It discards the others (correctProxyHeaders, pkg/config/mesh/mesh.go:158, 1.30.2).
var inheritedHeaders = []string{"forwardedClientCert", "requestId", "attemptCount", "server", "envoyDebugHeaders"}

func mergeProxyHeaders(inMesh, own map[string]any) map[string]any {
	merged := maps.Clone(own)
	for _, field := range inheritedHeaders {
		isUnset := own[field] == nil || own[field] == "UNDEFINED" // the zero value of forwardedClientCert
		if isUnset && inMesh[field] != nil {
			merged[field] = inMesh[field]
		}
	}
	return merged
}

// withJSONNames returns the fields of a protobuf message that are set, named as istiod prints them. Users
// may also write proxy_headers for proxyHeaders.
func withJSONNames(message map[string]any) map[string]any {
	out := map[string]any{}
	for name, value := range message {
		if value != nil {
			out[wordStart.ReplaceAllStringFunc(name, func(s string) string { return strings.ToUpper(s[1:]) })] = value
		}
	}
	return out
}

var wordStart = regexp.MustCompile(`_[a-z]`)

// node returns the proxy's xDS node.
func (in *injector) node(p recording.XDSProxy) (*core.Node, error) {
	config, env, err := in.proxyConfig(p)
	if err != nil {
		return nil, err
	}
	meshID, _ := config["meshId"].(string)
	metadata := map[string]any{
		"PROXY_CONFIG": config, "ISTIO_VERSION": p.Version, "NAMESPACE": p.Namespace, "NAME": p.Pod, "WORKLOAD_NAME": p.Workload,
		"INSTANCE_IPS": p.IP, "SERVICE_ACCOUNT": cmp.Or(p.ServiceAccount, "default"), "LABELS": p.Labels, "ANNOTATIONS": p.Annotations,
		"CLUSTER_ID": in.settings.env["CLUSTER_ID"], "MESH_ID": cmp.Or(meshID, in.mesh.TrustDomain),
		"NETWORK":           cmp.Or(p.Labels["topology.istio.io/network"], in.settings.network),
		"ENVOY_STATUS_PORT": 15021, "ENVOY_PROMETHEUS_PORT": 15090,
	}
	kind := "router"
	if !p.IsGateway {
		mode, _ := config["interceptionMode"].(string)
		kind, metadata["INTERCEPTION_MODE"] = "sidecar", cmp.Or(p.Annotations["sidecar.istio.io/interceptionMode"], mode, "REDIRECT")
	}
	for name, value := range env {
		if key, ok := strings.CutPrefix(name, "ISTIO_META_"); ok {
			metadata[key] = value
		}
	}
	for key, value := range p.Metadata {
		metadata[key] = value
	}
	text, err := json.Marshal(metadata)
	if err != nil {
		return nil, err
	}
	node := &core.Node{
		Id:      fmt.Sprintf("%s~%s~%s.%s~%[4]s.svc.%s", kind, p.IP, p.Pod, p.Namespace, in.settings.domain),
		Cluster: p.Workload + "." + p.Namespace, UserAgentName: "envoy", Metadata: &structpb.Struct{},
	}
	return node, node.Metadata.UnmarshalJSON(text)
}
