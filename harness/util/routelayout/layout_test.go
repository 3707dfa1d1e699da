package routelayout

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

func decode(t *testing.T, text string) (out map[string]any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &out); err != nil {
		t.Fatal(err)
	}
	return out
}

func TestBackendsIn(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ kind, spec, want string }{
		{KindHTTPRoute, `{"rules": [{"backendRefs": [{"name": "a"}, 7, null]}, {"backendRefs": [{"name": "b"}]}]}`, "a b"},
		{KindHTTPRoute, `{"rules": {"first": {"backendRefs": [{"name": "a"}]}}}`, ""},
		{KindTraefikService, `{"weighted": {"services": [{"name": "a"}, {"name": "b"}]}}`, "a b"},
		{KindTraefikService, `{"weighted": {"services": {"name": "a"}}}`, ""},
		{KindIngressRoute, `{"routes": [{"services": [{"name": "a"}]}]}`, "a"},
		{KindIngress, `{"defaultBackend": {"service": {"name": "b"}},
			"rules": [{"http": {"paths": [{"backend": {"service": {"name": "a"}}}]}}]}`, "a b"},
		{"Service", `{"rules": [{"backendRefs": [{"name": "a"}]}]}`, ""},
	} {
		backends := OfKind(c.kind).BackendsIn(decode(t, `{"spec": `+c.spec+`}`))
		got := lists.Map(backends, func(b map[string]any) string { return tree.StringAt(b, "name") })
		if !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s %s has the backends %q, want %q", c.kind, c.spec, got, c.want)
		}
	}
}

func TestObjectNames(t *testing.T) {
	t.Parallel()
	rollout := decode(t, `{"spec": {"strategy": {"canary": {"trafficRouting": {
		"nginx": {"stableIngress": "a", "stableIngresses": ["", 7, "b"]}, "alb": {"ingresses": {"first": "a"}},
		"plugins": {"argoproj-labs/gatewayAPI": {"httpRoute": "c", "httpRoutes": [{"name": "d"}]}}}}}}}`)
	for router, want := range map[string]string{"nginx": "a b", "alb": "", "traefik": "", GatewayAPIPlugin: "c d"} {
		layout := OfRouter(router)
		if got := layout.ObjectNames(layout.Settings(rollout)); !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%s names %q, want %q", router, got, want)
		}
	}
}
