package rolloutspec

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// AnalysisMeasurer is implemented by the parameters of a scenario whose analyses take measurements.
// Such a scenario accepts every strategy, and gets its objects from CollectMeasuredObjects.
type AnalysisMeasurer interface{ MeasuresAnalyses() }

func collectFor(params any, f *manifest.Set, ro manifest.Object) *userobjects.Set {
	if _, ok := params.(AnalysisMeasurer); ok {
		return CollectMeasuredObjects(f, ro, PluginsOf(params)...)
	}
	return CollectObjects(f, ro, userobjects.PodKindOf(params), PluginsOf(params)...)
}

// ArgReference matches a reference to an analysis argument, and captures its name.
var ArgReference = regexp.MustCompile(`\{\{\s*args\.([^\s{}]+)\s*\}\}`)

// ScriptedAddress starts the URL of a web provider that stands in for another provider, whose name
// follows. The caller of CollectMeasuredObjects replaces it.
const ScriptedAddress = "RUN-SCRIPTED/"

// ScriptedJobLabel marks the pods of the Jobs that stand in for the user's. No scheduler assigns them
// to a node, so the script decides how they end.
const ScriptedJobLabel = "reckon.dev/scripted-job"

// CollectMeasuredObjects is like CollectObjects, but keeps the queries of Prometheus metrics, the
// conditions of all metrics, and the literal arguments that these use. A Job gets a pod that never
// starts, and every other provider becomes a web provider. The caller must set the addresses.
func CollectMeasuredObjects(f *manifest.Set, ro manifest.Object, plugins ...Plugin) *userobjects.Set {
	var used []string
	for _, o := range f.ObjectsDeployedWith(ro) {
		for _, metric := range tree.MapsAt(o.Object, "spec", "metrics") {
			p := tree.MapAt(metric, "provider", "prometheus")
			text := fmt.Sprint(metric["successCondition"], metric["failureCondition"], p["query"], p["rangeQuery"])
			for _, match := range ArgReference.FindAllStringSubmatch(text, -1) {
				used = append(used, match[1])
			}
		}
	}
	return adaptObjects(userobjects.Collect(f, ro, userobjects.SimulatedPods, used...), plugins, redirectProviders)
}

// CollectScriptedObjects is like CollectMeasuredObjects without the literal arguments. The caller must also
// replace the queries and conditions.
func CollectScriptedObjects(f *manifest.Set, ro manifest.Object) *userobjects.Set {
	return adaptObjects(userobjects.Collect(f, ro, userobjects.SimulatedPods), nil, redirectProviders)
}

var (
	reasonNoProvider = scenario.Deciding(judge.AspectAnalysis, "the metric does not have exactly one provider; it always passes",
		"a metric of {object} always passed, because it does not have exactly one provider")()
	reasonScriptedJob = scenario.Deciding(judge.AspectAnalysis, "the Job's pod is simulated, and ends at once without a retry",
		"the Job of {object} did not run: its result was simulated")()
	reasonScriptedProvider = scenario.Deciding(judge.AspectAnalysis, "the script answers each measurement in place of the provider",
		"a provider of {object} was not called: its measurements were simulated")()
)

// redirectProviders removes every address and credential from the metrics of an AnalysisTemplate.
func redirectProviders(s *userobjects.Set, template *unstructured.Unstructured) {
	for _, metric := range userobjects.Items(template, "spec.metrics") {
		at := metric + ".provider"
		written, _ := userobjects.Get(template, at).(fields)
		headers := undeclaredArgs(s, written)
		switch {
		case len(written) != 1:
			PassAlways(s, template, metric, reasonNoProvider)
		case written["prometheus"] != nil:
			s.Redact(template, at+".prometheus.address", "RUN-PROMETHEUS", reasonOwnPrometheus)
			reason := judge.DecidesNothing("the run's Prometheus needs no credentials")
			s.Redact(template, at+".prometheus.authentication", nil, reason)
			s.Redact(template, at+".prometheus.headers", headers, reason)
		case written["job"] != nil:
			s.Redact(template, at, scriptedJob(written, headers), reasonScriptedJob)
		default:
			web := fields{"url": ScriptedAddress + slices.Collect(maps.Keys(written))[0]}
			if headers != nil {
				web["headers"] = headers
			}
			s.Redact(template, at, fields{"web": web}, reasonScriptedProvider)
		}
	}
}

// PassAlways replaces the provider and the conditions of a metric. The caller must set the web
// provider's address.
func PassAlways(s *userobjects.Set, template *unstructured.Unstructured, metric string, reason judge.Reason) {
	s.Redact(template, metric+".provider", scriptedProvider, reason)
	s.Replace(template, metric+".successCondition", "true", reason)
	s.Replace(template, metric+".failureCondition", nil, reason)
}

// undeclaredArgs returns a list of HTTP headers with a provider's references to arguments that no
// template declares, or nil. The controller fails on these, so they must outlast the redaction.
func undeclaredArgs(s *userobjects.Set, provider fields) any {
	declared := map[any]bool{}
	for _, template := range s.OfKind("AnalysisTemplate") {
		for _, arg := range userobjects.Items(template, "spec.args") {
			declared[userobjects.Get(template, arg+".name")] = true
		}
	}
	for _, match := range ArgReference.FindAllStringSubmatch(fmt.Sprint(provider), -1) {
		if !declared[match[1]] {
			return []fields{{"key": "Undeclared-Argument", "value": match[0]}}
		}
	}
	return nil
}

// scriptedJob returns a Job provider that keeps only the restartPolicy, without which the API server
// rejects a Job, and the result of undeclaredArgs.
func scriptedJob(provider fields, headers any) fields {
	container := fields{"name": "job", "image": "reckon.dev/never-pulled"}
	if headers != nil {
		container["args"] = []string{fmt.Sprint(headers)}
	}
	pod := fields{"schedulerName": "reckon-script", "containers": []fields{container}}
	if policy := tree.MapAt(provider, "job", "spec", "template", "spec")["restartPolicy"]; policy != nil {
		pod["restartPolicy"] = policy
	}
	return fields{"job": fields{"spec": fields{"backoffLimit": 0,
		"template": fields{"metadata": fields{"labels": fields{ScriptedJobLabel: "true"}}, "spec": pod}}}}
}
