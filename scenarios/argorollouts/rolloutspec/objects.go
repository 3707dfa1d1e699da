package rolloutspec

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/yamlpos"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

type fields = map[string]any

// Paths in a Rollout.
const (
	canaryPath    = "spec.strategy.canary"
	blueGreenPath = "spec.strategy.blueGreen"
	routingPath   = canaryPath + ".trafficRouting"
)

// CollectObjects returns a Rollout and the objects that are deployed with it, for a test cluster. The
// result makes the controller contact no address, and load only the given plugins.
func CollectObjects(f *manifest.Set, ro manifest.Object, pods userobjects.PodKind, plugins ...Plugin) *userobjects.Set {
	return adaptObjects(userobjects.Collect(f, ro, pods), plugins, replaceProviders)
}

var reasonNoPlugins = scenario.Deciding(judge.AspectAnalysis, "the controller loads no plugins",
	"the step plugins of {object} did not run")()

// adaptObjects adapts what is specific to a Rollout. adaptMetrics is called for each AnalysisTemplate.
func adaptObjects(s *userobjects.Set, plugins []Plugin, adaptMetrics func(*userobjects.Set, *unstructured.Unstructured)) *userobjects.Set {
	s.Replace(s.Workload(), yamlpos.JoinPath([]string{"metadata", "labels", "argo-rollouts.argoproj.io/controller-instance-id"}), nil,
		reasonNoInstanceID)
	replaceRouters(s, plugins)
	for _, step := range userobjects.Items(s.Workload(), canaryPath+".steps") {
		s.Redact(s.Workload(), step+".plugin.config", nil, reasonNoPlugins)
	}
	skipSteps(s, reasonNoPlugins, "plugin")
	replaceClusterTemplates(s)
	for _, template := range s.OfKind("AnalysisTemplate") {
		adaptMetrics(s, template)
		replaceSecretArgs(s, template)
	}
	GenerateMissingObjects(s)
	listTraefikFlags(s)
	return s
}

// withoutCredentials returns a copy of a Rollout from which parameters can be read and stored.
func withoutCredentials(ro manifest.Object) manifest.Object {
	ro.Unstructured = ro.DeepCopy()
	userobjects.RedactLiterals(ro.Object)
	for _, step := range userobjects.Items(ro.Unstructured, canaryPath+".steps") {
		plugin, _ := userobjects.Get(ro.Unstructured, step+".plugin").(fields)
		delete(plugin, "config")
	}
	return ro
}

// skipSteps removes the given kinds of step. A step that becomes empty repeats the current weight, so
// that the step indexes stay the same.
func skipSteps(s *userobjects.Set, reason judge.Reason, kinds ...string) {
	ro, weight := s.Workload(), any(0)
	for _, path := range userobjects.Items(ro, canaryPath+".steps") {
		written, _ := userobjects.Get(ro, path).(fields)
		step := maps.Clone(written)
		maps.DeleteFunc(step, func(kind string, _ any) bool { return slices.Contains(kinds, kind) })
		if len(step) == 0 && len(written) > 0 {
			step = fields{"setWeight": weight}
		}
		if step["setWeight"] != nil {
			weight = step["setWeight"]
		}
		s.Replace(ro, path, step, reason)
	}
}

// templateReferences returns the paths of the references to analysis templates in a Rollout or a template.
func templateReferences(o *unstructured.Unstructured) (out []string) {
	for _, analysis := range []string{"spec", canaryPath + ".analysis", blueGreenPath + ".prePromotionAnalysis",
		blueGreenPath + ".postPromotionAnalysis"} {
		out = append(out, userobjects.Items(o, analysis+".templates")...)
	}
	for _, step := range userobjects.Items(o, canaryPath+".steps") {
		out = slices.Concat(out, userobjects.Items(o, step+".analysis.templates"), userobjects.Items(o, step+".experiment.analyses"))
	}
	return out
}

