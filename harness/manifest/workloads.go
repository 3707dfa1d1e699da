package manifest

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Workloads holds the objects that Kubernetes' built-in controllers manage, and their dependencies.
type Workloads struct {
	// Objects are in the order in which they must be created.
	Objects []Object
	// ScaledObjects are KEDA's autoscalers, which are not created.
	ScaledObjects []Object
	// SkippedObjects lists objects that have an owner or that simulated pods do not need.
	SkippedObjects []Remark
	// Problems lists unreadable documents and duplicate objects.
	Problems []Problem
	// Digest is a hash of the objects and their locations.
	Digest string

	found *ParseResult
}

// Set returns everything that ReadWorkloads read, including the objects that simulated pods do not need.
func (w *Workloads) Set() *Set {
	f, err := w.found.GroupIntoSet("")
	if err != nil { // no workload is complete enough to have related objects
		return &Set{}
	}
	return f
}

// builtinKinds are the kinds in Workloads with their API groups, in creation order.
var builtinKinds = []struct{ kind, group string }{
	{"Namespace", ""}, {"PriorityClass", "scheduling.k8s.io"}, {"ServiceAccount", ""}, {"Service", ""}, {"PodDisruptionBudget", "policy"},
	{"Deployment", "apps"}, {"ReplicaSet", "apps"}, {"StatefulSet", "apps"}, {"DaemonSet", "apps"}, {"Job", "batch"}, {"CronJob", "batch"},
	{"HorizontalPodAutoscaler", "autoscaling"},
}

// ReadWorkloads is like Read for built-in workloads. It fails if the path is unreadable or has
// nothing that creates pods.
func ReadWorkloads(path, namespace string, excluded ...string) (*Workloads, error) {
	found, err := readPath(path, namespace, excluded...)
	if err != nil {
		return nil, err
	}
	out := workloadsOf(found.Objects, namespace)
	out.found = found
	out.Problems = append(found.Problems, out.Problems...)
	if !slices.ContainsFunc(out.Objects, makesPods) {
		return nil, fmt.Errorf("the manifests contain no Deployment, StatefulSet, DaemonSet, Job or CronJob%s",
			(&Set{Problems: out.Problems}).firstProblem())
	}
	return out, nil
}

func makesPods(o Object) bool {
	group := o.GroupVersionKind().Group
	return group == "apps" || group == "batch"
}

// NewWorkloads returns the workloads among generated objects.
func NewWorkloads(objects []*unstructured.Unstructured, namespace string) *Workloads {
	return workloadsOf(generated(objects), namespace)
}

func workloadsOf(all []Object, namespace string) *Workloads {
	out := &Workloads{}
	seen := map[string]Object{}
	place := func(o Object) int {
		return slices.IndexFunc(builtinKinds, func(k struct{ kind, group string }) bool {
			return k.kind == o.GetKind() && k.group == o.GroupVersionKind().Group
		})
	}
	for _, o := range all {
		if o.GetKind() == "ScaledObject" {
			out.ScaledObjects = append(out.ScaledObjects, o)
		}
		why := ""
		switch {
		case len(o.GetOwnerReferences()) > 0:
			why = "its owner creates it"
		case place(o) < 0:
			why = "simulated pods do not need it"
		case o.GetKind() == "HorizontalPodAutoscaler" && targetKind(o) == "Rollout":
			why = "it scales a Rollout"
		}
		if why != "" {
			out.SkippedObjects = append(out.SkippedObjects, Remark{o.Location(), o.String() + ": " + why})
			continue
		}
		normalize(&o, namespace)
		if first, twice := seen[o.String()]; twice {
			out.Problems = append(out.Problems, duplicateProblem(o, first))
			continue
		}
		seen[o.String()] = o
		out.Objects = append(out.Objects, o)
	}
	slices.SortStableFunc(out.Objects, func(a, b Object) int { return place(a) - place(b) })
	out.Digest = digest(out.Objects)
	return out
}
