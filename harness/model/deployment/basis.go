package deployment

import (
	"slices"

	"reckon.dev/reckon/harness/model/sourceref"
)

// Basis is the source location of a rule in github.com/kubernetes/kubernetes.
type Basis = sourceref.Basis

// Rule identifies one piece of controller logic, independent of its line number in a release.
type Rule string

// The Deployment controller rules that the model implements. The first ones also serve as values of
// ScaleWrite.DecidingRule.
const (
	RuleCreateReplicaSet         Rule = "create"
	RuleScaleNewReplicaSet       Rule = "scaleNew"
	RuleCleanupUnhealthyPods     Rule = "cleanupUnhealthy"
	RuleScaleDownOldReplicaSets  Rule = "scaleDownOld"
	RuleProportionalScaling      Rule = "proportional"
	RuleScaleOnlyActiveSet       Rule = "onlyActive"
	RuleNewReplicaSetSaturated   Rule = "saturated"
	RuleRecreateScaleDownOld     Rule = "recreateDown"
	RuleRecreateScaleUpNew       Rule = "recreateUp"
	RuleRecreateWaitForOldPods   Rule = "recreateWait"
	RuleSurgeUnavailableRounding Rule = "fenceposts"
	RuleNewReplicaSetSize        Rule = "newSize"
	RuleMaxUnavailable           Rule = "maxUnavailable"
	RuleScalingEvent             Rule = "scalingEvent"
	RuleReplicaSetScalingShare   Rule = "fraction"
	RuleMaxScaledDown            Rule = "maxScaledDown"
	RuleProgressing              Rule = "progressing"
	RuleRolloutComplete          Rule = "complete"
	RuleProgressDeadlineExceeded Rule = "timedOut"
	RuleRequeueAfterDeadline     Rule = "requeueStuck"
	RuleMinReadySeconds          Rule = "minReadySeconds"
	RuleNextRevisionNumber       Rule = "revision"
	RuleRevisionHistoryLimit     Rule = "revisionHistoryLimit"
	RulePodDeletionOrder         Rule = "podsToDelete"
	RuleFindNewReplicaSet        Rule = "findNewReplicaSet"
)

// tags holds, for each release group, the Kubernetes release that the line numbers in ruleSources
// refer to.
var tags = []string{"v1.33.4", "v1.34.2", "v1.36.3", "v1.37.2"}

const (
	folder      = "pkg/controller/deployment/"
	rollingGo   = folder + "rolling.go"
	syncGo      = folder + "sync.go"
	recreateGo  = folder + "recreate.go"
	progressGo  = folder + "progress.go"
	utilGo      = folder + "util/deployment_util.go"
	controlGo   = "pkg/controller/controller_utils.go"
	availableGo = "pkg/api/v1/pod/util.go"
)

// ruleSources holds each rule's upstream file, and its line number in each release group, oldest
// first.
var ruleSources = map[Rule]sourceref.Locations{
	RuleCreateReplicaSet: sourceref.NewLocations(syncGo, "a missing ReplicaSet is created with as many pods as the surge leaves room for",
		214, 220, 220, 220),
	RuleScaleNewReplicaSet: sourceref.NewLocations(rollingGo, "the new ReplicaSet first; a pass that scaled it does nothing else",
		68, 68, 68, 68),
	RuleCleanupUnhealthyPods: sourceref.NewLocations(rollingGo, "unavailable pods of old ReplicaSets go first, up to maxScaledDown",
		155, 155, 155, 155),
	RuleScaleDownOldReplicaSets: sourceref.NewLocations(rollingGo, "old pods go while more are available than must be", 193, 193, 193, 193),
	RuleProportionalScaling:     sourceref.NewLocations(syncGo, "several active ReplicaSets share a change of size", 326, 332, 332, 332),
	RuleScaleOnlyActiveSet: sourceref.NewLocations(syncGo, "the only active ReplicaSet, or the latest, takes the whole size",
		304, 310, 310, 310),
	RuleNewReplicaSetSaturated: sourceref.NewLocations(syncGo, "a full new ReplicaSet: old ones to 0", 314, 320, 320, 320),
	RuleRecreateScaleDownOld:   sourceref.NewLocations(recreateGo, "all old ReplicaSets to 0 in one pass", 78, 78, 78, 78),
	RuleRecreateScaleUpNew:     sourceref.NewLocations(recreateGo, "then the new one to its whole size", 129, 129, 129, 129),
	RuleRecreateWaitForOldPods: sourceref.NewLocations(recreateGo, "not before the last old pod has ended, terminating ones included",
		99, 99, 99, 99),
	RuleSurgeUnavailableRounding: sourceref.NewLocations(utilGo, "surge rounded up, unavailable down, both 0 is unavailable 1",
		887, 887, 887, 883),
	RuleNewReplicaSetSize: sourceref.NewLocations(utilGo, "counts spec.replicas, not pods", 820, 820, 820, 817),
	RuleMaxUnavailable:    sourceref.NewLocations(utilGo, "at most replicas, 0 when not rolling", 447, 447, 447, 446),
	RuleScalingEvent: sourceref.NewLocations(syncGo, "an active ReplicaSet's desired-replicas annotation differs from spec.replicas",
		534, 540, 539, 538),
	RuleReplicaSetScalingShare: sourceref.NewLocations(utilGo, "share of a ReplicaSet in a change of size", 502, 502, 502, 501),
	RuleMaxScaledDown:          sourceref.NewLocations(rollingGo, "0 or less ends the pass", 129, 129, 129, 129),
	RuleProgressing:            sourceref.NewLocations(utilGo, "more updated, ready or available pods, or fewer old ones", 755, 755, 755, 752),
	RuleRolloutComplete:        sourceref.NewLocations(utilGo, "all pods new and available, none else", 744, 744, 744, 741),
	RuleProgressDeadlineExceeded: sourceref.NewLocations(utilGo, "lastUpdateTime + progressDeadlineSeconds is before now",
		774, 774, 774, 771),
	RuleRequeueAfterDeadline: sourceref.NewLocations(progressGo, "one second after the deadline", 160, 160, 160, 160),
	RuleMinReadySeconds: sourceref.NewLocations(availableGo, "ready for minReadySeconds, by a time stamp of whole seconds",
		306, 283, 283, 283),
	RuleNextRevisionNumber: sourceref.NewLocations(utilGo, "the new ReplicaSet takes the highest revision + 1", 232, 232, 232, 232),
	RuleRevisionHistoryLimit: sourceref.NewLocations(syncGo, "old ReplicaSets beyond revisionHistoryLimit, lowest revision first",
		437, 443, 442, 441),
	RulePodDeletionOrder:  sourceref.NewLocations(controlGo, "pods that are not ready go first", 836, 835, 843, 843),
	RuleFindNewReplicaSet: sourceref.NewLocations(utilGo, "the oldest ReplicaSet with the wanted template", 629, 629, 629, 626),
}

// Basis returns the source location of rule in the group's release, or the zero value for an
// unknown rule.
func (g ReleaseGroup) Basis(rule Rule) Basis {
	i := slices.Index(Groups(), g)
	if i < 0 {
		i = len(tags) - 1
	}
	return ruleSources[rule].ForRelease(i, tags[i])
}

// Basis returns the source location of rule in the release that r describes.
func (r ReleaseRules) Basis(rule Rule) Basis { return r.Group.Basis(rule) }
