package rolloutspec

import (
	"fmt"
	"regexp"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// AnalysisMeasurer is implemented by the parameters of a scenario whose analyses take measurements.
// Such a scenario accepts every strategy, and gets its objects from CollectMeasuredObjects.
type AnalysisMeasurer interface{ MeasuresAnalyses() }

func collectFor(params any, f *manifest.Set, ro manifest.Object) *userobjects.Set {
	if _, ok := params.(AnalysisMeasurer); ok {
		return CollectMeasuredObjects(f, ro, PluginsOf(params)...)
	}
	return CollectObjects(f, ro, PluginsOf(params)...)
}

// ArgReference matches a reference to an analysis argument, and captures its name.
var ArgReference = regexp.MustCompile(`\{\{\s*args\.([^\s{}]+)\s*\}\}`)

// CollectMeasuredObjects is like CollectObjects, but keeps the queries and conditions of Prometheus
// metrics, and the literal arguments that they use. Every other metric gets a web provider and a
// condition that always holds. The caller must set the addresses of both providers.
func CollectMeasuredObjects(f *manifest.Set, ro manifest.Object, plugins ...Plugin) *userobjects.Set {
	var used []string
	for _, o := range f.ObjectsDeployedWith(ro) {
		for _, metric := range manifest.MapsIn(manifest.MapAt(o.Object, "spec"), "metrics") {
			if p := manifest.MapAt(metric, "provider", "prometheus"); p != nil {
				text := fmt.Sprint(metric["successCondition"], metric["failureCondition"], p["query"], p["rangeQuery"])
				for _, match := range ArgReference.FindAllStringSubmatch(text, -1) {
					used = append(used, match[1])
				}
			}
		}
	}
	return adaptObjects(userobjects.Collect(f, ro, used...), plugins, redirectProviders)
}

// redirectProviders removes every address and credential from the metrics of an AnalysisTemplate.
func redirectProviders(s *userobjects.Set, template *unstructured.Unstructured) {
	for _, metric := range userobjects.Items(template, "spec.metrics") {
		written, _ := userobjects.Get(template, metric+".provider").(fields)
		if written["prometheus"] == nil || len(written) > 1 {
			const reason = "only Prometheus metrics are measured; this one always passes"
			s.Redact(template, metric+".provider", scriptedProvider, reason)
			s.Replace(template, metric+".successCondition", "true", reason)
			s.Replace(template, metric+".failureCondition", nil, reason)
			continue
		}
		at := metric + ".provider.prometheus."
		s.Redact(template, at+"address", "RUN-PROMETHEUS", "the queries go to the run's own Prometheus")
		for _, field := range []string{"authentication", "headers"} {
			s.Redact(template, at+field, nil, "the run's Prometheus needs no credentials")
		}
	}
}
