package manifest

import (
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/util/tree"
)

// podKinds are the kinds whose manifests show the labels of pods.
var podKinds = []string{"Rollout", "Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController",
	"DeploymentConfig", "CloneSet", "Job", "CronJob", "Pod"}

// podSource is an object that creates pods, with the sets of labels that they can have.
type podSource struct {
	Object
	labels []map[string]any
}

// indexPodSources indexes the objects that create pods by the name and value of each label.
func (f *Set) indexPodSources(all []Object) map[[2]string][]podSource {
	index := map[[2]string][]podSource{}
	for _, o := range all {
		if !slices.Contains(podKinds, o.GetKind()) {
			continue
		}
		whole, _ := o.Whole() // an object that cannot be read has no pods
		source := podSource{o, append(f.possiblePodLabels(whole),
			tree.MapAt(whole.Object, "spec", "jobTemplate", "spec", "template", "metadata", "labels"))}
		if o.GetKind() == "Pod" {
			source.labels = append(source.labels, tree.MapAt(o.Object, "metadata", "labels"))
		}
		for _, labels := range source.labels {
			for name := range labels {
				key := [2]string{name, tree.StringAt(labels, name)}
				index[key] = append(index[key], source)
			}
		}
	}
	return index
}

// SelectsOtherPods reports whether a selector in the namespace of the workload w may match the pods of another
// object. The same workload in another environment does not count.
func (f *Set) SelectsOtherPods(selector map[string]any, w Object) bool {
	var fewest []podSource
	for i, name := range slices.Collect(maps.Keys(selector)) {
		if of := f.podSources()[[2]string{name, tree.StringAt(selector, name)}]; i == 0 || len(of) < len(fewest) {
			fewest = of
		}
	}
	isOpen := func(o Object) bool { return o.GetNamespace() == "" || o.GetNamespace() == metav1.NamespaceDefault }
	template := f.TemplateSource(w)
	return slices.ContainsFunc(fewest, func(s podSource) bool {
		isNamesake := s.GetKind() == w.GetKind() && s.GetName() == w.GetName()
		if s.Unstructured == w.Unstructured || s.Unstructured == template.Unstructured || isNamesake && !s.IsDeployedWith(w) {
			return false
		}
		return (s.GetNamespace() == w.GetNamespace() || isOpen(s.Object) || isOpen(w)) && len(labelsInNone(selector, s.labels)) == 0
	})
}

// LabelsMissingFromPods returns the sorted names of the labels in a selector that no pod of a workload matches.
func (f *Set) LabelsMissingFromPods(selector map[string]any, w Object) []string {
	return labelsInNone(selector, f.possiblePodLabels(w))
}

// controllerLabels are the labels that controllers add to their pods.
var controllerLabels = []string{"rollouts-pod-template-hash", "pod-template-hash", "controller-revision-hash",
	"statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index"}

func labelsInNone(selector map[string]any, podLabels []map[string]any) []string {
	return slices.DeleteFunc(missingLabels(podLabels[0], selector), func(name string) bool {
		return slices.Contains(controllerLabels, name) || slices.ContainsFunc(podLabels[1:], func(of map[string]any) bool {
			return of[name] != nil && tree.StringAt(of, name) == tree.StringAt(selector, name)
		})
	})
}
