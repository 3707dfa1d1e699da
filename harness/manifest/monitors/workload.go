package monitors

import (
	"maps"
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/scrape"
	"reckon.dev/reckon/harness/util/tree"
)

// workload is what service discovery sees of a workload.
type workload struct {
	name, namespace string
	template        corev1.PodTemplateSpec
	// pods holds the labels of a pod in each role, such as canary.
	pods []labels.Set
	// services select its pods.
	services []corev1.Service
}

func readWorkload(f *manifest.Set, w manifest.Object) *workload {
	out := &workload{name: w.GetName(), namespace: w.GetNamespace()}
	_ = manifest.ConvertUnstructured(f.PodTemplate(w), &out.template) // validation reports invalid fields
	for _, role := range [][2]string{{"canary", "stable"}, {"canary", "canary"}, {"blueGreen", "active"}, {"blueGreen", "preview"}} {
		pod := labels.Set{v1alpha1.DefaultRolloutUniqueLabelKey: "hash"}
		maps.Copy(pod, out.template.Labels)
		added := tree.MapAt(w.Object, "spec", "strategy", role[0], role[1]+"Metadata", "labels")
		for name := range added {
			pod[name] = tree.StringAt(added, name)
		}
		out.pods = append(out.pods, pod)
	}
	for _, o := range f.ObjectsDeployedWith(w) {
		var s corev1.Service
		if o.GetKind() != "Service" || manifest.ConvertUnstructured(o.Object, &s) != nil {
			continue
		}
		delete(s.Spec.Selector, v1alpha1.DefaultRolloutUniqueLabelKey) // an exported Service has it
		out.services = append(out.services, s)
	}
	return out
}

func (w *workload) hasPod(selector labels.Selector) bool {
	return slices.ContainsFunc(w.pods, func(pod labels.Set) bool { return selector.Matches(pod) })
}

// isKeptBy reports whether a job has a target in any of the workload's pods.
func (w *workload) isKeptBy(job scrape.Job) bool {
	return slices.ContainsFunc(w.pods, func(pod labels.Set) bool {
		return len(scrape.Config{App: []scrape.Job{job}}.AppTargets(scrape.Pod{Namespace: w.namespace, Name: w.name + "-hash-xxxxx", Labels: pod})) > 0
	})
}

// findPort returns the container that declares a port, or "". The zero value finds the first port.
func (w *workload) findPort(port intstr.IntOrString) (container string, found corev1.ContainerPort) {
	for _, c := range slices.Concat(w.template.Spec.Containers, w.template.Spec.InitContainers) {
		for _, p := range c.Ports {
			if port == (intstr.IntOrString{}) || port == intstr.FromString(p.Name) || port == intstr.FromInt32(p.ContainerPort) {
				return c.Name, p
			}
		}
	}
	return "", corev1.ContainerPort{}
}
