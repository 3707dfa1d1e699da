package rules

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

func ListWorkloads(all []manifest.Object) string {
	const maxNames = 3
	names := lists.Map(all, func(o manifest.Object) string { return NameWithSource(o.String(), o.DeployedAs) })
	return text.JoinFirst(lists.Unique(names), maxNames, ", ")
}

// ObjectID identifies an object in two states of the files.
type ObjectID struct {
	manifest.Reference
	file, deployedAs string
}

func IDOf(o manifest.Object) ObjectID { return ObjectID{ReferenceTo(o), o.File, o.DeployedAs} }

func HasPods(o manifest.Object) bool { return slices.Contains(podKinds, o.GetKind()) }

func NameWithSource(name, deployedAs string) string {
	if deployedAs == "" {
		return name
	}
	return name + " (" + deployedAs + ")"
}

func RefOf(o manifest.Object) findings.WorkloadRef {
	return findings.WorkloadRef{Name: nameOf(o), DeployedAs: o.DeployedAs, Manifest: findings.Location{File: o.File, Line: o.Line}}
}

func ReferenceTo(o manifest.Object) manifest.Reference {
	return manifest.Reference{Kind: o.GetKind(), Namespace: o.GetNamespace(), Name: o.GetName()}
}

func ByReference(workloads []manifest.Object) map[findings.WorkloadRef]manifest.Object {
	out := map[findings.WorkloadRef]manifest.Object{}
	for _, o := range workloads {
		out[RefOf(o)] = o
	}
	return out
}

func WorkloadsOf(f *manifest.Set) []manifest.Object {
	return slices.Concat(f.Rollouts, f.DuplicateRollouts, f.Workloads)
}

var podKinds = []string{"Rollout", "Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob"}

func nameOf(o manifest.Object) string {
	return WorkloadName(ReferenceTo(o))
}

// WorkloadName returns the name that identifies a workload in findings. Only a Rollout's has no kind.
func WorkloadName(r manifest.Reference) string {
	if r.Kind == "Rollout" {
		return r.QualifiedName()
	}
	return r.Kind + " " + r.QualifiedName()
}

// KindOf returns the kind of the object that findings are about. It reverses workloadName.
func KindOf(ref findings.WorkloadRef) string {
	if kind, _, hasKind := strings.Cut(ref.Name, " "); hasKind {
		return kind
	}
	return "Rollout"
}
