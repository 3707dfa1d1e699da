package kubernetesupgrade

import (
	"slices"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/k8supgrade"
	"reckon.dev/reckon/harness/util/tree"
)

// Inventory lists the workloads in the user's manifests, with the fields that decide whether a
// Kubernetes upgrade restarts their pods.
type Inventory struct {
	// Digest identifies the manifests. A run fails if they have changed since it was planned.
	Digest  string            `json:"digest"`
	Objects []InventoryObject `json:"members"`
	// Problems lists the documents that could not be read. SkippedCount counts the objects that are
	// not part of the run.
	Problems     []manifest.Remark `json:"problems,omitempty"`
	SkippedCount int               `json:"leftOut,omitempty"`
}

// InventoryObject describes one object that a controller manages.
type InventoryObject struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Location  string `json:"place"`
	k8supgrade.Workload
}

// Key returns "namespace/name".
func (m InventoryObject) Key() string { return m.Namespace + "/" + m.Name }

func (m InventoryObject) String() string { return m.Kind + " " + m.Key() }

// resourceByKind maps the kinds that controllers manage to their recorded resource names.
var resourceByKind = map[string]string{
	"Deployment": "deployments.apps", "ReplicaSet": "replicasets.apps", "StatefulSet": "statefulsets.apps", "DaemonSet": "daemonsets.apps",
	"Job": "jobs.batch", "CronJob": "cronjobs.batch",
	"PodDisruptionBudget": "poddisruptionbudgets.policy", "HorizontalPodAutoscaler": "horizontalpodautoscalers.autoscaling",
}

func inventory(f *manifest.Workloads) *Inventory {
	out := &Inventory{Digest: f.Digest, Problems: manifest.Remarks(f.Problems), SkippedCount: len(f.SkippedObjects)}
	var scalers []manifest.Autoscaler
	for _, o := range f.Objects {
		if s, is := manifest.AsAutoscaler(o); is {
			scalers = append(scalers, s)
		}
	}
	for _, o := range f.Objects {
		if resourceByKind[o.GetKind()] == "" {
			continue
		}
		m := InventoryObject{Namespace: o.GetNamespace(), Name: o.GetName(), Location: o.Location(),
			Workload: k8supgrade.Workload{Kind: o.GetKind()}}
		if m.Kind == "StatefulSet" {
			spec := tree.MapAt(o.Object, "spec")
			strategy := tree.MapAt(spec, "updateStrategy")
			m.Replicas, m.Partition = number(spec["replicas"], 1), number(tree.MapAt(strategy, "rollingUpdate")["partition"], 0)
			m.Replicas = clampToAutoscaler(o, m.Replicas, scalers)
			m.OnDelete = strategy["type"] == "OnDelete"
		}
		out.Objects = append(out.Objects, m)
	}
	return out
}

// clampToAutoscaler limits replicas to the bounds of the object's autoscaler. An HPA enforces its
// bounds even without metrics, unless replicas is 0 (pkg/controller/podautoscaler/horizontal.go,
// reconcileAutoscaler).
func clampToAutoscaler(o manifest.Object, replicas int, scalers []manifest.Autoscaler) int {
	for _, s := range scalers {
		if replicas > 0 && s.Scales(o) {
			return max(s.MinReplicas, min(s.MaxReplicas, replicas))
		}
	}
	return replicas
}

func number(value any, fallback int) int {
	switch n := value.(type) {
	case int64:
		return int(n)
	case float64:
		return int(n)
	}
	return fallback
}

// kinds returns the distinct kinds in the inventory, sorted by name.
func (i *Inventory) kinds() []string {
	var out []string
	for _, m := range i.Objects {
		out = append(out, m.Kind)
	}
	slices.Sort(out)
	return slices.Compact(out)
}
