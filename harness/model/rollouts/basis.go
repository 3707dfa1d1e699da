package rollouts

import (
	_ "embed"

	"reckon.dev/reckon/harness/model/sourceref"
)

// Rule identifies one piece of controller logic, independent of its line number in a release.
type Rule string

// The Argo Rollouts controller rules that the model implements. The first nine correspond to the
// values of WeightDecision.Branch.
const (
	RuleWeightWhenFullyPromoted    Rule = "branchB"
	RuleWeightWhenAborted          Rule = "branchC"
	RuleWeightWithoutCanaryPods    Rule = "branchD"
	RuleWeightOnPromoteFull        Rule = "branchE"
	RuleWeightOfPreviousStep       Rule = "branchF1"
	RuleWeightOfCurrentStep        Rule = "branchF2"
	RuleWaitForStablePods          Rule = "stableGuard"
	RuleWeightBeforeSubsets        Rule = "earlyZeroWeight"
	RuleSubsetGuard                Rule = "subsetGuard"
	RuleMinPodsPerReplicaSet       Rule = "minPods"
	RuleDesiredReplicaCounts       Rule = "counts"
	RuleCurrentSetWeight           Rule = "currentSetWeight"
	RuleAtDesiredReplicas          Rule = "atDesired"
	RuleRollbackWindowSkipsSteps   Rule = "rollbackWindowSkipsSteps"
	RuleRollbackToActive           Rule = "rollbackToActive"
	RuleResetStatus                Rule = "resetStatus"
	RuleRemoveAbort                Rule = "removeAbort"
	RuleShouldFullPromote          Rule = "shouldFullPromote"
	RulePromoteNeedsAvailablePods  Rule = "promoteAvailable"
	RulePromoteInRollbackWindow    Rule = "promoteWithinWindow"
	RuleAbortDelay                 Rule = "abortScaleDownDelay"
	RuleScaleDownDelay             Rule = "scaleDownDelay"
	RuleServiceSelectors           Rule = "serviceSelectors"
	RuleCanaryService              Rule = "canaryService"
	RuleCanaryServiceReset         Rule = "canaryServiceBack"
	RuleRemoveScaleDownDeadlines   Rule = "removeDeadlines"
	RuleStatusPhase                Rule = "phase"
	RuleProgressDeadlineExceeded   Rule = "timedOut"
	RuleDeadlineAbort              Rule = "progressDeadlineAbort"
	RuleProgressing                Rule = "progressing"
	RuleBasicCanaryReplicaCounts   Rule = "basicCounts"
	RuleReplicaCountsNearestWeight Rule = "approximateCounts"
	RuleSurgeAndUnavailable        Rule = "fences"
	RuleDelayScaleDownOnAbort      Rule = "delaysAbort"
	RuleCanaryScale                Rule = "setCanaryScale"
	RuleScalingEvent               Rule = "scalingEvent"
	RuleScaleStatus                Rule = "scaleStatus"
	RuleIntermediateReplicaSet     Rule = "intermediate"
	RuleSetHeaderRoute             Rule = "setHeaderRoute"
	RuleRemoveManagedRoutes        Rule = "removeManagedRoutes"
	RuleRouteToPatch               Rule = "routeToPatch"
	RuleWriteRouteWeight           Rule = "setWeight"
	RuleActiveService              Rule = "activeService"
	RulePreviewService             Rule = "previewService"
	RulePreviewReplicaCount        Rule = "previewReplicaCount"
	RuleBlueGreenPause             Rule = "blueGreenPause"
	RuleBlueGreenPauseCompleted    Rule = "completedBlueGreenPause"
	RuleBlueGreenRemoveAbort       Rule = "blueGreenRemoveAbort"
	RuleFastTrack                  Rule = "fastTrack"
	RuleScaleUpPreviewCheckPoint   Rule = "scaleUpPreviewCheckPoint"
	RuleScaleDownDelayAtFullSize   Rule = "delayAtFullSize"
	RuleBlueGreenPromoted          Rule = "promoteBlueGreen"
	RuleCreateReplicaSet           Rule = "createReplicaSet"
	RulePromoteSkipsStep           Rule = "promoteSkipsStep"
	RuleUndo                       Rule = "undo"
	RuleStepAnalysis               Rule = "stepAnalysis"
	RulePrePromotionAnalysis       Rule = "prePromotionAnalysis"
	RuleSkipAnalysis               Rule = "skipAnalysis"
	RuleNeedsNewAnalysisRun        Rule = "needsNewAnalysisRun"
	RuleBackgroundAnalysis         Rule = "backgroundAnalysis"
	RulePostPromotionAnalysis      Rule = "postPromotionAnalysis"
	RuleExperiment                 Rule = "experiment"
	RuleExperimentWeights          Rule = "experimentWeights"
	RuleRestart                    Rule = "restart"
	RulePingPong                   Rule = "pingPong"

	RuleStaleAnnotation Rule = "staleAnnotation"

	RulePodTemplateHash       Rule = "templateHash"
	RuleFindByHash            Rule = "findByHash"
	RuleFindOldestReplicaSet  Rule = "findOldest"
	RuleFindByEqualTemplate   Rule = "findEqual"
	RuleRemoveAffinity        Rule = "removeInjectedAntiAffinity"
	RuleAffinityUpdate        Rule = "antiAffinityNeedsUpdate"
	RuleAffinityWrite         Rule = "antiAffinityWritten"
	RuleStepHash              Rule = "stepHash"
	RuleRouteName             Rule = "routeName"
	RuleAnalysisStepTypeField Rule = "analysisStepType"

	RuleLeaderLease         Rule = "lease"
	RuleLeaseKeptOnShutdown Rule = "leaseIsKept"
	RuleLeaderStart         Rule = "lead"
)

//go:embed sources.tsv
var sourcesTSV string

// ruleSources holds each rule's upstream file, description and line number for every tag of releaseLines.
var ruleSources = sourceref.MustParse[Rule](sourcesTSV)

// Basis returns the source location of rule in the group's release. It is empty for an unknown
// rule, and its Line is 0 if the group does not have the rule.
func (g ReleaseGroup) Basis(rule Rule) sourceref.Basis {
	return ruleSources[rule][releaseLines[g.index()].tag]
}

// Basis returns the source location of rule in the release that r describes.
func (r ReleaseRules) Basis(rule Rule) sourceref.Basis { return r.Group.Basis(rule) }
