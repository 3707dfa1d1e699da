package manifest

import (
	"fmt"
	"slices"
	"strings"
)

// API groups of the kinds that are loaded.
const (
	argo  = "argoproj.io"
	istio = "networking.istio.io"
)

// creationOrder is the order in which dependencies are created before the Rollouts.
var order = []string{
	"Namespace", "PriorityClass", "ServiceAccount", "Service", "Deployment", "ReplicaSet", "PodTemplate", "Ingress",
	"VirtualService", "DestinationRule", "ClusterAnalysisTemplate", "AnalysisTemplate", "HorizontalPodAutoscaler", "PodDisruptionBudget",
}

// groups maps each loaded kind to its API group.
var groups = map[string]string{
	"Namespace": "", "ServiceAccount": "", "Service": "", "PodTemplate": "",
	"PriorityClass": "scheduling.k8s.io", "Deployment": "apps", "ReplicaSet": "apps", "Ingress": "networking.k8s.io",
	"VirtualService": istio, "DestinationRule": istio, "Rollout": argo, "AnalysisTemplate": argo, "ClusterAnalysisTemplate": argo,
	"HorizontalPodAutoscaler": "autoscaling", "PodDisruptionBudget": "policy",
}

// clusterScoped are the kinds without a namespace.
var clusterWide = []string{"Namespace", "PriorityClass", "ClusterAnalysisTemplate"}

// unneededKinds are not loaded, because simulated pods do not need them. Secrets must never be
// loaded, because everything loaded is recorded.
var needless = []string{
	"ConfigMap", "Secret", "StatefulSet", "DaemonSet", "Job", "CronJob", "NetworkPolicy", "Role", "RoleBinding", "ClusterRole",
	"ClusterRoleBinding", "PersistentVolumeClaim", "StorageClass", "LimitRange", "ResourceQuota", "ServiceMonitor", "PodMonitor",
	"PrometheusRule", "ScaledObject", "ExternalSecret", "SealedSecret", "Kustomization", "Application", "AppProject", "Gateway", "Certificate",
}

// isLoadedKind reports whether Reckon creates objects of o's kind on its cluster.
func loaded(o Object) bool {
	group, known := groups[o.GetKind()]
	return known && group == o.GroupVersionKind().Group
}

// classify sorts objects into the fields of the set.
func (f *Fleet) sort(all []Object, namespace string) {
	each(len(all), func(i int) {
		o := &all[i]
		if !loaded(*o) {
			return
		}
		settle(o, namespace) // drops the status before validation, since no user wrote it
		if o.GetKind() == "Rollout" {
			o.Flaw = Flaw(*o)
			o.Doubt = o.Flaw
		}
	})
	seen := map[string]*Object{}
	var sorted []*Object
	for _, o := range all {
		switch {
		case loaded(o):
			name := o.Rendering + "\n" + o.String()
			first := seen[name]
			if first == nil {
				seen[name] = &o
				sorted = append(sorted, &o)
				continue
			}
			if first.Doubt != "" && o.Doubt == "" { // prefer the complete object to its patch
				*first, o = o, *first
			}
			f.Problems = append(f.Problems, Remark{o.Place(), twice(o, *first)})
			if o.GetKind() == "Rollout" {
				f.Twins = append(f.Twins, o)
			}
		case slices.Contains(needless, o.GetKind()):
			f.LeftOut = append(f.LeftOut, Remark{o.Place(), o.String() + ": not needed, pods are simulated"})
		case o.GroupVersionKind().Group == argo && strings.EqualFold(strings.Trim(o.GetKind(), ".s"), "Rollout"):
			f.Problems = append(f.Problems, Remark{o.Place(), fmt.Sprintf("%s: there is no kind %s, did you mean Rollout?", o, o.GetKind())})
		default:
			f.Unknown = append(f.Unknown, Remark{o.Place(), fmt.Sprintf("%s of %s: a kind that is not loaded", o, o.GetAPIVersion())})
		}
	}
	for _, o := range sorted {
		if o.GetKind() == "Rollout" {
			f.Rollouts = append(f.Rollouts, *o)
		} else {
			f.Others = append(f.Others, *o)
		}
	}
	f.connect()
	slices.SortStableFunc(f.Others, func(a, b Object) int {
		return slices.Index(order, a.GetKind()) - slices.Index(order, b.GetKind())
	})
}

const notLoaded = "is not loaded"

// duplicateMessage explains why an object is skipped in favour of another with the same name.
func twice(o, loaded Object) string {
	if o.Doubt != "" {
		return fmt.Sprintf("%s %s: %s", o, notLoaded, o.Doubt)
	}
	return fmt.Sprintf("%s was read from %s already: this one %s", o, loaded.Place(), notLoaded)
}

// normalize sets an object's default namespace and removes the fields that a server adds.
func settle(o *Object, namespace string) {
	if slices.Contains(clusterWide, o.GetKind()) {
		o.SetNamespace("")
	} else if o.GetNamespace() == "" {
		o.SetNamespace(namespace)
	}
	if o.GroupVersionKind().Group == istio {
		o.SetAPIVersion(istio + "/v1alpha3") // the version that the controller reads
	}
	o.Exported = o.Exported || o.GetUID() != ""
	delete(o.Object, "status")
	metadata, _ := o.Object["metadata"].(map[string]any)
	for _, field := range []string{"resourceVersion", "uid", "creationTimestamp", "generation", "managedFields", "selfLink", "ownerReferences", "finalizers"} {
		delete(metadata, field)
	}
	annotations, _ := metadata["annotations"].(map[string]any)
	for _, name := range []string{"rollout.argoproj.io/revision", "kubectl.kubernetes.io/last-applied-configuration"} {
		delete(annotations, name)
	}
}

// resolveReferences drops workloads that no Rollout refers to and autoscalers of other kinds, and
// marks Rollouts with dangling references.
func (f *Fleet) connect() {
	f.named = map[string][]Object{}
	for _, o := range f.Others {
		f.named[o.String()] = append(f.named[o.String()], o)
	}
	wanted := map[string]bool{}
	for i, ro := range f.Rollouts {
		var missing []string
		for _, ref := range References(ro) {
			wanted[ref.String()] = true
			if f.named[ref.String()] == nil && !ref.MadeUp {
				missing = append(missing, ref.String())
			}
		}
		if len(missing) > 0 && ro.Doubt == "" {
			f.Rollouts[i].Doubt = fmt.Sprintf("it refers to %s, which the fleet does not have", strings.Join(missing, " and "))
		}
	}
	workloads := []string{"Deployment", "ReplicaSet", "PodTemplate"}
	f.Others = slices.DeleteFunc(f.Others, func(o Object) bool {
		unwanted := slices.Contains(workloads, o.GetKind()) && !wanted[o.String()] || o.GetKind() == "HorizontalPodAutoscaler" && scales(o) != "Rollout"
		if unwanted {
			f.LeftOut = append(f.LeftOut, Remark{o.Place(), o.String() + ": no Rollout needs it"})
		}
		return unwanted
	})
}

// targetKind returns the kind that an autoscaler scales.
func scales(o Object) string { return Text(o.Object, "spec", "scaleTargetRef", "kind") }

// Namespaces returns the sorted namespaces of all loaded objects.
func (f *Fleet) Namespaces() []string {
	var out []string
	for _, o := range slices.Concat(f.Others, f.Rollouts) {
		if o.GetNamespace() != "" {
			out = append(out, o.GetNamespace())
		}
		if o.GetKind() == "Namespace" {
			out = append(out, o.GetName())
		}
	}
	slices.SortFunc(out, strings.Compare)
	return slices.Compact(out)
}
