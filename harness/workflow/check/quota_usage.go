package check

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	resourcehelper "k8s.io/component-helpers/resource"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// quotaUsage is a ResourceQuota with what the workloads of its namespace use at their minimum size.
// Pods that the files do not show, DaemonSets, Jobs and injected sidecars only add to that.
type quotaUsage struct {
	spec corev1.ResourceQuotaSpec
	// used counts all workloads, and certainlyUsed those that are certainly in the quota's cluster.
	used, certainlyUsed corev1.ResourceList
	// replicas has the number of pods that each workload is counted with, by its name.
	replicas map[string]int
	// objects are the workloads, autoscalers and LimitRanges that the usage depends on.
	objects []manifest.Object
	// defaults are those of the namespace's LimitRanges. hasUncertainDefaults is set if one may be elsewhere.
	defaults             corev1.ResourceRequirements
	hasUncertainDefaults bool
}

func readQuotaUsage(f *manifest.Set, quota manifest.Object) *quotaUsage {
	u := &quotaUsage{used: corev1.ResourceList{}, certainlyUsed: corev1.ResourceList{}, replicas: map[string]int{}}
	if manifest.ConvertUnstructured(tree.MapAt(quota.Object, "spec"), &u.spec) != nil {
		return &quotaUsage{} // the API server rejects it
	}
	for _, limits := range f.Neighbors(quota, "LimitRange") {
		u.addDefaults(limits)
	}
	referred := map[string]bool{} // a Rollout may scale the Deployment of its workloadRef to 0
	for _, w := range slices.Concat(f.Neighbors(quota, "Rollout"), f.Neighbors(quota, "Deployment"), f.Neighbors(quota, "StatefulSet")) {
		referred[tree.StringAt(w.Object.Object, "spec", "workloadRef", "name")] = true
		var spec corev1.PodSpec
		if w.GetKind() == "Deployment" && referred[w.GetName()] || manifest.ConvertUnstructured(tree.MapAt(f.PodTemplate(w.Object), "spec"), &spec) != nil {
			continue
		}
		replicas, isSet := tree.MapAt(w.Object.Object, "spec")["replicas"].(int64)
		if !isSet {
			replicas = 1
		}
		u.objects = append(u.objects, w.Object, f.TemplateSource(w.Object))
		if by := f.AutoscalerFor(w.Object); by != nil && replicas > 0 && hasWorkingAutoscaler(f, w.Object) {
			replicas, u.objects = int64(by.MinReplicas), append(u.objects, by.Object)
		}
		u.replicas[w.String()] = int(replicas)
		for name, each := range u.chargeOf(u.admitted(spec)) {
			u.used[name] = plusTimes(u.used[name], each, int(replicas))
			if w.IsCertain {
				u.certainlyUsed[name] = plusTimes(u.certainlyUsed[name], each, int(replicas))
			}
		}
	}
	return u
}

// plusTimes returns base + n * each.
func plusTimes(base, each resource.Quantity, n int) resource.Quantity {
	out := each.DeepCopy()
	out.Mul(int64(n))
	out.Add(base)
	return out
}

// addDefaults adds a LimitRange's defaults, which the API server completes from max and min
// (pkg/apis/core/v1/defaults.go, SetDefaults_LimitRangeItem).
func (u *quotaUsage) addDefaults(limits manifest.Neighbor) {
	var spec corev1.LimitRangeSpec
	if manifest.ConvertUnstructured(tree.MapAt(limits.Object.Object, "spec"), &spec) != nil {
		return
	}
	u.objects, u.hasUncertainDefaults = append(u.objects, limits.Object), u.hasUncertainDefaults || !limits.IsCertain
	for _, item := range spec.Limits {
		if item.Type == corev1.LimitTypeContainer {
			u.defaults.Limits = firstValues(u.defaults.Limits, item.Default, item.Max)
			u.defaults.Requests = firstValues(u.defaults.Requests, item.DefaultRequest, item.Default, item.Max, item.Min)
		}
	}
}

// firstValues returns for each resource the value of the first list that has it.
func firstValues(all ...corev1.ResourceList) corev1.ResourceList {
	out := corev1.ResourceList{}
	for _, list := range slices.Backward(all) {
		maps.Copy(out, list)
	}
	return out
}

