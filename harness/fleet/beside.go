package fleet

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
)

// gather finds the Deployments and StatefulSets that stand for themselves, and what may be about
// them. A patch of Kustomize has no selector, and a Rollout decides over what it refers to.
func (f *Fleet) gather(all []Object, namespace string) {
	referred := map[string]bool{}
	for _, ro := range f.Rollouts {
		referred[ro.GetNamespace()+"/"+Text(ro.Object, "spec", "workloadRef", "name")] = true
	}
	f.beside = map[string][]Object{}
	for _, o := range all {
		key := ""
		switch o.GroupVersionKind().GroupKind().String() {
		case "Deployment.apps", "StatefulSet.apps":
			o.SetNamespace(cmp.Or(o.GetNamespace(), namespace))
			if Mapping(o.Object, "spec", "selector") != nil && !referred[o.GetNamespace()+"/"+o.GetName()] {
				f.Workloads = append(f.Workloads, o)
			}
			continue
		case "HorizontalPodAutoscaler.autoscaling":
			key = Text(o.Object, "spec", "scaleTargetRef", "name")
		case "PodDisruptionBudget.policy":
		default:
			continue
		}
		f.beside[o.GetNamespace()+"/"+key] = append(f.beside[o.GetNamespace()+"/"+key], o)
	}
}

// Beside are the budgets and autoscalers that may be about one of the Workloads. Of several
// with one name it is chosen as a Scaler is.
func (f *Fleet) Beside(w Object) []Object {
	labels := Mapping(w.Object, "spec", "template", "metadata", "labels")
	named := map[string][]Object{}
	for _, o := range slices.Concat(f.beside[w.GetNamespace()+"/"], f.beside[w.GetNamespace()+"/"+w.GetName()]) {
		fits := o.Rendering == "" || o.Rendering == w.Rendering
		for label, value := range Mapping(o.Object, "spec", "selector", "matchLabels") {
			fits = fits && reflect.DeepEqual(labels[label], value)
		}
		if fits {
			named[o.String()] = append(named[o.String()], o)
		}
	}
	var out []Object
	for _, name := range slices.Sorted(maps.Keys(named)) {
		of := named[name]
		out = append(out, of[nearest(len(of), func(i int) Object { return of[i] }, w)])
	}
	return out
}
