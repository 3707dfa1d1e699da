package cli_test

import (
	"encoding/json"
	"fmt"
	"strings"

	"pgregory.net/rapid"
	"sigs.k8s.io/yaml"
)

// This file generates small repositories that deploy one workload with risky settings.

type fields = map[string]any

// drawnWorkload is a workload whose risky settings are separate from the rest, so that a repository
// can keep them in a values file or a patch.
type drawnWorkload struct {
	// object has no settings, and settings are fields of its spec.
	object, settings fields
	companions       []fields
}

func kubeObject(apiVersion, kind, name string, spec fields) fields {
	return fields{"apiVersion": apiVersion, "kind": kind, "metadata": fields{"name": name, "namespace": "shop"}, "spec": spec}
}

func drawWorkload(t *rapid.T) drawnWorkload {
	labels := fields{"app": "web"}
	spec := fields{"selector": fields{"matchLabels": labels}, "template": fields{"metadata": fields{"labels": labels},
		"spec": fields{"containers": []fields{{"name": "app", "image": "web:1"}}}}}
	w := drawnWorkload{settings: fields{"replicas": rapid.SampledFrom([]int{4, 2, 1, 7}).Draw(t, "replicas")}}
	switch rapid.SampledFrom([]string{"routed canary", "Deployment", "autoscaled canary", "basic canary", "blue-green"}).Draw(t, "workload") {
	case "Deployment":
		w.object = kubeObject("apps/v1", "Deployment", "web", spec)
		w.addDeploymentRisk(t, labels)
	case "basic canary":
		w.object = kubeObject("argoproj.io/v1alpha1", "Rollout", "web", spec)
		w.settings["strategy"] = fields{"canary": fields{"steps": drawSteps(t), "maxSurge": 0,
			"maxUnavailable": rapid.SampledFrom([]any{"100%", 1}).Draw(t, "maxUnavailable")}}
	case "blue-green":
		w.object = kubeObject("argoproj.io/v1alpha1", "Rollout", "web", spec)
		w.addBlueGreen(t, labels)
	case "autoscaled canary":
		w.object = kubeObject("argoproj.io/v1alpha1", "Rollout", "web", spec)
		w.addRoutedCanary(t, labels)
		w.companions = append(w.companions, autoscalerOf(w.object))
		delete(w.settings, "replicas")
	default:
		w.object = kubeObject("argoproj.io/v1alpha1", "Rollout", "web", spec)
		w.addRoutedCanary(t, labels)
	}
	return w
}

func drawSteps(t *rapid.T) (steps []fields) {
	pause := rapid.SampledFrom([]fields{{"duration": "10s"}, {}, {"duration": "2s"}}).Draw(t, "pause")
	for _, weight := range rapid.SampledFrom([][]int{{10, 100}, {20, 50, 80}, {50}}).Draw(t, "weights") {
		steps = append(steps, fields{"setWeight": weight}, fields{"pause": pause})
	}
	return steps
}

func (w *drawnWorkload) addDeploymentRisk(t *rapid.T, labels fields) {
	switch rapid.SampledFrom([]string{"autoscaler", "budget", "maxUnavailable"}).Draw(t, "risk") {
	case "autoscaler":
		w.companions = []fields{autoscalerOf(w.object)}
	case "budget":
		w.companions = []fields{kubeObject("policy/v1", "PodDisruptionBudget", "web",
			fields{"minAvailable": w.settings["replicas"], "selector": fields{"matchLabels": labels}})}
	default:
		w.settings["strategy"] = fields{"rollingUpdate": fields{"maxUnavailable": "100%"}}
	}
}

func autoscalerOf(workload fields) fields {
	return kubeObject("autoscaling/v2", "HorizontalPodAutoscaler", "web", fields{"minReplicas": 2, "maxReplicas": 12,
		"scaleTargetRef": fields{"apiVersion": workload["apiVersion"], "kind": workload["kind"], "name": "web"}})
}

func (w *drawnWorkload) addBlueGreen(t *rapid.T, labels fields) {
	strategy := fields{"activeService": "active", "autoPromotionEnabled": rapid.Bool().Draw(t, "autoPromotionEnabled")}
	w.settings["strategy"] = fields{"blueGreen": strategy}
	w.companions = []fields{kubeObject("v1", "Service", "active", fields{"selector": labels, "ports": []fields{{"port": 80}}})}
	switch rapid.SampledFrom([]string{"rollbackWindow", "previewReplicaCount", "maxUnavailable"}).Draw(t, "risk") {
	case "rollbackWindow":
		w.settings["rollbackWindow"] = fields{"revisions": 3}
	case "previewReplicaCount":
		strategy["previewReplicaCount"] = 1
	default:
		strategy["maxUnavailable"] = "100%"
	}
}

func (w *drawnWorkload) addRoutedCanary(t *rapid.T, labels fields) {
	canary := fields{"steps": drawSteps(t), "stableService": "stable", "canaryService": "canary",
		"trafficRouting": fields{"istio": fields{"virtualService": fields{"name": "web"}}}}
	w.settings["strategy"] = fields{"canary": canary}
	switch rapid.SampledFrom([]string{"rollbackWindow", "dynamicStableScale", "setCanaryScale"}).Draw(t, "risk") {
	case "rollbackWindow":
		w.settings["rollbackWindow"] = fields{"revisions": 3}
	case "dynamicStableScale":
		canary["dynamicStableScale"] = true
	default:
		canary["steps"] = append([]fields{{"setCanaryScale": fields{"replicas": 1}}}, canary["steps"].([]fields)...)
	}
	var route []fields
	for i, name := range []string{"stable", "canary"} {
		w.companions = append(w.companions, kubeObject("v1", "Service", name, fields{"selector": labels, "ports": []fields{{"port": 80}}}))
		route = append(route, fields{"destination": fields{"host": name}, "weight": 100 - 100*i})
	}
	w.companions = append(w.companions, kubeObject("networking.istio.io/v1", "VirtualService", "web",
		fields{"hosts": []string{"web"}, "http": []fields{{"route": route}}}))
}

