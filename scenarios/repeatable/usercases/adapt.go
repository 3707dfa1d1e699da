package usercases

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/mergepatch"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/yamlpos"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// MaxReplicas limits the pods of each version, because a script makes them ready one by one.
const MaxReplicas = 3

var (
	reasonUnread   = judge.DecidesNothing("the controller does not read it")
	reasonFewPods  = judge.DecidesNothing("the script makes the pods ready one by one")
	reasonHours    = judge.DecidesNothing("the script advances timers by whole hours")
	reasonScripted = judge.DecidesNothing("the script decides the result of each measurement")
)

// keptKinds are those that the controller reads, or without which no pod is admitted.
var keptKinds = []string{"Rollout", "Deployment", "Service", "Ingress", "VirtualService", "DestinationRule",
	"TraefikService", "AnalysisTemplate", "PodDisruptionBudget", "ServiceAccount"}

// adapt returns a Rollout with its objects, in the form that a repeatable run needs. It lists each difference
// from the manifests.
func adapt(files *manifest.Set, ro manifest.Object) statescript.Params {
	s := rolloutspec.CollectScriptedObjects(files, ro)
	for _, o := range slices.Clone(s.Objects) {
		if !slices.Contains(keptKinds, o.GetKind()) || o.GetKind() == "ServiceAccount" && o.GetName() == "default" {
			s.Remove(o, reasonUnread)
		}
	}
	if template := s.TemplateSource(); userobjects.Get(template, "spec.template.spec.containers") != nil {
		s.PinPods(template)
		s.Replace(template, "spec.template.spec.readinessGates",
			[]map[string]string{{"conditionType": cluster.ReadinessGate}}, judge.ReasonReadinessGate)
	}
	if n, isSet := numberAt(s.Workload(), "spec.replicas"); files.AutoscalerFor(ro) != nil || isSet && n == 0 {
		s.Replace(s.Workload(), "spec.replicas", MaxReplicas, reasonFewPods)
	}
	for _, o := range s.OfKind("Rollout", "Deployment", "AnalysisTemplate") {
		adaptNumbers(s, o)
		for _, metric := range userobjects.Items(o, "spec.metrics") {
			scriptMetric(s, o, metric)
		}
	}
	return statescript.Params{Objects: lists.Map(s.Objects, toManifest), Notes: lists.Map(s.Substitutions, describe)}
}

func describe(sub judge.Substitution) string {
	what := strings.TrimSpace(sub.Object + " " + sub.Field)
	if sub.Applied != "" {
		what += ": " + sub.Applied
	}
	return fmt.Sprintf("Substituted %s (%s).", what, sub.Reason)
}

const hour = 3600

// These list fields by their paths in a spec, in which "*" is any key or item.
var (
	podCounts = []string{"replicas", "strategy.blueGreen.previewReplicaCount", "strategy.canary.minPodsPerReplicaSet",
		"strategy.canary.steps.*.setCanaryScale.replicas", "strategy.canary.steps.*.experiment.templates.*.replicas"}
	seconds = []string{"minReadySeconds", "strategy.*.scaleDownDelaySeconds", "strategy.*.abortScaleDownDelaySeconds",
		"strategy.blueGreen.autoPromotionSeconds", "strategy.canary.steps.*.experiment.scaleDownDelaySeconds",
		"ttlStrategy.*"}
	durations = []string{"strategy.canary.steps.*.pause.duration", "strategy.canary.steps.*.experiment.duration",
		"metrics.*.interval", "metrics.*.initialDelay"}
	// measurementLimits keep their order: no limit exceeds the count.
	measurementLimits = map[string]float64{"count": 2, "consecutiveSuccessLimit": 2, "failureLimit": 1,
		"inconclusiveLimit": 1, "consecutiveErrorLimit": 1}
)

