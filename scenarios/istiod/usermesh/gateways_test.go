package usermesh

import (
	"slices"
	"testing"
)

func TestNamespaceOfAGeneratedGateway(t *testing.T) {
	t.Parallel()
	gateway := func(namespace, label string) string {
		return doc(networking, "Gateway", "name: edge, namespace: "+namespace, "spec: {selector: {istio: "+label+"}}")
	}
	filter := func(namespace, spec string) string {
		return doc(networking, "EnvoyFilter", "name: tune, namespace: "+namespace, "spec: {"+spec+"}")
	}
	const (
		selecting  = "workloadSelector: {labels: {istio: ingressgateway}}"
		forGateway = "configPatches: [{match: {context: GATEWAY}}]"
	)
	inShop := app("shop", "cart") + gateway("shop", "ingressgateway")
	for name, c := range map[string]struct{ text, want string }{
		"beside an application":       {inShop, "istio-system/istio-ingressgateway"},
		"in a namespace for gateways": {gateway("istio-ingress", "ingressgateway"), "istio-ingress/istio-ingressgateway"},
		"also in the root namespace": {gateway("istio-ingress", "ingressgateway") + gateway("istio-system", "ingressgateway"),
			"istio-system/istio-ingressgateway"},
		"with a filter":             {gateway("edge", "ingressgateway") + filter("edge", selecting), "edge/istio-ingressgateway"},
		"a filter elsewhere":        {inShop + filter("edge", selecting), "edge/istio-ingressgateway"},
		"a filter without selector": {gateway("edge", "ingressgateway") + filter("edge", forGateway), "edge/istio-ingressgateway"},
		"a filter for sidecars":     {inShop + filter("shop", ""), "istio-system/istio-ingressgateway"},
		"a filter for other pods":   {inShop + filter("shop", "workloadSelector: {labels: {app: cart}}"), "istio-system/istio-ingressgateway"},
		"a filter for the whole mesh": {gateway("istio-ingress", "ingressgateway") + filter("istio-system", selecting),
			"istio-ingress/istio-ingressgateway"},
		"a custom selector": {gateway("shop", "public"), "shop/istio-public"},
		"a custom selector and a filter": {gateway("shop", "public") + filter("edge", "workloadSelector: {labels: {istio: public}}"),
			"edge/istio-public"},
	} {
		got := slices.DeleteFunc(parse(t, c.text).Proxies, func(p Proxy) bool { return p.Type != Gateway })
		if len(got) != 1 || got[0].Name != c.want {
			t.Errorf("%s: got %+v, want %s", name, got, c.want)
		}
	}
}
