package manifest

import (
	"cmp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// RespectIgnoreDifferences makes Argo CD apply ignoreDifferences to syncs. Without it, they only affect the diff
// (https://argo-cd.readthedocs.io/en/stable/user-guide/sync-options/#respect-ignore-differences-configs).
const RespectIgnoreDifferences = "RespectIgnoreDifferences=true"

// ApplyOutOfSyncOnly makes a sync of Argo CD skip the objects that do not differ from their manifests.
const ApplyOutOfSyncOnly = "ApplyOutOfSyncOnly=true"

// SyncPolicy describes how a GitOps tool applies one object. It is zero if no tool is known to.
type SyncPolicy struct {
	// SelfHeals is set if the tool applies the object again whenever the live object differs.
	SelfHeals bool
	// SyncsEveryCommit is set if a commit also applies the object when its manifest is unchanged.
	// SkipsSyncedObjects limits that to an object that differs from its manifest.
	SyncsEveryCommit, SkipsSyncedObjects bool
	// KeepsIgnoredFields is set if applying the object keeps the live values of the fields in its IgnoreRules.
	KeepsIgnoredFields bool
	// AppliesServerSide is set for server-side apply, which overwrites an atomic map or list as a whole.
	AppliesServerSide bool
	// Replaces is set if applying the object removes all fields that its manifest does not have.
	Replaces bool
	// Recreates is set if the tool deletes the object and creates it again to change an immutable field.
	Recreates bool
	// Prunes is set if the tool deletes the object by itself once its manifest is gone. PrunesLast delays
	// that until all other objects are healthy.
	Prunes, PrunesLast bool
}

// Deployer returns the Application, Flux Kustomization or HelmRelease that deploys the object, or nil.
func (o Object) Deployer() *Object {
	if o.Application != nil {
		return o.Application
	}
	return o.Flux
}

// SyncPolicyOf returns how the object's Deployer applies it.
func SyncPolicyOf(o Object) SyncPolicy {
	if o.Application != nil {
		return argoSyncPolicy(o)
	} else if o.Flux == nil {
		return SyncPolicy{}
	}
	spec := tree.MapAt(o.Flux.Object, "spec")
	isActive := spec["suspend"] != true
	if o.Flux.GetKind() == "HelmRelease" { // its ignore rules do not apply to upgrades
		correctsDrift := tree.StringAt(spec, "driftDetection", "mode") == "enabled"
		return SyncPolicy{SelfHeals: isActive && correctsDrift, AppliesServerSide: correctsDrift, Prunes: !IsKept(o)}
	}
	return SyncPolicy{SelfHeals: isActive, KeepsIgnoredFields: true, AppliesServerSide: true,
		Prunes: spec["prune"] == true && !IsKept(o), Recreates: spec["force"] == true || fluxPolicy(o, "force") == "enabled"}
}

func argoSyncPolicy(o Object) SyncPolicy {
	automated := tree.MapAt(o.Application.Object, "spec", "syncPolicy", "automated")
	isAutomated := automated != nil && automated["enabled"] != false
	options := tree.StringsAt(o.Application.Object, "spec", "syncPolicy", "syncOptions")
	own := ownSyncOptions(o)
	isOn := func(option string) bool {
		return slices.Contains(own, option+"=true") || slices.Contains(options, option+"=true") && !slices.Contains(own, option+"=false")
	}
	return SyncPolicy{
		SelfHeals: isAutomated && automated["selfHeal"] == true, SyncsEveryCommit: isAutomated,
		SkipsSyncedObjects: slices.Contains(options, ApplyOutOfSyncOnly),
		KeepsIgnoredFields: slices.Contains(options, RespectIgnoreDifferences),
		AppliesServerSide:  isOn("ServerSideApply"), Replaces: isOn("Replace"),
		Recreates: isOn("Force") && (isOn("Replace") || !isOn("ServerSideApply")),
		Prunes:    isAutomated && automated["prune"] == true && !IsKept(o) && !disablesPruning(options), PrunesLast: isOn("PruneLast"),
	}
}

const (
	syncOptionsAnnotation    = "argocd.argoproj.io/sync-options"
	resourcePolicyAnnotation = "helm.sh/resource-policy"
	fluxPolicyPrefix         = "kustomize.toolkit.fluxcd.io/"
)

func ownSyncOptions(o Object) []string {
	return lists.Map(strings.Split(o.GetAnnotations()[syncOptionsAnnotation], ","), strings.TrimSpace)
}

func disablesPruning(options []string) bool {
	return slices.Contains(options, "Prune=false") || slices.Contains(options, "Prune=confirm")
}

// fluxPolicy returns a setting that Flux reads from an object's annotation or label, in lower case.
func fluxPolicy(o Object, name string) string {
	return strings.ToLower(cmp.Or(o.GetAnnotations()[fluxPolicyPrefix+name], o.GetLabels()[fluxPolicyPrefix+name]))
}

// IsKept reports whether an object asks to stay when its manifest is gone. Argo CD honours Helm's
// policy only when it deletes an Application.
func IsKept(o Object) bool {
	if o.Application != nil {
		return disablesPruning(ownSyncOptions(o))
	}
	return fluxPolicy(o, "prune") == "disabled" || o.GetAnnotations()[resourcePolicyAnnotation] == "keep"
}

// KeepAnnotation returns the annotation that keeps the Deployer of an object from pruning it.
func KeepAnnotation(o Object) (key, value string) {
	if o.Application != nil {
		return syncOptionsAnnotation, "Prune=false"
	} else if o.Flux.GetKind() == "HelmRelease" {
		return resourcePolicyAnnotation, "keep"
	}
	return fluxPolicyPrefix + "prune", "disabled"
}

// IsAppliedOnce reports whether an object is never updated in place: it is a hook, which Helm and Argo CD
// create anew, or Flux leaves it alone once it exists.
func IsAppliedOnce(o Object) bool {
	annotations := o.GetAnnotations()
	return annotations["helm.sh/hook"] != "" || annotations["argocd.argoproj.io/hook"] != "" ||
		fluxPolicy(o, "reconcile") == "disabled" || slices.Contains([]string{"ifnotpresent", "ignore"}, fluxPolicy(o, "ssa"))
}
