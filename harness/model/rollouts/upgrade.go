package rollouts

import (
	"slices"

	"reckon.dev/reckon/harness/model/sourceref"
)

// UpgradeTraits holds the properties of a Rollout that determine how a controller upgrade affects
// it.
type UpgradeTraits struct {
	// AntiAffinity is the strategy's antiAffinity setting: none, "preferred" or "required".
	AntiAffinity AntiAffinity `json:"antiAffinity,omitempty"`
	// TemplateHasPodAntiAffinity is true if the pod template has its own podAntiAffinity.
	TemplateHasPodAntiAffinity bool `json:"ownPodAntiAffinity,omitempty"`
	// AnalysisStepOmitsDefaults is true if an analysis step in the manifest omits analysisRunMetadata or sets
	// clusterScope: false.
	AnalysisStepOmitsDefaults bool `json:"bareAnalysis,omitempty"`
	// ManifestReapplied is true if the manifest was applied again after the controller last wrote the spec.
	ManifestReapplied bool `json:"reapplied,omitempty"`
	// CreatedByUpdate is true if an update, not the first deployment, created the current ReplicaSet.
	CreatedByUpdate bool `json:"updated,omitempty"`
	// WaitsForManualPromotion is true if updates wait for a manual promotion.
	WaitsForManualPromotion bool `json:"pauses,omitempty"`
	// PausedMidUpdate is true if the Rollout is paused in the middle of an update.
	PausedMidUpdate bool `json:"paused,omitempty"`
	// ReplicaSetTemplateEdited is true if another client changed the current ReplicaSet's template.
	ReplicaSetTemplateEdited bool `json:"edited,omitempty"`
	// HasDuplicateReplicaSet is true if an older ReplicaSet has the same template.
	HasDuplicateReplicaSet bool `json:"twin,omitempty"`
	// UsesVirtualServiceFQDN is true if the Rollout refers to a VirtualService as
	// name.namespace.svc.cluster.local.
	UsesVirtualServiceFQDN bool `json:"fullName,omitempty"`
}

// AntiAffinity is the kind of anti-affinity rule that the controller injects into pod templates.
type AntiAffinity string

// The values of the antiAffinity setting in a Rollout's strategy.
const (
	AntiAffinityNone      AntiAffinity = ""
	AntiAffinityPreferred AntiAffinity = "preferred"
	AntiAffinityRequired  AntiAffinity = "required"
)

// An UpgradeEffect is what a change of the controller's version does to a Rollout.
type UpgradeEffect string

const (
	// EffectUntouched means that at most the status is written.
	EffectUntouched UpgradeEffect = "untouched"
	// EffectTemplateRewritten means that the ReplicaSet's template changes, but no pod is created or deleted.
	EffectTemplateRewritten UpgradeEffect = "rewritten"
	// EffectStepsRestarted means that the update returns to its first step, with the same ReplicaSets.
	EffectStepsRestarted UpgradeEffect = "restarted"
	// EffectRedeployed means that a new revision gets a new ReplicaSet with the same template.
	EffectRedeployed UpgradeEffect = "redeployed"
	// EffectOldReplicaSetReused means that a new revision reuses an older ReplicaSet.
	EffectOldReplicaSetReused UpgradeEffect = "reverted"
	// EffectSpecInvalid means that the new release rejects the spec, so the Rollout is neither updated nor
	// scaled. EffectSpecValidAgain means that a rejected spec is accepted again.
	EffectSpecInvalid    UpgradeEffect = "degraded"
	EffectSpecValidAgain UpgradeEffect = "recovered"
)

// UpgradeOutcome describes what a change of the controller's version does to a Rollout, and why.
type UpgradeOutcome struct {
	Effect UpgradeEffect
	// Reason explains the effect in one sentence. It is empty for EffectUntouched.
	Reason string
	Basis  []sourceref.Basis
}

// serialization describes how a release serializes the objects that it hashes.
type serialization struct {
	// nullTime is true if a pod template's metadata is serialized with a null creationTimestamp.
	// k8s.io/apimachinery pkg/apis/meta/v1/types.go:188, v0.29.3 and v0.34.1
	nullTime bool
	// filled reports that this release serializes an analysis step with an empty analysisRunMetadata,
	// and omits clusterScope: false. Both change the step hash.
	// pkg/apis/rollouts/v1alpha1/types.go:751 (v1.8.3), :787 (v1.9.2)
	filled bool
}