// admitted returns a pod with the requests and limits that it has when the quota is evaluated.
func (u *quotaUsage) admitted(spec corev1.PodSpec) *corev1.Pod {
	withDefaults := func(c corev1.Container) corev1.Container {
		c.Resources.Requests = firstValues(c.Resources.Requests, c.Resources.Limits, u.defaults.Requests)
		c.Resources.Limits = firstValues(c.Resources.Limits, u.defaults.Limits)
		return c
	}
	spec.Containers, spec.InitContainers = lists.Map(spec.Containers, withDefaults), lists.Map(spec.InitContainers, withDefaults)
	return &corev1.Pod{Spec: spec}
}

// chargeOf returns what a pod adds to each resource of a quota, or nil if the quota's scopes exclude it.
func (u *quotaUsage) chargeOf(pod *corev1.Pod) corev1.ResourceList {
	requests := resourcehelper.PodRequests(pod, resourcehelper.PodResourcesOptions{})
	scopes := lists.Map(u.spec.Scopes, func(name corev1.ResourceQuotaScope) corev1.ScopedResourceSelectorRequirement {
		return corev1.ScopedResourceSelectorRequirement{ScopeName: name, Operator: corev1.ScopeSelectorOpExists}
	})
	if u.spec.ScopeSelector != nil {
		scopes = append(scopes, u.spec.ScopeSelector.MatchExpressions...)
	}
	isBestEffort := requests.Cpu().IsZero() && requests.Memory().IsZero()
	for _, scope := range scopes {
		if !isInScope(scope, pod.Spec.PriorityClassName, isBestEffort) {
			return nil
		}
	}
	one := *resource.NewQuantity(1, resource.DecimalSI)
	out := corev1.ResourceList{corev1.ResourcePods: one, "count/pods": one}
	for name, value := range requests {
		out[name], out["requests."+name] = value, value
	}
	for name, value := range resourcehelper.PodLimits(pod, resourcehelper.PodResourcesOptions{}) {
		out["limits."+name] = value
	}
	return out
}

// isInScope follows podMatchesScopeFunc in pkg/quota/v1/evaluator/core/pods.go. A workload's pods are never
// in the scope Terminating.
func isInScope(scope corev1.ScopedResourceSelectorRequirement, priorityClass string, isBestEffort bool) bool {
	switch scope.ScopeName {
	case corev1.ResourceQuotaScopeBestEffort:
		return isBestEffort
	case corev1.ResourceQuotaScopeNotBestEffort:
		return !isBestEffort
	case corev1.ResourceQuotaScopePriorityClass:
		isListed := slices.Contains(scope.Values, priorityClass)
		return map[corev1.ScopeSelectorOperator]bool{corev1.ScopeSelectorOpIn: isListed, corev1.ScopeSelectorOpNotIn: !isListed,
			corev1.ScopeSelectorOpExists: priorityClass != "", corev1.ScopeSelectorOpDoesNotExist: priorityClass == ""}[scope.Operator]
	}
	return scope.ScopeName == corev1.ResourceQuotaScopeNotTerminating
}

// unsetResources returns the CPU and memory values that the quota limits and a container does not set.
// The API server refuses such a pod, unless it has pod-level resources.
func (u *quotaUsage) unsetResources(pod *corev1.Pod) (container string, unset []string) {
	if resourcehelper.IsPodLevelResourcesSet(pod) {
		return "", nil
	}
	for _, c := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
		for _, name := range slices.Sorted(maps.Keys(u.spec.Hard)) {
			list, short := c.Resources.Requests, strings.TrimPrefix(string(name), "requests.")
			if limited, isLimit := strings.CutPrefix(short, "limits."); isLimit {
				list, short = c.Resources.Limits, limited
			}
			if _, isSet := list[corev1.ResourceName(short)]; !isSet && (short == "cpu" || short == "memory") {
				unset = append(unset, string(name))
			}
		}
		if len(unset) > 0 {
			return c.Name, unset
		}
	}
	return "", nil
}
