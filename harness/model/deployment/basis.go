package deployment

import (
	_ "embed"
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

//go:embed sources.tsv
var sourcesTSV string

// ruleSources holds each rule's upstream file, and its line number in each release group, oldest
// first.
var ruleSources = sourceref.MustParse[Rule](sourcesTSV)

// Basis returns the source location of rule in the group's release, or the zero value for an
// unknown rule.
func (g ReleaseGroup) Basis(rule Rule) sourceref.Basis {
	i := slices.Index(Groups(), g)
	if i < 0 {
		i = len(tags) - 1
	}
	return ruleSources[rule][tags[i]]
}

// Basis returns the source location of rule in the release that r describes.
func (r ReleaseRules) Basis(rule Rule) sourceref.Basis { return r.Group.Basis(rule) }
