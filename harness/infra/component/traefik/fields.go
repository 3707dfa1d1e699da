package traefik

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// fields is a part of an object. Routes have no schema on a test cluster, so the functions below treat a
// value of the wrong type as absent.
type fields = map[string]any

const (
	kindService        = "Service"
	kindEndpointSlice  = "EndpointSlice"
	kindIngress        = "Ingress"
	kindTraefikService = "TraefikService"
	kindIngressRoute   = "IngressRoute"
	kindHTTPRoute      = "HTTPRoute"
)

func valueAt(parent fields, path ...string) any {
	value, _, _ := unstructured.NestedFieldNoCopy(parent, path...)
	return value
}

func mapAt(parent fields, path ...string) fields {
	value, _ := valueAt(parent, path...).(fields)
	return value
}

func textAt(parent fields, path ...string) string {
	value, _ := valueAt(parent, path...).(string)
	return value
}

func firstAt(parent fields, path ...string) any {
	if list, _ := valueAt(parent, path...).([]any); len(list) > 0 {
		return list[0]
	}
	return nil
}

func itemsAt(parent fields, path ...string) (out []fields) {
	list, _ := valueAt(parent, path...).([]any)
	for _, item := range list {
		if m, ok := item.(fields); ok {
			out = append(out, m)
		}
	}
	return out
}

// find returns the object with a kind and name, or nil.
func find(objects []*unstructured.Unstructured, kind, name string) *unstructured.Unstructured {
	if i := slices.IndexFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() == kind && o.GetName() == name }); i >= 0 {
		return objects[i]
	}
	return nil
}
