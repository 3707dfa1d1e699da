package rollouts

import (
	"embed"
	"strconv"
	"strings"
	"sync"

	"reckon.dev/reckon/harness/model/sourceref"
)

// Basis is the source location of a rule in github.com/argoproj/argo-rollouts.
type Basis = sourceref.Basis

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
	RuleWeightOnReturnToStable:     {traffic, "dynamicStableScale, back to stable before it is full"},
	RuleWeightWhenFullyPromoted:    {traffic, "fully promoted: weight 0"},
	RuleWeightWhenAborted:          {traffic, "aborted"},
	RuleWeightWithoutCanaryPods:    {traffic, "no available canary pod: weight 0"},
	RuleWeightOnPromoteFull:        {traffic, "promote --full keeps the recorded weight"},
	RuleWeightOfPreviousStep:       {traffic, "canary not at its size: last setWeight before the index"},
	RuleWeightOfCurrentStep:        {traffic, "canary at its size: weight of the step"},
	RuleWeightAfterLastStep:        {traffic, "canary at its size after the last step: full weight"},
	RuleWeightWithoutSteps:         {traffic, "no steps: no branch matches, weight 0"},
	RuleWaitForStablePods:          {traffic, "stable lacks pods for the rest: routing untouched"},
	RuleWeightBeforeSubsets:        {traffic, "weight before subsets when the canary is empty"},
	RuleSubsetGuard:                {istio, "UpdateHash without Services"},
	RuleMinPodsPerReplicaSet:       {sizes, "max(count, minPodsPerReplicaSet) unless 0"},
	RuleDesiredReplicaCounts:       {sizes, "replica counts with traffic routing"},
	RuleReplicasForWeight:          {sizes, "ceil(weight*replicas/max)"},
	RuleCurrentSetWeight:           {sizes, "setWeight at or before the index"},
	RuleAtDesiredReplicas:          {sizes, "canary available, stable created"},
	RuleRollbackWindow:             {syncGo, "isRollbackWithinWindow"},
	RuleRollbackWindowSkipsSteps:   {canary, "in the window: no pause, no abort, index to the end"},
	RuleRollbackToActive:           {canary, "in the window and still up: index to the end at once"},
	RuleResetStatus:                {canary, "a changed template or step list resets the status"},
	RuleRemoveAbort:                {canary, "in the window, and after promote --full, an abort is undone in the pass that saw it"},
	RuleShouldFullPromote:          {syncGo, "shouldFullPromote"},
	RulePromoteNeedsAvailablePods:  {syncGo, "available canary pods against spec.replicas"},
	RulePromoteInRollbackWindow:    {syncGo, "Rollback within window"},
	RuleAbortDelay:                 {rsGo, "the delay starts once stable is fully available"},
	RuleScaleDownDelay:             {rsGo, "scaleDownDelayHelper"},
	RuleServiceSelectors:           {svcGo, "a selector moves with one available pod"},
	RuleReplicaProgressThreshold:   {sizes, "ReplicaProgressThresholdMet"},
	RuleCanaryService:              {svcGo, "the canary Service follows the wanted version"},
	RuleCanaryServiceReset:         {traffic, "aborted: the canary Service leads to the stable version"},
	RuleRemoveScaleDownDeadlines:   {rsGo, "a version in use again loses its scale-down deadline"},
	RuleDelayScaleDownOnAbort:      {rsGo, "shouldDelayScaleDownOnAbort"},
	RuleCanaryScale:                {sizes, "UseSetCanaryScale"},
	RuleStatusPhase:                {"utils/rollout/rolloututil.go", "CalculateRolloutPhase"},
	RuleBasicCanaryReplicaCounts:   {sizes, "sizes without traffic routing"},
	RuleReplicaCountsNearestWeight: {sizes, "the sizes closest to a weight"},
	RuleSurgeAndUnavailable:        {"utils/replicaset/replicaset.go", "maxSurge and maxUnavailable in pods"},
	RuleProgressDeadlineExceeded:   {"utils/conditions/conditions.go", "RolloutTimedOut"},
	RuleProgressing:                {"utils/conditions/conditions.go", "what counts as progress"},
	RuleDeadlineAbort:              {syncGo, "progressDeadlineAbort"},
	RuleAbortStepsWeightDown:       {traffic, "weight on abort"},
	RuleScalingEvent:               {syncGo, "spec.replicas changed: sizes only, routing waits"},
	RuleScaleStatus:                {canary, "status of the scale subresource: the pods of all versions together"},
	RuleIntermediateReplicaSet:     {canary, "neither canary nor stable and never promoted: to 0 without a delay"},
	RuleKeepReferencedReplicaSet:   {rsGo, "isReplicaSetReferenced keeps its pods"},
	RuleSetHeaderRoute:             {traffic, "the managed route is written in the one pass of its step"},
	RuleRemoveManagedRoutes:        {traffic, "no available canary pod: managed routes are removed"},
	RuleRouteToPatch:               {istio, "which route of a VirtualService is patched"},
	RuleWriteRouteWeight:           {istio, "every VirtualService gets the weight, whoever changed it"},
	RuleActiveService:              {svcGo, "the active Service moves once all replicas are available"},
	RulePreviewService:             {svcGo, "the preview Service moves at once, whatever pods there are"},
	RulePreviewReplicaCount:        {"utils/replicaset/replicaset.go", "previewReplicaCount until it is approved"},
	RuleBlueGreenPause:             {bgGo, "reconcileBlueGreenPause"},
	RuleBlueGreenPauseCompleted:    {pauseGo, "CompletedBlueGreenPause"},
	RuleFastTrack:                  {bgGo, "isBlueGreenFastTracked skips the pause"},
	RuleScaleUpPreviewCheckPoint:   {bgGo, "an approved preview may have all pods, and so may what follows it"},
	RuleScaleDownDelayAtFullSize:   {bgGo, "an old ReplicaSet has spec.replicas pods during its delay"},
	RuleBlueGreenPromoted:          {syncGo, "shouldFullPromote, blue-green"},

	RuleCreateReplicaSet:         {syncGo, "when the ReplicaSet of an update is made: before its first pass, in v1.7 in the second"},
	RuleSyncReplicasAnnotation:   {rsGo, "an aborted ReplicaSet that is kept learns of new replicas"},
	RuleFastRollback:             {syncGo, "isFastRollback"},
	RuleCheckPausedConditions:    {syncGo, "checkPausedConditions"},
	RuleAnalysisInRollbackWindow: {"rollout/analysis.go", "no analysis while rolling back inside the window"},
	RulePromoteSkipsStep:         {"pkg/kubectl-argo-rollouts/cmd/promote/promote.go", "with nothing paused promote skips the step under way"},
	RuleUndo:                     {"pkg/kubectl-argo-rollouts/cmd/undo/undo.go", "undo takes the revision before the latest, promoted or not"},
	RuleStepAnalysis:             {"rollout/analysis.go", "an analysis step that fails aborts the update"},
	RulePrePromotionAnalysis:     {"rollout/analysis.go", "skipPrePromotionAnalysisRun"},
	RuleRestart:                  {"rollout/restart.go", "a restart evicts as many pods at a time as maxUnavailable allows, and one at least"},
	RulePingPong:                 {svcGo, "of ping and pong only the canary's Service is pointed at its version"},

	RuleStaleAnnotation: {canary, "an old ReplicaSet that keeps its size keeps its desired-replicas annotation"},
	RulePreviousCanary:  {canary, "without a new ReplicaSet, a scaling event scales the previous canary"},

	RulePodTemplateHash:      {"utils/hash/hash.go", "ComputePodTemplateHash hashes the template as JSON"},
	RuleFindByHash:           {sets, "FindNewReplicaSet: by its hash"},
	RuleFindOldestReplicaSet: {sets, "FindNewReplicaSet: the oldest first"},
	RuleFindByEqualTemplate:  {sets, "FindNewReplicaSet: by an equal template"},
	RuleRemoveAffinity:       {sets, "RemoveInjectedAntiAffinityRule leaves an empty list, which is not nil"},
	RuleAffinityUpdate:       {sets, "IfInjectedAntiAffinityRuleNeedsUpdate compares with a hash computed anew"},
	RuleAffinityWrite:        {syncGo, "syncReplicaSetRevision writes the affinity"},
	RuleStepHash:             {"utils/conditions/conditions.go", "ComputeStepHash hashes the steps as JSON"},
	RuleRouteName:            {"utils/istio/istio.go", "GetVirtualServiceNamespaceName"},
	RuleLeaderLease:          {controller, "the lease lasts for 15 s, is renewed each 2 s and tried for each 2 to 4.4 s"},
	RuleLeaseKeptOnShutdown:  {controller, "a controller that ends does not give its lease back"},
	RuleLeaderStart:          {controller, "who has the lease starts its informers and workers, not before"},

	RuleAnalysisStepTypeField: {"pkg/apis/rollouts/v1alpha1/types.go", "analysisRunMetadata: a value up to v1.8, a pointer since v1.9"},
}

//go:embed places
var ruleLineFiles embed.FS

// bases returns the upstream source location of every rule, for each group of Argo Rollouts
// releases.
var bases = sync.OnceValue(func() (out []map[Rule]Basis) {
	for _, l := range releaseLines {
		text, _ := ruleLineFiles.ReadFile("places/" + l.tag + ".txt") // a missing file means no known locations
		read := map[Rule]Basis{}
		for row := range strings.Lines(string(text)) {
			name, number, _ := strings.Cut(strings.TrimSpace(row), " ")
			if n, err := strconv.Atoi(number); err == nil {
				read[Rule(name)] = Basis{FilePath: ruleSources[Rule(name)].source, Line: n, ReleaseTag: l.tag,
					Note: ruleSources[Rule(name)].note}
			}
		}
		out = append(out, read)
	}
	return out
})

// Basis returns the source location of rule in the group's release. It is empty for an unknown
// rule, and its Line is 0 if the group does not have the rule.
func (g ReleaseGroup) Basis(rule Rule) Basis { return bases()[g.index()][rule] }

// Basis returns the source location of rule in the release that r describes.
func (r ReleaseRules) Basis(rule Rule) Basis { return r.Group.Basis(rule) }
