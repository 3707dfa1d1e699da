package manifest

import (
	"path"
	"slices"
)

// referableKinds are the kinds that a Rollout or an autoscaler can refer to.
var referableKinds = []string{"Service", "Ingress", "VirtualService", "DestinationRule", "AnalysisTemplate",
	"ClusterAnalysisTemplate", "Rollout", "Deployment", "StatefulSet", "ReplicaSet", "PodTemplate"}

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

// referableIndex holds every object of referableKinds, duplicates included.
type referableIndex struct {
	byUnit map[unitAndKind][]Object
	byName map[kindAndName][]Object
}

func newReferableIndex(all []Object) referableIndex {
	index := referableIndex{map[unitAndKind][]Object{}, map[kindAndName][]Object{}}
	for _, o := range all {
		kind := o.GetKind()
		if !slices.Contains(referableKinds, kind) {
			continue
		}
		if group := o.GroupVersionKind().Group; group != groups[kind] && group != "apps" && group != "extensions" {
			continue // such as a Knative Service
		}
		inUnit, named := unitAndKind{unitOf(o), kind}, kindAndName{kind, o.GetName()}
		index.byUnit[inUnit], index.byName[named] = append(index.byUnit[inUnit], o), append(index.byName[named], o)
	}
	return index
}

// DeployedWith returns the objects of a kind that are deployed with o, in any namespace. The kind
// must be one that a Rollout or an autoscaler can refer to.
func (f *Set) DeployedWith(o Object, kind string) []Object {
	return f.referable.byUnit[unitAndKind{unitOf(o), kind}]
}

// Named returns the objects of a kind and name in all namespaces and renderings. The kind must be
// one that a Rollout or an autoscaler can refer to.
func (f *Set) Named(kind, name string) []Object { return f.referable.byName[kindAndName{kind, name}] }
