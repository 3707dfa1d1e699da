package manifest

import (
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
		return SyncPolicy{SelfHeals: isActive && correctsDrift, AppliesServerSide: correctsDrift}
	}
	return SyncPolicy{SelfHeals: isActive, KeepsIgnoredFields: true, AppliesServerSide: true}
}

func argoSyncPolicy(o Object) SyncPolicy {
	automated := tree.MapAt(o.Application.Object, "spec", "syncPolicy", "automated")
	isAutomated := automated != nil && automated["enabled"] != false
	options := tree.StringsAt(o.Application.Object, "spec", "syncPolicy", "syncOptions")
	own := lists.Map(strings.Split(o.GetAnnotations()["argocd.argoproj.io/sync-options"], ","), strings.TrimSpace)
	isOn := func(option string) bool {
		return slices.Contains(own, option+"=true") || slices.Contains(options, option+"=true") && !slices.Contains(own, option+"=false")
	}
	return SyncPolicy{
		SelfHeals: isAutomated && automated["selfHeal"] == true, SyncsEveryCommit: isAutomated,
		SkipsSyncedObjects: slices.Contains(options, ApplyOutOfSyncOnly),
		KeepsIgnoredFields: slices.Contains(options, RespectIgnoreDifferences),
		AppliesServerSide:  isOn("ServerSideApply"), Replaces: isOn("Replace"),
	}
}
