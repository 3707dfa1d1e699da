package kubernetesupgrade

import (
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

type object = map[string]any

// generateWorkloads returns sample workloads of each kind, including every StatefulSet setting that
// affects how pods are updated.
func generateWorkloads(copies int) *manifest.Workloads {
	var out []*unstructured.Unstructured
	add := func(version, kind, name string, spec object) {
		o := upgrades.NewEmptyObject(version, kind, defaultNamespace, name)
		o.Object["spec"] = spec
		out = append(out, o)
	}
	for n := range copies {
		name := func(of string) string {
			if n == 0 {
				return of
			}
			return fmt.Sprintf("%s-%d", of, n+1)
		}
		web := name("web")
		add("apps/v1", "Deployment", web, withPodTemplate(web, object{"replicas": int64(3)}))
		add("policy/v1", "PodDisruptionBudget", web, object{"minAvailable": int64(2), "selector": selector(web)})
		add("autoscaling/v2", "HorizontalPodAutoscaler", web, object{
			"scaleTargetRef": object{"apiVersion": "apps/v1", "kind": "Deployment", "name": web},
			"minReplicas":    int64(3), "maxReplicas": int64(6),
			"metrics": []any{object{"type": "Resource",
				"resource": object{"name": "cpu", "target": object{"type": "Utilization", "averageUtilization": int64(70)}}}},
		})
		for _, set := range []struct {
			name string
			spec object
		}{
			{"db", object{}}, {"db-parallel", object{"podManagementPolicy": "Parallel"}},
			{"db-partition", object{"updateStrategy": object{"type": "RollingUpdate", "rollingUpdate": object{"partition": int64(2)}}}},
			{"db-on-delete", object{"updateStrategy": object{"type": "OnDelete"}}},
		} {
			set.spec["replicas"], set.spec["serviceName"] = int64(3), name(set.name)
			add("apps/v1", "StatefulSet", name(set.name), withPodTemplate(name(set.name), set.spec))
		}
		add("apps/v1", "DaemonSet", name("agent"), withPodTemplate(name("agent"), object{}))
		add("batch/v1", "Job", name("migration"), object{"template": jobTemplate()})
		add("batch/v1", "CronJob", name("report"),
			object{"schedule": "0 0 1 1 *", "jobTemplate": object{"spec": object{"template": jobTemplate()}}})
	}
	return manifest.NewWorkloads(out, defaultNamespace)
}

func selector(app string) object { return object{"matchLabels": object{"app": app}} }

func withPodTemplate(app string, spec object) object {
	spec["selector"] = selector(app)
	spec["template"] = object{"metadata": object{"labels": object{"app": app}}, "spec": containers(object{})}
	return spec
}

func jobTemplate() object {
	return object{"metadata": object{}, "spec": containers(object{"restartPolicy": "Never"})}
}

func containers(spec object) object {
	spec["containers"] = []any{object{"name": "app", "image": "registry.example.com/shop/app:1.0.0"}}
	return spec
}
