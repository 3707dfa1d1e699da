package manifest

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/suggest"
)

// Messages for YAML documents that are not Kubernetes objects.
const (
	noObject = "is no object: expected apiVersion, kind and metadata"
	noKind   = "has no apiVersion or no kind: expected a Kubernetes object"
)

// Messages for Kustomize and Helm input that must be rendered before Reckon can read it.
const (
	isKustomization = "is a kustomization: render it first, with kustomize build"
	isChartFile     = "is the Chart.yaml of a Helm chart: render it first, with helm template"
	isChart         = "is a Helm chart: render it first, with helm template"
)

// MayHideWorkload reports whether the document that this problem is about may contain a workload
// that was not read. That is not so for documents that are not manifests, or for duplicates, which
// are in Set.DuplicateRollouts.
func (r Remark) MayHideWorkload() bool {
	return r.Text != noObject && r.Text != noKind && !strings.Contains(r.Text, notLoaded)
}

// TriageProblems splits the problems found while reading manifests into warnings and an error. An
// unreadable document is an error, because it may be the workload's autoscaler or
// PodDisruptionBudget, without which an unsafe workload could look safe. Unrendered Kustomize or
// Helm input and duplicate objects are only warnings.
func TriageProblems(problems []Remark) (notes []string, err error) {
	const maxNotes = 3
	for _, p := range problems {
		switch {
		case p.Text == noObject || p.Text == noKind:
		case !p.MayHideWorkload() || p.Text == isKustomization || p.Text == isChartFile || strings.HasPrefix(p.Text, isChart):
			notes = append(notes, p.String())
		default:
			return nil, fmt.Errorf("%s; fix or remove this document, because it may affect the result", p)
		}
	}
	if more := len(notes) - maxNotes; more > 0 {
		notes = append(notes[:maxNotes], fmt.Sprintf("%d more documents are not used", more))
	}
	return notes, nil
}

// companionGroups maps the kinds of autoscalers and PodDisruptionBudgets to their API groups.
var companionGroups = map[string]string{"HorizontalPodAutoscaler": "autoscaling", "ScaledObject": "keda.sh",
	"PodDisruptionBudget": "policy"}

// IsAutoscalerOrPDB reports whether an object is an autoscaler or a PodDisruptionBudget.
func IsAutoscalerOrPDB(o Object) bool {
	group, known := companionGroups[o.GetKind()]
	return known && group == o.GroupVersionKind().Group
}

// invalidCompanion returns the field that makes an autoscaler or a PodDisruptionBudget unreadable.
// Such an object would otherwise be skipped or get default values, and change the result unnoticed.
func invalidCompanion(o Object) (field []string, err error) {
	gvk := o.GroupVersionKind()
	for kind, group := range companionGroups {
		switch {
		case gvk.Kind == kind && gvk.Group != group && (gvk.Group == "" || suggest.DidYouMean(gvk.Group, []string{group}) != ""):
			return []string{"apiVersion"}, fmt.Errorf("%s: apiVersion is %q, expected the group %s", o, o.GetAPIVersion(), group)
		case gvk.Kind != kind && gvk.Group == group && isMisspelling(gvk.Kind, kind):
			return []string{"kind"}, fmt.Errorf("unknown kind %q, did you mean %q?", gvk.Kind, kind)
		}
	}
	if s, ok := AsAutoscaler(o); ok {
		for _, at := range []string{s.MinField, s.MaxField} {
			field = strings.Split(at, ".")
			switch value := MapAt(o.Object, "spec")[field[1]]; value.(type) {
			case nil, int64:
			default:
				return field, fmt.Errorf("%s: %s is %#v, expected an integer without quotes", o, at, value)
			}
		}
	}
	return nil, nil
}

// isMisspelling reports whether got looks like a typo of kind, and is not a real kind of the same
// API group.
func isMisspelling(got, kind string) bool {
	others := []string{"ScaledJob", "PodSecurityPolicy"}
	return !slices.Contains(others, got) && suggest.DidYouMean(got, []string{kind}) != ""
}
