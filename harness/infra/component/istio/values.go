package istio

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"reckon.dev/reckon/harness/util/tree"
)

// baseValues returns the base chart's values. They disable the default revision's validating
// webhook (templates/defaultrevision-validatingwebhookconfiguration.yaml, 1.31).
func baseValues() map[string]any {
	return map[string]any{"defaultRevision": ""}
}

// values returns the istiod chart's values. They disable autoscaling and the features that drills
// do not use: the injector, webhooks, telemetry and gateways. The upstream PodDisruptionBudget is
// kept.
func (c Config) values() map[string]any {
	env := map[string]any{
		"INJECT_ENABLED":                                 "false",
		"PILOT_ENABLE_GATEWAY_API":                       "false",
		"PILOT_ENABLE_GATEWAY_API_DEPLOYMENT_CONTROLLER": "false",
		"PILOT_ENABLE_GATEWAY_API_STATUS":                "false",
	}
	for name, value := range c.Env {
		env[name] = value
	}
	values := map[string]any{
		"image":              c.Image,
		"autoscaleEnabled":   false,
		"replicaCount":       c.Replicas,
		"resources":          resources(c.Resources),
		"env":                env,
		"extraContainerArgs": anySlice(c.Args),
		"telemetry":          map[string]any{"enabled": false},
		// Turns off Ingress handling. The value must stay a string, although YAML 1.1 reads a bare OFF as false.
		"meshConfig": map[string]any{"ingressControllerMode": "OFF"},
		"global": map[string]any{
			"imagePullPolicy":              string(corev1.PullNever), // the image is preloaded into the nodes
			"configValidation":             false,
			"operatorManageWebhooks":       true,
			"omitSidecarInjectorConfigMap": true,
			"defaultPodDisruptionBudget":   map[string]any{"enabled": true},
		},
	}
	if c.MaxConnectionAge > 0 {
		values["keepaliveMaxServerConnectionAge"] = c.MaxConnectionAge.String()
	}
	return tree.Merge(values, c.HelmValues)
}

// resources converts r to chart values. The default requests are small, because a machine that runs
// a whole cluster cannot reserve the chart's 500m CPU and 2 GiB.
func resources(r corev1.ResourceRequirements) map[string]any {
	if len(r.Requests) == 0 {
		r.Requests = corev1.ResourceList{corev1.ResourceCPU: *resource.NewMilliQuantity(10, resource.DecimalSI),
			corev1.ResourceMemory: resource.MustParse("64Mi")}
	}
	out := map[string]any{"requests": quantities(r.Requests)}
	if len(r.Limits) > 0 {
		out["limits"] = quantities(r.Limits)
	}
	return out
}

func quantities(list corev1.ResourceList) map[string]any {
	out := map[string]any{}
	for name, q := range list {
		out[string(name)] = q.String()
	}
	return out
}

func anySlice(in []string) []any {
	out := make([]any, len(in))
	for i, s := range in {
		out[i] = s
	}
	return out
}
