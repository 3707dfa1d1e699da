package upgradeidle

import (
	_ "embed"
	"maps"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/yaml"

	"reckon.dev/reckon/harness/manifest"
)

// otherNamespace is the namespace of every second generated Rollout.
const otherNamespace = "drill-other"

type (
	object = map[string]any
	items  = []any
)

// generateManifests returns the built-in Rollouts. Each has a feature that an upgrade may affect,
// or is a control without that feature.
func generateManifests() (*manifest.Set, error) {
	g := &generator{}
	if err := yaml.Unmarshal(manyFieldsYAML, &g.manyFields); err != nil {
		return nil, err
	}
	g.canaries()
	g.blueGreens()
	g.antiAffinities()
	g.analyses()
	g.references()
	g.editedReplicaSets()
	return manifest.NewSet(g.out, defaultNamespace)
}

type generator struct {
	out []*unstructured.Unstructured
	n   int
	// manyFields is the pod spec in many-fields.yaml.
	manyFields object
}

// replicas is the size of each generated Rollout. It is large enough for different weights to give
// different pod counts.
const replicas = 4

// steps returns canary steps that pause at 50 % after a weight of 25 %. If an upgrade restarts the
// steps, the drop in weight reveals it.
func steps(more ...any) items {
	out := items{weight(25), object{"pause": object{"duration": int64(1)}}, weight(50), object{"pause": object{}}}
	return append(out, more...)
}

func weight(w int) object { return object{"setWeight": int64(w)} }

func canary(s items) object {
	out := object{"maxSurge": "50%", "maxUnavailable": int64(0)}
	if s != nil {
		out["steps"] = s
	}
	return object{"canary": out}
}

// with adds fields to the canary or blueGreen entry of strategy.
func with(strategy object, fields object) object {
	for _, s := range strategy {
		maps.Copy(s.(object), fields)
	}
	return strategy
}

// rollout generates a Rollout and returns its namespace, which alternates between two. Objects that
// the Rollout references must be generated in the same namespace.
func (g *generator) rollout(name, setup string, strategy object, change ...func(spec object)) string {
	namespace := []string{defaultNamespace, otherNamespace}[g.n%2]
	g.n++
	spec := object{
		"replicas": int64(replicas), "revisionHistoryLimit": int64(5), "progressDeadlineSeconds": int64(600),
		"selector": object{"matchLabels": object{"app": name}},
		"template": object{"metadata": object{"labels": object{"app": name}}, "spec": object{
			"containers": items{object{"name": "app", "image": "registry.example.com/shop/app:1.0.0"}},
		}},
		"strategy": strategy,
	}
	for _, c := range change {
		c(spec)
	}
	g.add("argoproj.io/v1alpha1", "Rollout", namespace, name, object{"spec": spec}, setup)
	return namespace
}

func (g *generator) add(version, kind, namespace, name string, content object, setup string) {
	o := &unstructured.Unstructured{Object: content}
	o.SetAPIVersion(version)
	o.SetKind(kind)
	o.SetNamespace(namespace)
	o.SetName(name)
	if setup != "" {
		o.SetAnnotations(map[string]string{setupAnnotation: setup})
	}
	g.out = append(g.out, o)
}

// service adds a Service for an app.
func (g *generator) service(namespace, name, app string) {
	g.add("v1", "Service", namespace, name, object{"spec": object{
		"selector": object{"app": app}, "ports": items{object{"name": "http", "port": int64(80), "targetPort": "http"}},
	}}, "")
}

//go:embed many-fields.yaml
var manyFieldsYAML []byte

// addManyFields fills the pod template with fields that the API server defaults, converts or sorts.
func (g *generator) addManyFields(spec object) {
	template := spec["template"].(object)
	template["metadata"].(object)["annotations"] = object{"prometheus.io/scrape": "true", "prometheus.io/port": "9090"}
	template["spec"] = runtime.DeepCopyJSON(g.manyFields)
}

func (g *generator) canaries() {
	g.rollout("canary", setupPromoted, canary(nil))
	g.rollout("canary-many-fields", setupPromoted, canary(steps()), g.addManyFields)
	g.rollout("canary-paused", setupPaused, canary(steps()))
	g.rollout("canary-paused-many-fields", setupPaused, canary(steps()), g.addManyFields)
	g.rollout("canary-first", setupFirst, canary(steps()))
	metadata := object{
		"canaryMetadata": object{"labels": object{"role": "canary"}, "annotations": object{"example.com/role": "canary"}},
		"stableMetadata": object{"labels": object{"role": "stable"}},
	}
	g.rollout("canary-metadata", setupPromoted, with(canary(steps()), metadata))
	g.rollout("canary-metadata-paused", setupPaused, with(canary(steps()), metadata))
	g.istio("istio", setupPromoted)
	g.istio("istio-paused", setupPaused)
}

