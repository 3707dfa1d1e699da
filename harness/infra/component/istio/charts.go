package istio

import (
	"fmt"
	"path/filepath"

	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"

	"reckon.dev/reckon/harness/infra/component/helm"
	"reckon.dev/reckon/harness/infra/component/incluster"
)

// Helm release names, as in Istio's documentation.
const (
	releaseBase   = "istio-base"
	releaseIstiod = "istiod"
)

// charts holds the Helm charts of one Istio version.
type charts struct {
	base, istiod *chart.Chart
	crds         []string // names of the CRDs in base
}

func loadCharts(assets string) (charts, error) {
	dir := filepath.Join(assets, "manifests", "charts")
	var c charts
	var err error
	if c.base, err = loader.LoadDir(filepath.Join(dir, "base")); err != nil {
		return c, fmt.Errorf("the Istio base chart is missing; rebuild the component: %w", err)
	}
	if c.istiod, err = loader.LoadDir(filepath.Join(dir, "istio-control", "istio-discovery")); err != nil {
		return c, fmt.Errorf("the istiod chart is missing; rebuild the component: %w", err)
	}
	objects, err := incluster.ReadManifests(filepath.Join(dir, "base", "files", "crd-all.gen.yaml"))
	for _, o := range objects {
		c.crds = append(c.crds, o.GetName())
	}
	return c, err
}

func (i *Istio) releases() *helm.Releases {
	return helm.NewReleases(i.config.Namespace, i.Client, i.config.REST)
}
