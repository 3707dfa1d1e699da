package helm

import (
	"context"
	"fmt"
	"path"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"
	release "helm.sh/helm/v4/pkg/release/v1"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
	"k8s.io/client-go/discovery"
)

const notes = "NOTES.txt"

// Render sets r.Manifest from the chart and values, exactly as Helm does (renderResources,
// pkg/action/action.go, v4.3.0).
func Render(ctx context.Context, e engine.Engine, caps *common.Capabilities, r *release.Release) error {
	if err := chartutil.ProcessDependencies(r.Chart, r.Config); err != nil {
		return err
	}
	if want := r.Chart.Metadata.KubeVersion; want != "" && !chartutil.IsCompatibleRange(want, caps.KubeVersion.String()) {
		return fmt.Errorf("the chart requires Kubernetes %s, but the cluster runs %s", want, caps.KubeVersion.Version)
	}
	values, err := util.ToRenderValues(r.Chart, r.Config, common.ReleaseOptions{
		Name: r.Name, Namespace: r.Namespace, Revision: r.Version, IsInstall: r.Version == 1, IsUpgrade: r.Version > 1,
	}, caps)
	if err != nil {
		return err
	}
	files, err := e.RenderWithContext(ctx, r.Chart, values)
	if err != nil {
		return err
	}
	r.Info.Notes = files[path.Join(r.Chart.Name(), "templates", notes)]
	for name := range files {
		if strings.HasSuffix(name, notes) {
			delete(files, name)
		}
	}
	hooks, manifests, err := releaseutil.SortManifests(files, nil, releaseutil.InstallOrder)
	if err != nil {
		return err
	}
	if len(hooks) > 0 {
		return fmt.Errorf("the chart has Helm hooks, which Reckon does not run: %s", hooks[0].Path)
	}
	var all strings.Builder
	for _, m := range manifests {
		fmt.Fprintf(&all, "---\n# Source: %s\n%s\n", m.Name, m.Content)
	}
	r.Manifest = all.String()
	return nil
}

// capabilities returns the cluster's .Capabilities for chart templates (getCapabilities,
// pkg/action/action.go, v4.3.0).
func (h *Releases) capabilities(ctx context.Context) (*common.Capabilities, error) {
	d := h.client.Kube.Discovery()
	version, err := d.ServerVersionWithContext(ctx)
	if err != nil {
		return nil, err
	}
	groups, resources, err := d.ServerGroupsAndResourcesWithContext(ctx)
	if err != nil && !discovery.IsGroupDiscoveryFailedError(err) { // aggregated API servers may be down
		return nil, err
	}
	var served common.VersionSet
	for _, g := range groups {
		for _, v := range g.Versions {
			served = append(served, v.GroupVersion)
		}
	}
	for _, list := range resources {
		for _, r := range list.APIResources {
			served = append(served, path.Join(list.GroupVersion, r.Kind))
		}
	}
	return &common.Capabilities{
		APIVersions: served, HelmVersion: common.DefaultCapabilities.HelmVersion,
		KubeVersion: common.KubeVersion{Version: version.GitVersion, Major: version.Major, Minor: version.Minor},
	}, nil
}