// istio generates a canary Rollout with Istio routing and a managed header route, with its Services
// and VirtualService.
func (g *generator) istio(name, setup string) {
	header := object{"setHeaderRoute": object{"name": "tester",
		"match": items{object{"headerName": "x-tester", "headerValue": object{"exact": "yes"}}}}}
	strategy := with(canary(append(items{weight(25), header}, steps()...)), object{
		"canaryService": name + "-canary", "stableService": name + "-stable", "scaleDownDelaySeconds": int64(1),
		"trafficRouting": object{"managedRoutes": items{object{"name": "tester"}},
			"istio": object{"virtualService": object{"name": name, "routes": items{"primary"}}}},
	})
	namespace := g.rollout(name, setup, strategy)
	g.service(namespace, name+"-canary", name)
	g.service(namespace, name+"-stable", name)
	route := func(host string, weight int) object {
		return object{"destination": object{"host": host}, "weight": int64(weight)}
	}
	g.add("networking.istio.io/v1alpha3", "VirtualService", namespace, name, object{"spec": object{
		"hosts": items{name + ".example.com"},
		"http":  items{object{"name": "primary", "route": items{route(name+"-stable", 100), route(name+"-canary", 0)}}},
	}}, "")
}

func (g *generator) blueGreens() {
	g.blueGreen("bluegreen", setupPromoted, object{})
	g.blueGreen("bluegreen-preview", setupPaused, object{"autoPromotionEnabled": false, "previewReplicaCount": int64(1)})
	g.blueGreen("bluegreen-anti-affinity", setupPromoted, object{"antiAffinity": antiAffinityOf("preferred")})
}

func (g *generator) blueGreen(name, setup string, fields object) {
	strategy := with(object{"blueGreen": object{"activeService": name + "-active", "previewService": name + "-preview",
		"scaleDownDelaySeconds": int64(1)}}, fields)
	namespace := g.rollout(name, setup, strategy)
	g.service(namespace, name+"-active", name)
	g.service(namespace, name+"-preview", name)
}

func antiAffinityOf(kind string) object {
	if kind == "preferred" {
		return object{"preferredDuringSchedulingIgnoredDuringExecution": object{"weight": int64(50)}}
	}
	return object{"requiredDuringSchedulingIgnoredDuringExecution": object{}}
}

func (g *generator) antiAffinities() {
	rule := func(kind string, s items) object {
		return with(canary(s), object{"antiAffinity": antiAffinityOf(kind)})
	}
	g.rollout("required", setupPromoted, rule("required", nil))
	g.rollout("required-paused", setupPaused, rule("required", steps()))
	g.rollout("preferred", setupPromoted, rule("preferred", nil))
	g.rollout("preferred-steps", setupPromoted, rule("preferred", steps()))
	g.rollout("preferred-paused", setupPaused, rule("preferred", steps()))
	g.rollout("preferred-first", setupFirst, rule("preferred", nil))
	g.rollout("preferred-beside-own", setupPromoted, rule("preferred", nil), func(spec object) {
		spec["template"].(object)["spec"].(object)["affinity"] = object{"podAntiAffinity": object{"preferredDuringSchedulingIgnoredDuringExecution": items{object{
			"weight": int64(1), "podAffinityTerm": object{"topologyKey": "kubernetes.io/hostname",
				"labelSelector": object{"matchLabels": object{"app": "preferred-beside-own"}}},
		}}}}
	})
}

// analyses adds Rollouts with an analysis step after their pause, so the analysis never runs.
func (g *generator) analyses() {
	inline := func() object {
		return canary(steps(object{"analysis": object{"templates": items{object{"templateName": "never"}}}}))
	}
	g.rollout("analysis", setupPromoted+","+setupReapplied, inline())
	g.rollout("analysis-paused", setupPaused, inline())
	g.rollout("analysis-reapplied", setupPaused+","+setupReapplied, inline())
	for _, namespace := range []string{defaultNamespace, otherNamespace} {
		g.add("argoproj.io/v1alpha1", "AnalysisTemplate", namespace, "never", object{"spec": object{"metrics": items{object{
			"name": "never", "provider": object{"web": object{"url": "http://127.0.0.1:1/", "jsonPath": "{$.ok}"}},
			"successCondition": "result",
		}}}}, "")
	}
}

// references adds Rollouts that take their template from a Deployment through workloadRef.
func (g *generator) references() {
	for _, m := range []struct{ name, outcome string }{{"reference", setupPromoted}, {"reference-paused", setupPaused}} {
		var template any
		namespace := g.rollout(m.name, m.outcome, canary(steps()), g.addManyFields, func(spec object) {
			template = spec["template"]
			delete(spec, "template")
			spec["workloadRef"] = object{"apiVersion": "apps/v1", "kind": "Deployment", "name": m.name}
		})
		g.add("apps/v1", "Deployment", namespace, m.name, object{"spec": object{
			"replicas": int64(0), "selector": object{"matchLabels": object{"app": m.name}}, "template": template,
		}}, "")
	}
}

// editedReplicaSets adds Rollouts whose ReplicaSets another client modifies.
func (g *generator) editedReplicaSets() {
	g.rollout("edited", setupPromoted+","+setupEdited, canary(nil))
	g.rollout("edited-paused", setupPaused+","+setupEdited, canary(steps()))
	g.rollout("twin", setupPromoted+","+setupTwin, canary(nil))
}
