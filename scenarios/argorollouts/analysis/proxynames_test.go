package analysis

import (
	"maps"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/scenarios/shared/userobjects"
)

func TestTraefikNames(t *testing.T) {
	s := &userobjects.Set{}
	for _, text := range []string{
		`{kind: TraefikService, spec: {weighted: {services: [{name: canary, port: 80}, {name: inner, kind: TraefikService}]}}}`,
		`{kind: IngressRoute, metadata: {name: a.b}, spec: {routes: [{match: abc, services: [{name: sole, port: 80}]},
		  {services: [{name: left, port: http}, {name: canary, port: 81}]}]}}`,
		`{kind: Ingress, spec: {rules: [{http: {paths: [{backend: {service: {name: web, port: {number: 8080}}}}]}}]}}`,
		`{kind: Ingress, spec: {ingressClassName: nginx, rules: [{http: {paths: [{backend: {service: {name: other}}}]}}]}}`,
	} {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(text), &o.Object); err != nil {
			t.Fatal(err)
		}
		s.Objects = append(s.Objects, o)
	}
	want := map[string]string{"canary": "shop-canary-80@kubernetescrd", "sole": "shop-a-b-ba7816bf8f01cfea4141@kubernetescrd",
		"left": "shop-left-http@kubernetescrd", "web": "shop-web-8080@kubernetes"}
	if got := traefikNames(s, "shop"); !maps.Equal(got, want) {
		t.Errorf("got %v, expected %v", got, want)
	}
}
