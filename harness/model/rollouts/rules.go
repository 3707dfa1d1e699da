package rollouts

// A SubsetGuard is how the controller reacts to a ReplicaSet with unavailable pods when it updates
// DestinationRule subsets (the Istio router's UpdateHash). It applies to Rollouts that name no
// Services.
type SubsetGuard string

const (
	// SubsetGuardNone rewrites the subsets unconditionally.
	// rollout/trafficrouting/istio/istio.go:317 (v1.7.2)
	SubsetGuardNone SubsetGuard = "none"
	// SubsetGuardErrorAny fails the reconcile if any ReplicaSet, even an old one, has unavailable
	// pods. rollout/trafficrouting/istio/istio.go:328 (v1.8.2)
	SubsetGuardErrorAny SubsetGuard = "errorAnyReplicaSet"
	// SubsetGuardSkip skips the DestinationRule but still sets the weight.
	// rollout/trafficrouting/istio/istio.go:332 (v1.8.3)
	SubsetGuardSkip SubsetGuard = "skip"
	// SubsetGuardErrorStableCanary fails the reconcile if the stable or canary ReplicaSet has
	// unavailable pods. An aborted canary is exempt. rollout/trafficrouting/istio/istio.go:356
	// (v1.9.2)
	SubsetGuardErrorStableCanary SubsetGuard = "errorStableCanary"
)

