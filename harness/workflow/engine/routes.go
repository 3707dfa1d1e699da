package engine

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// customRoutes returns the custom resources that the user's manifests need for routing.
func (r *run) customRoutes() (out []userobjects.CustomResource) {
	for _, objects := range userobjects.SetsOf(r.params) {
		out = append(out, objects.CustomResources()...)
	}
	if needs := r.repeatable(); needs != nil {
		for _, res := range needs.Resources {
			if res.CustomKind != "" {
				out = append(out, userobjects.CustomResource{GroupVersionResource: res.GroupVersionResource,
					Kind: res.CustomKind})
			}
		}
	}
	return lists.Unique(out)
}

// traefikFlags returns the flags that Argo Rollouts needs to find the user's TraefikService.
func (r *run) traefikFlags() []string {
	for _, objects := range userobjects.SetsOf(r.params) {
		if flags := rolloutspec.TraefikFlags(objects); flags != nil {
			return flags
		}
	}
	return nil
}

// installRouteCRDs creates a CRD without a schema for each of customRoutes that the cluster does not have.
func (r *run) installRouteCRDs(ctx context.Context, c client.Client) error {
	type fields = map[string]any
	for _, route := range r.customRoutes() {
		crd := userobjects.New("apiextensions.k8s.io/v1", "CustomResourceDefinition", route.GroupResource().String(), fields{
			"group": route.Group, "scope": "Namespaced", "names": fields{"kind": route.Kind, "plural": route.Resource},
			"versions": []fields{{"name": route.Version, "served": true, "storage": true,
				"schema": fields{"openAPIV3Schema": fields{"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}},
		})
		// The API server requires this annotation in groups below k8s.io, such as that of the Gateway API.
		crd.SetAnnotations(map[string]string{"api-approved.kubernetes.io": "unapproved, for tests"})
		if err := c.Create(ctx, crd); client.IgnoreAlreadyExists(err) != nil {
			return fmt.Errorf("creating CRD %s: %w", crd.GetName(), err)
		}
		waiter, err := incluster.New(r.cluster.RESTConfig())
		if err != nil {
			return err
		}
		if err := waiter.AwaitCRDEstablished(ctx, crd.GetName()); err != nil {
			return err
		}
	}
	return nil
}
