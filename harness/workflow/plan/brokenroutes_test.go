package plan_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

func TestDamagedRoutesAreReported(t *testing.T) {
	t.Parallel()
	traefik := routedRollout("traefik: {weightedTraefikServiceName: web}")
	service := func(name, canary string) string {
		return "{apiVersion: traefik.io/v1alpha1, kind: TraefikService, metadata: {name: " + name + ", namespace: shop}, " +
			"spec: {weighted: {services: [{name: stable}, {name: " + canary + "}]}}}"
	}
	nginx := routedRollout("nginx: {stableIngress: web}") + "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, " +
		"namespace: shop, annotations: {x/default-backend: errors}}, " +
		"spec: {rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: stable}}}]}}]}}\n---\n"
	for name, c := range map[string]struct {
		text, limit, note string
		hasDefaultBackend bool
	}{
		"intact":                  {text: traefik + service("web", "canary")},
		"no canary":               {text: traefik + service("web", "typo"), limit: "does not have the canary Service", note: "TraefikService web"},
		"another name":            {text: traefik + service("other", "canary"), note: "TraefikService web is not deployed"},
		"missing default backend": {text: nginx},
		"default backend":         {text: nginx + "{apiVersion: v1, kind: Service, metadata: {name: errors, namespace: shop}}", hasDefaultBackend: true},
	} {
		cell, _, err := planRouter(t, c.text, "")
		if err != nil {
			t.Fatal(name, err)
		}
		_, params, err := cell.LoadScenario()
		if err != nil {
			t.Fatal(name, err)
		}
		ro := params.(rolloutspec.ManifestHolder).Source().UserRollout
		if got := fmt.Sprint(ro.CheckSimulated()); !strings.Contains(got, cmp.Or(c.limit, "<nil>")) {
			t.Errorf("%s: got the limit %s", name, got)
		}
		if !strings.Contains(fmt.Sprint(ro.Notes), c.note) {
			t.Errorf("%s: got the notes %v", name, ro.Notes)
		}
		if row := ro.Router(); row.Kind == "nginx" && (row == row.WithDefaultBackend()) != c.hasDefaultBackend {
			t.Errorf("%s: got the router %v", name, row)
		}
	}
	if _, _, err := planRouter(t, strings.Replace(nginx, "{name: stable}}}]", "{name: other}}}]", 1), ""); !strings.Contains(fmt.Sprint(err), "no rules") {
		t.Errorf("an Ingress without the stable Service: got %v", err)
	}
	annotated := strings.Replace(traefik, "namespace: shop", "namespace: shop, annotations: {reckon.dev/allow-empty-services: 'no'}", 1)
	if _, _, err := planRouter(t, annotated, ""); !strings.Contains(fmt.Sprint(err), `is "no", expected "true" or "false"`) {
		t.Errorf("an invalid annotation: got %v", err)
	}
}
