package render

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"sigs.k8s.io/kustomize/api/konfig"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// This file finds the settings that decide how Argo CD and Flux apply an object. The files do not tell
// which installation of Argo CD runs an Application, so the settings of all installations are combined.

// argoCDChart is the name of the Helm chart that installs Argo CD.
const argoCDChart = "argo-cd"

// linkDeployers gives each object its Flux Kustomization or HelmRelease, or the settings of Argo CD.
func (p *planner) linkDeployers() {
	if len(p.argo.sources) > 0 {
		p.findArgoCDInCharts()
		p.findArgoCDInKustomizations()
	}
	for i, o := range p.found.Objects {
		if u := p.flux.units[o.RenderingID]; u != nil {
			p.found.Objects[i].Flux = &u.object
		} else if o.Application != nil {
			p.found.Objects[i].ArgoCD = p.argo.settings
		}
	}
}

// argoCDSettings records that the files configure Argo CD, and returns the settings so far.
func (p *planner) argoCDSettings() *manifest.ArgoCDSettings {
	p.argo.settings = cmp.Or(p.argo.settings, &manifest.ArgoCDSettings{})
	return p.argo.settings
}

// findArgoCDInFiles looks at the objects as they are written. A patch of a remote base is in no build.
func (p *planner) findArgoCDInFiles() {
	for _, o := range p.found.Objects {
		p.findArgoCDInObject(o)
	}
}

// findArgoCDInObject looks at argocd-cm, at the operator's object, and at a HelmRelease of the chart.
func (p *planner) findArgoCDInObject(o manifest.Object) {
	switch {
	case o.GetKind() == "ConfigMap" && o.GetName() == "argocd-cm":
		if whole, err := o.Whole(); err == nil {
			p.argoCDSettings().AddConfigMap(tree.MapAt(whole.Object, "data"))
		}
	case isArgo(o, "ArgoCD"):
		if whole, err := o.Whole(); err == nil {
			p.argoCDSettings().AddOperatorSpec(tree.MapAt(whole.Object, "spec"))
		}
	case isFlux(o, "HelmRelease") && tree.StringAt(o.Object, "spec", "chart", "spec", "chart") == argoCDChart:
		p.argoCDSettings().AddChartValues(tree.MapAt(o.Object, "spec", "values"))
	}
}

// findArgoCDInSource looks at a source of an Application that installs the chart.
func (p *planner) findArgoCDInSource(d *appSource) {
	if path.Base(d.Chart) != argoCDChart && !strings.HasSuffix(canonicalURL(d.RepoURL), "argo-helm/"+argoCDChart) {
		return
	}
	var all []*values
	for _, content := range p.readableValues(d) {
		all = append(all, &values{content: content})
	}
	inline, _ := d.inlineValues() // invalid values set nothing
	merged, _ := mergeValues(append(all, inline...))
	p.argoCDSettings().AddChartValues(merged)
}

// findArgoCDInCharts looks at the charts that depend on the chart of Argo CD.
func (p *planner) findArgoCDInCharts() {
	for _, dir := range p.found.ChartDirs {
		l := p.charts.load(dir)
		if l.chart == nil || l.chart.Metadata == nil {
			continue
		}
		for _, d := range l.chart.Metadata.Dependencies {
			if d != nil && d.Name == argoCDChart {
				p.argoCDSettings().AddChartValues(tree.MapAt(l.chart.Values, cmp.Or(d.Alias, d.Name)))
			}
		}
	}
}

// findArgoCDInKustomizations looks at the kustomizations that list the chart under helmCharts.
func (p *planner) findArgoCDInKustomizations() {
	for _, dir := range p.found.KustomizationDirs {
		for _, name := range konfig.RecognizedKustomizationFileNames() {
			text, err := p.charts.repo.ReadFile(path.Join(dir, name), maxOverrideSize)
			var k types.Kustomization
			if err != nil || !strings.Contains(string(text), argoCDChart) || yaml.Unmarshal(text, &k) != nil {
				continue
			}
			for _, chart := range k.HelmCharts {
				if chart.Name == argoCDChart {
					p.addArgoCDChart(dir, chart)
				}
			}
		}
	}
}

func (p *planner) addArgoCDChart(dir string, chart types.HelmChart) {
	p.argoCDSettings().AddChartValues(chart.ValuesInline)
	for _, file := range slices.Concat([]string{chart.ValuesFile}, chart.AdditionalValuesFiles) {
		if v, err := p.values(path.Join(dir, file)); file != "" && err == nil {
			p.argoCDSettings().AddChartValues(v.content)
		}
	}
}
