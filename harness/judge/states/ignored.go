package states

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/recording"
)

// A Scope says how alike the compared runs can be.
type Scope int

const (
	// Repeatable runs are paced by the controller's idleness, so they pass through the same states.
	Repeatable Scope = iota
	// Disturbed runs have faults and real timers. They can reach the same state by another way.
	Disturbed
)

// An Exception lists fields that are not compared.
type Exception struct {
	// Resource is empty if the exception applies to all kinds.
	Resource string
	// Paths include the fields below them. "[]" stands for any item of a list.
	Paths []string
	// Scope is Disturbed if the exception does not apply to repeatable runs.
	Scope  Scope
	Reason string
}

// Exceptions lists all that a comparison ignores.
var Exceptions = []Exception{
	{
		Paths: []string{"apiVersion", "metadata.namespace", "metadata.uid", "metadata.resourceVersion",
			"metadata.creationTimestamp", "spec.clusterIP", "spec.clusterIPs", "spec.ports[].nodePort",
			"spec.healthCheckNodePort"},
		Reason: "the API server assigns them",
	},
	{
		Paths:  []string{"metadata.generation"},
		Reason: "it counts writes, and a controller can make one change in several",
	},
	{
		Paths:  []string{"metadata.labels.reckon.dev/resync"},
		Reason: "a run sets it to cause a reconcile",
	},
	{
		Resource: recording.ResourceRollouts,
		Paths:    []string{"status.currentStepHash"},
		Reason:   "each version has its own way to compute it, so only its changes are compared",
	},
	{
		Resource: recording.ResourceExperiments,
		Paths:    []string{"status.templateStatuses[].lastTransitionTime"},
		Reason:   "whether it is set depends on the order of two writes",
	},
	{
		Resource: recording.ResourcePods,
		Paths: []string{"metadata.name", "metadata.generateName", "spec", "status.podIP", "status.podIPs",
			"status.hostIP", "status.hostIPs", "status.qosClass", "status.observedGeneration", "status.startTime",
			"status.containerStatuses", "status.initContainerStatuses",
			"status.conditions[].message", "status.conditions[].observedGeneration"},
		Reason: "Kubernetes writes them, and the pod's ReplicaSet is compared",
	},
	{
		Paths: []string{"metadata.name", "metadata.ownerReferences", "metadata.finalizers", "spec.template",
			"status.conditions", "status.message", "status.collisionCount", "status.observedGeneration",
			"status.workloadObservedGeneration", "status.terminatingReplicas", "status.canary.currentExperiment",
			"status.canary.currentStepAnalysisRunStatus.name", "status.canary.currentBackgroundAnalysisRunStatus.name",
			"status.blueGreen.prePromotionAnalysisRunStatus.name",
			"status.blueGreen.postPromotionAnalysisRunStatus.name",
			"status.metricResults", "status.runSummary", "status.templateStatuses", "status.analysisRuns",
			"spec.metrics", "spec.terminate"},
		Scope:  Disturbed,
		Reason: "they describe how the state was reached",
	},
	{
		Resource: recording.ResourcePods,
		Paths:    []string{"metadata.annotations", "status"},
		Scope:    Disturbed,
		Reason:   "the workload's status counts its pods",
	},
}

// exceptionsByPath indexes Exceptions, which are looked up for every field.
var exceptionsByPath = indexExceptions()

func indexExceptions() map[string][]Exception {
	out := map[string][]Exception{}
	for _, e := range Exceptions {
		for _, path := range e.Paths {
			out[path] = append(out[path], e)
		}
	}
	return out
}

// ignores reports whether a field is left out. pattern is its path without the keys of list items.
func (s Scope) ignores(resource, pattern string) bool {
	return slices.ContainsFunc(exceptionsByPath[pattern], func(e Exception) bool {
		return e.Scope <= s && (e.Resource == "" || e.Resource == resource)
	})
}

// unorderedLists names the lists whose order depends on which write, goroutine or map key came first.
var unorderedLists = []string{"conditions", "metricResults", "templateStatuses", "analysisRuns", "args", "subsets",
	"route"}

func isUnordered(pattern string) bool {
	return slices.Contains(unorderedLists, pattern[strings.LastIndexByte(pattern, '.')+1:])
}
