package usermesh

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// app returns a Deployment and its Service.
func app(namespace, name string) string {
	return fmt.Sprintf(`---
apiVersion: apps/v1
kind: Deployment
metadata: {name: %[2]s, namespace: %[1]s}
spec:
  template:
    metadata: {labels: {app: %[2]s}}
    spec: {containers: [{name: app, ports: [{name: web, containerPort: 8080}], env: [{name: DSN, value: hunter2}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: %[2]s, namespace: %[1]s}
spec: {selector: {app: %[2]s}, ports: [{name: http, port: 80, targetPort: web}]}
`, namespace, name)
}

// doc returns a manifest. A bare group gets the version v1.
func doc(apiVersion, kind, metadata, rest string) string {
	if strings.Contains(apiVersion, ".") && !strings.Contains(apiVersion, "/") {
		apiVersion += "/v1"
	}
	return fmt.Sprintf("---\napiVersion: %s\nkind: %s\nmetadata: {%s}\n%s\n", apiVersion, kind, metadata, rest)
}

func parse(t *testing.T, text string, forced ...string) *Inventory {
	t.Helper()
	inv, err := Parse("mesh.yaml", []byte(text), Options{FullProxies: forced})
	if err != nil {
		t.Fatal(err)
	}
	return inv
}

func loadFiles(t *testing.T, files map[string]string, o Options) (*Inventory, error) {
	t.Helper()
	o.Render.BaseDir = t.TempDir()
	for name, text := range files {
		file := filepath.Join(o.Render.BaseDir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return Load(t.Context(), []string{"."}, o)
}

func find(t *testing.T, inv *Inventory, title string) Object {
	t.Helper()
	i := slices.IndexFunc(inv.Objects, func(o Object) bool { return o.String() == title })
	if i < 0 {
		t.Fatalf("no %s among %v", title, inv.Objects)
	}
	return inv.Objects[i]
}

func asJSON(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}

func proxyNames(inv *Inventory) []string {
	return lists.Map(inv.Proxies, func(p Proxy) string { return string(p.Type) + " " + p.Name })
}

func TestProxies(t *testing.T) {
	t.Parallel()
	namespace := func(name, labels string) string {
		return doc("v1", "Namespace", "name: "+name+", labels: {"+labels+"}", "")
	}
	workload := func(apiVersion, kind, name, metadata string) string {
		return doc(apiVersion, kind, "name: "+name, "spec: {template: {metadata: {"+metadata+"}, spec: {containers: [{name: a}]}}}")
	}
	selecting := func(selector string) string {
		return doc(networking, "Gateway", "name: edge, namespace: shop", "spec: {selector: {"+selector+"}}")
	}
	for name, c := range map[string]struct {
		text string
		want []string
	}{
		"unknown namespace": {app("shop", "cart"), []string{"sidecar shop/cart"}},
		"namespace labels": {namespace("a", "istio-injection: enabled") + namespace("b", "") + namespace("c", "istio.io/rev: x") +
			app("a", "x") + app("b", "x") + app("c", "x"), []string{"sidecar a/x", "sidecar c/x"}},
		"kinds": {workload("apps/v1", "DaemonSet", "x", "") + workload("apps/v1", "StatefulSet", "x", "") +
			workload("apps/v1", "Deployment", "off-", "") + doc("v1", "Pod", "name: p", "spec: {containers: [{name: a}]}") +
			workload("apps/v1", "Deployment", "out", `labels: {sidecar.istio.io/inject: "false"}`),
			[]string{"sidecar default/p", "sidecar default/x", "sidecar default/x-daemonset"}},
		"workloadRef": {workload("apps/v1", "Deployment", "template", "") +
			doc("argoproj.io/v1alpha1", "Rollout", "name: r", "spec: {workloadRef: {kind: Deployment, name: template}}"),
			[]string{"sidecar default/r"}},
		"default gateway": {selecting("istio: ingressgateway"), []string{"router istio-system/istio-ingressgateway"}},
		"own gateway": {selecting("app: edge") +
			workload("apps/v1", "Deployment", "edge", "labels: {app: edge}, annotations: {inject.istio.io/templates: gateway}"),
			[]string{"router default/edge"}},
		"Gateway API": {doc(gatewayAPI, "Gateway", "name: edge", "spec: {gatewayClassName: istio, listeners: [{port: 80}]}"),
			[]string{"router default/edge-istio"}},
		"both APIs": {doc(gatewayAPI, "Gateway", "name: edge", "spec: {gatewayClassName: istio}") + selecting(gatewayNameLabel+": edge"),
			[]string{"router default/edge-istio"}},
		"only resources": {doc(networking, "ServiceEntry", "name: x", "spec: {}") +
			doc("security.istio.io", "AuthorizationPolicy", "name: x", "spec: {selector: {matchLabels: {app: x}}}"),
			[]string{"sidecar default/client", "sidecar default/client-" + manifest.DigestOf(fields{"app": "x"})[:6]}},
		"Ingress": {doc("networking.k8s.io", "Ingress", "name: edge", "spec: {ingressClassName: istio}"),
			[]string{"router istio-system/istio-ingressgateway"}},
	} {
		if diff := cmp.Diff(c.want, proxyNames(parse(t, c.text))); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

func TestOmissions(t *testing.T) {
	t.Parallel()
	route := doc(networking, "VirtualService", "name: x", "spec: {hosts: [a.example.com]}")
	for want, text := range map[string]string{
		`did you mean "VirtualService"`:        doc(networking, "VirtualServce", "name: x", "spec: {}"),
		"expected the group security.istio.io": doc(networking, "AuthorizationPolicy", "name: x", "spec: {}"),
		`did you mean "Service"`:               doc("v1", "service", "name: x", "spec: {}"),
		"Service other/a: ":                    doc(networking, "DestinationRule", "name: x", "spec: {host: a.other.svc.cluster.local}"),
		"ambient mode":                         doc(gatewayAPI, "Gateway", "name: x", "spec: {gatewayClassName: istio-waypoint}"),
		"applies to a waypoint": doc("security.istio.io", "AuthorizationPolicy", "name: x",
			"spec: {targetRefs: [{kind: Service}]}"),
		"GatewayClass nginx": doc(gatewayAPI, "Gateway", "name: x", "spec: {gatewayClassName: nginx}"),
		"Deployment a/x: ambient": doc("v1", "Namespace", "name: a, labels: {istio.io/dataplane-mode: ambient}", "") +
			app("a", "x"),
		"already defined differently": route + strings.Replace(route, "[a.", "[b.", 1),
		"Sidecar x: yaml":             doc(networking, "Sidecar", "name: x", "spec: {egress: ["),
		"did not find expected":       doc(networking, "VirtualService", "name: x", "spec: {hosts: ["),
		"has no metadata.name":        doc(networking, "Sidecar", "", "spec: {}"),
		"labels":                      doc(networking, "Sidecar", "name: x, labels: {a: 1}", "spec: {}"),
		"spec.ports.port":             doc("v1", "Service", "name: x", `spec: {ports: [{port: "80"}]}`),
		"workloadRef Deployment y": doc("argoproj.io/v1alpha1", "Rollout", "name: x",
			"spec: {workloadRef: {kind: Deployment, name: 'y'}}"),
		"flagger.app is not supported": doc("flagger.app", "Canary", "name: x", "spec: {}"),
	} {
		o := Options{}
		o.Render.Namespace = "default"
		inv, err := Parse("mesh.yaml", []byte(app("shop", "cart")+text), o)
		if err != nil {
			t.Fatal(err)
		}
		if len(inv.NotLoaded) != 1 || !strings.Contains(inv.NotLoaded[0].String(), want) ||
			!strings.HasPrefix(inv.NotLoaded[0].Location, "mesh.yaml:") {
			t.Errorf("not loaded: %v, want one with %q", inv.NotLoaded, want)
		}
	}
	if inv := parse(t, app("shop", "cart")+route+route); len(inv.NotLoaded) > 0 {
		t.Errorf("equal duplicates are listed: %v", inv.NotLoaded)
	}
	if _, err := Parse("mesh.yaml", []byte(doc("v1", "ConfigMap", "name: x", "")), Options{}); err == nil ||
		!strings.Contains(err.Error(), "no workload with a sidecar") {
		t.Errorf("error without a proxy: %v", err)
	}
}

func TestRenderedSources(t *testing.T) {
	t.Parallel()
	sidecar := doc(networking, "Sidecar", "name: default", `spec: {egress: [{hosts: ["./*"]}]}`)
	chart := "apiVersion: v2\nname: chart\nversion: 1.0.0\n"
	inv, err := loadFiles(t, map[string]string{
		"app.yaml":                   app("shop", "cart"),
		"overlay/kustomization.yaml": "namespace: shop\nresources: [sidecar.yaml]\n",
		"overlay/sidecar.yaml":       sidecar,
		"good/Chart.yaml":            chart,
		"good/templates/a.yaml":      sidecar,
		"good/templates/b.yaml":      doc(networking, "VirtualService", "name: x", "spec: {hosts: ["),
		"bad/Chart.yaml":             chart,
		"bad/templates/a.yaml":       sidecar + `{{ fail "no" }}`,
	}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, title := range []string{"Sidecar shop/default", "Sidecar default/default"} {
		if got := asJSON(specOf(find(t, inv, title).Content)); got != `{"egress":[{"hosts":["./*"]}]}` {
			t.Errorf("%s has the spec %s", title, got)
		}
	}
	if got := fmt.Sprint(inv.NotLoaded); len(inv.NotLoaded) != 2 || !strings.Contains(got, "good/templates/b.yaml") ||
		!strings.Contains(got, "bad/") {
		t.Errorf("not loaded: %s", got)
	}
}

func TestExport(t *testing.T) {
	t.Parallel()
	inv, err := Load(t.Context(), []string{"testdata/export.yaml"}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"sidecar shop/cart"}, proxyNames(inv)); diff != "" || len(inv.NotLoaded) > 0 {
		t.Errorf("%s, not loaded: %v", diff, inv.NotLoaded)
	}
	for _, unwanted := range []string{"hunter2", "aHVudGVyMg", "managedFields", "172.20.", "creationTimestamp",
		"nodePort", `"istio.io/rev"`} {
		if strings.Contains(asJSON(inv), unwanted) {
			t.Errorf("the inventory contains %s", unwanted)
		}
	}
	older, newer := find(t, inv, "DestinationRule shop/z-older"), find(t, inv, "DestinationRule shop/a-newer")
	if older.Wave != 0 || newer.Wave != 1 || older.Location == newer.Location {
		t.Errorf("the older rule is in wave %d at %s, the newer in wave %d at %s", older.Wave, older.Location, newer.Wave, newer.Location)
	}
	if got := tree.MapsAt(find(t, inv, "EndpointSlice shop/cart.0-0").Content.Object, "endpoints"); len(got) != 3 {
		t.Errorf("want a ready endpoint for each revision and one unready, got %v", got)
	}
	find(t, inv, "EndpointSlice shop/database-1")
	if got, want := asJSON(inv.Settings.Env)+asJSON(inv.Settings.MeshConfig),
		`{"PILOT_TRACE_SAMPLING":"1.5"}{"trustDomain":"shop"}`; got != want {
		t.Errorf("settings %s, want %s", got, want)
	}
	var stored Inventory
	if err := json.Unmarshal([]byte(asJSON(inv)), &stored); err != nil || asJSON(stored) != asJSON(inv) {
		t.Errorf("the inventory changes when it is stored: %v", err)
	}
}

func TestCredentialsAreReplaced(t *testing.T) {
	t.Parallel()
	inv := parse(t, app("shop", "cart")+
		doc(networking, "VirtualService", "name: x", `spec: {http: [{match: [{headers: {x-api-key: {exact: hunter2}}}], `+
			`headers: {request: {set: {Authorization: hunter2}}}}]}`)+
		doc(networking, "Gateway", "name: x", "spec: {servers: [{tls: {credentialName: kept1, privateKey: /kept2}}]}")+
		doc(networking, "EnvoyFilter", "name: x", `spec: {configPatches: [{patch: {value: {header: {key: x-token, value: hunter2}, `+
			`inline_code: "add('Bearer hunter2hunter2hunter2')"}}}]}`)+
		doc("extensions.istio.io", "WasmPlugin", "name: x", `spec: {url: "https://me:hunter2@example.com/kept3", imagePullSecret: kept4, `+
			`vmConfig: {env: [{name: A, value: hunter2}]}, pluginConfig: {client_secret: hunter2}}`)+
		doc("security.istio.io", "RequestAuthentication", "name: x",
			`spec: {jwtRules: [{issuer: a, jwksUri: "https://example.com/kept5"}]}`))
	text := asJSON(inv)
	if strings.Contains(text, "hunter2") || strings.Contains(text, "jwksUri") || strings.Count(text, "kept") != 5 {
		t.Errorf("inventory: %s", text)
	}
}

func TestSettings(t *testing.T) {
	t.Parallel()
	const values = `{meshConfig: {trustDomain: shop}, pilot: {env: {A: true, API_TOKEN: hunter2, LD_PRELOAD: x}, replicaCount: 2}, ` +
		`compatibilityVersion: "1.29"}`
	const want = `{"compatibilityVersion":"1.29","meshConfig":{"trustDomain":"shop"},"pilot":{"env":{"A":true}}}null`
	application := func(name, values string) string {
		return doc("argoproj.io/v1alpha1", "Application", "name: "+name,
			"spec: {project: default, destination: {namespace: istio-system}, "+
				"source: {repoURL: 'https://example.com/istio', chart: "+name+", helm: {valuesObject: "+values+"}}}")
	}
	for name, c := range map[string]struct {
		text   string
		isFile bool
		want   string
	}{
		"values":      {values, true, want},
		"mesh config": {"trustDomain: shop\r\n", true, `null{"trustDomain":"shop"}`},
		"Application": {application("istiod", values) + application("base", "{}"), false, want},
		"HelmRelease": {doc("helm.toolkit.fluxcd.io/v2", "HelmRelease", "name: mesh",
			"spec: {chart: {spec: {chart: istiod, sourceRef: {kind: HelmRepository, name: istio}}}, values: "+values+"}"), false, want},
		"IstioOperator": {"apiVersion: install.istio.io/v1alpha1\nkind: IstioOperator\n" +
			"spec: {profile: minimal, compatibilityVersion: '1.29', " +
			"meshConfig: {trustDomain: shop}, components: {pilot: {k8s: {env: [{name: A, value: true}]}}}}", true, want},
		"ConfigMap":  {doc("v1", "ConfigMap", "name: istio", "data: {mesh: 'trustDomain: shop'}"), true, `null{"trustDomain":"shop"}`},
		"two":        {application("istiod", values) + application("istiod", "{}"), false, "configure istiod differently"},
		"misspelled": {"meshconfig: {}", true, `did you mean "meshConfig"`},
		"mixed":      {"pilot: {}\ntrustDomain: shop", true, "move those below meshConfig"},
		"empty":      {"", true, "istiod.yaml: expected istiod's Helm values"},
		"syntax":     {"meshConfig: [", true, "istiod.yaml: yaml: line 1"},
		"other":      {app("a", "b"), true, "istiod.yaml: expected istiod's Helm values"},
	} {
		o := Options{}
		if c.isFile {
			o.SettingsFile = "istiod.yaml"
		}
		inv, err := loadFiles(t, map[string]string{"app.yaml": app("shop", "cart"), "istiod.yaml": c.text}, o)
		got := fmt.Sprint(err)
		if err == nil {
			got = asJSON(inv.Settings.Values) + asJSON(inv.Settings.MeshConfig)
			if len(inv.NotLoaded) > 0 {
				t.Errorf("%s: not loaded: %v", name, inv.NotLoaded)
			}
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// largeMesh returns a mesh with ten services in each namespace.
func largeMesh(services int) string {
	var text strings.Builder
	for i := range services {
		text.WriteString(app(fmt.Sprint("team", i/10), fmt.Sprint("app", i)))
	}
	return text.String()
}

func fullProxies(inv *Inventory) []string {
	return lists.Map(lists.Filter(inv.Proxies, func(p Proxy) bool { return !p.InboundOnly }), func(p Proxy) string { return p.Name })
}

func TestOutboundConfigurationIsFetchedOncePerScope(t *testing.T) {
	t.Parallel()
	const in = "name: x, namespace: team5"
	for name, c := range map[string]struct{ text, want string }{
		"plain":        {"", ""},
		"own rule":     {doc(networking, "DestinationRule", in, "spec: {host: app51}"), ""},
		"client rule":  {doc(networking, "DestinationRule", in, "spec: {host: app1.team0.svc.cluster.local}"), "team5/app50"},
		"exportTo":     {doc(networking, "VirtualService", in, "spec: {hosts: [app51], exportTo: [team6]}"), "team6/app60"},
		"sourceLabels": {doc(networking, "VirtualService", in, "spec: {http: [{match: [{sourceLabels: {app: app77}}]}]}"), "team7/app77"},
		"Sidecar":      {doc(networking, "Sidecar", in, `spec: {egress: [{hosts: ["./*"]}]}`), "team5/app50"},
		"EnvoyFilter": {doc(networking, "EnvoyFilter", in,
			"spec: {workloadSelector: {labels: {app: app55}}, configPatches: [{}]}"), "team5/app55"},
		"inbound": {doc(networking, "EnvoyFilter", in, "spec: {configPatches: [{match: {context: SIDECAR_INBOUND}}]}"), ""},
	} {
		inv := parse(t, largeMesh(100)+c.text)
		if diff := cmp.Diff(strings.Fields("team0/app0 "+c.want), fullProxies(inv)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
		total := len(fullProxies(inv))
		for _, p := range inv.Proxies {
			total += p.Represents
			if p.InboundOnly {
				find(t, inv, "Sidecar "+p.Namespace+"/"+find(t, inv, "Pod "+p.Name).Content.GetLabels()[inboundOnlyLabel])
			}
		}
		if total != 100 {
			t.Errorf("%s: %d proxies are fetched or represented", name, total)
		}
	}
}

func TestTooManyScopesAreListed(t *testing.T) {
	t.Parallel()
	text := largeMesh(200)
	for i := range 200 {
		text += doc("telemetry.istio.io", "Telemetry", fmt.Sprintf("name: t%d, namespace: team%d", i, i/10),
			fmt.Sprintf("spec: {selector: {matchLabels: {app: app%d}}}", i))
	}
	if inv := parse(t, text); len(fullProxies(inv)) != 100 || len(inv.NotLoaded) != 100 {
		t.Errorf("%d proxies are fetched and %d listed, want 100 of each", len(fullProxies(inv)), len(inv.NotLoaded))
	}
}

func TestTwoVersionsCanBeCompared(t *testing.T) {
	t.Parallel()
	before := largeMesh(400)
	after := before + doc(networking, "Sidecar", "name: x, namespace: team5", `spec: {egress: [{hosts: ["./*"]}]}`)
	for i := range 400 { // enough for some addresses to collide
		after += doc("v1", "Service", fmt.Sprintf("name: new%d, namespace: added", i), "spec: {ports: [{port: 80}]}")
	}
	forced := FullProxies(parse(t, before), parse(t, after))
	if !slices.Contains(forced, "service:added/new0") {
		t.Fatal("no addresses collide")
	}
	a, b := parse(t, before, forced...), parse(t, after, forced...)
	if diff := cmp.Diff(fullProxies(a), fullProxies(b)) + cmp.Diff(a.addresses, b.addresses); diff != "" {
		t.Error(diff)
	}
	if got := FullProxies(parse(t, largeMesh(30)), parse(t, largeMesh(31))); len(got) > 0 {
		t.Errorf("a small mesh needs %v", got)
	}
}

func TestOrderOfDocumentsDoesNotMatter(t *testing.T) {
	t.Parallel()
	documents := strings.Split(largeMesh(100), "---\n")
	a := parse(t, strings.Join(documents, "---\n"))
	slices.Reverse(documents)
	contents := func(inv *Inventory) []string {
		return lists.Map(inv.Objects, func(o Object) string { return asJSON(o.Content) })
	}
	if diff := cmp.Diff(contents(a), contents(parse(t, strings.Join(documents, "---\n")))); diff != "" {
		t.Error(diff)
	}
}

func TestServicesOfOnePodHaveAFixedOrder(t *testing.T) {
	t.Parallel()
	service := func(name, app string) string {
		return doc("v1", "Service", "name: "+name+", namespace: shop", "spec: {selector: {app: "+app+"}, ports: [{port: 80}]}")
	}
	inv := parse(t, app("shop", "web")+service("web-canary", "web")+service("web-stable", "web")+app("shop", "web-admin"))
	for name, want := range map[string]int{"web": 0, "web-canary": 1, "web-stable": 1, "web-admin": 0} {
		if got := find(t, inv, "Service shop/"+name).Wave; got != want {
			t.Errorf("Service %s is in wave %d, want %d", name, got, want)
		}
	}
}

func TestApply(t *testing.T) {
	t.Parallel()
	inv := parse(t, largeMesh(12)+doc(gatewayAPI, "Gateway", "name: edge, namespace: team0",
		"spec: {gatewayClassName: istio, listeners: [{port: 443, tls: {certificateRefs: [{name: tls}]}}]}"))
	var mu sync.Mutex
	var created, services []string
	err := inv.Apply(t.Context(), func(_ context.Context, o *unstructured.Unstructured) error {
		mu.Lock()
		defer mu.Unlock()
		created = append(created, o.GetKind())
		if o.GetKind() == "Service" {
			services = append(services, o.GetName())
		}
		if o.GetKind() != "Secret" {
			return nil
		}
		certificate, _ := base64.StdEncoding.DecodeString(tree.StringAt(o.Object, "data", "tls.crt"))
		key, _ := base64.StdEncoding.DecodeString(tree.StringAt(o.Object, "data", "tls.key"))
		_, err := tls.X509KeyPair(certificate, key)
		return err
	})
	if err != nil || len(created) != len(inv.Objects) || created[0] != "Namespace" || !slices.IsSorted(services) {
		t.Errorf("error %v, created %v, Services %v", err, created, services)
	}
	if find(t, inv, "Secret team0/tls").Content.Object["data"] != nil {
		t.Error("the inventory holds the Secret's data")
	}
}
