package traefik

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/model/routers"
)

const testNamespace = "drill"

// strategies has a Rollout strategy for each kind of route in testdata/routes.yaml.
var strategies = map[routers.Kind]string{
	routers.None:       "{blueGreen: {activeService: stable}}",
	routers.NGINX:      canaryWith("nginx: {stableIngress: shop}"),
	routers.Traefik:    canaryWith("traefik: {weightedTraefikServiceName: shop}"),
	routers.GatewayAPI: canaryWith("plugins: {argoproj-labs/gatewayAPI: {httpRoute: shop}}"),
}

func canaryWith(routing string) string {
	return "{canary: {stableService: stable, canaryService: canary, trafficRouting: {" + routing + "}}}"
}

func parse(t *testing.T, text string) (out []*unstructured.Unstructured) {
	t.Helper()
	for document := range strings.SplitSeq(text, "\n---\n") {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(document), o); err != nil {
			t.Fatal(err)
		}
		o.SetNamespace(testNamespace)
		out = append(out, o)
	}
	return out
}

func rollout(t *testing.T, strategy string) *unstructured.Unstructured {
	t.Helper()
	return parse(t, "{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: shop}, "+
		"spec: {template: {metadata: {labels: {app: shop}}}, strategy: "+strategy+"}}")[0]
}

func routesTo(t *testing.T, host, port string, canaryWeight int) []*unstructured.Unstructured {
	t.Helper()
	text, err := os.ReadFile("testdata/routes.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return parse(t, strings.NewReplacer("OTHER-HOST", host, "OTHER-PORT", port,
		"CANARY-WEIGHT", fmt.Sprint(canaryWeight), "STABLE-WEIGHT", fmt.Sprint(100-canaryWeight)).Replace(string(text)))
}

// podAddress maps the UIDs in testdata/routes.yaml to a reserved range.
func podAddress(_ string, uid types.UID) string { return "240.0.0." + string(uid) }

func TestFindRoute(t *testing.T) {
	t.Parallel()
	objects := routesTo(t, "other.example", "4711", 0)
	for _, tt := range []struct{ strategy, want string }{
		{strategies[routers.None], "none  stable"},
		{strategies[routers.NGINX], "nginx shop stable"},
		{canaryWith("nginx: {stableIngresses: [shop, second]}, maxTrafficWeight: 1000"), "nginx shop stable"},
		{strategies[routers.Traefik], "traefik shop stable"},
		{strategies[routers.GatewayAPI], "gatewayAPI shop stable"},
		{canaryWith("plugins: {argoproj-labs/gatewayAPI: {httpRoutes: [{name: shop}]}}"), "gatewayAPI shop stable"},
		{canaryWith("plugins: {argoproj-labs/gatewayAPI: {httpRouteSelector: {}}}"), "gatewayAPI shop stable"},
		{canaryWith("istio: {}"), "Rollout shop: its Istio route needs Envoy"},
		{canaryWith("nginx: {stableIngress: shop}, alb: {}"), "its ALB route needs a load balancer"},
		{canaryWith("smi: {}"), `traffic router "smi"`},
		{canaryWith("plugins: {argoproj-labs/contour: {}}"), `traffic router "argoproj-labs/contour"`},
		{canaryWith("nginx: {stableIngress: shop-shop-canary}"), `no Ingress shop-shop-canary leads directly to its stable Service "stable"`},
	} {
		route, err := FindRoute(rollout(t, tt.strategy), objects)
		got := fmt.Sprint(route.Kind, " ", route.Object, " ", route.Service)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.strategy, got, tt.want)
		}
	}
}

func TestExternalNameServicesAreRefused(t *testing.T) {
	t.Parallel()
	for kind, strategy := range strategies {
		for name, want := range map[string]bool{"stable": true, "canary": kind != routers.None, "unrelated": false} {
			alias := parse(t, "{apiVersion: v1, kind: Service, metadata: {name: "+name+"}, spec: {type: ExternalName}}")
			_, err := FindRoute(rollout(t, strategy), append(alias, routesTo(t, "other.example", "4711", 0)...))
			if (err != nil) != want || want && !strings.Contains(err.Error(), `"`+name+`" has the type ExternalName`) {
				t.Errorf("%s with the alias %s: got %v", kind, name, err)
			}
		}
	}
}

