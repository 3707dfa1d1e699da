package manifest

import (
	"cmp"
	"slices"
	"strings"
)

// A Scaler is an autoscaler: a HorizontalPodAutoscaler, or the ScaledObject of
// KEDA that makes one.
type Scaler struct {
	Object
	// Least and Most are the replicas that it allows.
	Least, Most int
	// LeastAt and MostAt are the fields that say so.
	LeastAt, MostAt string
	// Target is what it scales.
	Target Reference
}

// Scales says whether the object is its target.
func (s Scaler) Scales(o Object) bool {
	return s.Target.Kind == o.GetKind() && s.Target.Namespace == o.GetNamespace() && s.Target.Name == o.GetName()
}

// ScalerOf reads an autoscaler; false: the object is none. What is left out is as
// the API says (autoscaling/v2, HorizontalPodAutoscalerSpec) and KEDA
// (https://keda.sh/docs/latest/reference/scaledobject-spec/).
func ScalerOf(o Object) (Scaler, bool) {
	least, most, from := "minReplicas", "maxReplicas", Scaler{Object: o, Least: 1}
	switch group := o.GroupVersionKind().Group; {
	case o.GetKind() == "HorizontalPodAutoscaler" && group == groups[o.GetKind()]:
	case o.GetKind() == "ScaledObject" && group == "keda.sh":
		least, most, from = "minReplicaCount", "maxReplicaCount", Scaler{Object: o, Most: 100}
	default:
		return Scaler{}, false
	}
	spec := Mapping(o.Object, "spec")
	from.LeastAt, from.MostAt = "spec."+least, "spec."+most
	from.Target = Reference{Kind: cmp.Or(scales(o), "Deployment"), Namespace: o.GetNamespace(), Name: Text(spec, "scaleTargetRef", "name")}
	if n, ok := spec[least].(int64); ok {
		from.Least = int(n)
	}
	if n, ok := spec[most].(int64); ok {
		from.Most = int(n)
	}
	return from, true
}

// Scaler is the autoscaler of a Rollout or one of the Workloads, nil if the fleet has none. Of
// several, as where each environment has a directory of its own, it is the one that was rendered
// with it, or whose file is nearest.
func (f *Fleet) Scaler(w Object) *Scaler {
	of := f.scalers[w.String()]
	if i := nearestObject(len(of), func(i int) Object { return of[i].Object }, w); i >= 0 && f.together(of[i].Object, w) {
		return &of[i]
	}
	return nil
}

// together says whether an object is in a workload's environment: none of that name is nearer.
func (f *Fleet) together(o, w Object) bool {
	if o.Rendering != "" {
		return o.Rendering == w.Rendering
	}
	near := shared(o.File, w.File)
	return o.File == w.File || !slices.ContainsFunc(f.namesakes[w.String()], func(file string) bool { return shared(o.File, file) > near })
}

// Referred is the object of a kind and name that a Rollout means, nil if the fleet has none. Of
// several it is chosen as a Scaler is.
func (f *Fleet) Referred(ro Object, kind, name string) *Object {
	of := f.named[Reference{Kind: kind, Namespace: ro.GetNamespace(), Name: name}.String()]
	if i := nearestObject(len(of), func(i int) Object { return of[i] }, ro); i >= 0 {
		return &of[i]
	}
	return nil
}

// nearestObject is the number of the object that was rendered with a Rollout, else of the one that was
// read as it is and whose file is nearest; -1 of none.
func nearestObject(n int, object func(i int) Object, ro Object) int {
	out, best := -1, -1
	for i := range n {
		o, near := object(i), 0
		switch {
		case o.Rendering == ro.Rendering && o.Rendering != "":
			return i
		case o.Rendering == "":
			near = 1 + shared(o.File, ro.File)
		}
		if near > best {
			out, best = i, near
		}
	}
	return out
}

// shared is how many parts two paths begin with alike.
func shared(a, b string) int {
	x, y := strings.Split(a, "/"), strings.Split(b, "/")
	n := 0
	for n < min(len(x), len(y)) && x[n] == y[n] {
		n++
	}
	return n
}
