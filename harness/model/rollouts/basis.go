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
	RuleBranchA             Rule = "branchA"
	RuleBranchB             Rule = "branchB"
	RuleBranchC             Rule = "branchC"
	RuleBranchD             Rule = "branchD"
	RuleBranchE             Rule = "branchE"
	RuleBranchF1            Rule = "branchF1"
	RuleBranchF2            Rule = "branchF2"
	RuleBranchF3            Rule = "branchF3"
	RuleBranchN             Rule = "branchN"
	RuleStableGuard         Rule = "stableGuard"
	RuleEarlyZero           Rule = "earlyZeroWeight"
	RuleSubsetGuard         Rule = "subsetGuard"
	RuleFloor               Rule = "minPods"
	RuleCounts              Rule = "counts"
	RuleShare               Rule = "share"
	RuleSetWeight           Rule = "currentSetWeight"
	RuleAtDesired           Rule = "atDesired"
	RuleWindow              Rule = "rollbackWindow"
	RuleWindowSkips         Rule = "rollbackWindowSkipsSteps"
	RuleWindowActive        Rule = "rollbackToActive"
	RuleReset               Rule = "resetStatus"
	RuleRemoveAbort         Rule = "removeAbort"
	RulePromote             Rule = "shouldFullPromote"
	RulePromoteCount        Rule = "promoteAvailable"
	RulePromoteWindow       Rule = "promoteWithinWindow"
	RuleAbortDelay          Rule = "abortScaleDownDelay"
	RuleScaleDown           Rule = "scaleDownDelay"
	RuleServices            Rule = "serviceSelectors"
	RuleThreshold           Rule = "replicaProgressThreshold"
	RuleLadder              Rule = "abortLadder"
	RuleCanaryService       Rule = "canaryService"
	RuleServiceBack         Rule = "canaryServiceBack"
	RuleDeadlines           Rule = "removeDeadlines"
	RulePhase               Rule = "phase"
	RuleTimedOut            Rule = "timedOut"
	RuleDeadlineAbort       Rule = "progressDeadlineAbort"
	RuleProgressing         Rule = "progressing"
	RuleBasicCounts         Rule = "basicCounts"
	RuleApproximate         Rule = "approximateCounts"
	RuleSurgeAndUnavailable Rule = "fences"
	RuleDelaysAbort         Rule = "delaysAbort"
	RuleCanaryScale         Rule = "setCanaryScale"
	RuleScaling             Rule = "scalingEvent"
	RuleScaleStatus         Rule = "scaleStatus"
	RuleIntermediate        Rule = "intermediate"
	RuleReferenced          Rule = "referenced"
	RuleHeader              Rule = "setHeaderRoute"
	RuleHeaderLost          Rule = "removeManagedRoutes"
	RuleRoute               Rule = "routeToPatch"
	RuleSetWeightIn         Rule = "setWeight"
	RuleActive              Rule = "activeService"
	RulePreview             Rule = "previewService"
	RulePreviewSize         Rule = "previewReplicaCount"
	RuleApproval            Rule = "blueGreenPause"
	RulePauseOver           Rule = "completedBlueGreenPause"
	RuleFastTrack           Rule = "fastTrack"
	RuleCheckPoint          Rule = "scaleUpPreviewCheckPoint"
	RuleKeptAtFull          Rule = "delayAtFullSize"
	RuleBlueGreenPromoted   Rule = "promoteBlueGreen"
	RuleCreate              Rule = "createReplicaSet"
	RuleSyncDesired         Rule = "syncReplicasAnnotation"
	RuleFastRollback        Rule = "fastRollback"
	RuleCheckPaused         Rule = "checkPausedConditions"
	RuleWindowChecks        Rule = "analysisInWindow"
	RulePromoteSkips        Rule = "promoteSkipsStep"
	RuleUndo                Rule = "undo"
	RuleStepAnalysis        Rule = "stepAnalysis"
	RulePreAnalysis         Rule = "prePromotionAnalysis"
	RuleRestart             Rule = "restart"
	RulePingPong            Rule = "pingPong"

	RuleStaleAnnotation Rule = "staleAnnotation"
	RulePreviousCanary  Rule = "previousCanary"

	RuleHash           Rule = "templateHash"
	RuleFindByHash     Rule = "findByHash"
	RuleFindOldest     Rule = "findOldest"
	RuleFindEqual      Rule = "findEqual"
	RuleRemoveAffinity Rule = "removeInjectedAntiAffinity"
	RuleAffinityUpdate Rule = "antiAffinityNeedsUpdate"
	RuleAffinityWrite  Rule = "antiAffinityWritten"
	RuleStepHash       Rule = "stepHash"
	RuleRouteName      Rule = "routeName"
	RuleAnalysisType   Rule = "analysisStepType"

	RuleLease       Rule = "lease"
	RuleRelease     Rule = "leaseIsKept"
	RuleLeaderStart Rule = "lead"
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
	RuleBranchA:             {traffic, "dynamicStableScale, back to stable before it is full"},
	RuleBranchB:             {traffic, "fully promoted: weight 0"},
	RuleBranchC:             {traffic, "aborted"},
	RuleBranchD:             {traffic, "no available canary pod: weight 0"},
	RuleBranchE:             {traffic, "promote --full keeps the recorded weight"},
	RuleBranchF1:            {traffic, "canary not at its size: last setWeight before the index"},
	RuleBranchF2:            {traffic, "canary at its size: weight of the step"},
	RuleBranchF3:            {traffic, "canary at its size after the last step: full weight"},
	RuleBranchN:             {traffic, "no steps: no branch matches, weight 0"},
	RuleStableGuard:         {traffic, "stable lacks pods for the rest: routing untouched"},
	RuleEarlyZero:           {traffic, "weight before subsets when the canary is empty"},
	RuleSubsetGuard:         {istio, "UpdateHash without Services"},
	RuleFloor:               {sizes, "max(count, minPodsPerReplicaSet) unless 0"},
	RuleCounts:              {sizes, "replica counts with traffic routing"},
	RuleShare:               {sizes, "ceil(weight*replicas/max)"},
	RuleSetWeight:           {sizes, "setWeight at or before the index"},
	RuleAtDesired:           {sizes, "canary available, stable created"},
	RuleWindow:              {syncGo, "isRollbackWithinWindow"},
	RuleWindowSkips:         {canary, "in the window: no pause, no abort, index to the end"},
	RuleWindowActive:        {canary, "in the window and still up: index to the end at once"},
	RuleReset:               {canary, "a changed template or step list resets the status"},
	RuleRemoveAbort:         {canary, "in the window, and after promote --full, an abort is undone in the pass that saw it"},
	RulePromote:             {syncGo, "shouldFullPromote"},
	RulePromoteCount:        {syncGo, "available canary pods against spec.replicas"},
	RulePromoteWindow:       {syncGo, "Rollback within window"},
	RuleAbortDelay:          {rsGo, "the delay starts once stable is fully available"},
	RuleScaleDown:           {rsGo, "scaleDownDelayHelper"},
	RuleServices:            {svcGo, "a selector moves with one available pod"},
	RuleThreshold:           {sizes, "ReplicaProgressThresholdMet"},
	RuleCanaryService:       {svcGo, "the canary Service follows the wanted version"},
	RuleServiceBack:         {traffic, "aborted: the canary Service leads to the stable version"},
	RuleDeadlines:           {rsGo, "a version in use again loses its scale-down deadline"},
	RuleDelaysAbort:         {rsGo, "shouldDelayScaleDownOnAbort"},
	RuleCanaryScale:         {sizes, "UseSetCanaryScale"},
	RulePhase:               {"utils/rollout/rolloututil.go", "CalculateRolloutPhase"},
	RuleBasicCounts:         {sizes, "sizes without traffic routing"},
	RuleApproximate:         {sizes, "the sizes closest to a weight"},
	RuleSurgeAndUnavailable: {"utils/replicaset/replicaset.go", "maxSurge and maxUnavailable in pods"},
	RuleTimedOut:            {"utils/conditions/conditions.go", "RolloutTimedOut"},
	RuleProgressing:         {"utils/conditions/conditions.go", "what counts as progress"},
	RuleDeadlineAbort:       {syncGo, "progressDeadlineAbort"},
	RuleLadder:              {traffic, "weight on abort"},
	RuleScaling:             {syncGo, "spec.replicas changed: sizes only, routing waits"},
	RuleScaleStatus:         {canary, "status of the scale subresource: the pods of all versions together"},
	RuleIntermediate:        {canary, "neither canary nor stable and never promoted: to 0 without a delay"},
	RuleReferenced:          {rsGo, "isReplicaSetReferenced keeps its pods"},
	RuleHeader:              {traffic, "the managed route is written in the one pass of its step"},
	RuleHeaderLost:          {traffic, "no available canary pod: managed routes are removed"},
	RuleRoute:               {istio, "which route of a VirtualService is patched"},
	RuleSetWeightIn:         {istio, "every VirtualService gets the weight, whoever changed it"},
	RuleActive:              {svcGo, "the active Service moves once all replicas are available"},
	RulePreview:             {svcGo, "the preview Service moves at once, whatever pods there are"},
	RulePreviewSize:         {"utils/replicaset/replicaset.go", "previewReplicaCount until it is approved"},
	RuleApproval:            {bgGo, "reconcileBlueGreenPause"},
	RulePauseOver:           {pauseGo, "CompletedBlueGreenPause"},
	RuleFastTrack:           {bgGo, "isBlueGreenFastTracked skips the pause"},
	RuleCheckPoint:          {bgGo, "an approved preview may have all pods, and so may what follows it"},
	RuleKeptAtFull:          {bgGo, "an old ReplicaSet has spec.replicas pods during its delay"},
	RuleBlueGreenPromoted:   {syncGo, "shouldFullPromote, blue-green"},

	RuleCreate:       {syncGo, "when the ReplicaSet of an update is made: before its first pass, in v1.7 in the second"},
	RuleSyncDesired:  {rsGo, "an aborted ReplicaSet that is kept learns of new replicas"},
	RuleFastRollback: {syncGo, "isFastRollback"},
	RuleCheckPaused:  {syncGo, "checkPausedConditions"},
	RuleWindowChecks: {"rollout/analysis.go", "no analysis while rolling back inside the window"},
	RulePromoteSkips: {"pkg/kubectl-argo-rollouts/cmd/promote/promote.go", "with nothing paused promote skips the step under way"},
	RuleUndo:         {"pkg/kubectl-argo-rollouts/cmd/undo/undo.go", "undo takes the revision before the latest, promoted or not"},
	RuleStepAnalysis: {"rollout/analysis.go", "an analysis step that fails aborts the update"},
	RulePreAnalysis:  {"rollout/analysis.go", "skipPrePromotionAnalysisRun"},
	RuleRestart:      {"rollout/restart.go", "a restart evicts as many pods at a time as maxUnavailable allows, and one at least"},
	RulePingPong:     {svcGo, "of ping and pong only the canary's Service is pointed at its version"},

	RuleStaleAnnotation: {canary, "an old ReplicaSet that keeps its size keeps its desired-replicas annotation"},
	RulePreviousCanary:  {canary, "without a new ReplicaSet, a scaling event scales the previous canary"},

	RuleHash:           {"utils/hash/hash.go", "ComputePodTemplateHash hashes the template as JSON"},
	RuleFindByHash:     {sets, "FindNewReplicaSet: by its hash"},
	RuleFindOldest:     {sets, "FindNewReplicaSet: the oldest first"},
	RuleFindEqual:      {sets, "FindNewReplicaSet: by an equal template"},
	RuleRemoveAffinity: {sets, "RemoveInjectedAntiAffinityRule leaves an empty list, which is not nil"},
	RuleAffinityUpdate: {sets, "IfInjectedAntiAffinityRuleNeedsUpdate compares with a hash computed anew"},
	RuleAffinityWrite:  {syncGo, "syncReplicaSetRevision writes the affinity"},
	RuleStepHash:       {"utils/conditions/conditions.go", "ComputeStepHash hashes the steps as JSON"},
	RuleRouteName:      {"utils/istio/istio.go", "GetVirtualServiceNamespaceName"},
	RuleLease:          {controller, "the lease lasts for 15 s, is renewed each 2 s and tried for each 2 to 4.4 s"},
	RuleRelease:        {controller, "a controller that ends does not give its lease back"},
	RuleLeaderStart:    {controller, "who has the lease starts its informers and workers, not before"},

	RuleAnalysisType: {"pkg/apis/rollouts/v1alpha1/types.go", "analysisRunMetadata: a value up to v1.8, a pointer since v1.9"},
}

//go:embed places
var ruleLineFiles embed.FS

// bases holds the source location of every rule, for each entry of releaseLines.
var bases = sync.OnceValue(func() (out []map[Rule]Basis) {
	for _, l := range releaseLines {
		text, _ := ruleLineFiles.ReadFile("places/" + l.tag + ".txt") // a missing file means no known locations
		read := map[Rule]Basis{}
		for row := range strings.Lines(string(text)) {
			name, number, _ := strings.Cut(strings.TrimSpace(row), " ")
			if n, err := strconv.Atoi(number); err == nil {
				read[Rule(name)] = Basis{Source: ruleSources[Rule(name)].source, Line: n, Tag: l.tag, Note: ruleSources[Rule(name)].note}
			}
		}
		out = append(out, read)
	}
	return out
})

// Basis returns the source location of rule in the group's release. It is empty for an unknown
// rule, and its Line is 0 if the group does not have the rule.
func (g Group) Basis(rule Rule) Basis { return bases()[g.index()][rule] }

// Basis returns the source location of rule in the release that r describes.
func (r Rules) Basis(rule Rule) Basis { return r.Group.Basis(rule) }
