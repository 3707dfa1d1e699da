package manifest

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/podspec"
	"reckon.dev/reckon/harness/util/tree"
)

// podOwnerKinds are the kinds whose manifests show their pods.
var podOwnerKinds = []string{"Rollout", "Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController",
	"DeploymentConfig", "CloneSet", "Job", "CronJob", "Pod"}

// OwnsPods reports whether an object is a pod or creates pods.
func OwnsPods(o Object) bool { return slices.Contains(podOwnerKinds, o.GetKind()) }

// Pods are the pods of one owner. Do not change what their methods return.
type Pods struct {
	Owner Object
	// Source holds the pod template. It is the owner, or the Deployment of its workloadRef.
	Source Object
	// TemplatePath leads to the pod template in Source.
	TemplatePath []string
	// Template is the pod template as it is written, and OwnerSpec the owner's spec.
	Template, OwnerSpec map[string]any
	// Typed returns the pod template, and References the references in its spec.
	Typed      func() *corev1.PodTemplateSpec
	References func() []podspec.Reference
	// stages holds the template's labels, and then those that a Rollout's pods have in each role.
	stages []labels.Set
}

// PodsOf returns the pods of an object for which OwnsPods holds.
func (g *Graph) PodsOf(owner Object) *Pods {
	if known, ok := g.byOwner.Load(owner.Unstructured); ok {
		return known.(*Pods)
	}
	whole, _ := owner.Whole() // an object that cannot be read has an empty template
	p := &Pods{Owner: owner, Source: g.set.TemplateSource(owner), OwnerSpec: tree.MapAt(whole.Object, "spec")}
	switch owner.GetKind() {
	case "Pod":
	case "CronJob":
		p.TemplatePath = []string{"spec", "jobTemplate", "spec", "template"}
	default:
		p.TemplatePath = []string{"spec", "template"}
	}
	p.Template = tree.MapAt(whole.Object, p.TemplatePath...)
	if p.Source.Unstructured != owner.Unstructured {
		p.Template = tree.MapAt(p.Source.Object, p.TemplatePath...)
	}
	p.Typed = sync.OnceValue(func() *corev1.PodTemplateSpec { return podspec.ReadTemplate(p.Template) })
	p.References = sync.OnceValue(func() []podspec.Reference { return podspec.References(&p.Typed().Spec) })
	p.stages = []labels.Set{labelSet(tree.MapAt(p.Template, "metadata", "labels"))}
	for _, role := range tree.Select(p.OwnerSpec, roleLabelPaths...) {
		p.stages = append(p.stages, labels.Merge(p.stages[0], labelSet(role.Map())))
	}
	known, _ := g.byOwner.LoadOrStore(owner.Unstructured, p)
	return known.(*Pods)
}

var roleLabelPaths = []string{"strategy.canary.stableMetadata.labels", "strategy.canary.canaryMetadata.labels",
	"strategy.blueGreen.activeMetadata.labels", "strategy.blueGreen.previewMetadata.labels"}

func labelSet(written map[string]any) labels.Set {
	out := make(labels.Set, len(written))
	for name := range written {
		out[name] = tree.StringAt(written, name)
	}
	return out
}

// Labels returns the labels of the pod template.
func (p *Pods) Labels() labels.Set { return p.stages[0] }

// HaveSameTemplate reports whether the API server stores both templates alike, as with 1Gi and 1024Mi.
func (p *Pods) HaveSameTemplate(other *Pods) bool {
	if reflect.DeepEqual(p.Template, other.Template) {
		return true
	}
	var own, others corev1.PodTemplateSpec // Typed would hide an edit of a placeholder
	if ConvertUnstructured(p.Template, &own) != nil || ConvertUnstructured(other.Template, &others) != nil {
		return false
	}
	ownText, _ := json.Marshal(own) // it is plain data
	otherText, _ := json.Marshal(others)
	return bytes.Equal(ownText, otherText)
}

// Field returns the path in Source of a field of the pod template, such as "spec.volumes[0]".
func (p *Pods) Field(inTemplate string) string {
	return strings.Join(append(slices.Clip(p.TemplatePath), inTemplate), ".")
}

// IsStopped reports whether the owner has 0 replicas, is suspended or is invalid, and so has no pods.
func (p *Pods) IsStopped() bool {
	return p.OwnerSpec["replicas"] == int64(0) || p.OwnerSpec["suspend"] == true || p.Owner.InvalidReason != ""
}

// RunToCompletion reports whether the pods are those of a Job or CronJob.
func (p *Pods) RunToCompletion() bool {
	return p.Owner.GetKind() == "Job" || p.Owner.GetKind() == "CronJob"
}

// Match reports whether a selector matches the pods in some stage of their life.
func (p *Pods) Match(s Selector) bool {
	return s.parsed != nil && slices.ContainsFunc(p.stages, func(stage labels.Set) bool {
		return s.parsed.Matches(stage)
	})
}

// MissingLabels returns the sorted names of a selector's Labels that the pods have in no stage of their life.
func (p *Pods) MissingLabels(s Selector) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Labels)), func(name string) bool {
		return slices.ContainsFunc(p.stages, func(stage labels.Set) bool {
			return stage.Has(name) && stage[name] == s.Labels[name]
		})
	})
}

// A Selector selects pods by the labels that manifests give them. It leaves out those that controllers add.
type Selector struct {
	// Labels are the labels that it requires, and Path leads to them in their object.
	Labels labels.Set
	Path   []string
	// parsed is nil if there is no valid selector, or if it has only labels that controllers add.
	parsed labels.Selector
}

// controllerLabels are the labels that controllers add to their pods.
var controllerLabels = []string{"rollouts-pod-template-hash", "pod-template-hash", "controller-revision-hash",
	"statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index", "job-name", "batch.kubernetes.io/job-name"}

// SelectorOf returns the selector of a Service, or of an object whose spec.selector is a label selector.
func SelectorOf(o Object) Selector {
	written := tree.MapAt(o.Object, "spec", "selector")
	if o.GetKind() != "Service" {
		out := LabelSelector(written)
		out.Path = []string{"spec", "selector", "matchLabels"}
		return out
	}
	out := Selector{Labels: declaredLabels(written), Path: []string{"spec", "selector"}}
	if len(out.Labels) > 0 && tree.StringAt(o.Object, "spec", "type") != string(corev1.ServiceTypeExternalName) {
		out.parsed = labels.SelectorFromValidatedSet(out.Labels)
	}
	return out
}

// LabelSelector returns the Selector for matchLabels and matchExpressions. An empty one matches all pods.
func LabelSelector(written map[string]any) Selector {
	out := Selector{Labels: declaredLabels(tree.MapAt(written, "matchLabels"))}
	parsed, err := ParseSelector(written)
	if written == nil || err != nil {
		return out
	}
	all, _ := parsed.Requirements()
	declared := lists.Filter(all, func(r labels.Requirement) bool {
		return !slices.Contains(controllerLabels, r.Key())
	})
	if len(declared) > 0 || len(all) == 0 {
		out.parsed = labels.NewSelector().Add(declared...)
	}
	return out
}

func declaredLabels(written map[string]any) labels.Set {
	out := labelSet(written)
	for _, name := range controllerLabels {
		delete(out, name)
	}
	return out
}

// PDBSelects reports whether a PodDisruptionBudget selects pods with the given labels.
func PDBSelects(budget, podLabels map[string]any) bool {
	written := tree.MapAt(budget, "spec", "selector")
	return written != nil && selectorMatches(written, labelSet(podLabels))
}
