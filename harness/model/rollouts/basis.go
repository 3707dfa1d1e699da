package rollouts

import (
	"embed"
	"strconv"
	"strings"
	"sync"

	"reckon.dev/reckon/harness/model/sourceref"
)

// Rule identifies one piece of controller logic, independent of its line number in a release.
type Rule string

// The Argo Rollouts controller rules that the model implements. The first nine correspond to the
// values of WeightDecision.Branch.
const (
	RuleWeightOnReturnToStable     Rule = "branchA"
	RuleWeightWhenFullyPromoted    Rule = "branchB"
	RuleWeightWhenAborted          Rule = "branchC"
	RuleWeightWithoutCanaryPods    Rule = "branchD"
	RuleWeightOnPromoteFull        Rule = "branchE"
	RuleWeightOfPreviousStep       Rule = "branchF1"
	RuleWeightOfCurrentStep        Rule = "branchF2"
	RuleWeightAfterLastStep        Rule = "branchF3"
	RuleWeightWithoutSteps         Rule = "branchN"
	RuleWaitForStablePods          Rule = "stableGuard"
	RuleWeightBeforeSubsets        Rule = "earlyZeroWeight"
	RuleSubsetGuard                Rule = "subsetGuard"
	RuleMinPodsPerReplicaSet       Rule = "minPods"
	RuleDesiredReplicaCounts       Rule = "counts"
	RuleReplicasForWeight          Rule = "share"
	RuleCurrentSetWeight           Rule = "currentSetWeight"
	RuleAtDesiredReplicas          Rule = "atDesired"
	RuleRollbackWindow             Rule = "rollbackWindow"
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
	RuleReplicaProgressThreshold   Rule = "replicaProgressThreshold"
	RuleAbortStepsWeightDown       Rule = "abortLadder"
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
	RuleKeepReferencedReplicaSet   Rule = "referenced"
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
	RuleSyncReplicasAnnotation     Rule = "syncReplicasAnnotation"
	RuleFastRollback               Rule = "fastRollback"
	RuleCheckPausedConditions      Rule = "checkPausedConditions"
	RuleAnalysisInRollbackWindow   Rule = "analysisInWindow"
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
	RulePreviousCanary  Rule = "previousCanary"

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

// ruleSource holds a rule's upstream file and description. The line number is in places/TAG.txt,
// and is 0 if the release does not have the rule.
type ruleSource struct{ source, note string }

const (
	traffic    = "rollout/trafficrouting.go"
	canary     = "rollout/canary.go"
	sizes      = "utils/replicaset/canary.go"
	syncGo     = "rollout/sync.go"
	istio      = "rollout/trafficrouting/istio/istio.go"
	rsGo       = "rollout/replicaset.go"
	svcGo      = "rollout/service.go"
	bgGo       = "rollout/bluegreen.go"
	pauseGo    = "rollout/pause.go"
	controller = "controller/controller.go"
	sets       = "utils/replicaset/replicaset.go"
)

var ruleSources = map[Rule]ruleSource{
	RuleWeightOnReturnToStable:     {traffic, "weight while returning to a stable version that dynamicStableScale has scaled down"},
	RuleWeightWhenFullyPromoted:    {traffic, "the canary weight is 0 after full promotion"},
	RuleWeightWhenAborted:          {traffic, "an abort lowers the canary weight"},
	RuleWeightWithoutCanaryPods:    {traffic, "the canary weight is 0 while no canary pod is available"},
	RuleWeightOnPromoteFull:        {traffic, "promote --full keeps the recorded weight"},
	RuleWeightOfPreviousStep:       {traffic, "a canary that is not fully available gets the previous setWeight"},
	RuleWeightOfCurrentStep:        {traffic, "a fully available canary gets the current step's weight"},
	RuleWeightAfterLastStep:        {traffic, "a fully available canary gets all traffic after the last step"},
	RuleWeightWithoutSteps:         {traffic, "without steps, the canary weight stays 0"},
	RuleWaitForStablePods:          {traffic, "routing is not updated while the stable version has too few available pods"},
	RuleWeightBeforeSubsets:        {traffic, "the weight is written before the subsets if the canary has no pods"},
	RuleSubsetGuard:                {istio, "UpdateHash delays the subset switch while pods are unavailable"},
	RuleMinPodsPerReplicaSet:       {sizes, "a nonzero replica count is at least minPodsPerReplicaSet"},
	RuleDesiredReplicaCounts:       {sizes, "replica counts with traffic routing"},
	RuleReplicasForWeight:          {sizes, "ceil(weight*replicas/max)"},
	RuleCurrentSetWeight:           {sizes, "the current weight is the last setWeight up to the step index"},
	RuleAtDesiredReplicas:          {sizes, "a step completes when the canary pods are available and the stable pods exist"},
	RuleRollbackWindow:             {syncGo, "isRollbackWithinWindow"},
	RuleRollbackWindowSkipsSteps:   {canary, "a rollback inside rollbackWindow clears pauses and aborts, and skips all steps"},
	RuleRollbackToActive:           {canary, "a rollback to a running ReplicaSet inside rollbackWindow skips all steps immediately"},
	RuleResetStatus:                {canary, "a changed template or step list resets the status"},
	RuleRemoveAbort:                {canary, "inside rollbackWindow or after promote --full, the same reconcile clears an abort"},
	RuleShouldFullPromote:          {syncGo, "shouldFullPromote"},
	RulePromoteNeedsAvailablePods:  {syncGo, "promotion compares the available canary pods with spec.replicas"},
	RulePromoteInRollbackWindow:    {syncGo, "Rollback within window"},
	RuleAbortDelay:                 {rsGo, "the abort delay starts once the stable version is fully available"},
	RuleScaleDownDelay:             {rsGo, "scaleDownDelayHelper"},
	RuleServiceSelectors:           {svcGo, "a Service selector switches once one pod is available"},
	RuleReplicaProgressThreshold:   {sizes, "ReplicaProgressThresholdMet"},
	RuleCanaryService:              {svcGo, "the canary Service follows the desired version"},
	RuleCanaryServiceReset:         {traffic, "after an abort, the canary Service selects the stable version"},
	RuleRemoveScaleDownDeadlines:   {rsGo, "a ReplicaSet that is in use again loses its scale-down deadline"},
	RuleDelayScaleDownOnAbort:      {rsGo, "shouldDelayScaleDownOnAbort"},
	RuleCanaryScale:                {sizes, "UseSetCanaryScale"},
	RuleStatusPhase:                {"utils/rollout/rolloututil.go", "CalculateRolloutPhase"},
	RuleBasicCanaryReplicaCounts:   {sizes, "replica counts without traffic routing"},
	RuleReplicaCountsNearestWeight: {sizes, "replica counts that best approximate a weight"},
	RuleSurgeAndUnavailable:        {"utils/replicaset/replicaset.go", "maxSurge and maxUnavailable in pods"},
	RuleProgressDeadlineExceeded:   {"utils/conditions/conditions.go", "RolloutTimedOut"},
	RuleProgressing:                {"utils/conditions/conditions.go", "which changes reset the progress deadline"},
	RuleDeadlineAbort:              {syncGo, "progressDeadlineAbort"},
	RuleAbortStepsWeightDown:       {traffic, "with dynamicStableScale, an abort lowers the weight step by step"},
	RuleScalingEvent:               {syncGo, "a change of spec.replicas resizes ReplicaSets without updating routing"},
	RuleScaleStatus:                {canary, "the scale subresource counts the pods of all versions"},
	RuleIntermediateReplicaSet:     {canary, "a superseded canary is scaled to 0 without a delay"},
	RuleKeepReferencedReplicaSet:   {rsGo, "a ReplicaSet that routing still references keeps its pods"},
	RuleSetHeaderRoute:             {traffic, "a managed route is written only in the reconcile that runs its step"},
	RuleRemoveManagedRoutes:        {traffic, "managed routes are removed while no canary pod is available"},
	RuleRouteToPatch:               {istio, "which route of a VirtualService is patched"},
	RuleWriteRouteWeight:           {istio, "the controller overwrites the weight in every VirtualService"},
	RuleActiveService:              {svcGo, "the active Service switches once all replicas are available"},
	RulePreviewService:             {svcGo, "the preview Service switches immediately, even without ready pods"},
	RulePreviewReplicaCount:        {"utils/replicaset/replicaset.go", "the preview has previewReplicaCount pods until it is approved"},
	RuleBlueGreenPause:             {bgGo, "reconcileBlueGreenPause"},
	RuleBlueGreenPauseCompleted:    {pauseGo, "CompletedBlueGreenPause"},
	RuleBlueGreenRemoveAbort:       {bgGo, "inside rollbackWindow or after promote --full, the same reconcile clears an abort"},
	RuleFastTrack:                  {bgGo, "a fast-tracked blue-green update skips the pause (isBlueGreenFastTracked)"},
	RuleScaleUpPreviewCheckPoint:   {bgGo, "an approved preview scales to full size, and so does a version that supersedes it"},
	RuleScaleDownDelayAtFullSize:   {bgGo, "an old ReplicaSet has spec.replicas pods during its scale-down delay"},
	RuleBlueGreenPromoted:          {syncGo, "shouldFullPromote, blue-green"},

	RuleCreateReplicaSet:         {syncGo, "a new ReplicaSet is created before the first reconcile (v1.7: during the second)"},
	RuleSyncReplicasAnnotation:   {rsGo, "a retained aborted ReplicaSet gets the new desired-replicas annotation"},
	RuleFastRollback:             {syncGo, "isFastRollback"},
	RuleCheckPausedConditions:    {syncGo, "checkPausedConditions"},
	RuleAnalysisInRollbackWindow: {"rollout/analysis.go", "analyses are skipped during a rollback inside rollbackWindow"},
	RulePromoteSkipsStep: {"pkg/kubectl-argo-rollouts/cmd/promote/promote.go",
		"promote skips the current step if the Rollout is not paused"},
	RuleUndo: {"pkg/kubectl-argo-rollouts/cmd/undo/undo.go",
		"undo takes the revision before the latest, promoted or not"},
	RuleStepAnalysis:          {"rollout/analysis.go", "an analysis step that fails aborts the update"},
	RulePrePromotionAnalysis:  {"rollout/analysis.go", "skipPrePromotionAnalysisRun"},
	RuleSkipAnalysis:          {"rollout/analysis.go", "which reconciles cancel all analyses and start none"},
	RuleNeedsNewAnalysisRun:   {"rollout/analysis.go", "when a finished AnalysisRun is replaced"},
	RuleBackgroundAnalysis:    {"rollout/analysis.go", "a background analysis aborts or pauses the update"},
	RulePostPromotionAnalysis: {"rollout/analysis.go", "a version becomes stable only after its post-promotion analysis"},
	RuleExperiment:            {"rollout/experiment.go", "an experiment step lasts until its Experiment ends"},
	RuleExperimentWeights:     {traffic, "a running Experiment's templates get their weights"},
	RuleRestart:               {"rollout/restart.go", "a restart evicts up to maxUnavailable pods at a time, and at least one"},
	RulePingPong:              {svcGo, "with pingPong, only the canary Service's selector is updated"},

	RuleStaleAnnotation: {canary, "an old ReplicaSet that keeps its size keeps its desired-replicas annotation"},
	RulePreviousCanary:  {canary, "without a new ReplicaSet, a scaling event scales the previous canary"},

	RulePodTemplateHash:      {"utils/hash/hash.go", "ComputePodTemplateHash hashes the template as JSON"},
	RuleFindByHash:           {sets, "FindNewReplicaSet first matches by hash"},
	RuleFindOldestReplicaSet: {sets, "FindNewReplicaSet prefers the oldest match"},
	RuleFindByEqualTemplate:  {sets, "FindNewReplicaSet falls back to comparing templates"},
	RuleRemoveAffinity:       {sets, "RemoveInjectedAntiAffinityRule leaves an empty list, which is not nil"},
	RuleAffinityUpdate:       {sets, "IfInjectedAntiAffinityRuleNeedsUpdate compares with a recomputed hash"},
	RuleAffinityWrite:        {syncGo, "syncReplicaSetRevision writes the affinity"},
	RuleStepHash:             {"utils/conditions/conditions.go", "ComputeStepHash hashes the steps as JSON"},
	RuleRouteName:            {"utils/istio/istio.go", "GetVirtualServiceNamespaceName"},
	RuleLeaderLease:          {controller, "the Lease lasts 15 s; the leader renews it every 2 s, others try every 2 to 4.4 s"},
	RuleLeaseKeptOnShutdown:  {controller, "a controller does not release its Lease on shutdown"},
	RuleLeaderStart:          {controller, "a controller starts its informers and workers only once it holds the Lease"},

	RuleAnalysisStepTypeField: {"pkg/apis/rollouts/v1alpha1/types.go", "analysisRunMetadata: a value up to v1.8, a pointer since v1.9"},
}

//go:embed places
var ruleLineFiles embed.FS

// bases returns the upstream source location of every rule, for each group of Argo Rollouts
// releases.
var bases = sync.OnceValue(func() (out []map[Rule]sourceref.Basis) {
	for _, l := range releaseLines {
		text, _ := ruleLineFiles.ReadFile("places/" + l.tag + ".txt") // a missing file means no known locations
		read := map[Rule]sourceref.Basis{}
		for row := range strings.Lines(string(text)) {
			name, number, _ := strings.Cut(strings.TrimSpace(row), " ")
			if n, err := strconv.Atoi(number); err == nil {
				read[Rule(name)] = sourceref.Basis{FilePath: ruleSources[Rule(name)].source, Line: n, ReleaseTag: l.tag,
					Note: ruleSources[Rule(name)].note}
			}
		}
		out = append(out, read)
	}
	return out
})

// Basis returns the source location of rule in the group's release. It is empty for an unknown
// rule, and its Line is 0 if the group does not have the rule.
func (g ReleaseGroup) Basis(rule Rule) sourceref.Basis { return bases()[g.index()][rule] }

// Basis returns the source location of rule in the release that r describes.
func (r ReleaseRules) Basis(rule Rule) sourceref.Basis { return r.Group.Basis(rule) }
