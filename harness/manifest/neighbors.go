package manifest

import (
	"cmp"
	"math"
	"path"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/util/lists"
)

// A Neighbor is an object in the namespace and the environment of another one. Call Whole to read more
// than its metadata. A Secret includes its values, which must not be printed or recorded; use Keys.
type Neighbor struct {
	Object
	// IsCertain is set if the files show that both objects go to one cluster. Otherwise they only name
	// the same namespace.
	IsCertain bool
}

// neighborKinds are the kinds that rules read only as a workload's neighbors, or to compare two revisions.
var neighborKinds = []string{"ResourceQuota", "LimitRange", "PersistentVolumeClaim", "PersistentVolume", "ServiceAccount",
	"DaemonSet", "Job", "CronJob", "RoleBinding", "ClusterRoleBinding"}

// objectIndex holds objects of all kinds, duplicates included.
type objectIndex struct {
	all []*Object
	// names lists the distinct references for each kind and namespace, whose key has no name.
	names map[Reference][]Reference
	// namesByKind lists the same references for each kind, in the order of all.
	namesByKind map[string][]Reference
	byRef       map[Reference][]*Object
	// namespace is for objects without one.
	namespace string
	// quotaUsages holds the function that returns the usage of each ResourceQuota.
	quotaUsages sync.Map
}

// indexObjects prepares the index, which is built at its first use so that it sees IsUndeployed.
func (f *Set) indexObjects(all []Object, namespace string) {
	f.objects = sync.OnceValue(func() *objectIndex {
		x := &objectIndex{names: map[Reference][]Reference{}, namesByKind: map[string][]Reference{},
			byRef: map[Reference][]*Object{}, namespace: namespace}
		for _, workloads := range [][]Object{f.Rollouts, f.DuplicateRollouts, f.Workloads} {
			for i := range workloads {
				x.add(&workloads[i])
			}
		}
		for i, o := range f.Dependencies {
			if o.GetKind() == "Deployment" { // the target of a workloadRef
				x.add(&f.Dependencies[i])
			}
		}
		for i, o := range all {
			kind := o.GetKind()
			isKnative := kind == "Service" && o.GetAPIVersion() != "v1"
			if kind != "Rollout" && kind != "Deployment" && kind != "StatefulSet" && !isKnative {
				x.add(&all[i])
			}
		}
		return x
	})
}

func (x *objectIndex) add(o *Object) {
	ref := x.referenceTo(*o)
	if x.byRef[ref] == nil {
		key := Reference{Kind: ref.Kind, Namespace: ref.Namespace}
		x.names[key] = append(x.names[key], ref)
		x.namesByKind[ref.Kind] = append(x.namesByKind[ref.Kind], ref)
	}
	x.all, x.byRef[ref] = append(x.all, o), append(x.byRef[ref], o)
}

func (x *objectIndex) referenceTo(o Object) Reference {
	return Reference{Kind: o.GetKind(), Namespace: cmp.Or(o.GetNamespace(), x.namespace), Name: o.GetName()}
}

func (f *Set) index() *objectIndex {
	if f.objects == nil {
		return &objectIndex{}
	}
	return f.objects()
}

// Objects returns the objects of all kinds and environments.
func (f *Set) Objects() []Object {
	return lists.Map(f.index().all, func(o *Object) Object { return *o })
}

// Definitions returns the objects with a kind, namespace and name, from all environments.
func (f *Set) Definitions(ref Reference) []Object {
	x := f.index()
	key := Reference{Kind: ref.Kind, Namespace: cmp.Or(ref.Namespace, x.namespace), Name: ref.Name}
	return lists.Map(x.byRef[key], func(o *Object) Object { return *o })
}

// Neighbors returns the objects of any kind that are deployed into o's namespace, one for each name.
func (f *Set) Neighbors(o Object, kind string) (out []Neighbor) {
	x := f.index()
	for _, ref := range x.names[Reference{Kind: kind, Namespace: cmp.Or(o.GetNamespace(), x.namespace)}] {
		if n, ok := f.Neighbor(o, ref); ok {
			out = append(out, n)
		}
	}
	return out
}

// Neighbor returns the object that a reference means in o's environment. That is the nearest one, unless
// it is nearer to another definition of o. The namespace "default" often stands for one that is chosen
// at deployment, so it does not connect separate sources.
func (f *Set) Neighbor(o Object, ref Reference) (Neighbor, bool) {
	x := f.index()
	key := Reference{Kind: ref.Kind, Namespace: cmp.Or(ref.Namespace, x.namespace), Name: ref.Name}
	if len(x.byRef[key]) == 0 {
		return Neighbor{}, false
	}
	nearest := slices.MaxFunc(x.byRef[key], func(a, b *Object) int { return cmp.Compare(nearness(a, &o), nearness(b, &o)) })
	near := nearness(nearest, &o)
	isTaken := slices.ContainsFunc(x.byRef[x.referenceTo(o)], func(other *Object) bool { return nearness(nearest, other) > near })
	a, b := nearest.Deployer(), o.Deployer()
	isCertain := nearest.IsDeployedWith(o) || a != nil && b != nil && path.Dir(a.File) == path.Dir(b.File)
	if near < 0 || !isCertain && (key.Namespace == metav1.NamespaceDefault || nearest.IsUndeployed) || isTaken && !isSharedWith(nearest, &o) {
		return Neighbor{}, false
	}
	return Neighbor{Object: *nearest, IsCertain: isCertain && !isTaken}, true
}

// isSharedWith reports whether a plain manifest lies beside o, although another definition of o is in its file.
func isSharedWith(plain, o *Object) bool { return plain.RenderingID == "" && plain.IsDeployedWith(*o) }

// nearness rates how likely two objects are in one cluster. It is negative if they are not.
func nearness(a, b *Object) int {
	switch {
	case a.RenderingID == "" && b.RenderingID == "" && a.File == b.File:
		return math.MaxInt
	case a.IsDeployedWith(*b):
		return math.MaxInt - 1
	case a.Application != nil && b.Application != nil && destinationCluster(a.Application) != destinationCluster(b.Application):
		return -1
	case a.Deployer() != nil && b.Deployer() != nil:
		return commonPrefixLength(a.Deployer().File, b.Deployer().File)
	}
	return commonPrefixLength(cmp.Or(a.DeployedAs, a.File), cmp.Or(b.DeployedAs, b.File))
}
