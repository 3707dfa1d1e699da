package userobjects

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestPrepareForProxy(t *testing.T) {
	t.Parallel()
	deployment := New("apps/v1", "Deployment", "shop", fields{"template": fields{"metadata": fields{"labels": fields{"app": "shop"}}}})
	service := New("v1", "Service", "shop", fields{"selector": fields{"app": "shop"}})
	ingress := New("networking.k8s.io/v1", "Ingress", "shop", fields{"rules": []fields{{"http": fields{"paths": []fields{
		{"backend": fields{"service": fields{"name": "shop"}}}}}}}})
	guarded := ingress.DeepCopy()
	guarded.SetAnnotations(map[string]string{"nginx.ingress.kubernetes.io/auth-url": "https://auth.example"})
	rollout := func(router string) *unstructured.Unstructured {
		return New("argoproj.io/v1alpha1", "Rollout", "shop", fields{"strategy": fields{"canary": fields{
			"stableService": "shop", "trafficRouting": fields{router: fields{"stableIngress": "shop"}}}}})
	}
	type objects = []*unstructured.Unstructured
	for name, tt := range map[string]struct {
		objects objects
		want    string
	}{
		"no Service":     {objects{deployment}, "Service reckon-requests: generated. Ingress reckon-requests: generated. "},
		"no router":      {objects{service, deployment}, "Ingress reckon-requests: generated. "},
		"plain Ingress":  {objects{service, ingress, rollout("nginx")}, ""},
		"with auth-url":  {objects{service, guarded, rollout("nginx")}, "Ingress shop: partly hidden from Traefik. "},
		"refused router": {objects{service, rollout("istio")}, "refused"},
	} {
		s, got := &Set{Objects: tt.objects}, ""
		if s.PrepareForProxy() != nil {
			got = "refused"
		}
		for _, sub := range s.Substitutions {
			got += sub.Object + ": " + sub.Applied + ". "
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
