package statefulset

import (
	_ "embed"
	"slices"

	"reckon.dev/reckon/harness/model/sourceref"
)

// Rule identifies one piece of controller logic, independent of its line number in a release.
type Rule string

// The StatefulSet controller rules that the model implements.
const (
	RuleCreateMissingPod          Rule = "missing"
	RuleOrderedReadyWaits         Rule = "ordered"
	RulePartition                 Rule = "partition"
	RuleRevisionForNewPod         Rule = "revisionFor"
	RuleReuseEqualRevision        Rule = "sameRevision"
	RuleUpdateHighestOrdinalFirst Rule = "update"
	RuleUpdateParallel            Rule = "updateParallel"
	RuleReplaceUnavailableFirst   Rule = "broken"
	RuleWaitWhileUnavailable      Rule = "budget"
	RuleMaxUnavailable            Rule = "maxUnavailable"
	RuleMaxUnavailableFeatureGate Rule = "feature"
	RuleDropMaxUnavailableField   Rule = "field"
	RuleCompleteRollingUpdate     Rule = "complete"
	RuleObservedGeneration        Rule = "observed"
	RuleMaxUnavailableScope       Rule = "budgetRange"
	RuleScaleDownFirst            Rule = "scaleDownFirst"
)

// tags holds, for each release group, the Kubernetes release that the line numbers in ruleSources
// refer to.
var tags = []string{"v1.33.4", "v1.34.1", "v1.34.2", "v1.35.0", "v1.36.0", "v1.37.2", "v1.38.0-rc.0"}

//go:embed sources.tsv
var sourcesTSV string

// ruleSources holds each rule's line number for every group, oldest first. For groups with
// MaxUnavailableStatefulSet enabled, RuleUpdateHighestOrdinalFirst and RuleWaitWhileUnavailable
// point into the feature's own update function.
var ruleSources = sourceref.MustParse[Rule](sourcesTSV)

// Basis returns the source location of rule in the group's release, or the zero value for an
// unknown rule.
func (g ReleaseGroup) Basis(rule Rule) sourceref.Basis {
	return ruleSources[rule][tags[g.index()]]
}

// Basis returns the source location of rule in the release that r describes.
func (r ReleaseRules) Basis(rule Rule) sourceref.Basis { return r.Group.Basis(rule) }

// Release returns the release that the group's line numbers refer to. The group must be one of
// Groups.
func (g ReleaseGroup) Release() string { return tags[slices.Index(Groups(), g)] }
