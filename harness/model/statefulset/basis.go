package statefulset

import (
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

const (
	controlGo  = "pkg/controller/statefulset/stateful_set_control.go"
	utilsGo    = "pkg/controller/statefulset/stateful_set_utils.go"
	featuresGo = "pkg/features/kube_features.go"
	strategyGo = "pkg/registry/apps/statefulset/strategy.go"
)

// ruleSources holds each rule's line number for every group, oldest first. For groups with
// MaxUnavailableStatefulSet enabled, RuleUpdateHighestOrdinalFirst and RuleWaitWhileUnavailable
// point into the feature's own update function.
var ruleSources = map[Rule]sourceref.Locations{
	RuleCreateMissingPod: sourceref.NewLocations(controlGo, "the controller creates a pod for each missing ordinal", 388, 388, 440, 441,
		435, 439, 439),
	RuleOrderedReadyWaits: sourceref.NewLocations(controlGo, "with OrderedReady, the controller stops at the first unavailable pod",
		436, 436, 488, 487, 481, 485, 485),
	RulePartition: sourceref.NewLocations(controlGo, "pods below the partition are not updated", 677, 677, 729, 767, 711, 828, 879),
	RuleRevisionForNewPod: sourceref.NewLocations(utilsGo,
		"a new pod gets the current revision below the partition, and the update revision otherwise", 536, 536, 536, 532, 533, 538, 538),
	RuleReuseEqualRevision: sourceref.NewLocations(controlGo, "returning to an earlier pod template reuses its revision",
		241, 241, 290, 291, 291, 295, 295),
	RuleUpdateHighestOrdinalFirst: sourceref.NewLocations(controlGo, "pods are updated from the highest ordinal down", 680, 680, 732,
		809, 714, 919, 977),
	RuleUpdateParallel: sourceref.NewLocations(controlGo, "with Parallel, pods are updated from the highest ordinal down",
		680, 680, 732, 809, 714, 899, 957),
	RuleReplaceUnavailableFirst: sourceref.NewLocations(controlGo,
		"unavailable pods of an old revision are replaced first, regardless of maxUnavailable",
		0, 0, 0, 0, 0, 882, 940),
	RuleWaitWhileUnavailable: sourceref.NewLocations(controlGo, "the update waits while too many pods are unavailable",
		696, 696, 748, 792, 728, 863, 921),
	RuleMaxUnavailable: sourceref.NewLocations(utilsGo, "a maxUnavailable percentage is rounded down, to a minimum of 1", 691, 691, 691,
		687, 688, 700, 702),
	RuleMaxUnavailableFeatureGate: sourceref.NewLocations(featuresGo,
		"the MaxUnavailableStatefulSet feature gate decides whether maxUnavailable applies",
		1507, 1468, 1474, 1515, 1672, 1839, 1874),
	RuleDropMaxUnavailableField: sourceref.NewLocations(strategyGo, "the API server drops maxUnavailable if the feature gate is off",
		126, 126, 126, 121, 121, 121, 124),
	RuleCompleteRollingUpdate: sourceref.NewLocations(utilsGo, "currentRevision advances when all pods are updated and ready",
		642, 642, 642, 638, 639, 645, 645),
	RuleObservedGeneration: sourceref.NewLocations(controlGo,
		"status.observedGeneration records the generation that the controller last processed",
		539, 539, 591, 586, 574, 585, 630),
	RuleMaxUnavailableScope: sourceref.NewLocations(controlGo, "maxUnavailable applies to the pods from the partition up",
		0, 0, 0, 0, 0, 0, 887),
	RuleScaleDownFirst: sourceref.NewLocations(controlGo, "a Parallel set deletes surplus pods before it creates missing ones",
		0, 0, 0, 0, 0, 0, 747),
}

// Basis returns the source location of rule in the group's release, or the zero value for an
// unknown rule.
func (g ReleaseGroup) Basis(rule Rule) sourceref.Basis {
	return ruleSources[rule].ForRelease(g.index(), tags[g.index()])
}

// Basis returns the source location of rule in the release that r describes.
func (r ReleaseRules) Basis(rule Rule) sourceref.Basis { return r.Group.Basis(rule) }

// Release returns the release that the group's line numbers refer to. The group must be one of
// Groups.
func (g ReleaseGroup) Release() string { return tags[slices.Index(Groups(), g)] }
