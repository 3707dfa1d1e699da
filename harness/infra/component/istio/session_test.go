package istio

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/recording"
)

func TestOnlyFeatureFlagsReachIstiod(t *testing.T) {
	t.Parallel()
	for variable, isKept := range map[string]bool{
		"DISABLE_SHADOW_HOST_SUFFIX=false": true, "A_FUTURE_FLAG=1m30s": true, "PILOT_JWT_ENABLE_REMOTE_JWKS=hybrid": true,
		"PILOT_ENABLE_GATEWAY_API=false": true, "PILOT_ENVOY_FILTER_STATS=true": true, "CLUSTER_ID=east": true,
		"A_FUTURE_ADDRESS=ca.example:443": false, "OTEL_TRACES_EXPORTER=otlp": false, "no_proxy=*": false, "HTTPS_PROXY=": false,
		"LD_PRELOAD=1": false, "ENABLE_CA_SERVER=true": false, "PILOT_MULTICLUSTER_KUBECONFIG_PATH=/kube": false,
		"RESOLVE_HOSTNAME_GATEWAYS=true": false, "BLOCKED_CIDRS_IN_JWKS_URIS=": false, "PILOT_DEBOUNCE_AFTER=1h": false,
	} {
		name, value, _ := strings.Cut(variable, "=")
		s := &settings{env: map[string]string{name: value}}
		s.isolateEnv(component.IstiodSettings{Env: map[string]string{name: value}})
		got, isSet := s.env[name]
		if (isSet && got == value) != isKept || (len(s.substitutions) == 0) != isKept {
			t.Errorf("%s became %q with the substitutions %q", variable, got, s.substitutions)
		}
	}
}

func TestMeshConfigKeepsIstiodLocal(t *testing.T) {
	t.Parallel()
	s := &settings{mesh: map[string]any{"config_sources": []any{"xds://other.example"}, "discoverySelectors": []any{"user"}}}
	s.isolateMesh()
	if got := fmt.Sprint(s.mesh); len(s.mesh) != 1 || !strings.Contains(got, markerNamespace) || len(s.substitutions) != 1 {
		t.Errorf("got %s with the substitutions %q", got, s.substitutions)
	}
}

func TestNodeMergesProxyConfig(t *testing.T) {
	t.Parallel()
	in := injector{settings: &settings{domain: "corp"}, mesh: meshConfig{RootNamespace: Namespace, DefaultConfig: map[string]any{
		"proxyMetadata": map[string]any{"ISTIO_META_A": "mesh", "ISTIO_META_B": "mesh", "ISTIO_META_C": "mesh"}}}}
	if err := json.Unmarshal([]byte(`[
		{"metadata": {"namespace": "shop"}, "spec": {"environmentVariables": {"ISTIO_META_B": "namespace"}}},
		{"metadata": {"namespace": "shop"}, "spec": {"selector": {"matchLabels": {"app": "x"}}, "environmentVariables": {"ISTIO_META_A": "x"}}}
	]`), &in.proxyConfigs); err != nil {
		t.Fatal(err)
	}
	node, err := in.node(recording.XDSProxy{Namespace: "shop", Pod: "cart-0", IP: "10.0.0.1",
		Annotations: map[string]string{"proxy.istio.io/config": "{interceptionMode: TPROXY, proxyMetadata: {ISTIO_META_C: true}}"}})
	if err != nil {
		t.Fatal(err)
	}
	m := node.Metadata.AsMap()
	got := fmt.Sprintln(node.Id, m["A"], m["B"], m["C"], m["INTERCEPTION_MODE"])
	if want := "sidecar~10.0.0.1~cart-0.shop~shop.svc.corp mesh namespace true TPROXY\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNodeMergesProxyHeaders(t *testing.T) {
	t.Parallel()
	const inMesh = `{"forwardedClientCert":"SANITIZE","preserveHttp1HeaderCase":true,"server":{"value":"mesh"}}`
	in := injector{}
	if err := json.Unmarshal([]byte(`{"defaultConfig": {"proxyHeaders": `+inMesh+`}}`), &in.mesh); err != nil {
		t.Fatal(err)
	}
	const withoutID = `{"forwardedClientCert":"SANITIZE","requestId":{"disabled":true},"server":{"value":"mesh"}}`
	for annotation, want := range map[string]string{
		"":                   inMesh,
		"proxyHeaders: null": inMesh,
		"proxyHeaders: {requestId: {disabled: true}}":                                 withoutID,
		"proxy_headers: {request_id: {disabled: true}}":                               withoutID,
		"proxyHeaders: {requestId: {disabled: true}, forwardedClientCert: UNDEFINED}": withoutID,
		"proxyHeaders: {server: {disabled: true}, forwardedClientCert: FORWARD_ONLY}": `{"forwardedClientCert":"FORWARD_ONLY","server":{"disabled":true}}`,
	} {
		config, _, err := in.proxyConfig(recording.XDSProxy{Annotations: map[string]string{"proxy.istio.io/config": annotation}})
		if got, _ := json.Marshal(config["proxyHeaders"]); err != nil || string(got) != want || len(config) != 2 {
			t.Errorf("%q: got %v, %v; want the headers %s", annotation, config, err, want)
		}
	}
}

func TestRejections(t *testing.T) {
	t.Parallel()
	objects, err := incluster.DecodeManifests(strings.NewReader(`
apiVersion: networking.istio.io/v1alpha3
kind: EnvoyFilter
metadata: {namespace: shop, name: lua}
spec:
  configPatches: [{applyTo: HTTP_FILTER}, {applyTo: HTTP_ROUTE}, {applyTo: CLUSTER, patch: {operation: ADD}}, {applyTo: BOOTSTRAP},
    {applyTo: NETWORK_FILTER, patch: {operation: INSERT_BEFORE}}]`))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range slices.Concat(rejectionsInMetrics([]recording.Sample{
		{Series: envoyFilterMetric, Labels: map[string]string{"name": "shop/lua", "patch": "route", "result": "applied"}, Value: 1},
		{Series: rejectedConfigsMetric, Labels: map[string]string{"name": "edge/public"}, Value: 3},
	}, objects), rejectionsInLog("T\tinfo\tskipping\nT\twarn\tslow request\nT\twarn\tmodel\tignored rule:\n\t* why\nT\tinfo\tdone\n")) {
		got = append(got, r.Namespace+"/"+r.Name+": "+r.Message)
	}
	want := []string{"edge/public: istiod ignored a server of the Gateway", "shop/lua: no HTTP_FILTER patch applied to any proxy",
		"/: model ignored rule: * why"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