// ReleaseRules has one field for each controller behaviour that differs between Argo Rollouts releases.
// Each field's tag names the Rule that locates it upstream. Pass it by value, and change a field to
// simulate a variant.
type ReleaseRules struct {
	// Group names the releases that these rules describe.
	Group ReleaseGroup

	// WaitsForStablePods is true if the controller skips all routing changes while the stable ReplicaSet
	// has too few available pods for its share of the traffic (shown as "G" in traces).
	// rollout/trafficrouting.go:266 (v1.8.2); absent in v1.7.2 and in v1.8.0.
	WaitsForStablePods bool `rule:"stableGuard"`

	// StableCheckUsesMaxWeight is true if the check for enough stable pods divides the weight by
	// maxTrafficWeight instead of 100. rollout/trafficrouting.go:149 (v1.9.2), :145 (v1.8.2)
	StableCheckUsesMaxWeight bool `rule:"stableGuard"`

	// SubsetGuard is how the controller updates a DestinationRule while pods are unavailable (shown
	// as "I" in traces).
	SubsetGuard SubsetGuard `rule:"subsetGuard"`

	// WritesWeightBeforeSubsets is true if the controller writes the weight before the DestinationRule
	// subsets when the canary has no pods but still gets traffic. rollout/trafficrouting.go:298
	// (v1.9.2)
	WritesWeightBeforeSubsets bool `rule:"earlyZeroWeight"`

	// MinPodsCappedToReplicas caps minPodsPerReplicaSet to spec.replicas.
	// utils/replicaset/canary.go:367 (v1.10.1)
	MinPodsCappedToReplicas bool `rule:"minPods"`

	// AbortStepsWeightDown is true if an abort with dynamicStableScale lowers the weight through the
	// setWeight steps in reverse. Otherwise the weight follows the available stable pods one by
	// one. utils/replicaset/canary.go:512, rollout/trafficrouting.go:360 (v1.9.2)
	AbortStepsWeightDown bool `rule:"abortLadder"`

	// SupportsProgressThreshold honours spec.strategy.canary.replicaProgressThreshold.
	// utils/replicaset/canary.go:36 (v1.9.2)
	SupportsProgressThreshold bool `rule:"replicaProgressThreshold"`

	// PromotesWithSurplusPods is true if promotion requires at least spec.replicas available pods. Older
	// releases require exactly that number. rollout/sync.go:951 (v1.9.2), :945 (v1.8.2)
	PromotesWithSurplusPods bool `rule:"promoteAvailable"`

	// AbortDelayAllowsSurplusPods is true if the abort scale-down delay starts once at least spec.replicas
	// stable pods are available. Older releases require exactly that number.
	// rollout/replicaset.go:201 (v1.10.1), :155 (v1.8.2)
	AbortDelayAllowsSurplusPods bool `rule:"abortScaleDownDelay"`

	// SubsetReferenceKeepsPods keeps an old ReplicaSet that a DestinationRule subset still
	// names. rollout/replicaset.go:397 (v1.9.2)
	SubsetReferenceKeepsPods bool `rule:"referenced"`

	// CreatesReplicaSetUpFront creates a missing ReplicaSet before an update's first reconcile. Older
	// releases create it in the second. rollout/controller.go:562 (v1.8.2), rollout/sync.go:52
	// (v1.7.2)
	CreatesReplicaSetUpFront bool `rule:"createReplicaSet"`

	// AbortDelaySyncsReplicas updates the desired-replicas annotation of an aborted ReplicaSet
	// during its delay. Without it, a change of spec.replicas makes every reconcile a scaling event
	// until that ReplicaSet is scaled down. rollout/replicaset.go:139 (v1.10.1)
	AbortDelaySyncsReplicas bool `rule:"syncReplicasAnnotation"`

	// EmptyCanaryRemovesRoutes removes managed routes whenever the canary has no available pod. They
	// are not restored, because their step has completed. rollout/trafficrouting.go:225 (v1.8.2)
	EmptyCanaryRemovesRoutes bool `rule:"removeManagedRoutes"`

	// PatchesSoleUnlistedRoute is true if the controller sets the weight on a VirtualService's only
	// route even if the Rollout does not list that route's name.
	// rollout/trafficrouting/istio/istio.go:915 (v1.8.3)
	PatchesSoleUnlistedRoute bool `rule:"routeToPatch"`

	// ScalingEventChecksAllSets detects a scaling event from the annotation of any ReplicaSet with pods.
	// Later releases check only the new and stable ones. rollout/sync.go:332 (v1.7.2), :330
	// (v1.8.2)
	ScalingEventChecksAllSets bool `rule:"scalingEvent"`

	// ScalesPreviousCanary applies a scaling event to the canary named in the status while
	// the ReplicaSet of a newer template does not exist yet. rollout/canary.go:444 (v1.7.2)
	ScalesPreviousCanary bool `rule:"previousCanary"`

	// FastRollback promotes with the reason "Fast rollback" when the desired ReplicaSet is the
	// stable one. A blue-green rollback skips its pause if it targets the stable ReplicaSet, or an
	// older one within rollbackWindow or its scale-down delay. Older releases skip the pause for
	// any ReplicaSet with a scale-down deadline. rollout/sync.go:1019 and :955,
	// rollout/bluegreen.go:114 (v1.10.1)
	FastRollback bool `rule:"fastRollback"`

	// IgnoresPauseWhenCompleted keeps a pause from changing the conditions of a completed update.
	// rollout/sync.go:498 (v1.8.2)
	IgnoresPauseWhenCompleted bool `rule:"checkPausedConditions"`

	// NoDeadlineAbortIfCompleted evaluates progressDeadlineAbort first, and skips it for a completed
	// update. rollout/sync.go:589 (v1.10.1)
	NoDeadlineAbortIfCompleted bool `rule:"progressDeadlineAbort"`

	// AnalysisSurvivesPodLoss keeps a blue-green analysis running when its ReplicaSet loses a pod or is
	// resized. Releases before v1.8.4 terminate it, which counts as success. rollout/analysis.go:283
	// and :309 (v1.9.2)
	AnalysisSurvivesPodLoss bool `rule:"prePromotionAnalysis"`

	// InconclusiveHoldsAtPause is true if a background analysis that turns inconclusive during a pause
	// step pauses the update. Releases before v1.8.2 start a new run and continue.
	// rollout/analysis.go:177 (v1.8.2)
	InconclusiveHoldsAtPause bool `rule:"needsNewAnalysisRun"`
	// ForgetsCancelledAnalysis is true if an abort removes a canary's AnalysisRuns from the status, so that
	// a retry always starts new ones. rollout/analysis.go:88 (v1.10.1)
	ForgetsCancelledAnalysis bool `rule:"skipAnalysis"`
	// WindowSkipsAnalysis is true if a rollback within rollbackWindow cancels all analysis.
	// rollout/analysis.go:78 (v1.7.2); absent in v1.7.1.
	WindowSkipsAnalysis bool `rule:"analysisInWindow"`
}
