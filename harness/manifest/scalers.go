package manifest

import (
	"cmp"
	"slices"
	"strings"
)

// Scaler is a HorizontalPodAutoscaler or a KEDA ScaledObject.
type Scaler struct {
	Object
	// Min and Max are the bounds of the replica count.
	Least, Most int
	// MinField and MaxField are the paths of the fields that set the bounds.
	LeastAt, MostAt string
	// Target is the workload that it scales.
	Target Reference
}

// Scales reports whether o is the autoscaler's target.
func (s Scaler) Scales(o Object) bool {
	return s.Target.Kind == o.GetKind() && s.Target.Namespace == o.GetNamespace() && s.Target.Name == o.GetName()
}

// ScalerOf returns o as an autoscaler, and false if it is not one. Unset bounds get the defaults of
// autoscaling/v2 and of KEDA (https://keda.sh/docs/latest/reference/scaledobject-spec/).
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

// Scaler returns a workload's autoscaler, or nil. If there are several, as with one directory for
// each environment, it prefers the one rendered with the workload, then the one in the nearest
// file.
func (f *Fleet) Scaler(w Object) *Scaler {
	of := f.scalers[w.String()]
	if i := nearestObject(len(of), func(i int) Object { return of[i].Object }, w); i >= 0 && f.together(of[i].Object, w) {
		return &of[i]
	}
	return nil
}

// sameEnvironment reports whether o belongs to the workload w and not to another workload of that
// name in a nearer file.
func (f *Fleet) together(o, w Object) bool {
	if o.Rendering != "" {
		return o.Rendering == w.Rendering
	}
	near := shared(o.File, w.File)
	return o.File == w.File || !slices.ContainsFunc(f.namesakes[w.String()], func(file string) bool { return shared(o.File, file) > near })
}

// Resolve returns the object of a kind and name that a Rollout refers to, or nil. Among several it
// chooses as Scaler does.
func (f *Fleet) Referred(ro Object, kind, name string) *Object {
	of := f.named[Reference{Kind: kind, Namespace: ro.GetNamespace(), Name: name}.String()]
	if i := nearestObject(len(of), func(i int) Object { return of[i] }, ro); i >= 0 {
		return &of[i]
	}
	return nil
}

// nearestObject returns the index of the object that was rendered with a Rollout, or else of the
// plain manifest in the nearest file. It returns -1 if n is 0.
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

// commonPrefixLength returns how many leading elements two paths share.
func shared(a, b string) int {
	x, y := strings.Split(a, "/"), strings.Split(b, "/")
	n := 0
	for n < min(len(x), len(y)) && x[n] == y[n] {
		n++
	}
	return n
}
