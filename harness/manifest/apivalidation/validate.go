// Package apivalidation finds what an API server of the linked version rejects, with Kubernetes' own defaulting,
// conversion, validation and Pod Security checks. A value that a tool fills in later is assumed to be valid.
package apivalidation

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"golang.org/x/mod/semver"
	"k8s.io/apimachinery/pkg/api/validate"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/fielderrors"
	"reckon.dev/reckon/harness/util/quantity"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// lastBetaRemoval is the release since which none of the kinds has a beta version
// (https://kubernetes.io/docs/reference/using-api/deprecation-guide/).
const lastBetaRemoval = "v1.26"

// Validate returns why the API server refuses to create an object, or the pods of its template. kubernetesVersion is
// the release that the user has stated, or "".
func Validate(f *manifest.Set, o manifest.Object, kubernetesVersion string) []Problem {
	gvk := o.GroupVersionKind()
	_, isBuiltIn := kinds[gvk.GroupKind()]
	switch {
	case gvk.Kind == "Application", !isBuiltIn && routelayout.OfKind(gvk.Kind).LeadsToServices():
		o, _ = o.Whole() // an unreadable one has its own finding
		return typeProblems(o)
	case !isBuiltIn && gvk.Kind != "Rollout":
		return nil
	}
	o, isKnown := contentOf(o)
	switch {
	case !isKnown:
		return nil
	case !isBuiltIn: // package rolloutvalidation covers the rest
		return podProblems(f, o)
	case !scheme().Recognizes(gvk):
		if isUnknown(gvk.Version) || kubernetesVersion != "" && semver.Compare(kubernetesVersion, lastBetaRemoval) < 0 {
			return nil
		}
		return []Problem{{Path: []string{"apiVersion"}, Message: fmt.Sprintf("Kubernetes %s and later have no %s in %s",
			lastBetaRemoval[1:], gvk.Kind, o.GetAPIVersion())}}
	}
	created, err := decode(gvk, o.Object)
	if err != nil {
		return typeProblems(o)
	}
	if errs := admit(gvk, created, nil); len(errs) > 0 {
		if out, isTemplate := problemsOf(o, errs); len(out) > 0 || isTemplate {
			return out
		}
	}
	return podProblems(f, o)
}

// contentOf returns an object with all its fields, or false if it is not applied with them.
func contentOf(o manifest.Object) (manifest.Object, bool) {
	o, err := o.Whole()
	annotations := tree.MapAt(o.Object, "metadata", "annotations")
	isSkipped := strings.HasPrefix(tree.StringAt(annotations, "helm.sh/hook"), "test") ||
		annotations["argocd.argoproj.io/hook"] == "Skip"
	return o, err == nil && !isSkipped && !o.IsExported() && o.Object["sops"] == nil && o.StandInReleaseName == ""
}

func typeProblems(o manifest.Object) []Problem {
	if path, reason := o.WrongType(); reason != "" {
		return []Problem{{Path: path, Message: reason}}
	}
	return nil
}

// decode returns the content of a manifest in the internal type of its kind, with defaults.
func decode(gvk schema.GroupVersionKind, content map[string]any) (runtime.Object, error) {
	out, err := scheme().New(gvk)
	if err != nil {
		return nil, err
	}
	content = maps.Clone(content)
	delete(content, "status")
	if err := quantity.Check(content, out); err != nil {
		return nil, err
	}
	raw, _ := json.Marshal(content) // anything read from YAML can be marshalled
	if err := utiljson.Unmarshal(raw, out); err != nil {
		return nil, err
	}
	return toInternal(gvk, out)
}

// toInternal sets the defaults of a versioned object, and the metadata that a request and the server add.
func toInternal(gvk schema.GroupVersionKind, o runtime.Object) (runtime.Object, error) {
	scheme().Default(o)
	meta := o.(metav1.Object)
	if kinds[gvk.GroupKind()].isClusterScoped {
		meta.SetNamespace("")
	} else if meta.GetNamespace() == "" {
		meta.SetNamespace(metav1.NamespaceDefault)
	}
	meta.SetUID("uid")
	meta.SetResourceVersion("1")
	meta.SetGeneration(1)
	meta.SetManagedFields(nil)
	return scheme().UnsafeConvertToVersion(o, runtime.InternalGroupVersioner)
}

// declarativeOptions are the feature gates that declarative validation reads, with their defaults.
var declarativeOptions = map[string]bool{
	"HPAScaleToZero": true, "InPlacePodVerticalScalingSchedulerPreemption": false, "WorkloadWithJob": false}

// admit completes and validates an internal object as the API server does. was is nil if the object is created.
func admit(gvk schema.GroupVersionKind, now, was runtime.Object) field.ErrorList {
	errs := kinds[gvk.GroupKind()].validate(now, was)
	fielderrors.Sort(errs)
	versioned, err := scheme().ConvertToVersion(now, gvk.GroupVersion())
	if err != nil {
		return errs
	}
	ctx := context.Background() // nothing waits
	var declared field.ErrorList
	if was == nil {
		declared = scheme().Validate(ctx, declarativeOptions, versioned)
	} else if old, err := scheme().ConvertToVersion(was, gvk.GroupVersion()); err == nil {
		declared = scheme().ValidateUpdate(ctx, declarativeOptions, versioned, old)
	}
	fielderrors.Sort(declared)
	return append(errs, validate.FilterEnforcedDeclarativeErrors(ctx, declared, true)...)
}