// replaceClusterTemplates moves ClusterAnalysisTemplates into the run's namespace.
func replaceClusterTemplates(s *userobjects.Set) {
	const prefix = "cluster-"
	reason := reasonClusterTemplate
	for _, o := range s.OfKind("ClusterAnalysisTemplate") {
		s.Remove(o, reason)
		s.Add(userobjects.New(o.GetAPIVersion(), "AnalysisTemplate", prefix+o.GetName(), o.Object["spec"]), reason)
	}
	for _, o := range s.OfKind("Rollout", "AnalysisTemplate") {
		for _, ref := range templateReferences(o) {
			if userobjects.Get(o, ref+".clusterScope") == true {
				s.Replace(o, ref+".clusterScope", nil, reason)
				s.Replace(o, ref+".templateName", prefix+stringAt(o, ref+".templateName"), reason)
			}
		}
	}
}

// A metric with this delay and provider takes no measurement during a run, as in
// manifests/upgrade/analysis.yaml.
const scriptedMetricDelay = "24h"

var scriptedProvider = fields{"web": fields{"url": "http://127.0.0.1:1/", "jsonPath": "{$.never}"}}

var reasonNoMeasurements = scenario.Deciding(judge.AspectAnalysis, "analyses take no measurements; the script decides their outcome",
	"{object} took no measurements: its result was simulated")()

// replaceProviders makes an AnalysisTemplate run until the script ends it.
func replaceProviders(s *userobjects.Set, template *unstructured.Unstructured) {
	for _, metric := range userobjects.Items(template, "spec.metrics") {
		s.Redact(template, metric+".provider", scriptedProvider, reasonNoMeasurements)
		s.Replace(template, metric+".initialDelay", scriptedMetricDelay, reasonNoMeasurements)
	}
}

func replaceSecretArgs(s *userobjects.Set, template *unstructured.Unstructured) {
	for _, arg := range userobjects.Items(template, "spec.args") {
		if userobjects.Get(template, arg+".valueFrom.secretKeyRef") != nil {
			s.Replace(template, arg, fields{"name": userobjects.Get(template, arg+".name"), "value": "redacted"},
				judge.DecidesNothing("Secrets are not created, because they would be recorded"))
		}
	}
}

// VirtualServicePaths returns the paths of a Rollout's references to VirtualServices.
func VirtualServicePaths(ro *unstructured.Unstructured) []string {
	const one = routingPath + ".istio.virtualService"
	if userobjects.Get(ro, one) != nil {
		return []string{one}
	}
	return userobjects.Items(ro, one+"s")
}

func stringAt(o *unstructured.Unstructured, field string) string {
	text, _ := userobjects.Get(o, field).(string)
	return text
}

// OmitsNamedRoute reports whether the Rollout lists no routes for a VirtualService whose route has a
// name. Some releases then never write a weight.
func (s *UserRollout) OmitsNamedRoute() bool {
	if s.Objects == nil || slices.Contains(s.OverriddenParams, "routing") {
		return false
	}
	ro := s.Objects.Workload()
	return slices.ContainsFunc(VirtualServicePaths(ro), func(ref string) bool {
		vs := s.Objects.Find("VirtualService", stringAt(ro, ref+".name"))
		return vs != nil && len(userobjects.Items(ro, ref+".routes")) == 0 && stringAt(vs, "spec.http[0].name") != ""
	})
}

// ReadObjects reads a Rollout and the objects that are deployed with it, for an apply move. It does not
// validate the Rollout, because the run shows how the API server and the controller treat it.
func ReadObjects(loader *render.Loader, reference, dir string, pods userobjects.PodKind,
	plugins ...Plugin) (*userobjects.Set, error) {
	found, err := loader.LoadWorkload("Rollout", reference, dir)
	if err != nil {
		return nil, err
	}
	return CollectObjects(found.Manifests, found.Object, pods, plugins...), nil
}

// IsPaused reports whether the manifest that a run applies sets spec.paused. s may be nil.
func (s *UserRollout) IsPaused() bool {
	return s != nil && s.Objects != nil && userobjects.Get(s.Objects.Workload(), "spec.paused") == true
}