// adaptNumbers limits the pods, and makes every timer last an hour. The progress deadline lasts longer, so that
// it passes only when the script waits for it.
func adaptNumbers(s *userobjects.Set, o *unstructured.Unstructured) {
	const deadline = 8 * hour
	for _, field := range selectFields(o, podCounts) {
		if exceeds(o, field, MaxReplicas) {
			s.Replace(o, field, MaxReplicas, reasonFewPods)
		}
	}
	for _, field := range selectFields(o, seconds) {
		if exceeds(o, field, 0) {
			s.Replace(o, field, hour, reasonHours)
		}
	}
	for _, field := range selectFields(o, durations) {
		if takesTime(fmt.Sprint(userobjects.Get(o, field))) {
			s.Replace(o, field, "1h", reasonHours)
		}
	}
	if o.GetKind() != "AnalysisTemplate" {
		s.Replace(o, "spec.progressDeadlineSeconds", deadline, reasonHours)
	}
}

// takesTime reports whether a duration is positive, or comes from an argument. An invalid one must stay invalid.
func takesTime(duration string) bool {
	d, err := time.ParseDuration(duration)
	if err != nil {
		d, _ = time.ParseDuration(duration + "s")
	}
	return d > 0 || strings.Contains(duration, "{{")
}

// numberAt returns the value of a field that holds a number, also as text.
func numberAt(o *unstructured.Unstructured, field string) (n float64, isNumber bool) {
	n, err := strconv.ParseFloat(fmt.Sprint(userobjects.Get(o, field)), 64)
	return n, err == nil
}

// exceeds reports whether a field of type integer is above a limit. The API server rejects a text in such a field.
func exceeds(o *unstructured.Unstructured, field string, limit float64) bool {
	_, isText := userobjects.Get(o, field).(string)
	n, _ := numberAt(o, field)
	return !isText && n > limit
}

// selectFields returns the paths of the fields of o that match the patterns.
func selectFields(o *unstructured.Unstructured, patterns []string) []string {
	nodes := tree.Select(tree.MapAt(o.Object, "spec"), patterns...)
	return lists.Map(nodes, func(n tree.Node) string { return "spec." + yamlpos.JoinPath(n.Path) })
}

// scriptMetric makes a metric end after few measurements, with the result that the script has set. It keeps the
// kind of its provider, and which conditions it has.
func scriptMetric(s *userobjects.Set, o *unstructured.Unstructured, metric string) {
	for _, name := range slices.Sorted(maps.Keys(measurementLimits)) {
		field := metric + "." + name
		n, isNumber := numberAt(o, field)
		if userobjects.Get(o, field) != nil && (!isNumber || n > measurementLimits[name]) {
			s.Replace(o, field, measurementLimits[name], reasonScripted)
		}
	}
	provider, result := metric+".provider", "result"
	switch {
	case userobjects.Get(o, provider+".job") != nil:
		s.Replace(o, provider+".job.spec.template.spec.schedulerName", nil, reasonScripted)
		s.Replace(o, provider+".job.spec.template.spec.restartPolicy", "Never", reasonScripted)
		s.Replace(o, provider+".job.spec.backoffLimit", 0, reasonScripted)
		annotations := provider + ".job.spec.template.metadata.annotations"
		s.Replace(o, annotations, mergepatch.Apply(tree.MapAt(o.Object, yamlpos.SplitPath(annotations)...),
			map[string]any{cluster.ScriptedExitAnnotation: "true"}), reasonScripted)
		return
	case userobjects.Get(o, provider+".prometheus") != nil:
		s.Redact(o, provider+".prometheus", map[string]string{"address": statescript.EndpointURL, "query": "up"},
			reasonScripted)
		result = "result[0]"
	default:
		s.Replace(o, provider+".web.url", statescript.EndpointURL+"web", reasonScripted)
		s.Replace(o, provider+".web.jsonPath", "{$.value}", reasonScripted)
	}
	for _, condition := range [][2]string{{".successCondition", " >= 1"}, {".failureCondition", " <= 0"}} {
		if userobjects.Get(o, metric+condition[0]) != nil {
			s.Redact(o, metric+condition[0], result+condition[1], reasonScripted)
		}
	}
}
