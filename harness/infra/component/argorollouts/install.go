package argorollouts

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

// InstallOption changes what InstallCRDs does.
type InstallOption int

// WithoutIstioCRDs makes InstallCRDs skip Istio's CRDs, for clusters where Istio installs them itself.
const WithoutIstioCRDs InstallOption = iota

// InstallCRDs applies the CRDs of this controller version, and the Istio CRDs in its module, and waits
// until they are established.
//
// The CRDs must match the version, because the API server prunes unknown fields. They are applied
// server-side, because those of v1.10 exceed the annotation size limit of client-side apply.
// Istio's must exist before the controller starts, because it rechecks only every ten minutes.
func InstallCRDs(ctx context.Context, config *rest.Config, assets string, opts ...InstallOption) error {
	client, err := incluster.New(config)
	if err != nil {
		return err
	}
	objects, err := loadCRDs(assets, !slices.Contains(opts, WithoutIstioCRDs))
	if err != nil {
		return err
	}
	for _, crd := range objects {
		incluster.StripDescriptions(crd.Object)
	}
	return client.InstallCRDs(ctx, Namespace, objects)
}

// loadCRDs reads the controller's CRDs, and Istio's if istio is true.
func loadCRDs(assets string, istio bool) ([]*unstructured.Unstructured, error) {
	files, err := filepath.Glob(filepath.Join(assets, "manifests", "crds", "*.yaml"))
	if err != nil || len(files) == 0 {
		return nil, fmt.Errorf("the Argo Rollouts CRDs are missing from %s; rebuild the component", assets)
	}
	if istio {
		files = append([]string{filepath.Join(assets, "test", "e2e", "crds", "istio.yaml")}, files...)
	}
	var objects []*unstructured.Unstructured
	for _, file := range files {
		found, err := incluster.ReadManifests(file)
		if err != nil {
			return nil, err
		}
		objects = append(objects, found...)
	}
	return slices.DeleteFunc(objects, func(o *unstructured.Unstructured) bool {
		return o.GetKind() != "CustomResourceDefinition" || !isNeededCRD(o)
	}), nil
}

// isNeededCRD reports whether the Argo Rollouts controller uses a CRD. Of Istio's resources, it
// lists only VirtualServices and DestinationRules (utils/istio/istio.go, v1.8.2).
func isNeededCRD(crd *unstructured.Unstructured) bool {
	group := tree.StringAt(crd.Object, "spec", "group")
	plural := tree.StringAt(crd.Object, "spec", "names", "plural")
	return group == "argoproj.io" || plural == "virtualservices" || plural == "destinationrules"
}
