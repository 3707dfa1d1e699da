package kustomize

import (
	"slices"

	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/resid"
)

// transformerConfig returns a configuration that makes Kustomize's transformers handle the kinds of
// Argo Rollouts: it follows renamed objects, and sets labels, annotations, variables and replicas.
func transformerConfig(templateLabels bool) map[string]any {
	const canary, routing = "spec/strategy/canary/", "spec/strategy/canary/trafficRouting/"
	const blueGreen, template = "spec/strategy/blueGreen/", "/templates/templateName"
	ingresses := rolloutFields(routing+"alb/ingress", routing+"nginx/stableIngress")
	var affinities []string
	for _, kind := range []string{"podAffinity", "podAntiAffinity"} {
		for _, term := range []string{"preferredDuringSchedulingIgnoredDuringExecution/podAffinityTerm",
			"requiredDuringSchedulingIgnoredDuringExecution"} {
			affinities = append(affinities, "spec/template/spec/affinity/"+kind+"/"+term+"/labelSelector/matchLabels")
		}
	}
	out := map[string]any{
		"nameReference": []nameReference{
			{resid.Gvk{Version: "v1", Kind: "ConfigMap"}, podFields(append(
				inContainers("env/valueFrom/configMapKeyRef/name", "envFrom/configMapRef/name"),
				"volumes/configMap/name", "volumes/projected/sources/configMap/name")...)},
			{resid.Gvk{Version: "v1", Kind: "Secret"}, podFields(append(
				inContainers("env/valueFrom/secretKeyRef/name", "envFrom/secretRef/name"),
				"volumes/secret/secretName", "volumes/projected/sources/secret/name", "imagePullSecrets/name")...)},
			{resid.Gvk{Version: "v1", Kind: "ServiceAccount"}, podFields("serviceAccountName")},
			{resid.Gvk{Version: "v1", Kind: "PersistentVolumeClaim"}, podFields("volumes/persistentVolumeClaim/claimName")},
			{resid.Gvk{Group: "scheduling.k8s.io", Version: "v1", Kind: "PriorityClass"}, podFields("priorityClassName")},
			{resid.Gvk{Version: "v1", Kind: "Service"}, rolloutFields(blueGreen+"activeService", blueGreen+"previewService",
				canary+"stableService", canary+"canaryService", routing+"alb/rootService")},
			{resid.Gvk{Group: "networking.istio.io", Kind: "VirtualService"}, rolloutFields(routing + "istio/virtualService/name")},
			{resid.Gvk{Group: "networking.istio.io", Kind: "DestinationRule"}, rolloutFields(routing + "istio/destinationRule/name")},
			{resid.Gvk{Group: "networking.k8s.io", Kind: "Ingress"}, ingresses},
			{resid.Gvk{Group: "extensions", Kind: "Ingress"}, ingresses},
			{resid.Gvk{Group: "getambassador.io", Kind: "Mapping"}, rolloutFields(routing + "ambassador/mappings")},
			{resid.Gvk{Group: "argoproj.io", Kind: "AnalysisTemplate"}, slices.Concat(
				rolloutFields(blueGreen+"prePromotionAnalysis"+template, blueGreen+"postPromotionAnalysis"+template,
					canary+"analysis"+template, canary+"steps/analysis"+template, canary+"steps/experiment/analyses/templateName"),
				fields("Experiment", "spec/", "analyses/templateName"))},
			{resid.Gvk{Group: "apps", Version: "v1", Kind: "Deployment"}, rolloutFields("spec/workloadRef/name")},
			{resid.Gvk{Kind: "Rollout"}, fields("HorizontalPodAutoscaler", "spec/", "scaleTargetRef/name")},
		},
		"commonLabels":      append(created("spec/selector/matchLabels", "spec/template/metadata/labels"), rolloutFields(affinities...)...),
		"commonAnnotations": created("spec/template/metadata/annotations"),
		"varReference":      podFields(inContainers("command", "args", "env/value", "volumeMounts/mountPath")...),
		"replicas":          created("spec/replicas"),
	}
	if templateLabels {
		out["templateLabels"] = created("spec/template/metadata/labels")
	}
	return out
}

// nameReference lists the fields that hold the name of an object of some kind.
type nameReference struct {
	resid.Gvk
	Fields []types.FieldSpec `json:"fieldSpecs"`
}

func fields(kind, prefix string, paths ...string) (out []types.FieldSpec) {
	for _, path := range paths {
		out = append(out, types.FieldSpec{Gvk: resid.Gvk{Kind: kind}, Path: prefix + path})
	}
	return out
}

func rolloutFields(paths ...string) []types.FieldSpec { return fields("Rollout", "", paths...) }

// created returns fields of a Rollout that a transformer adds if they are missing.
func created(paths ...string) []types.FieldSpec {
	out := rolloutFields(paths...)
	for i := range out {
		out[i].CreateIfNotPresent = true
	}
	return out
}

// podFields returns fields of the pod spec in each kind that has one.
func podFields(paths ...string) []types.FieldSpec {
	return slices.Concat(
		fields("Rollout", "spec/template/spec/", paths...),
		fields("Experiment", "spec/templates/template/spec/", paths...),
		fields("AnalysisTemplate", "spec/metrics/provider/job/spec/template/spec/", paths...))
}

func inContainers(paths ...string) (out []string) {
	for _, path := range paths {
		out = append(out, "containers/"+path, "initContainers/"+path)
	}
	return out
}