func (g ReleaseGroup) serialization() serialization {
	old := slices.Contains([]ReleaseGroup{Group17, Group180, Group183}, g)
	return serialization{nullTime: old, filled: old}
}

// UpgradeHistory tracks one Rollout across several controller version changes.
type UpgradeHistory struct {
	UpgradeTraits
	at ReleaseGroup
	// label is the serialization behind the current ReplicaSet's hash label, or nil if the hash
	// belongs to another template.
	label *serialization
	// older is the serialization of an older ReplicaSet with the Rollout's template, or nil if
	// there is none. olderStable is true if that ReplicaSet is the stable one.
	older       *serialization
	olderStable bool
	// excludes is true if the ReplicaSet's injected anti-affinity names the stable hash.
	excludes bool
	// bare is true if the analysis steps are stored in the form that AnalysisStepOmitsDefaults
	// describes.
	bare bool
}

// NewUpgradeHistory starts the history of a Rollout created under the given group. The controller
// writes the whole spec with each new revision, including fields that the manifest omits
// (rollout/sync.go:119, v1.8.3).
func NewUpgradeHistory(m UpgradeTraits, at ReleaseGroup) UpgradeHistory {
	written := at.serialization()
	return UpgradeHistory{UpgradeTraits: m, at: at, label: &written,
		bare:     m.AnalysisStepOmitsDefaults && (m.ManifestReapplied || !written.filled),
		excludes: m.PausedMidUpdate}
}

// ChangeVersion switches the controller to another release and returns the effect on the Rollout.
func (l UpgradeHistory) ChangeVersion(to ReleaseGroup) (UpgradeHistory, UpgradeOutcome) {
	from, next := l.at.serialization(), to.serialization()
	was, c := l.IsSpecRejected(), UpgradeOutcome{Effect: EffectUntouched}
	l.at = to
	switch {
	case l.IsSpecRejected() && was:
		return l, c
	case l.IsSpecRejected():
		return l, UpgradeOutcome{EffectSpecInvalid,
			"v1.10 and later read the last part of a VirtualService's name as its namespace, so they look in namespace svc",
			to.basisOf(RuleRouteName)}
	case was:
		c = UpgradeOutcome{EffectSpecValidAgain,
			"this release reads the second part of a VirtualService's name as its namespace, so it finds the VirtualService",
			to.basisOf(RuleRouteName)}
	}
	switch {
	case l.label != nil && *l.label == next:
	case l.older != nil && *l.older == next:
		c = UpgradeOutcome{EffectOldReplicaSetReused, "this release computes a pod template hash that matches an older ReplicaSet",
			to.basisOf(RuleFindByHash)}
		l.HasDuplicateReplicaSet = l.label == nil
		l.label, l.older, l.PausedMidUpdate = l.older, l.label, l.WaitsForManualPromotion && !l.olderStable
	case l.HasDuplicateReplicaSet:
		c = UpgradeOutcome{EffectOldReplicaSetReused,
			"the pod template hash changes, and the controller picks the older of two ReplicaSets with the same template",
			to.basisOf(RulePodTemplateHash, RuleFindOldestReplicaSet, RuleFindByEqualTemplate)}
		l.replaceReplicaSet(nil)
		l.HasDuplicateReplicaSet = false
	case l.ReplicaSetTemplateEdited:
		c = UpgradeOutcome{EffectRedeployed,
			"the pod template hash changes, and no ReplicaSet matches the Rollout because the ReplicaSet's template was edited",
			to.basisOf(RulePodTemplateHash, RuleFindByEqualTemplate)}
	case l.templateDiffers():
		c = UpgradeOutcome{EffectRedeployed,
			"the pod template hash changes, and the injected preferred anti-affinity leaves an empty podAntiAffinity " +
				"that makes the ReplicaSet's template differ from the Rollout's",
			to.basisOf(RulePodTemplateHash, RuleRemoveAffinity, RuleFindByEqualTemplate)}
	// This case includes a preferred anti-affinity if the template has its own podAntiAffinity.
	case l.AntiAffinity != AntiAffinityNone && l.CreatedByUpdate && !l.excludes:
		c = UpgradeOutcome{EffectTemplateRewritten,
			"the pod template hash changes, so the controller rewrites the injected anti-affinity to exclude the ReplicaSet's own pods",
			to.basisOf(RulePodTemplateHash, RuleAffinityUpdate, RuleAffinityWrite)}
		l.excludes = true
	}
	switch {
	case c.Effect == EffectRedeployed:
		l.replaceReplicaSet(&next)
		l.ReplicaSetTemplateEdited = false
		l.CreatedByUpdate = true
		l.bare = l.bare && !next.filled
	case c.Effect == EffectOldReplicaSetReused:
		l.bare = l.bare && !next.filled
	case c.Effect == EffectUntouched && l.PausedMidUpdate && l.bare && from.filled != next.filled:
		c = UpgradeOutcome{EffectStepsRestarted,
			"the hash of the canary steps changes, because a stored analysis step omits a field that v1.8 always serializes",
			to.basisOf(RuleStepHash, RuleAnalysisStepTypeField, RuleResetStatus)}
	}
	return l, c
}

