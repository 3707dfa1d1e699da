package istio

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/util/tree"
)

// InstallGatewayCRDs installs the user's own Gateway API CRDs, and from assets those of the other kinds
// that are in use. Each CRD takes the API server a noticeable time to compile.
func InstallGatewayCRDs(ctx context.Context, config *rest.Config, assets string, kinds []string, own []*unstructured.Unstructured) error {
	client, err := incluster.New(config)
	if err != nil {
		return err
	}
	files, _ := filepath.Glob(filepath.Join(assets, "config", "crd", "experimental", "*.yaml"))
	if len(files) == 0 {
		return fmt.Errorf("the Gateway API CRDs are missing in %s; rebuild the component gateway-api", assets)
	}
	crds := slices.Clone(own)
	for _, file := range files {
		objects, err := incluster.ReadManifests(file)
		if err != nil {
			return err
		}
		for _, crd := range objects {
			kind := tree.StringAt(crd.Object, "spec", "names", "kind")
			isOwn := slices.ContainsFunc(own, func(o *unstructured.Unstructured) bool { return o.GetName() == crd.GetName() })
			if !isOwn && (slices.Contains(kinds, kind) || kind == "Gateway" || kind == "GatewayClass") {
				incluster.StripDescriptions(crd.Object["spec"])
				crds = append(crds, crd)
			}
		}
	}
	return client.InstallCRDs(ctx, Namespace, crds)
}
