package manifest

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// Autoscaler is a HorizontalPodAutoscaler or a KEDA ScaledObject.
type Autoscaler struct {
	Object
	// MinReplicas and MaxReplicas are the bounds of the replica count.
	MinReplicas, MaxReplicas int
	// MinField and MaxField are the paths of the fields that set the bounds.
	MinField, MaxField string
	// Target is the workload that it scales.
	Target Reference
}

// Scales reports whether o is the autoscaler's target.
func (s Autoscaler) Scales(o Object) bool { return s.Names(o) && !s.HasWrongGroup() }

// Names reports whether the autoscaler's target has the kind, namespace and name of o.
func (s Autoscaler) Names(o Object) bool {
	return s.Target.Kind == o.GetKind() && s.Target.Namespace == o.GetNamespace() && s.Target.Name == o.GetName()
}

// TargetAPIVersion returns the apiVersion of scaleTargetRef, which may be empty.
func (s Autoscaler) TargetAPIVersion() string {
	return tree.StringAt(s.Object.Object, "spec", "scaleTargetRef", "apiVersion")
}

// HasWrongGroup reports whether the autoscaler looks for a Rollout in another API group, so that it scales nothing.
func (s Autoscaler) HasWrongGroup() bool {
	version := s.TargetAPIVersion()
	return s.Target.Kind == "Rollout" && version != "" && !strings.HasPrefix(version, "argoproj.io/") && !HasPlaceholder(version)
}

// OmitsGroup reports whether the autoscaler names a Rollout without an apiVersion. It finds the Rollout only
// if something adds that field, because KEDA's default is apps/v1.
func (s Autoscaler) OmitsGroup() bool {
	return s.Target.Kind == "Rollout" && s.TargetAPIVersion() == ""
}

// IsScaledObject reports whether the autoscaler is KEDA's.
func (s Autoscaler) IsScaledObject() bool { return s.GetKind() == "ScaledObject" }

// IsMeantFor reports whether an autoscaler names a workload, and belongs to its environment.
func (f *Set) IsMeantFor(s Autoscaler, w Object) bool {
	return s.Names(w) && f.sameEnvironment(s.Object, w)
}

// pausedReplicas is the annotation with which KEDA holds a workload at a fixed size.
const pausedReplicas = "autoscaling.keda.sh/paused-replicas"

// AsAutoscaler returns o as an autoscaler, and false if it is not one. Unset bounds get the defaults of
// autoscaling/v2 and of KEDA (https://keda.sh/docs/latest/reference/scaledobject-spec/).
func AsAutoscaler(o Object) (Autoscaler, bool) {
	least, most, from := "minReplicas", "maxReplicas", Autoscaler{Object: o, MinReplicas: 1}
	switch group := o.GroupVersionKind().Group; {
	case o.GetKind() == "HorizontalPodAutoscaler" && group == groups[o.GetKind()]:
	case o.GetKind() == "ScaledObject" && group == "keda.sh":
		least, most, from = "minReplicaCount", "maxReplicaCount", Autoscaler{Object: o, MaxReplicas: 100}
	default:
		return Autoscaler{}, false
	}
	spec := tree.MapAt(o.Object, "spec")
	from.MinField, from.MaxField = "spec."+least, "spec."+most
	from.Target = Reference{Kind: cmp.Or(targetKind(o), "Deployment"), Namespace: o.GetNamespace(),
		Name: tree.StringAt(spec, "scaleTargetRef", "name")}
	if n, ok := spec[least].(int64); ok {
		from.MinReplicas = int(n)
	}
	if n, ok := spec[most].(int64); ok {
		from.MaxReplicas = int(n)
	}
	// A workload that is paused at zero has no pods to check, so the bounds after the pause count.
	paused, err := strconv.Atoi(fmt.Sprint(tree.MapAt(o.Object, "metadata", "annotations")[pausedReplicas]))
	if err == nil && paused > 0 && o.GetKind() == "ScaledObject" {
		field := "metadata.annotations[" + pausedReplicas + "]"
		from.MinReplicas, from.MaxReplicas, from.MinField, from.MaxField = paused, paused, field, field
	}
	return from, true
}

// AutoscalerFor returns a workload's autoscaler, or nil. If there are several, as with one directory for
// each environment, it prefers the one rendered with the workload, then the one in the nearest
// file.
func (f *Set) AutoscalerFor(w Object) *Autoscaler {
	of := f.scalers[w.String()]
	if i := nearestObject(len(of), func(i int) Object { return of[i].Object }, w); i >= 0 && f.sameEnvironment(of[i].Object, w) {
		return &of[i]
	}
	return nil
}

// sameEnvironment reports whether an autoscaler or PDB, o, belongs to the workload w. It does not
// if it comes from another Helm release, or if a workload with the same name is closer to it in the
// directory tree.
func (f *Set) sameEnvironment(o, w Object) bool {
	if deployedTogether(o, w) {
		return true
	} else if !isPlainFor(o, w) {
		return false
	}
	near := commonPrefixLength(o.File, w.File)
	return o.File == w.File || !slices.ContainsFunc(f.filesByName[w.String()], func(file string) bool {
		return commonPrefixLength(o.File, file) > near
	})
}

// deployedTogether reports whether two objects come from the same rendering or Application.
func deployedTogether(a, b Object) bool {
	return a.RenderingID != "" && a.IsDeployedWith(b)
}

// isPlainFor reports whether o is a plain manifest that may be in the same cluster as w.
func isPlainFor(o, w Object) bool {
	if o.RenderingID == "" || !o.IsPlainManifest || w.Application == nil {
		return o.RenderingID == "" || o.IsPlainManifest
	}
	return destinationCluster(o.Application) == destinationCluster(w.Application)
}

// destinationCluster returns the name or the address of an Application's cluster, or "" for Argo CD's own.
func destinationCluster(app *Object) string {
	destination := tree.MapAt(app.Object, "spec", "destination")
	cluster := tree.StringAt(destination, "name") + tree.StringAt(destination, "server")
	if cluster == "in-cluster" || cluster == "https://kubernetes.default.svc" {
		return ""
	}
	return cluster
}

// ResolveReference returns the object of a kind and name that a Rollout refers to, or nil. Among several it
// chooses as AutoscalerFor does.
func (f *Set) ResolveReference(ro Object, kind, name string) *Object {
	of := f.byName[Reference{Kind: kind, Namespace: ro.GetNamespace(), Name: name}.String()]
	if i := nearestObject(len(of), func(i int) Object { return of[i] }, ro); i >= 0 {
		return &of[i]
	}
	return nil
}

// nearestObject chooses among n objects with the same name. It returns the index of the one from
// the same Helm release as ro, or else of the plain manifest whose path is closest to ro's. It
// returns -1 if n is 0.
func nearestObject(n int, object func(i int) Object, ro Object) int {
	out, best := -1, -1
	for i := range n {
		o, near := object(i), 0
		switch {
		case o.RenderingID == ro.RenderingID && o.RenderingID != "":
			return i
		case deployedTogether(o, ro):
			near = math.MaxInt
		case isPlainFor(o, ro):
			near = 1 + commonPrefixLength(o.File, ro.File)
		}
		if near > best {
			out, best = i, near
		}
	}
	return out
}

// commonPrefixLength returns how many leading elements two paths share.
func commonPrefixLength(a, b string) int {
	return lists.CommonPrefixLength(strings.Split(a, "/"), strings.Split(b, "/"))
}
