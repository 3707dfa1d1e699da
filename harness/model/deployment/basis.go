package deployment

import (
	"slices"

	"reckon.dev/reckon/harness/model/sourceref"
)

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
	RuleCreateReplicaSet: sourceref.NewLocations(syncGo, "a new ReplicaSet is created with as many pods as maxSurge allows",
		214, 220, 220, 220),
	RuleScaleNewReplicaSet: sourceref.NewLocations(rollingGo, "the new ReplicaSet is scaled up first, and that ends the reconcile",
		68, 68, 68, 68),
	RuleCleanupUnhealthyPods: sourceref.NewLocations(rollingGo,
		"unavailable pods of old ReplicaSets are removed first, as far as maxUnavailable allows",
		155, 155, 155, 155),
	RuleScaleDownOldReplicaSets: sourceref.NewLocations(rollingGo,
		"old ReplicaSets are scaled down while more than the minimum number of pods are available", 193, 193, 193, 193),
	RuleProportionalScaling: sourceref.NewLocations(syncGo,
		"a change of spec.replicas is split proportionally among the active ReplicaSets", 326, 332, 332, 332),
	RuleScaleOnlyActiveSet: sourceref.NewLocations(syncGo, "the only active ReplicaSet, or else the latest one, is scaled to spec.replicas",
		304, 310, 310, 310),
	RuleNewReplicaSetSaturated: sourceref.NewLocations(syncGo,
		"old ReplicaSets are scaled to 0 once the new one has all desired pods available", 314, 320, 320, 320),
	RuleRecreateScaleDownOld: sourceref.NewLocations(recreateGo, "Recreate scales all old ReplicaSets to 0 in one reconcile", 78, 78,
		78, 78),
	RuleRecreateScaleUpNew: sourceref.NewLocations(recreateGo, "Recreate then scales the new ReplicaSet to spec.replicas", 129, 129,
		129, 129),
	RuleRecreateWaitForOldPods: sourceref.NewLocations(recreateGo,
		"Recreate waits until all old pods have exited, including terminating ones",
		99, 99, 99, 99),
	RuleSurgeUnavailableRounding: sourceref.NewLocations(utilGo,
		"maxSurge rounds up and maxUnavailable rounds down; if both are 0, maxUnavailable becomes 1",
		887, 887, 887, 883),
	RuleNewReplicaSetSize: sourceref.NewLocations(utilGo,
		"the new ReplicaSet's size is computed from the ReplicaSets' spec.replicas, not from pod counts", 820, 820, 820, 817),
	RuleMaxUnavailable: sourceref.NewLocations(utilGo, "maxUnavailable is capped at spec.replicas, and is 0 for Recreate", 447, 447,
		447, 446),
	RuleScalingEvent: sourceref.NewLocations(syncGo,
		"scaling is detected when an active ReplicaSet's desired-replicas annotation differs from spec.replicas",
		534, 540, 539, 538),
	RuleReplicaSetScalingShare: sourceref.NewLocations(utilGo,
		"each ReplicaSet gets a share of a scaling change that is proportional to its size", 502, 502, 502, 501),
	RuleMaxScaledDown: sourceref.NewLocations(rollingGo,
		"no old ReplicaSet is scaled down if maxUnavailable leaves no room to remove a pod", 129,
		129, 129, 129),
	RuleProgressing: sourceref.NewLocations(utilGo,
		"progress means more updated, ready or available pods, or fewer old pods", 755, 755, 755, 752),
	RuleRolloutComplete: sourceref.NewLocations(utilGo, "a rollout is complete when all pods are updated and available", 744,
		744, 744, 741),
	RuleProgressDeadlineExceeded: sourceref.NewLocations(utilGo,
		"the progress deadline is exceeded progressDeadlineSeconds after the condition's lastUpdateTime",
		774, 774, 774, 771),
	RuleRequeueAfterDeadline: sourceref.NewLocations(progressGo,
		"the controller checks the Deployment again one second after the progress deadline", 160, 160, 160, 160),
	RuleMinReadySeconds: sourceref.NewLocations(availableGo,
		"a pod is available after being ready for minReadySeconds, measured in whole seconds",
		306, 283, 283, 283),
	RuleNextRevisionNumber: sourceref.NewLocations(utilGo, "the new ReplicaSet gets the highest existing revision + 1", 232, 232, 232, 232),
	RuleRevisionHistoryLimit: sourceref.NewLocations(syncGo,
		"old ReplicaSets beyond revisionHistoryLimit are deleted, lowest revision first",
		437, 443, 442, 441),
	RulePodDeletionOrder: sourceref.NewLocations(controlGo, "unready pods are deleted before ready pods", 836, 835, 843, 843),
	RuleFindNewReplicaSet: sourceref.NewLocations(utilGo, "the oldest ReplicaSet that matches the pod template counts as the new one",
		629, 629, 629, 626),
}

// Basis returns the source location of rule in the group's release, or the zero value for an
// unknown rule.
func (g ReleaseGroup) Basis(rule Rule) sourceref.Basis {
	i := slices.Index(Groups(), g)
	if i < 0 {
		i = len(tags) - 1
	}
	return ruleSources[rule].ForRelease(i, tags[i])
}

// Basis returns the source location of rule in the release that r describes.
func (r ReleaseRules) Basis(rule Rule) sourceref.Basis { return r.Group.Basis(rule) }
