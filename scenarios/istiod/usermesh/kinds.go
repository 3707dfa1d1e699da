package usermesh

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/suggest"
)

type (
	kind   = schema.GroupKind
	fields = map[string]any
)

func kindOf(o *unstructured.Unstructured) kind { return o.GroupVersionKind().GroupKind() }

const (
	networking             = "networking.istio.io"
	gatewayAPI             = "gateway.networking.k8s.io"
	experimentalGatewayAPI = "gateway.networking.x-k8s.io"
)

var (
	kindNamespace      = kind{Kind: "Namespace"}
	kindService        = kind{Kind: "Service"}
	kindServiceAccount = kind{Kind: "ServiceAccount"}
	kindConfigMap      = kind{Kind: "ConfigMap"}
	kindSecret         = kind{Kind: "Secret"}
	kindPod            = kind{Kind: "Pod"}
	kindEndpoints      = kind{Kind: "Endpoints"}
	kindEndpointSlice  = kind{Group: "discovery.k8s.io", Kind: "EndpointSlice"}
	kindDeployment     = kind{Group: "apps", Kind: "Deployment"}
	kindRollout        = kind{Group: "argoproj.io", Kind: "Rollout"}
	kindIngress        = kind{Group: "networking.k8s.io", Kind: "Ingress"}
	kindIngressClass   = kind{Group: "networking.k8s.io", Kind: "IngressClass"}
	kindCRD            = kind{Group: "apiextensions.k8s.io", Kind: "CustomResourceDefinition"}
	kindOperator       = kind{Group: "install.istio.io", Kind: "IstioOperator"}

	kindVirtualService  = kind{Group: networking, Kind: "VirtualService"}
	kindDestinationRule = kind{Group: networking, Kind: "DestinationRule"}
	kindServiceEntry    = kind{Group: networking, Kind: "ServiceEntry"}
	kindSidecar         = kind{Group: networking, Kind: "Sidecar"}
	kindIstioGateway    = kind{Group: networking, Kind: "Gateway"}
	kindGateway         = kind{Group: gatewayAPI, Kind: "Gateway"}
	kindGatewayClass    = kind{Group: gatewayAPI, Kind: "GatewayClass"}
)

var clusterScoped = []kind{kindNamespace, kindCRD, kindGatewayClass, kindIngressClass}

// configKinds lists by API group the kinds that configure the mesh. The API server checks their versions.
var configKinds = map[string][]string{
	networking: {"VirtualService", "DestinationRule", "Gateway", "ServiceEntry", "Sidecar", "EnvoyFilter", "ProxyConfig",
		"WorkloadEntry", "WorkloadGroup"},
	"security.istio.io":   {"AuthorizationPolicy", "PeerAuthentication", "RequestAuthentication"},
	"telemetry.istio.io":  {"Telemetry"},
	"extensions.istio.io": {"WasmPlugin", "TrafficExtension"},
	gatewayAPI: {"GatewayClass", "Gateway", "ListenerSet", "HTTPRoute", "GRPCRoute", "TCPRoute", "TLSRoute", "UDPRoute",
		"ReferenceGrant", "BackendTLSPolicy"},
	experimentalGatewayAPI: {"XListenerSet", "XBackendTrafficPolicy"},
}

// workloadKinds are in the order in which they claim a name.
var workloadKinds = []kind{kindRollout, kindDeployment, {Group: "apps", Kind: "StatefulSet"}, {Group: "apps", Kind: "DaemonSet"},
	{Group: "apps", Kind: "ReplicaSet"}, {Kind: "ReplicationController"}, {Group: "apps.openshift.io", Kind: "DeploymentConfig"},
	{Group: "batch", Kind: "CronJob"}, {Group: "batch", Kind: "Job"}}

var otherKinds = []kind{kindNamespace, kindService, kindServiceAccount, kindPod, kindEndpoints, kindEndpointSlice, kindIngress,
	kindIngressClass, kindOperator}

// unsupportedGroups have kinds that istiod reads or that create routes, and that are not loaded.
var unsupportedGroups = []string{"multicluster.x-k8s.io", "inference.networking.k8s.io", "inference.networking.x-k8s.io",
	"serving.knative.dev", "flagger.app", "sailoperator.io", "maistra.io"}

func isGatewayAPI(group string) bool { return group == gatewayAPI || group == experimentalGatewayAPI }

// classify reports whether the loader needs an object. It returns an error for one that may affect the
// mesh and cannot be loaded.
func classify(o manifest.Object) (isNeeded bool, err error) {
	k := kindOf(o.Unstructured)
	switch {
	case slices.Contains(configKinds[k.Group], k.Kind), slices.Contains(workloadKinds, k), slices.Contains(otherKinds, k):
		return true, nil
	case k == kindConfigMap:
		return o.GetName() == "istio" || strings.HasPrefix(o.GetName(), "istio-") && o.GetLabels()[revisionLabel] != "", nil
	case k == kindCRD:
		_, group, _ := strings.Cut(o.GetName(), ".")
		return isGatewayAPI(group), nil
	case slices.Contains(unsupportedGroups, k.Group):
		return false, fmt.Errorf("the API group %s is not supported", k.Group)
	}
	isMeshGroup := strings.HasSuffix(k.Group, "istio.io") || isGatewayAPI(k.Group)
	for _, group := range slices.Sorted(maps.Keys(configKinds)) {
		if slices.Contains(configKinds[group], k.Kind) && (isMeshGroup || k.Group == "" || suggest.Distance(k.Group, group) <= 2) {
			return false, fmt.Errorf("apiVersion is %q, expected the group %s", o.GetAPIVersion(), group)
		}
	}
	if isMeshGroup {
		return false, fmt.Errorf("unknown kind %q in %s%s", k.Kind, k.Group, suggest.DidYouMean(k.Kind, configKinds[k.Group]))
	}
	for _, known := range []kind{kindService, kindNamespace, kindConfigMap, kindDeployment, kindRollout} {
		switch {
		case k.Kind == known.Kind && (k.Group == "" || k.Group == "extensions"):
			return false, fmt.Errorf("apiVersion is %q, expected the group %s", o.GetAPIVersion(), known.Group)
		case k.Group == known.Group && suggest.Distance(strings.ToLower(k.Kind), strings.ToLower(known.Kind)) <= 1:
			return false, fmt.Errorf("unknown kind %q, did you mean %q?", k.Kind, known.Kind)
		}
	}
	return false, nil
}

// checkMetadata rejects the metadata that the accessors of an unstructured object would silently drop.
func checkMetadata(o manifest.Object) error {
	var typed struct {
		Metadata metav1.ObjectMeta `json:"metadata"`
	}
	if err := manifest.ConvertUnstructured(fields{"metadata": o.Object["metadata"]}, &typed); err != nil {
		return err
	}
	if namespace := o.GetNamespace(); namespace != "" && validation.IsDNS1123Label(namespace) != nil {
		return fmt.Errorf("%q is not a valid name for a namespace", namespace)
	}
	if validation.IsDNS1123Subdomain(o.GetName()) != nil {
		return fmt.Errorf("%q is not a valid name", o.GetName())
	}
	return nil
}