// complete returns the workload with its settings.
func (w drawnWorkload) complete() fields {
	spec := fields{}
	for _, part := range []fields{w.object["spec"].(fields), w.settings} {
		for name, value := range part {
			spec[name] = value
		}
	}
	return kubeObject(w.object["apiVersion"].(string), w.object["kind"].(string), "web", spec)
}

func blockYAML(value any) string {
	text, _ := yaml.Marshal(value) // the values are maps of plain types
	return string(text)
}

func indented(text string, spaces int) string {
	margin := strings.Repeat(" ", spaces)
	return margin + strings.ReplaceAll(strings.TrimSuffix(text, "\n"), "\n", "\n"+margin) + "\n"
}

// drawStyle returns a function that writes documents in block style, with CRLF or as JSON.
func drawStyle(t *rapid.T) func(documents ...fields) string {
	style := rapid.SampledFrom([]string{"block", "CRLF", "flow"}).Draw(t, "style")
	return func(documents ...fields) string {
		var out []string
		for _, d := range documents {
			text := "# A comment.\n" + blockYAML(d)
			if flow, _ := json.MarshalIndent(d, "", "  "); style == "flow" {
				text = string(flow) + "\n"
			}
			out = append(out, text)
		}
		if style == "CRLF" {
			return strings.ReplaceAll(strings.Join(out, "---\n"), "\n", "\r\n")
		}
		return strings.Join(out, "---\n")
	}
}

// chart returns a chart that reads the workload's settings from values.
func (w drawnWorkload) chart(defaults string) map[string]string {
	template := blockYAML(w.object)
	if w.settings["replicas"] != nil {
		template += "  replicas: {{ .Values.replicas }}\n"
	}
	for _, name := range []string{"rollbackWindow", "strategy"} {
		template += fmt.Sprintf("  {{- with .Values.%s }}\n  %[1]s:\n    {{- toYaml . | nindent 4 }}\n  {{- end }}\n", name)
	}
	for _, o := range w.companions {
		template += "---\n" + blockYAML(o)
	}
	return map[string]string{"chart/Chart.yaml": chartFile("web"), "chart/values.yaml": defaults, "chart/templates/all.yaml": template}
}

// repositoryLayouts write a workload into files.
var repositoryLayouts = map[string]func(*rapid.T, drawnWorkload) map[string]string{
	"plain": func(t *rapid.T, w drawnWorkload) map[string]string {
		return map[string]string{"deploy/all.yaml": drawStyle(t)(append(w.companions, w.complete())...)}
	},
	"chart": func(t *rapid.T, w drawnWorkload) map[string]string {
		values := drawStyle(t)(w.settings)
		if rapid.Bool().Draw(t, "in the defaults") {
			return w.chart(values)
		}
		files := w.chart("replicas: 3\n")
		files["chart/values-prod.yaml"] = values
		return files
	},
	"overlay": func(t *rapid.T, w drawnWorkload) map[string]string {
		write, base := drawStyle(t), w.complete()
		files := map[string]string{"base/kustomization.yaml": "resources: [all.yaml]\n", "prod/kustomization.yaml": "resources:\n- ../base\n"}
		patch := kubeObject(w.object["apiVersion"].(string), w.object["kind"].(string), "web", w.settings)
		switch rapid.SampledFrom([]string{"patch file", "inline patch", "replicas", "base"}).Draw(t, "settings") {
		case "patch file":
			base, files["prod/patch.yaml"] = w.object, write(patch)
			files["prod/kustomization.yaml"] += "patches:\n- path: patch.yaml\n"
		case "inline patch":
			base = w.object
			files["prod/kustomization.yaml"] += "patches:\n- patch: |-\n" + indented(blockYAML(patch), 4)
		case "replicas":
			if w.settings["replicas"] == nil {
				break
			}
			base["spec"].(fields)["replicas"] = 3
			files["prod/kustomization.yaml"] += fmt.Sprintf("patches:\n- target: {kind: %s}\n  patch: |-\n"+
				"    - op: replace\n      path: /spec/replicas\n      value: %d\n", w.object["kind"], w.settings["replicas"])
		}
		files["base/all.yaml"] = write(append(w.companions, base)...)
		return files
	},
	"Application": func(t *rapid.T, w drawnWorkload) map[string]string {
		files, helm := w.chart("replicas: 3\n"), fields{"valuesObject": w.settings}
		if rapid.Bool().Draw(t, "as text") {
			helm = fields{"values": blockYAML(w.settings)}
		}
		files["apps/web.yaml"] = blockYAML(kubeObject("argoproj.io/v1alpha1", "Application", "web", fields{
			"destination": fields{"namespace": "shop"},
			"source":      fields{"repoURL": "https://git.example.com/shop.git", "path": "chart", "helm": helm}}))
		return files
	},
}
