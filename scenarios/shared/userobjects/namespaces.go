package userobjects

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/util/tree"
)

var reasonPinned = judge.DecidesNothing("the run tests a controller, and not where the pods fit")

// PinPods makes the pods of o bypass the scheduler.
func (s *Set) PinPods(o *unstructured.Unstructured) {
	s.Replace(o, podSpec+".nodeName", cluster.SimulatedNodeName(0), reasonPinned)
}

// AdaptAll returns copies of objects of any kind, for a run that deploys many workloads in their own namespaces.
// The copies have no literal values, and their pods need nothing of the user's nodes.
func AdaptAll(objects []manifest.Object) []manifest.Object {
	return lists.Map(objects, func(o manifest.Object) manifest.Object {
		o.Unstructured = o.DeepCopy()
		redact.Object(o.Object)
		// A CronJob and a PodTemplate have their pod template at another depth.
		for _, holder := range []fields{o.Object, tree.MapAt(o.Object, "spec", "jobTemplate"), {"spec": o.Object}} {
			if workload := (&unstructured.Unstructured{Object: holder}); len(containerPaths(workload)) > 0 {
				s := &Set{}
				s.removeNodeRequirements(workload)
				s.PinPods(workload)
			}
		}
		return o
	})
}

// Prerequisites returns the Namespaces and ServiceAccounts that the result of AdaptAll needs and does not have.
func Prerequisites(objects []manifest.Object) (out []manifest.Object) {
	exists := map[string]bool{}
	for _, o := range objects {
		exists[o.String()] = true
	}
	add := func(ref manifest.Reference) {
		if ref.Name != "" && !exists[ref.String()] {
			exists[ref.String()] = true
			generated := New("v1", ref.Kind, ref.Name, nil)
			generated.SetNamespace(ref.Namespace)
			out = append(out, manifest.Object{Unstructured: generated})
		}
	}
	for _, o := range objects {
		add(manifest.Reference{Kind: "Namespace", Name: o.GetNamespace()})
		for _, ref := range manifest.AdmissionReferences(o) {
			add(ref)
		}
	}
	return out
}
