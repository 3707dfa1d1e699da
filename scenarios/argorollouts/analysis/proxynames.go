package analysis

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"
	"unicode"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// serviceNames returns the names under which Linkerd and Traefik report each Service.
func (p *Params) serviceNames() map[string]requestmetrics.Service {
	s, out := p.UserObjects(), map[string]requestmetrics.Service{}
	traefik := traefikNames(s, p.metricsNamespace())
	for _, o := range s.OfKind("Service") {
		out[o.GetName()] = requestmetrics.Service{Port: textAt(o, "spec.ports[0].port"), TraefikName: traefik[o.GetName()]}
	}
	return out
}

func textAt(o *unstructured.Unstructured, field string) string {
	if value := userobjects.Get(o, field); value != nil {
		return fmt.Sprint(value)
	}
	return ""
}

// traefikNames returns the name that Traefik's Kubernetes providers give each Service to which they route.
// Of several routes, a TraefikService takes precedence, because it carries the Rollout's weights.
func traefikNames(s *userobjects.Set, namespace string) map[string]string {
	out := map[string]string{}
	add := func(service, provider string, parts ...string) {
		isSeparator := func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsNumber(c) }
		words := strings.FieldsFunc(namespace+"-"+strings.Join(parts, "-"), isSeparator)
		out[service] = cmp.Or(out[service], strings.Join(words, "-")+"@"+provider)
	}
	addBackends := func(o *unstructured.Unstructured, backends []string) {
		for _, backend := range backends {
			if name := textAt(o, backend+".name"); textAt(o, backend+".kind") != routelayout.KindTraefikService {
				add(name, "kubernetescrd", name, textAt(o, backend+".port"))
			}
		}
	}
	for _, o := range s.OfKind(routelayout.KindTraefikService) {
		addBackends(o, userobjects.Items(o, "spec.weighted.services"))
	}
	for _, o := range s.OfKind(routelayout.KindIngressRoute) {
		for _, route := range userobjects.Items(o, "spec.routes") {
			backends := userobjects.Items(o, route+".services")
			if len(backends) == 1 && textAt(o, backends[0]+".kind") != routelayout.KindTraefikService { // named after its route
				digest := sha256.Sum256([]byte(textAt(o, route+".match")))
				add(textAt(o, backends[0]+".name"), "kubernetescrd", o.GetName(), fmt.Sprintf("%.10x", digest[:]))
			}
			addBackends(o, backends)
		}
	}
	for _, o := range s.OfKind("Ingress") {
		class := cmp.Or(textAt(o, "spec.ingressClassName"), o.GetAnnotations()["kubernetes.io/ingress.class"], "traefik")
		for _, rule := range userobjects.Items(o, "spec.rules") {
			for _, path := range userobjects.Items(o, rule+".http.paths") {
				if backend := path + ".backend.service"; strings.Contains(class, "traefik") {
					name := textAt(o, backend+".name")
					add(name, "kubernetes", name, cmp.Or(textAt(o, backend+".port.name"), textAt(o, backend+".port.number")))
				}
			}
		}
	}
	return out
}
