package manifest

import (
	"cmp"
	"path"
	"slices"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// referableKinds are the kinds that a Rollout or an autoscaler can refer to, or that select pods.
var referableKinds = []string{"Service", "Ingress", "VirtualService", "DestinationRule", "AnalysisTemplate",
	"ClusterAnalysisTemplate", "Rollout", "Deployment", "StatefulSet", "ReplicaSet", "PodTemplate", "PodDisruptionBudget"}

// isRouterKind reports whether a traffic router sets weights in a kind that is not among referableKinds.
func isRouterKind(kind string) bool {
	return routelayout.OfKind(kind).HasWeights() && !slices.Contains(referableKinds, kind)
}

func isGateway(o Object) bool {
	return o.GetKind() == "Gateway" && o.GroupVersionKind().Group == "gateway.networking.k8s.io"
}

func isFlaggerCanary(o Object) bool {
	return o.GetKind() == "Canary" && o.GroupVersionKind().Group == "flagger.app"
}

// isReadOnDemand reports whether a rule may read the spec of an object of which only the metadata is parsed at first.
func isReadOnDemand(o Object) bool {
	return isRouterKind(o.GetKind()) || slices.Contains(neighborKinds, o.GetKind()) || isFlaggerCanary(o) || o.GetKind() == "ArgoCD" ||
		isGateway(o) || o.GroupVersionKind().Group == "monitoring.coreos.com" && slices.Contains(monitoringKinds, o.GetKind())
}

// monitoringKinds are the kinds of the Prometheus Operator that the rules about analyses read.
var monitoringKinds = []string{"ServiceMonitor", "PodMonitor", "PrometheusRule", "Prometheus"}

// unit identifies objects that are deployed together: all sources of an Application, one rendering,
// or the plain manifests of one directory.
type unit struct{ application, rendering, dir string }

func unitOf(o Object) unit {
	if o.Application != nil && o.DeployedAs != "" {
		return unit{application: o.DeployedAs}
	} else if o.RenderingID != "" {
		return unit{rendering: o.RenderingID}
	}
	return unit{dir: path.Dir(o.File)}
}

// IsDeployedWith reports whether two objects come from the same Application or rendering, or are
// plain manifests in the same directory.
func (o Object) IsDeployedWith(other Object) bool { return unitOf(o) == unitOf(other) }

type unitAndKind struct {
	unit
	kind string
}

type kindAndName struct{ kind, name string }

// referableIndex holds every object of referableKinds and of the routers' kinds, duplicates included.
type referableIndex struct {
	byUnit map[unitAndKind][]Object
	byName map[kindAndName][]Object
	// canaries holds Flagger's Canaries by their target.
	canaries   map[kindAndName][]Object
	monitoring monitoringIndex
}

func newReferableIndex(all []Object) referableIndex {
	index := referableIndex{map[unitAndKind][]Object{}, map[kindAndName][]Object{}, map[kindAndName][]Object{},
		newMonitoringIndex(all)}
	for _, o := range all {
		kind, group := o.GetKind(), o.GroupVersionKind().Group
		if isFlaggerCanary(o) {
			index.addCanary(o)
		}
		isUsualGroup := group == groups[kind] || group == "apps" || group == "extensions" // unlike that of a Knative Service
		isReferable := slices.Contains(referableKinds, kind) && isUsualGroup || isRouterKind(kind) || isGateway(o)
		if !isReferable {
			continue
		}
		inUnit, named := unitAndKind{unitOf(o), kind}, kindAndName{kind, o.GetName()}
		index.byUnit[inUnit], index.byName[named] = append(index.byUnit[inUnit], o), append(index.byName[named], o)
	}
	return index
}

func (index referableIndex) addCanary(o Object) {
	whole, _ := o.Whole() // a Canary that cannot be read has no target
	ref := tree.MapAt(whole.Object, "spec", "targetRef")
	target := kindAndName{cmp.Or(tree.StringAt(ref, "kind"), "Deployment"), tree.StringAt(ref, "name")}
	index.canaries[target] = append(index.canaries[target], o)
}

// IsManagedByFlagger reports whether a workload is the target of a Flagger Canary.
func (f *Set) IsManagedByFlagger(w Object) bool {
	return f.chooseFor(w, w.GetNamespace(), f.referable.canaries[kindAndName{w.GetKind(), w.GetName()}]) != nil
}

// Find returns the object that a workload means by a reference, or nil. The kind must be one that a
// Rollout can refer to.
func (f *Set) Find(w Object, ref Reference) *Object {
	return f.chooseFor(w, ref.Namespace, f.Named(ref.Kind, ref.Name))
}

// chooseFor returns the candidate in a namespace that belongs to the environment of a workload, or nil.
// One from another source belongs to it if the files have only one such object and one such workload.
func (f *Set) chooseFor(w Object, namespace string, candidates []Object) *Object {
	of := lists.Filter(candidates, func(o Object) bool { return cmp.Or(o.GetNamespace(), namespace) == namespace })
	i := nearestObject(len(of), func(i int) Object { return of[i] }, w)
	if i < 0 {
		return nil
	}
	o := &of[i]
	isElsewhere := o.Application != nil && w.Application != nil && destinationCluster(o.Application) != destinationCluster(w.Application)
	if f.sameEnvironment(*o, w) || len(of) == 1 && len(f.filesByName[w.String()]) == 1 && !isElsewhere {
		return o
	}
	return nil
}

// DeployedWith returns the objects of a kind that are deployed with o, in any namespace. The kind
// must be one that a Rollout or an autoscaler can refer to.
func (f *Set) DeployedWith(o Object, kind string) []Object {
	return f.referable.byUnit[unitAndKind{unitOf(o), kind}]
}

// Named returns the objects of a kind and name in all namespaces and renderings. The kind must be
// one that a Rollout or an autoscaler can refer to.
func (f *Set) Named(kind, name string) []Object { return f.referable.byName[kindAndName{kind, name}] }