// replaceReplicaSet starts an update to the ReplicaSet with another label.
func (l *UpgradeHistory) replaceReplicaSet(label *serialization) {
	l.older = l.label
	l.label = label
	l.olderStable = !l.PausedMidUpdate && l.WaitsForManualPromotion
	l.PausedMidUpdate = l.WaitsForManualPromotion
}

// IsSpecRejected reports whether the running release rejects the Rollout's spec.
func (l UpgradeHistory) IsSpecRejected() bool {
	return l.UsesVirtualServiceFQDN && slices.Index(Groups(), l.at) >= slices.Index(Groups(), Group110)
}

// templateDiffers reports whether the ReplicaSet's template, without the injected anti-affinity,
// differs from the Rollout's.
func (l UpgradeHistory) templateDiffers() bool {
	return l.AntiAffinity == AntiAffinityPreferred && l.CreatedByUpdate && !l.TemplateHasPodAntiAffinity
}

// ReapplyManifest applies the manifest again, which removes the stored fields that it omits.
func (l UpgradeHistory) ReapplyManifest() (UpgradeHistory, UpgradeOutcome) {
	was := l.bare
	l.bare = l.AnalysisStepOmitsDefaults
	if l.PausedMidUpdate && l.bare && !was && !l.IsSpecRejected() && !l.at.serialization().filled {
		return l, UpgradeOutcome{EffectStepsRestarted,
			"the hash of the canary steps changes, because applying the manifest removes a field that v1.8 had added",
			l.at.basisOf(RuleStepHash, RuleAnalysisStepTypeField, RuleResetStatus)}
	}
	return l, UpgradeOutcome{Effect: EffectUntouched}
}

func (g ReleaseGroup) basisOf(rules ...Rule) []sourceref.Basis {
	out := make([]sourceref.Basis, len(rules))
	for i, rule := range rules {
		out[i] = g.Basis(rule)
	}
	return out
}

// NoEffectSourceRefs returns the source locations that explain why an upgrade leaves a Rollout
// untouched. The controller finds the ReplicaSet by hash or, if the hash changed, by template.
func (g ReleaseGroup) NoEffectSourceRefs() []sourceref.Basis {
	return g.basisOf(RuleFindByHash, RuleFindByEqualTemplate, RuleStepHash)
}

// ReplaceController starts a controller with the given rules in place of the current one. The new
// controller knows an update in progress only from the status, the ReplicaSet annotations and the
// routes.
func (m *Machine) ReplaceController(rules ReleaseRules) {
	m.rules, m.controllerDown = rules, false
	m.wake("start %s", rules.Group)
}

// InvalidateStepsHash makes the stored step hash differ from the computed one, as happens when
// another release serialized the steps differently. See UpgradeHistory.ChangeVersion.
func (m *Machine) InvalidateStepsHash() { m.world.Status.StepsHash = "" }

// IsControllerDown reports whether no controller runs.
func (m *Machine) IsControllerDown() bool { return m.controllerDown }
