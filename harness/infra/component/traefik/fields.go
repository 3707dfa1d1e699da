package traefik

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// fields is a part of an object. Routes have no schema on a test cluster, so package tree treats a
// value of the wrong type as absent.
type fields = map[string]any

const (
	kindService        = "Service"
	kindEndpointSlice  = "EndpointSlice"
	kindIngress        = routelayout.KindIngress
	kindTraefikService = routelayout.KindTraefikService
	kindIngressRoute   = routelayout.KindIngressRoute
	kindHTTPRoute      = routelayout.KindHTTPRoute
)

func firstAt(parent fields, path ...string) any {
	if list := tree.ListAt(parent, path...); len(list) > 0 {
		return list[0]
	}
	return nil
}

// find returns the object with a kind and name, or nil.
func find(objects []*unstructured.Unstructured, kind, name string) *unstructured.Unstructured {
	o, _ := lists.Find(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() == kind && o.GetName() == name })
	return o
}
