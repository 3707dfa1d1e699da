package render

import (
	"bytes"
	"cmp"
	"fmt"
	"path"
	"regexp"
	"strconv"

	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// traefikChart is the name of Traefik's Helm chart, which enables allowEmptyServices by default since
// the major version firstChartWithEmptyServices.
const (
	traefikChart                = "traefik"
	firstChartWithEmptyServices = 31
)

// fixedMajor matches a version, or a range within one major version.
var fixedMajor = regexp.MustCompile(`^[~^]?v?(\d+)(\.[\w.*+-]*)?$`)

// noteTraefikChart records what a release of Traefik's chart shows about allowEmptyServices. If some
// values could not be read, the chart's default shows nothing.
func (p *planner) noteTraefikChart(version string, values map[string]any, hasAllValues bool, location string) {
	allows, known := manifest.TraefikFlagValue(lists.Map(tree.ListAt(values, "additionalArguments"), scalarText))
	if !known {
		allows, known = tree.MapAt(values, "providers", "kubernetesCRD")["allowEmptyServices"].(bool)
	}
	if found := fixedMajor.FindStringSubmatch(version); !known && hasAllValues && found != nil {
		major, err := strconv.Atoi(found[1])
		allows, known = major >= firstChartWithEmptyServices, err == nil
	}
	if known {
		p.found.TraefikSettings = append(p.found.TraefikSettings, manifest.TraefikSetting{DropsEmptyServices: !allows, Source: location})
	}
}

// findTraefikInObject looks at a Flux HelmRelease.
func (p *planner) findTraefikInObject(o manifest.Object) {
	if o.GetKind() != "HelmRelease" {
		return
	}
	spec := tree.MapAt(o.Object, "spec")
	if chart := tree.MapAt(spec, "chart", "spec"); chart["chart"] == traefikChart || tree.StringAt(spec, "chartRef", "name") == traefikChart {
		p.noteTraefikChart(tree.StringAt(chart, "version"), tree.MapAt(spec, "values"), spec["valuesFrom"] == nil, o.Location())
	}
}

// findTraefikInSource looks at a source of an Application.
func (p *planner) findTraefikInSource(d *appSource) {
	if path.Base(d.Chart) != traefikChart {
		return
	}
	all := lists.Map(p.readableValues(d), func(content map[string]any) *values { return &values{content: content} })
	inline, inlineErr := d.inlineValues()
	merged, mergeErr := mergeValues(append(all, inline...))
	hasAllValues := len(all) >= len(d.Helm.ValueFiles) && inlineErr == nil && mergeErr == nil
	p.noteTraefikChart(d.TargetRevision, merged, hasAllValues, d.location("targetRevision"))
}

// findTraefikInChart looks at the dependencies of a chart.
func (p *planner) findTraefikInChart(l *loadedChart) {
	if l.err != nil {
		return
	}
	for i, d := range l.chart.Metadata.Dependencies {
		if d.Name == traefikChart {
			p.noteTraefikChart(d.Version, tree.MapAt(l.chart.Values, cmp.Or(d.Alias, d.Name)), true,
				fmt.Sprintf("%s:%d", path.Join(l.dir, chartFile), l.line("dependencies", fmt.Sprint(i), "version")))
		}
	}
}

// findTraefikInKustomization looks at the charts of a kustomization file.
func (p *planner) findTraefikInKustomization(file string) {
	text, err := p.charts.repo.ReadFile(file, maxOverrideSize)
	var k types.Kustomization
	if err != nil || !bytes.Contains(text, []byte(traefikChart)) || yaml.Unmarshal(text, &k) != nil {
		return
	}
	for i, chart := range k.HelmCharts {
		if chart.Name != traefikChart {
			continue
		}
		all, hasAllValues := []*values{{content: chart.ValuesInline}}, len(chart.AdditionalValuesFiles) == 0
		if chart.ValuesFile != "" {
			if v, err := p.values(path.Join(path.Dir(file), chart.ValuesFile)); err == nil {
				all = []*values{v, all[0]}
			} else {
				hasAllValues = false
			}
		}
		merged, _ := mergeValues(all) // only parameters can fail
		line := textFinder(text, 1)("helmCharts", fmt.Sprint(i), "version").Line
		p.noteTraefikChart(chart.Version, merged, hasAllValues, fmt.Sprintf("%s:%d", file, line))
	}
}