func TestEntryServiceOfAWorkloadWithoutARouter(t *testing.T) {
	t.Parallel()
	service := func(name, spec string) string {
		return "{apiVersion: v1, kind: Service, metadata: {name: " + name + "}, spec: {" + spec + "}}"
	}
	const selector = "selector: {app: shop}"
	const ingress = "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: i}, spec: {defaultBackend: {service: {name: want}}}}"
	for name, tt := range map[string]struct {
		canary  string
		objects []string
	}{
		"headless only":    {"", []string{service("want", selector+", clusterIP: None")}},
		"not headless":     {"", []string{service("a", selector+", clusterIP: None"), service("want", selector)}},
		"selects the pods": {"", []string{service("a", "selector: {app: shop, role: canary}"), service("want", selector)}},
		"behind a route":   {"", []string{service("a", selector), service("want", selector), ingress}},
		"all versions":     {"stableService: a, canaryService: b", []string{service("a", selector), service("b", selector), service("want", selector)}},
		"stable":           {"stableService: want, canaryService: a", []string{service("a", selector), service("want", "selector: {hash: x}")}},
	} {
		route, err := FindRoute(rollout(t, "{canary: {"+tt.canary+"}}"), parse(t, strings.Join(tt.objects, "\n---\n")))
		if err != nil || route.Service != "want" {
			t.Errorf("%s: got Service %q, %v", name, route.Service, err)
		}
	}
	_, err := FindRoute(rollout(t, "{canary: {}}"), parse(t, service("a", selector+", type: ExternalName")))
	if !errors.Is(err, ErrNoService) {
		t.Errorf("with only an ExternalName Service: %v", err)
	}
}

func TestTheViewHasNoAddressFromTheCluster(t *testing.T) {
	t.Parallel()
	objects := routesTo(t, "other.example", "4711", 30)
	for kind, strategy := range strategies {
		route, err := FindRoute(rollout(t, strategy), objects)
		if err != nil {
			t.Fatal(err)
		}
		text, err := json.Marshal(vetter{route: route, addressOf: podAddress, cluster: objects}.objects())
		if err != nil {
			t.Fatal(err)
		}
		for _, hidden := range []string{"example", "4711", "external", "nested", "h2c", "https", "GRPC", "ative", "forward-auth", "upstream\":\"true"} {
			if strings.Contains(string(text), hidden) {
				t.Errorf("%s: the view contains %q: %s", kind, hidden, text)
			}
		}
		if kind != routers.None && !strings.Contains(string(text), "30") {
			t.Errorf("%s: the view does not have the canary's weight: %s", kind, text)
		}
	}
}

func TestHiddenSettings(t *testing.T) {
	t.Parallel()
	objects := routesTo(t, "other.example", "4711", 0)
	for kind, want := range map[routers.Kind]string{
		routers.NGINX:      "auth-url, backend-protocol, configuration-snippet, default-backend, defaultBackend, mirror-target, service-upstream, tls",
		routers.Traefik:    "backend external, backend nested, middlewares, mirroring, nativeLB, scheme",
		routers.GatewayAPI: "backend external, filters",
	} {
		route, err := FindRoute(rollout(t, strategies[kind]), objects)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(route.HiddenSettings(find(objects, route.ObjectKind(), "shop"), objects), ", "); got != want {
			t.Errorf("%s:\ngot  %s\nwant %s", kind, got, want)
		}
		if got := route.HiddenSettings(find(objects, kindService, "canary"), objects); len(got) > 0 {
			t.Errorf("%s: an ordinary Service has the hidden settings %v", kind, got)
		}
	}
}
